// Runs a backup in a thread that can stand still, as it would if the scheduler took its processor away.
//
// A backup of a small database is over before a second command has run. So its thread has points: each time that it has
// released its last mutex, and before it lists, measures, links or reads a file. A point is named after the function of
// RocksDB in which it lies, as in "FlushWAL#2" for the second one there. RocksDB itself is unchanged.
//
// Thread rule: one caller at a time. A program has one Stepper.

#ifndef HARNESS_DRIVER_SYSTEMS_ROCKSDB_ROCKSDB_STEPPER_H_
#define HARNESS_DRIVER_SYSTEMS_ROCKSDB_ROCKSDB_STEPPER_H_

#include <cxxabi.h>
#include <dlfcn.h>
#include <execinfo.h>
#include <rocksdb/file_system.h>

#include <array>
#include <condition_variable>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <set>
#include <string>
#include <thread>
#include <utility>

namespace holdfast::rocks {

class Stepper {
 public:
  static constexpr char kNext[] = "next";
  static constexpr char kEnd[] = "end";

  // Lets the earlier work end. The new one stands still until RunTo.
  void Begin(std::function<void()> work) {
    RunTo({kEnd});
    const std::lock_guard lock(mutex_);
    at_ = "beginning";
    goals_.clear();
    passed_.clear();
    std::thread([this, work = std::move(work)] {
      Stand(at_);
      work();
      const std::lock_guard ending(mutex_);
      at_ = kEnd;
      changed_.notify_all();
    }).detach();
  }

  // Returns the point at which the work stands then, which is kEnd if it did not come to any of the goals.
  std::string RunTo(const std::set<std::string>& goals) {
    std::unique_lock lock(mutex_);
    if (at_ == kEnd || goals.contains(at_)) return at_;
    goals_ = goals;
    changed_.notify_all();
    changed_.wait(lock, [this] { return goals_.empty() || at_ == kEnd; });
    return at_;
  }

  // The work has points only inside this call.
  template <typename Call>
  auto WithPoints(const Call& call) {
    mutexes_held = 0;
    of_thread = this;
    auto result = call();
    of_thread = nullptr;
    return result;
  }

  // The server's replacements of pthread_mutex_lock and its kin call these.
  static void OnLocked() { ++mutexes_held; }
  static void OnUnlocked() {
    --mutexes_held;
    Point();
  }

  static void Point() {
    if (of_thread == nullptr || mutexes_held != 0) return;
    Stepper* const stepper = std::exchange(of_thread, nullptr);
    const std::string function = stepper->Caller();
    stepper->Stand(function + "#" + std::to_string(++stepper->passed_[function]));
    of_thread = stepper;
  }

 private:
  // A command may be waiting for the work, so it does not stand still for longer.
  static constexpr std::chrono::seconds kStandMax{2};

  void Stand(const std::string& point) {
    std::unique_lock lock(mutex_);
    if (point != at_ && (goals_.contains(kNext) || goals_.contains(point))) {
      at_ = point;
      goals_.clear();
      changed_.notify_all();
    }
    if (!changed_.wait_for(lock, kStandMax, [this] { return !goals_.empty(); })) goals_ = {kEnd};
  }

  // Returns the innermost function of RocksDB on the stack that is no part of a mutex or a file system.
  std::string Caller() {
    std::array<void*, 16> stack{};
    const int depth = backtrace(stack.data(), stack.size());
    for (int i = 0; i < depth; ++i) {
      if (!functions_.contains(stack[i])) functions_[stack[i]] = FunctionAt(stack[i]);
      if (!functions_[stack[i]].empty()) return functions_[stack[i]];
    }
    return "elsewhere";
  }

  static std::string FunctionAt(void* address) {
    Dl_info symbol{};
    if (dladdr(address, &symbol) == 0 || symbol.dli_sname == nullptr) return "";
    const std::unique_ptr<char, void (*)(void*)> text(abi::__cxa_demangle(symbol.dli_sname, nullptr, nullptr, nullptr),
                                                      std::free);
    std::string name = text ? text.get() : "";
    name = name.substr(0, name.find_first_of("(<["));
    const auto has = [&name](const char* part) { return name.find(part) != std::string::npos; };
    if (!name.starts_with("rocksdb::") || has("Mutex") || has("Env") || has(" ")) return "";
    return name.substr(name.rfind(':') + 1);
  }

  static inline thread_local Stepper* of_thread = nullptr;
  static inline thread_local int mutexes_held = 0;

  std::mutex mutex_;
  std::condition_variable changed_;
  std::string at_ = kEnd;
  std::set<std::string> goals_ = {kEnd};    // empty while the work stands still
  std::map<std::string, int> passed_;       // points so far, by function
  std::map<void*, std::string> functions_;  // dladdr is slow.
};

class FilesWithPoints final : public rocksdb::FileSystemWrapper {
 public:
  FilesWithPoints() : FileSystemWrapper(rocksdb::FileSystem::Default()) {}
  const char* Name() const override { return "FilesWithPoints"; }

  rocksdb::IOStatus GetChildren(const std::string& folder, const rocksdb::IOOptions& options,
                                std::vector<std::string>* names, rocksdb::IODebugContext* debug) override {
    Stepper::Point();
    return target()->GetChildren(folder, options, names, debug);
  }
  rocksdb::IOStatus GetFileSize(const std::string& path, const rocksdb::IOOptions& options, uint64_t* size,
                                rocksdb::IODebugContext* debug) override {
    Stepper::Point();
    return target()->GetFileSize(path, options, size, debug);
  }
  rocksdb::IOStatus LinkFile(const std::string& from, const std::string& to, const rocksdb::IOOptions& options,
                             rocksdb::IODebugContext* debug) override {
    Stepper::Point();
    return target()->LinkFile(from, to, options, debug);
  }
  rocksdb::IOStatus NewSequentialFile(const std::string& path, const rocksdb::FileOptions& options,
                                      std::unique_ptr<rocksdb::FSSequentialFile>* file,
                                      rocksdb::IODebugContext* debug) override {
    Stepper::Point();
    return target()->NewSequentialFile(path, options, file, debug);
  }
};

}  // namespace holdfast::rocks

#endif  // HARNESS_DRIVER_SYSTEMS_ROCKSDB_ROCKSDB_STEPPER_H_
