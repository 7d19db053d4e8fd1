#include "harness/driver/sandbox/call_listener.h"

#include <linux/audit.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <sys/ioctl.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstddef>
#include <cstring>

namespace holdfast::driver {
namespace {

#if defined(__aarch64__)
constexpr uint32_t kArchitecture = AUDIT_ARCH_AARCH64;
#else
constexpr uint32_t kArchitecture = AUDIT_ARCH_X86_64;
#endif
// The syncs come first, and the reads last.
constexpr std::array kWatchedCalls = {
    SYS_sync,     SYS_syncfs,     SYS_connect,    SYS_sendto,    SYS_sendmsg,
    SYS_openat,   SYS_openat2,    SYS_write,      SYS_writev,    SYS_pwrite64,
    SYS_pwritev,  SYS_pwritev2,   SYS_getdents64, SYS_splice,    SYS_copy_file_range,
    SYS_sendfile, SYS_exit_group, SYS_renameat,   SYS_renameat2, SYS_linkat,
#ifdef SYS_open
    SYS_open,     SYS_rename,     SYS_link,
#endif
    SYS_read,     SYS_pread64,
};
constexpr uint8_t kSyncCalls = 2;
constexpr uint8_t kReadCalls = 2;
// The listener is passed on with sendmsg(), which must not wait for it. That call has this sixth argument, which it
// does not use.
constexpr uint32_t kUnwatchedMark = 0x686f6c64;
// Since Linux 6.6 a caller and its listener can take turns on one processor. Older headers lack these names:
// SECCOMP_IOCTL_NOTIF_SET_FLAGS and SECCOMP_USER_NOTIF_FD_SYNC_WAKE_UP.
constexpr unsigned long kSetListenerFlags = SECCOMP_IOW(4, __u64);
constexpr unsigned long kWakesOnSameProcessor = 1;

// A message of one byte that carries an open file.
struct FileMessage {
  FileMessage() {
    header.msg_iov = &part;
    header.msg_iovlen = 1;
    header.msg_control = control.data();
    header.msg_controllen = control.size();
  }
  char byte = 0;
  iovec part{&byte, 1};
  alignas(cmsghdr) std::array<char, CMSG_SPACE(sizeof(int))> control{};
  msghdr header{};
};

// Returns the listener for the first calls of the list, or -1.
int InstallFilter(uint8_t count) {
  std::array<sock_filter, kWatchedCalls.size() + 7> filter{};
  uint16_t size = 0;
  filter[size++] = BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(seccomp_data, arch));
  filter[size++] = BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, kArchitecture, 0, static_cast<uint8_t>(count + 3));
  filter[size++] = BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(seccomp_data, args[5]));
  filter[size++] = BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, kUnwatchedMark, static_cast<uint8_t>(count + 1), 0);
  filter[size++] = BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(seccomp_data, nr));
  for (uint8_t i = 0; i < count; ++i) {
    filter[size++] = BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, static_cast<uint32_t>(kWatchedCalls[i]),
                              static_cast<uint8_t>(count - i), 0);
  }
  filter[size++] = BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW);
  filter[size++] = BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_USER_NOTIF);
  const sock_fprog program{.len = size, .filter = filter.data()};
  const auto install = [&program](unsigned flags) {
    return static_cast<int>(
        syscall(SYS_seccomp, SECCOMP_SET_MODE_FILTER, SECCOMP_FILTER_FLAG_NEW_LISTENER | flags, &program));
  };
  // With this flag of Linux 5.19, a signal does not interrupt a call that is held.
  unsigned flags = SECCOMP_FILTER_FLAG_WAIT_KILLABLE_RECV;
  int listener = install(flags);
  if (listener < 0 && errno == EINVAL) {
    flags = 0;
    listener = install(flags);
  }
  // Without CAP_SYS_ADMIN, a filter costs the right to gain privileges. Root has none to gain, but others may need
  // sudo.
  if (listener < 0 && errno == EACCES && geteuid() == 0 && prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) == 0) {
    listener = install(flags);
  }
  return listener;
}

}  // namespace

void ExposeCalls(ExposedCalls calls, int socket) {
  const uint8_t unwatched = calls == ExposedCalls::kAllButReads ? kReadCalls : 0;
  const int listener = InstallFilter(calls == ExposedCalls::kSyncs ? kSyncCalls : kWatchedCalls.size() - unwatched);
  if (listener < 0) return;
  ioctl(listener, kSetListenerFlags, kWakesOnSameProcessor);
  FileMessage message;
  cmsghdr* const rights = CMSG_FIRSTHDR(&message.header);
  rights->cmsg_len = CMSG_LEN(sizeof listener);
  rights->cmsg_level = SOL_SOCKET;
  rights->cmsg_type = SCM_RIGHTS;
  std::memcpy(CMSG_DATA(rights), &listener, sizeof listener);
  syscall(SYS_sendmsg, socket, &message.header, MSG_NOSIGNAL, 0, 0, kUnwatchedMark);
  // The mark must not stay in its register, where later calls would find it.
  syscall(SYS_close, listener, 0, 0, 0, 0, 0);
}

int ReceiveListener(int socket) {
  FileMessage message;
  int file = -1;
  if (recvmsg(socket, &message.header, MSG_CMSG_CLOEXEC) > 0 && CMSG_FIRSTHDR(&message.header) != nullptr) {
    std::memcpy(&file, CMSG_DATA(CMSG_FIRSTHDR(&message.header)), sizeof file);
  }
  return file;
}

bool IsWholeSync(int call) { return call == SYS_sync || call == SYS_syncfs; }

}  // namespace holdfast::driver
