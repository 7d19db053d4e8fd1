// A forked child that answers requests, one at a time, and whose death is a result like any other.
//
// The child dies with its parent, and is killed and reaped by the destructor: none survives. It is a process group of
// its own, so that Ctrl-C reaches the parent alone. Fork before this process opens a store or starts a thread: a child
// has the forking thread only.
//
// Thread rule: all calls from one thread.

#ifndef HARNESS_CAMPAIGN_WORKERS_CHILD_PROCESS_H_
#define HARNESS_CAMPAIGN_WORKERS_CHILD_PROCESS_H_

#include <sys/types.h>

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"

namespace holdfast::campaign {

class ChildProcess {
 public:
  // Runs in the child, for each request; gives the reply.
  using Serve = std::function<std::string(const std::string& request)>;

  static absl::StatusOr<std::unique_ptr<ChildProcess>> Fork(const Serve& serve);
  ~ChildProcess();
  ChildProcess(const ChildProcess&) = delete;
  ChildProcess& operator=(const ChildProcess&) = delete;

  // REQUIRES: the last request was answered. If the child is gone, the next Read says so.
  void Ask(const std::string& request);
  // Takes in what the child has sent so far; never blocks.
  void Read();
  // The reply, once it is whole.
  std::optional<std::string> TakeReply();
  // The child ended, or closed its side.
  bool gone() const { return gone_; }

  // Asks a child that hangs for the stacks of its threads. They are among the lines that Reap returns.
  void CollectStacks();
  // The memory that the child has to itself, and its share of what it has in common with others. 0 if it is not known.
  uint64_t MemoryBytes() const;
  // Returns how long the child's first thread has waited for a processor in all. 0 if the kernel does not count that.
  std::chrono::nanoseconds TimeKeptWaiting() const;
  // Returns whether a signal has stopped it.
  bool IsStopped() const;

  struct End {
    std::string how;                 // "killed by signal 6 (Aborted)"
    int signal = 0;                  // that ended it; 0: none did
    std::vector<std::string> lines;  // what it wrote to stderr since the last request, as UTF-8
  };
  // Waits for a child that is gone, kills one that is not.
  End Reap();

  // To poll for what Read will take in.
  int reply_fd() const { return socket_; }
  int error_fd() const { return errors_; }

 private:
  ChildProcess(pid_t pid, int socket, int errors) : pid_(pid), socket_(socket), errors_(errors) {}
  void ReadErrors();

  pid_t pid_;  // 0: reaped
  int socket_;
  int errors_;  // -1: at its end
  bool gone_ = false;
  std::string received_;
  std::string error_head_;  // the first bytes of stderr, and the last
  std::string error_tail_;
  int64_t stacks_ended_ = 0;  // since they were last asked for
};

}  // namespace holdfast::campaign

#endif  // HARNESS_CAMPAIGN_WORKERS_CHILD_PROCESS_H_
