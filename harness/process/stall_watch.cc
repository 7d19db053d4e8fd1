#include "harness/process/stall_watch.h"

#include <unistd.h>

#include <ctime>
#include <fstream>
#include <utility>

#include "absl/strings/str_cat.h"

namespace holdfast::process {
namespace {

constexpr std::chrono::milliseconds kLookInterval(500);

// Unlike the steady clock, this one goes on while the machine is suspended.
std::chrono::nanoseconds TimeSinceBoot() {
  timespec now{};
  clock_gettime(CLOCK_BOOTTIME, &now);
  return std::chrono::seconds(now.tv_sec) + std::chrono::nanoseconds(now.tv_nsec);
}

std::string ProcLine(pid_t process, const std::string& file) {
  std::string line;
  std::getline(std::ifstream(absl::StrCat("/proc/", process, "/", file)), line);
  return line;
}

// Returns the letter by which ps shows the state, or 0 if the process is gone.
char StateOf(pid_t process) {
  const std::string line = ProcLine(process, "stat");
  const size_t name_end = line.rfind(')');
  return name_end == std::string::npos || name_end + 2 >= line.size() ? '\0' : line[name_end + 2];
}

}  // namespace

StallWatch::StallWatch(pid_t driver) : driver_(driver), looked_at_(TimeSinceBoot()) {
  thread_ = std::thread([this] {
    std::unique_lock lock(mutex_);
    while (!over_.wait_for(lock, kLookInterval, [this] { return is_over_; })) Look();
  });
}

StallWatch::~StallWatch() {
  {
    const std::lock_guard lock(mutex_);
    is_over_ = true;
  }
  over_.notify_one();
  thread_.join();
}

std::string StallWatch::Longest() const {
  const std::lock_guard lock(mutex_);
  Look();  // After a stall of this process, the thread may not have had its turn yet.
  return longest_ < kStallMin
             ? ""
             : absl::StrCat(longest_of_, " stood still for ", longest_ / std::chrono::seconds(1), " s");
}

void StallWatch::Look() const {
  const Duration now = TimeSinceBoot();
  Note("the process of the run", now - std::exchange(looked_at_, now));
  std::map<pid_t, Sign> signs;
  if (driver_ != 0) LookAt(driver_, "the driver", now, &signs);
  LookAtChildren(getpid(), now, &signs);
  signs_ = std::move(signs);
}

void StallWatch::LookAtChildren(pid_t parent, Duration now, std::map<pid_t, Sign>* signs) const {
  std::ifstream children(absl::StrCat("/proc/", parent, "/task/", parent, "/children"));
  for (pid_t child = 0; children >> child;) {
    const std::string name = ProcLine(child, "comm");  // The kernel keeps 15 characters of it.
    if (name == "holdfast-disk") LookAt(child, name, now, signs);
    if (name != "holdfast-comman") continue;
    LookAt(child, "holdfast-command", now, signs);
    LookAtChildren(child, now, signs);
  }
}

void StallWatch::LookAt(pid_t process, const std::string& name, Duration now, std::map<pid_t, Sign>* signs) const {
  Sign sign{.alive_at = now};
  const bool is_accounted = !(std::ifstream(absl::StrCat("/proc/", process, "/schedstat")) >> sign.processor_ns).fail();
  const char state = StateOf(process);
  if (const auto before = signs_.find(process); before != signs_.end()) {
    const bool is_starved = state == 'R' && is_accounted && sign.processor_ns == before->second.processor_ns;
    if (is_starved || state == 'T' || state == 't') sign.alive_at = before->second.alive_at;
  }
  Note(name, now - sign.alive_at);
  signs->emplace(process, sign);
}

void StallWatch::Note(const std::string& name, Duration stall) const {
  if (stall <= longest_) return;
  longest_ = stall;
  longest_of_ = name;
}

}  // namespace holdfast::process
