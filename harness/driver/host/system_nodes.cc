#include "harness/driver/host/system_nodes.h"

#include <netinet/in.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <csignal>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <thread>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "harness/driver/host/programs.h"
#include "harness/history/utf8.h"

namespace holdfast::driver {
namespace {

namespace fs = std::filesystem;
constexpr int64_t kPreparePatienceMs = 120'000;
constexpr char kPreparedSuffix[] = ".prepared";
constexpr uint16_t kIsolatedFirstPort = 7'001;  // The same for all nodes, since each has its own address.

// Binds a port of 127.0.0.1 without listening, so that no other run takes it. The server can bind it all the same,
// because both allow the address to be shared. Returns -1 if the port is in use.
int ReservePort(uint16_t port) {
  const int file = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_port = htons(port);
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  const int share = 1;
  if (file >= 0 && bind(file, reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0 &&
      setsockopt(file, SOL_SOCKET, SO_REUSEADDR, &share, sizeof share) == 0) {
    return file;
  }
  if (file >= 0) close(file);
  return -1;
}

// Copies what `to` lacks, with owners and times.
absl::Status CopyMissing(const std::string& from, const std::string& to) {
  return RunProgramWell({.binary = "cp", .arguments = {"-au", from + "/.", to}, .log_file = ""}, "",
                        kPreparePatienceMs);
}

// Removes all that is not as in the model, from which it was copied. Most files of a database never change.
void RemoveChanged(const fs::path& folder, const fs::path& model, std::error_code* error) {
  for (const fs::directory_entry& entry : fs::directory_iterator(folder, *error)) {
    const fs::path original = model / entry.path().filename();
    struct stat is {};
    struct stat was {};
    const bool is_alike =
        lstat(entry.path().c_str(), &is) == 0 && lstat(original.c_str(), &was) == 0 && is.st_mode == was.st_mode;
    if (is_alike && S_ISDIR(is.st_mode)) {
      RemoveChanged(entry.path(), original, error);
    } else if (!is_alike || is.st_size != was.st_size || is.st_mtim.tv_sec != was.st_mtim.tv_sec ||
               is.st_mtim.tv_nsec != was.st_mtim.tv_nsec) {
      fs::remove_all(entry.path(), *error);
    }
    if (*error) return;
  }
}

}  // namespace

absl::StatusOr<std::unique_ptr<SystemNodes>> SystemNodes::Create(const Options& options, RunGuard* guard,
                                                                 PrivateNetwork* network) {
  std::unique_ptr<SystemNodes> nodes(new SystemNodes(guard, network));
  nodes->nodes_.resize(options.nodes);
  nodes->processes_ = options.processes;
  process::ProcessDisks::Options disks{.directories = {}, .kill = [all = nodes.get()](uint32_t n) { all->Kill(n); }};
  for (uint32_t n = 1; n <= options.nodes; ++n) {
    Place& place = nodes->places_.emplace_back();
    place.set_n(n);
    place.set_dir(absl::StrCat(guard->directory(), "/node-", n));
    disks.directories.push_back(place.dir());
    place.set_host(network == nullptr ? "127.0.0.1" : PrivateNetwork::HostOf(n));
    Node& node = nodes->nodes_[n - 1];
    node.log_file = absl::StrCat(place.dir(), ".log");
    node.family.mark = absl::StrCat("HOLDFAST_NODE=", place.dir());
    node.family.spares_commands = true;
    node.family.space_of_servers = NamespaceInode(options.processes);
    if (network != nullptr) node.family.networks.insert(NamespaceInode(network->NamespaceOf(n)));
    if (mkdir(place.dir().c_str(), 0700) != 0) {
      return absl::UnavailableError(absl::StrCat(place.dir(), ": ", std::strerror(errno)));
    }
    if (!options.is_embedded) continue;
    absl::StatusOr<std::unique_ptr<StartGate>> gate = StartGate::Create(place.dir() + ".lock");
    if (!gate.ok()) return gate.status();
    node.gate = *std::move(gate);
  }
  nodes->disks_ = std::make_unique<process::ProcessDisks>(std::move(disks));
  const absl::Status ports = nodes->ReservePorts(options);
  if (!ports.ok()) return ports;
  return nodes;
}

absl::Status SystemNodes::ReservePorts(const Options& options) {
  constexpr uint16_t kTriesMax = 8'000;
  uint16_t next = options.first_port;
  for (Place& place : places_) {
    uint16_t isolated = kIsolatedFirstPort;
    for (const std::string& name : options.port_names) {
      if (network_ != nullptr) {
        (*place.mutable_ports())[name] = options.usual_ports.contains(name) ? options.usual_ports.at(name) : isolated++;
        continue;
      }
      int reserved = -1;
      while (reserved < 0 && next < options.first_port + kTriesMax) reserved = ReservePort(next++);
      if (reserved < 0) {
        return absl::UnavailableError(absl::StrCat("no port is free from ", options.first_port, " on"));
      }
      reserved_ports_.push_back(reserved);
      (*place.mutable_ports())[name] = next - 1;
    }
  }
  return absl::OkStatus();
}

SystemNodes::~SystemNodes() {
  for (uint32_t n = 1; n <= size(); ++n) Kill(n);
  for (const int file : reserved_ports_) close(file);
}

process::NodeProcess::Options SystemNodes::LaunchOf(uint32_t n, const Command& command) const {
  const Node& node = nodes_[n - 1];
  process::NodeProcess::Options launch;
  launch.binary = command.words(0);
  launch.arguments.assign(command.words().begin() + 1, command.words().end());
  launch.log_file = node.log_file;
  launch.environment = {guard_->mark(), node.family.mark};
  for (const auto& [name, value] : node.command.env()) launch.environment.push_back(absl::StrCat(name, "=", value));
  launch.directory = places_[n - 1].dir();
  launch.account = node.launch.account;
  launch.processes = processes_;
  if (network_ != nullptr) launch.network = network_->NamespaceOf(n);
  return launch;
}

absl::Status SystemNodes::Configure(uint32_t n, const NodeCommand& command) {
  const bool is_embedded = nodes_[n - 1].gate != nullptr;
  if (is_embedded && (command.has_command() || command.has_ready())) {
    return absl::InvalidArgumentError("the driver's `node` names a server, although `describe` says `embedded`");
  }
  if (!is_embedded && command.command().words().empty()) {
    return absl::InvalidArgumentError(absl::StrCat("the driver names no command that starts node ", n));
  }
  for (const Command& prepared : command.prepare()) {
    if (prepared.words().empty())
      return absl::InvalidArgumentError("the driver's `prepare` has a command without words");
  }
  const NodeCommand::Ready& ready = command.ready();
  if ((ready.kind() == NodeCommand::Ready::tcp || ready.kind() == NodeCommand::Ready::http) &&
      !places_[n - 1].ports().contains(ready.port())) {
    return absl::InvalidArgumentError(
        absl::StrCat("the driver's `ready` names the port \"", ready.port(), "\", which `describe` does not list"));
  }
  Node& node = nodes_[n - 1];
  node.command = command;
  node.launch.account.reset();
  if (!command.user().empty() && geteuid() == 0) {
    const absl::StatusOr<process::NodeProcess::Account> account = FindAccount(command.user());
    if (!account.ok()) return account.status();
    node.launch.account = *account;
  }
  if (is_embedded) return absl::OkStatus();
  const absl::StatusOr<std::string> program = FindProgram(command.command().words(0));
  if (!program.ok()) return program.status();
  node.launch = LaunchOf(n, command.command());
  node.launch.binary = *program;
  node.launch.in_child = in_child_;
  return absl::OkStatus();
}

absl::Status SystemNodes::WriteFiles(uint32_t n) {
  for (const auto& [name, content] : nodes_[n - 1].command.files()) {
    const fs::path path = (fs::path(places_[n - 1].dir()) / name).lexically_normal();
    if (!path.string().starts_with(places_[n - 1].dir() + "/")) {
      return absl::InvalidArgumentError(absl::StrCat("the driver's file ", name, " lies outside the node's directory"));
    }
    std::error_code error;
    fs::create_directories(path.parent_path(), error);
    std::ofstream file(path, std::ios::trunc | std::ios::binary);
    file << content;
    file.close();
    if (error || !file) return absl::UnavailableError(absl::StrCat(path.string(), " can't be written"));
  }
  return absl::OkStatus();
}

absl::Status SystemNodes::GiveToAccount(uint32_t n) {
  const std::optional<process::NodeProcess::Account>& account = nodes_[n - 1].launch.account;
  if (!account.has_value()) return absl::OkStatus();
  const std::string& directory = places_[n - 1].dir();
  std::error_code error;
  bool good = lchown(directory.c_str(), account->user, account->group) == 0;
  for (const fs::directory_entry& entry : fs::recursive_directory_iterator(directory, error)) {
    struct stat info {};
    if (lstat(entry.path().c_str(), &info) == 0 && info.st_uid == account->user && info.st_gid == account->group)
      continue;
    good &= lchown(entry.path().c_str(), account->user, account->group) == 0;
  }
  return good && !error ? absl::OkStatus()
                        : absl::UnavailableError(
                              absl::StrCat(directory, " can't be given to the user ", nodes_[n - 1].command.user()));
}

absl::Status SystemNodes::Prepare(uint32_t n) {
  const auto& commands = nodes_[n - 1].command.prepare();
  for (const Command& command : commands) {
    if (absl::Status done = RunProgramWell(LaunchOf(n, command), "", kPreparePatienceMs); !done.ok()) return done;
  }
  const std::string& directory = places_[n - 1].dir();
  return reuses_prepared_ && !commands.empty() ? CopyMissing(directory, directory + kPreparedSuffix) : absl::OkStatus();
}

absl::Status SystemNodes::Close(uint32_t n) {
  for (const Command& command : nodes_[n - 1].command.close()) {
    if (command.words().empty()) return absl::InvalidArgumentError("the driver's `close` has a command without words");
    if (absl::Status done = RunProgramWell(LaunchOf(n, command), "", kPreparePatienceMs); !done.ok()) return done;
  }
  return absl::OkStatus();
}

absl::Status SystemNodes::Wipe(uint32_t n) {
  const std::string& directory = places_[n - 1].dir();
  const std::string prepared = directory + kPreparedSuffix;
  if (!reuses_prepared_ || !fs::exists(prepared)) return disks_->LoseDisk(n);
  Kill(n);
  std::error_code error;
  RemoveChanged(directory, prepared, &error);
  return error ? absl::UnavailableError(absl::StrCat(directory, ": ", error.message()))
               : CopyMissing(prepared, directory);
}

absl::Status SystemNodes::Start(uint32_t n) {
  Node& node = nodes_[n - 1];
  if (IsUp(n)) return absl::FailedPreconditionError(absl::StrCat("node ", n, " runs already"));
  const bool is_first = fs::is_empty(places_[n - 1].dir());
  absl::Status status = WriteFiles(n);
  if (status.ok()) status = GiveToAccount(n);
  if (status.ok() && is_first) status = Prepare(n);
  if (status.ok() && is_first) status = disks_->Sync(n);
  if (!status.ok()) return status;
  disks_->BeginLife(n);
  if (node.gate != nullptr) {
    node.was_ended = false;
    node.gate->Open();
    return absl::OkStatus();
  }
  std::error_code no_log;
  const auto log_begin = static_cast<int64_t>(fs::file_size(node.log_file, no_log));
  absl::StatusOr<std::unique_ptr<process::NodeProcess>> process = process::NodeProcess::Start(node.launch);
  if (!process.ok()) return process.status();
  node.process = *std::move(process);
  node.is_paused = false;
  node.was_ended = false;
  const NodeCommand::Ready& ready = node.command.ready();
  const auto port = places_[n - 1].ports().find(ready.port());
  node.readiness.reset(
      new Readiness({ready, places_[n - 1].host(),
                     port == places_[n - 1].ports().end() ? uint16_t{0} : static_cast<uint16_t>(port->second),
                     node.log_file, no_log ? 0 : log_begin, [this] { return OpenSocket(); }}));
  return absl::OkStatus();
}

int SystemNodes::OpenSocket() const {
  return network_ != nullptr ? network_->OpenSocket() : socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
}

void SystemNodes::Kill(uint32_t n) {
  Node& node = nodes_[n - 1];
  if (!node.was_started()) return;
  node.was_ended = true;
  if (node.gate != nullptr) {
    node.gate->Close();
    // A process that saw another one die could act on that, as the last client does when it ends the log.
    node.family.Signal(SIGSTOP);
  } else {
    node.process->Kill();
  }
  constexpr int64_t kPatienceMs = 10'000;
  // Processes that the server had started may still hold its files and ports.
  node.family.End(kPatienceMs);
  node.process.reset();
  node.is_paused = false;
}

absl::Status SystemNodes::LosePower(uint32_t n, uint64_t salt) {
  Node& node = nodes_[n - 1];
  absl::Status status;
  // A server under load spends most of its time in syncs.
  if (node.gate != nullptr) node.gate->Close();
  if (IsUp(n) && salt % 4 != 0) status = disks_->disk(n).InterruptSync([&node] { node.family.Signal(SIGKILL); });
  Kill(n);
  status.Update(disks_->disk(n).LosePower(salt));
  return status;
}

process::NodeProcess::End SystemNodes::Terminate(uint32_t n, int64_t patience_ms) {
  Node& node = nodes_[n - 1];
  if (!node.was_started()) return {};
  if (node.is_paused) Resume(n);
  if (node.gate != nullptr) {
    node.gate->Close();
    node.family.Signal(SIGTERM);
    const auto give_up = std::chrono::steady_clock::now() + std::chrono::milliseconds(patience_ms);
    while (!node.family.Members().empty() && std::chrono::steady_clock::now() < give_up) {
      std::this_thread::sleep_for(std::chrono::milliseconds(2));
    }
    Kill(n);
    return {};
  }
  node.was_ended = true;
  const process::NodeProcess::End end = node.process->Terminate(patience_ms);
  Kill(n);
  return end;
}

void SystemNodes::Pause(uint32_t n) {
  Node& node = nodes_[n - 1];
  if (!node.was_started()) return;
  node.gate != nullptr ? node.gate->Close() : node.process->Stop();
  node.family.Signal(SIGSTOP);
  node.is_paused = true;
}

void SystemNodes::Resume(uint32_t n) {
  Node& node = nodes_[n - 1];
  if (!std::exchange(node.is_paused, false)) return;
  node.family.Signal(SIGCONT);
  node.gate != nullptr ? node.gate->Open() : node.process->Continue();
}

bool SystemNodes::IsUp(uint32_t n) {
  const Node& node = nodes_[n - 1];
  return node.was_started() && (node.gate != nullptr || !node.process->Poll().has_value());
}

bool SystemNodes::IsReady(uint32_t n) {
  const Node& node = nodes_[n - 1];
  return IsUp(n) && (node.gate != nullptr || node.readiness->Poll());
}

std::optional<process::NodeProcess::End> SystemNodes::TakeUnexpectedEnd(uint32_t n) {
  Node& node = nodes_[n - 1];
  if (node.was_ended || IsUp(n)) return std::nullopt;
  const process::NodeProcess::End end = *node.process->Poll();
  Kill(n);
  return end;
}

std::string SystemNodes::LastLogLine(uint32_t n) const {
  // A log has all lives of its server, which can be thousands.
  constexpr std::streamoff kEndBytes = 1 << 16;
  std::ifstream file(nodes_[n - 1].log_file, std::ios::ate);
  file.seekg(std::max<std::streamoff>(0, std::streamoff(file.tellg()) - kEndBytes));
  std::string last;
  for (std::string line; std::getline(file, line);) {
    if (!absl::StripAsciiWhitespace(line).empty()) last = line;
  }
  constexpr size_t kShown = 300;
  return history::ReadableText(last, kShown);
}

}  // namespace holdfast::driver
