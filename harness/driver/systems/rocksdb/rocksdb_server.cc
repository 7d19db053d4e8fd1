// A server around RocksDB. It is built against the installation under test, and needs nothing else.
//
//   rocksdb-server --dir=DIR --host=ADDRESS --port=PORT SETTINGS    serves the database in DIR
//   rocksdb-server --dir=DIR --restore-from=PATH SETTINGS           restores a backup into the empty DIR, and ends
//   rocksdb-server --dir=DIR --save-as=PATH SETTINGS                backs up the database in DIR, and ends
//   rocksdb-server --repository=DIR [--keep=N]                      purges all but N backups, and lists the others
//   rocksdb-server --version
//
// A client sends a command in each line. The reply ends with a line "ok" or "error REASON". After an error of the disk,
// the server closes its connections without a reply and starts anew, as an application under a supervisor would. Any
// other error that stops all writes ends it.
//
// Each connection has a thread.

#include <arpa/inet.h>
#include <netinet/tcp.h>
#include <sys/socket.h>
#include <unistd.h>

#include <csignal>
#include <cstdio>
#include <iostream>
#include <shared_mutex>

#include "rocksdb_backups.h"
#include "rocksdb_calls.h"

namespace holdfast::rocks {
namespace {

char** arguments_of_process = nullptr;

[[noreturn]] void End(const std::string& reason) {
  std::cerr << reason << std::endl;
  std::_Exit(1);
}

[[noreturn]] void StartAnew(const std::string& reason) {
  std::cerr << "starting anew: " << reason << std::endl;
  execv("/proc/self/exe", arguments_of_process);
  End("the program can't be started again");
}

// A file that is missing is no passing error of the disk.
bool IsOfDisk(const rocksdb::Status& status) {
  return status.IsIOError() && status.ToString().find("No such file") == std::string::npos;
}

class Server {
 public:
  explicit Server(const Settings& settings) : settings_(settings) {
    const std::string scratch = settings["dir"] + "/scratch";
    std::filesystem::remove_all(scratch);
    std::filesystem::create_directories(scratch);
    db_ = std::make_unique<Database>(settings, settings["dir"]);
    for (const char* name : {"left", "right"}) {
      if (!db_->Find(name)) db_->Create(name);
    }
    calls_ = std::make_unique<Calls>(settings, db_.get(), scratch);
  }

  [[noreturn]] void Listen() {
    const int listener = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    const int on = 1;
    setsockopt(listener, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
    setsockopt(listener, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
    sockaddr_in address{};
    address.sin_family = AF_INET;
    address.sin_port = htons(std::stoi(settings_["port"]));
    if (inet_pton(AF_INET, settings_["host"].c_str(), &address.sin_addr) != 1 ||
        bind(listener, reinterpret_cast<sockaddr*>(&address), sizeof address) != 0 ||
        listen(listener, SOMAXCONN) != 0) {
      End("can't listen on " + settings_["host"] + ":" + settings_["port"]);
    }
    while (true) {
      const int connection = accept4(listener, nullptr, nullptr, SOCK_CLOEXEC);
      if (connection >= 0) std::thread([this, connection] { Serve(connection); }).detach();
    }
  }

 private:
  void Serve(int connection) {
    FILE* const input = fdopen(connection, "r");
    char* line = nullptr;
    size_t capacity = 0;
    // A line without its end may be the beginning of a batch.
    for (ssize_t size = 0; (size = getline(&line, &capacity, input)) > 0 && line[size - 1] == '\n';) {
      std::ostringstream out;
      const rocksdb::Status status = StatusOf([&] { Run(Words(line), out); });
      if (IsOfDisk(status)) StartAnew(status.ToString());
      if (status.severity() != rocksdb::Status::kNoError) End(status.ToString());
      std::string reason = status.ToString();  // It may quote any bytes of a file.
      std::replace_if(
          reason.begin(), reason.end(), [](char c) { return c < ' '; }, ' ');
      const std::string reply = status.ok() ? out.str() + "ok\n" : "error " + reason + "\n";
      if (send(connection, reply.data(), reply.size(), MSG_NOSIGNAL) != static_cast<ssize_t>(reply.size())) break;
    }
    std::free(line);
    std::fclose(input);
  }

  void Run(Words words, std::ostream& out) {
    const std::string name = words.Take();
    if (name == "life") return void(out << life_ << "\n");
    if (name == "idle") return std::this_thread::sleep_for(std::chrono::milliseconds(std::stoi(words.Take())));
    if (name == "backup") return RunBackup(words, out);
    if (name == "reopen") {
      const std::unique_lock alone(gate_);
      db_->Persist();
      calls_.reset();
      db_.reset();
      StartAnew("the database was closed");
    }
    const std::shared_lock lock(gate_);
    if (name == "delete-backup") return backups_.Delete(words.Take());
    if (name == "spare-backup") return backups_.ReplaceSpare(*db_);
    calls_->Run(name, words, out);
  }

  // backup PATH POINT... begins that backup if it is a new one, lets it run to any of the points, and prints where it
  // stands. A POINT may also be "next" or "end".
  void RunBackup(Words& words, std::ostream& out) {
    const std::lock_guard lock(backup_mutex_);
    if (const std::string path = words.Take(); path != backup_path_) {
      backup_path_ = path;
      stepper_.Begin([this, path] {
        std::unique_lock alone(gate_, std::defer_lock);
        std::shared_lock shared(gate_, std::defer_lock);
        backups_.needs_rest() ? alone.lock() : shared.lock();
        backup_status_ = StatusOf([&] { backups_.Save(*db_, path); });
      });
    }
    std::set<std::string> goals = {words.Take()};
    while (!words.empty()) goals.insert(words.Take());
    const std::string point = stepper_.RunTo(goals);
    if (point == Stepper::kEnd && !backup_status_.ok()) Refuse("the backup failed: " + backup_status_.ToString());
    out << point << "\n";
  }

  const Settings& settings_;
  const int64_t life_ = std::chrono::steady_clock::now().time_since_epoch().count();  // differs after each start
  std::shared_mutex gate_;                                                            // Commands share it.
  std::unique_ptr<Database> db_;
  std::unique_ptr<Calls> calls_;
  Stepper stepper_;
  Backups backups_{settings_, &stepper_};
  std::mutex backup_mutex_;
  std::string backup_path_;
  rocksdb::Status backup_status_;
};

void RunOnce(const Settings& settings) {
  Stepper stepper;
  Backups backups(settings, &stepper);
  if (!settings["version"].empty()) {
    std::cout << "RocksDB " << rocksdb::GetRocksVersionAsString() << std::endl;
  } else if (!settings["restore-from"].empty()) {
    backups.Restore(settings["restore-from"], settings["dir"]);
  } else if (!settings["save-as"].empty()) {
    backups.Save(Database(settings, settings["dir"]), settings["save-as"]);
  } else {
    backups.List(std::cout);
  }
}

using MutexCall = int (*)(pthread_mutex_t*);
MutexCall OfLibrary(const char* name) { return reinterpret_cast<MutexCall>(dlsym(RTLD_NEXT, name)); }

}  // namespace
}  // namespace holdfast::rocks

using holdfast::rocks::Stepper;

// RocksDB finds these before those of the C library.
extern "C" int pthread_mutex_lock(pthread_mutex_t* mutex) noexcept {
  static const auto lock = holdfast::rocks::OfLibrary("pthread_mutex_lock");
  Stepper::OnLocked();
  return lock(mutex);
}

extern "C" int pthread_mutex_trylock(pthread_mutex_t* mutex) noexcept {
  static const auto try_lock = holdfast::rocks::OfLibrary("pthread_mutex_trylock");
  const int error = try_lock(mutex);
  if (error == 0) Stepper::OnLocked();
  return error;
}

extern "C" int pthread_mutex_unlock(pthread_mutex_t* mutex) noexcept {
  static const auto unlock = holdfast::rocks::OfLibrary("pthread_mutex_unlock");
  const int error = unlock(mutex);
  Stepper::OnUnlocked();
  return error;
}

int main(int count, char** arguments) {
  using namespace holdfast::rocks;
  arguments_of_process = arguments;
  const Settings settings({arguments + 1, arguments + count});
  const bool serves = !settings["port"].empty();
  const rocksdb::Status status = StatusOf([&] { serves ? Server(settings).Listen() : RunOnce(settings); });
  if (status.ok()) return 0;
  if (serves && IsOfDisk(status)) {
    std::this_thread::sleep_for(std::chrono::milliseconds(200));
    StartAnew(status.ToString());
  }
  End(status.ToString());
}
