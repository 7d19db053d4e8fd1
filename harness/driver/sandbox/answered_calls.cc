#include "harness/driver/sandbox/answered_calls.h"

#include <dirent.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstddef>
#include <cstring>
#include <string_view>

#include "harness/driver/sandbox/calling_thread.h"
#include "harness/process/disk/whole_sync.h"

namespace holdfast::driver {
namespace {

constexpr uint64_t kListingBytesMax = 1 << 20;

// Each record keeps the offset of the one whose place it takes, so that the next call goes on behind the last of them.
std::string SortedRecords(std::string_view bytes, bool descends) {
  std::vector<std::string_view> records;
  for (unsigned short size = 0; !bytes.empty(); bytes.remove_prefix(size)) {
    std::memcpy(&size, bytes.data() + offsetof(dirent64, d_reclen), sizeof size);
    records.push_back(bytes.substr(0, size));
  }
  std::vector<std::string_view> sorted = records;
  std::ranges::sort(
      sorted, {}, [](std::string_view record) { return std::string_view(record.data() + offsetof(dirent64, d_name)); });
  if (descends) std::ranges::reverse(sorted);
  std::string answer;
  for (size_t i = 0; i < sorted.size(); ++i) {
    constexpr size_t kOffsetAt = offsetof(dirent64, d_off);
    answer += std::string(sorted[i]).replace(kOffsetAt, sizeof(off64_t), records[i].substr(kOffsetAt, sizeof(off64_t)));
  }
  return answer;
}

}  // namespace

int AnswerWholeSync(const seccomp_notif& call, const std::vector<std::string>& disk) {
  if (disk.empty()) return 0;
  if (call.data.nr == SYS_sync) {
    process::SyncWholeDisk(disk.front().c_str());
    return 0;
  }
  const CallingThread thread(static_cast<pid_t>(call.pid));
  const auto file = static_cast<int>(call.data.args[0]);
  const std::optional<struct stat> info = thread.Info(file);
  const std::string folder = thread.PathOf(file) + "/";
  const auto is_below = [&folder](const std::string& shown) { return shown.starts_with(folder); };
  struct stat ours {};
  // A file that can't be looked at is given the benefit of the doubt.
  const bool reaches = !info || folder == "//" || std::any_of(disk.begin() + 1, disk.end(), is_below) ||
                       (stat(disk.front().c_str(), &ours) == 0 && ours.st_dev == info->st_dev);
  return !reaches || process::SyncWholeDisk(disk.front().c_str()) ? 0 : EIO;
}

bool AnswerListing(const seccomp_notif& call, bool descends, const std::function<bool(int64_t)>& respond) {
  const CallingThread thread(static_cast<pid_t>(call.pid));
  const int folder = thread.Borrow(static_cast<int>(call.data.args[0]));
  if (folder < 0) return false;
  const off_t position = lseek(folder, 0, SEEK_CUR);
  std::string bytes(std::min<uint64_t>(call.data.args[2], kListingBytesMax), '\0');
  const ssize_t size = getdents64(folder, bytes.data(), bytes.size());
  bytes.resize(static_cast<size_t>(std::max<ssize_t>(size, 0)));
  const bool is_stored = size > 0 && thread.Store(call.data.args[1], SortedRecords(bytes, descends));
  // A call that a signal has interrupted comes again, and must find the same names.
  if (size > 0 && (!is_stored || !respond(size))) lseek(folder, position, SEEK_SET);
  close(folder);
  return is_stored;
}

}  // namespace holdfast::driver
