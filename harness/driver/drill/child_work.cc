#include "harness/driver/drill/child_work.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <csignal>
#include <cstdio>
#include <string_view>

#include "absl/strings/str_format.h"
#include "harness/process/errno_status.h"

namespace holdfast::driver {
namespace {

constexpr int kProgressSeconds = 10;

// The child writes records that begin with one of these, and end with a NUL byte.
enum ChildRecord : char { kStepRecord = 's', kResultRecord = 'r', kErrorRecord = 'e', kEndRecord = '.' };

[[noreturn]] void DoChildWork(const ChildWork& work, int line) {
  prctl(PR_SET_PDEATHSIG, SIGKILL);
  const auto tell = [line](ChildRecord kind, std::string_view text) {
    const std::string record = std::string(1, kind).append(text.substr(0, text.find('\0'))) + '\0';
    if (write(line, record.data(), record.size()) != std::ssize(record)) _exit(1);
  };
  const auto results = work([&tell](const std::string& step) { tell(kStepRecord, step); });
  for (const std::string& result : results.value_or(std::vector<std::string>())) tell(kResultRecord, result);
  tell(results.ok() ? kEndRecord : kErrorRecord, std::string(results.status().message()));
  _exit(0);
}

absl::StatusOr<std::vector<std::string>> FollowChildWork(int line) {
  std::vector<std::string> results;
  std::string step;
  std::string unread;
  for (int seconds = 0;;) {
    pollfd file{.fd = line, .events = POLLIN, .revents = 0};
    const int ready = poll(&file, 1, kProgressSeconds * 1'000);
    if (ready == 0 && !step.empty()) absl::FPrintF(stderr, "%s, %d s so far\n", step, seconds += kProgressSeconds);
    if (ready <= 0) continue;
    std::array<char, 1 << 12> bytes{};
    const ssize_t size = read(line, bytes.data(), bytes.size());
    if (size <= 0) return absl::CancelledError("the trial of the commands was interrupted");
    unread.append(bytes.data(), static_cast<size_t>(size));
    for (size_t end = 0; (end = unread.find('\0')) != std::string::npos; unread.erase(0, end + 1)) {
      const std::string text = unread.substr(1, end - 1);
      if (unread[0] == kEndRecord) return results;
      if (unread[0] == kErrorRecord) return absl::InvalidArgumentError(text);
      unread[0] == kStepRecord ? step = text : results.emplace_back(text);
      seconds = 0;
    }
  }
}

}  // namespace

absl::StatusOr<std::vector<std::string>> InChildProcess(const ChildWork& work) {
  std::array<int, 2> ends{};
  if (pipe2(ends.data(), O_CLOEXEC) != 0) return process::ErrnoStatus("pipe");
  const pid_t child = fork();
  if (child == 0) DoChildWork(work, ends[1]);
  close(ends[1]);
  absl::StatusOr<std::vector<std::string>> results = FollowChildWork(ends[0]);
  close(ends[0]);
  if (child > 0) waitpid(child, nullptr, 0);
  return results;
}

}  // namespace holdfast::driver
