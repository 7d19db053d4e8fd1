// The servers of an external system: where each one lives, and its processes from start to end.
//
// Every node has a directory of its own below the run's work directory. In a private network it also has an address of
// its own; otherwise all nodes share 127.0.0.1, with ports that are reserved for this run. Servers can't outlive this
// process (harness/process/node_process.h), and what they leave behind is removed by the run's guard.
//
// A node of an embedded system (Description.embedded) has no server. It is up from Start to Kill, and its processes are
// those that the driver starts meanwhile.
//
// Thread rule: one thread, which outlives the object.

#ifndef HARNESS_DRIVER_HOST_SYSTEM_NODES_H_
#define HARNESS_DRIVER_HOST_SYSTEM_NODES_H_

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "harness/driver/driver.pb.h"
#include "harness/driver/host/private_network.h"
#include "harness/driver/host/process_family.h"
#include "harness/driver/host/readiness.h"
#include "harness/driver/host/run_guard.h"
#include "harness/driver/host/start_gate.h"
#include "harness/process/node_process.h"
#include "harness/process/process_disks.h"

namespace holdfast::driver {

class SystemNodes {
 public:
  struct Options {
    uint32_t nodes = 1;
    std::vector<std::string> port_names;
    // If there is no private network, ports are taken from here on. They lie below the range from which Linux takes
    // ports for outgoing connections.
    uint16_t first_port = 22'000;
    std::map<std::string, uint32_t> usual_ports = {};  // Nodes of a private network get these, by their names.
    bool is_embedded = false;
    int processes = -1;  // as in NodeProcess
  };
  // Guard and network outlive the object; no network: null.
  static absl::StatusOr<std::unique_ptr<SystemNodes>> Create(const Options& options, RunGuard* guard,
                                                             PrivateNetwork* network);
  ~SystemNodes();
  SystemNodes(const SystemNodes&) = delete;
  SystemNodes& operator=(const SystemNodes&) = delete;

  process::ProcessDisks& disks() { return *disks_; }
  const std::vector<Place>& places() const { return places_; }
  uint32_t size() const { return static_cast<uint32_t>(nodes_.size()); }

  // How the node is started from now on. NotFound: its program or its user is missing. REQUIRES: the node is down.
  absl::Status Configure(uint32_t n, const NodeCommand& command);

  const NodeCommand& command(uint32_t n) const { return nodes_[n - 1].command; }
  // From now on `prepare` runs only once more for each node. `Wipe` then returns to what it has made.
  void ReusePrepared() { reuses_prepared_ = true; }
  // From now on each server begins with this, as with NodeProcess::Options::in_child.
  void SetInChild(std::function<void()> in_child) { in_child_ = std::move(in_child); }
  // Kills the node and takes its files, so that its next start is that of a new one.
  absl::Status Wipe(uint32_t n);

  // Runs the commands of `prepare` if the directory is empty, then starts the server. FailedPrecondition: it runs.
  absl::Status Start(uint32_t n);
  // SIGKILL to all its processes.
  void Kill(uint32_t n);
  // The same, and a loss of power takes from its disk what was not synced, or a part of it that `salt` chooses. The
  // node may be down already. REQUIRES: the disks are mounted.
  absl::Status LosePower(uint32_t n, uint64_t salt);
  // SIGTERM to the server, and SIGKILL after `patience_ms`.
  process::NodeProcess::End Terminate(uint32_t n, int64_t patience_ms);
  // Runs the driver's `close`. REQUIRES: the node is down.
  absl::Status Close(uint32_t n);
  // SIGSTOP and SIGCONT to all its processes.
  void Pause(uint32_t n);
  void Resume(uint32_t n);

  // The server was started and has not ended. A paused one is up.
  bool IsUp(uint32_t n);
  bool IsPaused(uint32_t n) const { return nodes_[n - 1].is_paused; }
  // Never waits. True once the server has been ready since its last start.
  bool IsReady(uint32_t n);
  // How the server ended by itself, once after each such end.
  std::optional<process::NodeProcess::End> TakeUnexpectedEnd(uint32_t n);
  // What the servers of the node have written, and the last line of it for messages.
  const std::string& log_file(uint32_t n) const { return nodes_[n - 1].log_file; }
  std::string LastLogLine(uint32_t n) const;

 private:
  struct Node {
    std::string log_file;
    NodeCommand command;
    process::NodeProcess::Options launch;
    ProcessFamily family;
    std::unique_ptr<process::NodeProcess> process;
    std::unique_ptr<Readiness> readiness;
    std::unique_ptr<StartGate> gate;  // Only embedded systems have one. They have no process and no readiness.
    bool is_paused = false;
    bool was_ended = true;  // by this object, or its end was reported

    bool was_started() const { return gate != nullptr ? !was_ended : process != nullptr; }
  };
  SystemNodes(RunGuard* guard, PrivateNetwork* network) : guard_(guard), network_(network) {}
  absl::Status ReservePorts(const Options& options);
  absl::Status WriteFiles(uint32_t n);
  absl::Status Prepare(uint32_t n);
  absl::Status GiveToAccount(uint32_t n);
  process::NodeProcess::Options LaunchOf(uint32_t n, const Command& command) const;
  int OpenSocket() const;

  RunGuard* const guard_;
  PrivateNetwork* const network_;
  std::vector<Place> places_;
  std::unique_ptr<process::ProcessDisks> disks_;
  std::vector<Node> nodes_;
  std::vector<int> reserved_ports_;  // sockets that are bound but never listen
  bool reuses_prepared_ = false;
  int processes_ = -1;
  std::function<void()> in_child_;
};

}  // namespace holdfast::driver

#endif  // HARNESS_DRIVER_HOST_SYSTEM_NODES_H_
