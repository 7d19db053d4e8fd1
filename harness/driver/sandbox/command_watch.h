// Watches the system calls of a user's command and of all that it starts, to slow it down and to make faults strike at
// counted operations. A call waits until the watch has looked at it (call_listener.h).
//
// A *step* is a connection, a request over one, or the opening of a file of the database. At a step the command can be
// held while Holdfast commits a transaction, so that a backup of a small database lasts as many transactions as that
// of a large one.
//
// Fault model. kCrash, kCut, kKill and kPause strike at a step. kFullDisk strikes at a write of at least a page that
// makes a file grow, and kLastWrite at a shorter one; from then on every such write fails with ENOSPC. With a kind of
// call, each fault strikes at that instead, and only the file system of that write is full. Reads and writes through
// mapped memory and io_uring are not seen.
//
// The watch lives in the program holdfast-command, and sends packets to Holdfast, whose words end with NUL bytes. After
// "hold" or "strike" it waits for one byte, which is '1' if that was done. It sends "struck PROGRAM FILE NUMBER" when
// its fault has struck. At the end come "kind PROGRAM OPERATION SHAPE COUNT", "exited PROGRAM STATUS", "moved FOLDER
// FOLDER" and "counted STEPS LONG_WRITES SHORT_WRITES".

#ifndef HARNESS_DRIVER_SANDBOX_COMMAND_WATCH_H_
#define HARNESS_DRIVER_SANDBOX_COMMAND_WATCH_H_

#include <linux/seccomp.h>
#include <sys/stat.h>
#include <sys/types.h>

#include <array>
#include <compare>
#include <cstdint>
#include <filesystem>
#include <initializer_list>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "harness/driver/sandbox/calling_thread.h"

namespace holdfast::driver {

// Holdfast itself carries out kCrash and kPause, while the call waits.
enum class CommandFault : uint8_t { kNone, kCrash, kCut, kKill, kFullDisk, kLastWrite, kPause };

// Similar system calls, as plan.Drill.Call names them.
struct SystemCallKind {
  std::string program = {};
  std::string operation = {};  // empty: no kind is meant
  std::string shape = {};

  friend auto operator<=>(const SystemCallKind&, const SystemCallKind&) = default;
};

// The command sees each first path, a file or folder of the database, also at the second one.
using DataMounts = std::vector<std::pair<std::string, std::string>>;

class CommandWatch {
 public:
  enum class Listing : uint8_t { kAsStored, kAscending, kDescending };
  struct Options {
    uint32_t pace = 0;  // The command is held at each connection, and at every Nth other step. 0: never.
    CommandFault fault = CommandFault::kNone;
    uint64_t ordinal = 0;  // The fault strikes at this of the operations that it can strike, counted from 1.
    SystemCallKind kind = {};
    Listing listing = Listing::kAsStored;
    bool sees_reads = false;             // Otherwise there is no kind "read-data", and reads cost nothing.
    std::string data_prefix = {};        // The paths of the database's files begin with it.
    std::vector<std::string> disk = {};  // as for AnswerWholeSync
    DataMounts mounts = {};
    std::string spared_prefix = {};  // Not empty: writes to paths that begin with it are neither counted nor struck.

    // These are how the options get to the program holdfast-command.
    std::string Text() const;
    static Options FromText(const std::string& text);
  };
  // `line` leads to Holdfast. Writes to the standard output and error of this process are the command's messages, and
  // never fail.
  CommandWatch(int listener, int line, Options options);

  // Looks at one call, and lets it go on or fail. REQUIRES: the listener is readable.
  void Handle();
  void SendCounts() const;

 private:
  enum Operation : uint8_t { kStep, kLongWrite, kShortWrite };
  struct Output {
    int file = -1;
    uint64_t bytes = 0;
    int64_t offset = -1;  // -1: at the position of the file
  };

  // These return the error of the call, or 0 if it goes on.
  int OnCall(const seccomp_notif& call);
  int OnOutput(const CallingThread& thread, Output output);
  int OnWrite(const CallingThread& thread, Output output, const struct stat& info);

  bool IsOfDatabase(const std::string& path) const;
  void OnRead(const CallingThread& thread, int file, int64_t offset);
  void OnOpen(const CallingThread& thread, int folder, uint64_t path_address);
  void OnMove(const std::filesystem::path& from, const std::filesystem::path& to);
  void OnRequest(const CallingThread& thread, int socket, ino_t inode);
  // `is_due`: it is the call of the fault's kind.
  void OnStep(const CallingThread& thread, int socket, bool is_connection, bool is_due);
  // Counts a call, and returns whether the fault waits for it.
  bool Count(const SystemCallKind& kind);
  // Returns whether the fault has struck.
  bool Strike(const CallingThread& thread, int socket) const;
  void Send(std::initializer_list<std::string> words) const;
  bool AskAndWait(const std::string& word) const;

  const int listener_;
  const int line_;
  const Options options_;
  std::array<struct stat, 2> messages_ = {};
  std::optional<dev_t> disk_;
  std::optional<dev_t> full_;            // nullopt: a full disk fills all file systems
  std::array<uint64_t, 3> counts_ = {};  // by Operation
  std::map<SystemCallKind, uint64_t> kinds_;
  // The sockets that were connected, each with the shape of its requests from the first of these on.
  std::map<ino_t, std::string> connections_;
  std::map<std::string, uint32_t> connections_of_program_;
  std::map<std::string, uint64_t> piped_bytes_;          // by program
  std::map<std::string, uint64_t> statuses_;             // the highest with which each program has exited
  std::set<std::pair<std::string, std::string>> moves_;  // as in OperationCounts
  uint64_t holds_ = 0;
  uint64_t next_hold_ = 0;  // as a count of steps
  bool has_struck_ = false;
};

}  // namespace holdfast::driver

#endif  // HARNESS_DRIVER_SANDBOX_COMMAND_WATCH_H_
