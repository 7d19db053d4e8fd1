// A system under test that runs: its driver, its servers, their network and their work directory, in one object.
//
// Contract: methods that return a status may take long, and handle answers to other calls meanwhile (their callbacks
// come from inside). Unavailable and NotFound are problems of this machine or of the system; Internal means that the
// driver is broken (driver_channel.h). Nothing is left when the object goes or this process dies.
//
// Thread rule: one thread, which outlives the object.

#ifndef HARNESS_DRIVER_HOST_LIVE_SYSTEM_H_
#define HARNESS_DRIVER_HOST_LIVE_SYSTEM_H_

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
#include "harness/driver/host/driver_channel.h"
#include "harness/driver/host/private_network.h"
#include "harness/driver/host/run_guard.h"
#include "harness/driver/host/system_nodes.h"
#include "harness/driver/host/user_backup.h"
#include "harness/driver/stage/staged_machine.h"
#include "harness/process/stall_watch.h"

namespace holdfast::driver {

// What the driver says of a loss of power when servers have these settings.
Description::PowerLoss::Harmless HarmlessPowerLoss(const Description& description,
                                                   const std::map<std::string, std::string>& tuning);

class LiveSystem {
 public:
  struct Options {
    std::string program;  // the driver
    std::vector<std::string> arguments;
    std::string programs;                       // the folder that UseProgramsOf returned; empty: there is none
    uint32_t nodes = 0;                         // 0: three if the system can have three, else as many as it can
    uint32_t replicas = 0;                      // of each object; 0: one on each node
    std::map<std::string, std::string> tuning;  // flags of the servers
    std::string work_parent;                    // of the work directory; empty: the system's place for temporary files
    bool keeps_data = false;                    // the work directory stays
    std::string guard_binary;                   // empty: beside this program
    std::string disk_binary;                    // empty: holdfast-disk beside this program
    bool own_network = true;                    // false: loopback ports, also where a private network is possible
    uint16_t first_port = 22'000;               // of loopback ports
    bool strict = false;                        // as in DriverChannel
    // Called with the last answer of the driver when the cluster does not serve after 5 s; the wait goes on. May be
    // null.
    std::function<void(const std::string& answer)> on_long_wait = nullptr;
    BackupCommands backup = {};
    int64_t patience_ms = kPatienceMs;
    std::optional<process::disk::Model> disk = {};  // nullopt: ext4 for servers, and both in turn for a repository
    std::string cache = {};                         // as in Node
    std::string image = {};  // Not empty: the only node begins with these files, which WriteImage has made.
  };
  // Starts the driver and asks what it can do. No server runs yet. With a user's commands, this process moves into
  // their sandbox for good, and must have only one thread.
  static absl::StatusOr<std::unique_ptr<LiveSystem>> Create(const Options& options);
  ~LiveSystem();

  // The run is over: the driver ends, and with it its connections.
  void EndDriver();

  const Description& description() const { return description_; }
  DriverChannel& channel() { return *channel_; }
  SystemNodes& nodes() { return *nodes_; }
  PrivateNetwork* network() { return network_.get(); }  // null: there is none
  RunGuard& guard() { return *guard_; }
  Sandbox* sandbox() const { return sandbox_.get(); }  // null: there is none
  StagedMachine* staged() { return staged_.get(); }    // null: the commands have no stage
  const process::StallWatch& stalls() const { return *stalls_; }
  UserBackup* user_backup() { return user_backup_.get(); }  // null: the driver makes the snapshots
  // How much of the cluster may lose its power with these settings of the servers (Description.power_loss).
  Description::PowerLoss::Harmless harmless_power_loss() const {
    return HarmlessPowerLoss(description_, options_.tuning);
  }
  // Returns the promise for transactions with these settings of the servers, or null if there is none.
  const Description::Isolation* isolation() const;
  // What this run can't do because of this machine or this user, one line each.
  const std::vector<std::string>& reduced() const { return reduced_; }
  void AddReduced(const std::string& line) { reduced_.push_back(line); }

  // Asks the driver how each node is started, starts them all, and waits until the cluster serves.
  absl::Status Start();
  // The same after all nodes were killed and have lost their files. A new epoch begins.
  absl::Status StartAnew();
  // Starts the nodes that are down from restored files, and waits until the cluster serves. A new epoch begins.
  absl::Status StartRestored();
  // Says whether the servers that are restored from now on are those on which work goes on (Node.UserBackup).
  void set_goes_on(bool goes_on) { goes_on_ = goes_on; }
  // Sets what is called every few milliseconds while servers are waited for. Its error ends the wait. May be null.
  void set_on_wait(std::function<absl::Status()> on_wait) { on_wait_ = std::move(on_wait); }
  // Restores the cluster from the snapshot at `path` in the way that the system offers, and waits until it serves. An
  // offline restore stops all nodes and begins with empty directories. A new epoch begins. DataLoss: the system refuses
  // the snapshot although nothing disturbs it.
  absl::Status Restore(const std::string& path, uint32_t deadline_ms);
  // The same, from a copy that has only so many thousandths of the snapshot's file. The copy is gone afterwards.
  absl::Status RestoreTruncated(const std::string& path, uint32_t permille, uint32_t deadline_ms);
  // Waits until every running node takes connections. An error names the node and the end of its log.
  absl::Status WaitUntilReady();
  // Repeats `setup` (or `usable`) until it is ok.
  absl::Status WaitUntilServing(const Request& question) { return AskUntilOk(question).status(); }
  // The same for any request that is harmless to repeat. Returns the answer.
  absl::StatusOr<Answer> AskUntilOk(const Request& question);
  // CallAndWait, and an error that says what the driver answered if the outcome is not ok. Here and in all methods
  // above, DeadlineExceeded means that the driver did not answer, which says nothing about the system.
  absl::StatusOr<Answer> Ask(const Request& request);

  static constexpr int64_t kPatienceMs = 120'000;  // for servers to start and to serve

 private:
  explicit LiveSystem(const Options& options) : options_(options) {}
  absl::Status Open();
  absl::Status BuildStage();
  absl::Status MountDisks();
  absl::Status RestoreOffline(const std::string& path, uint32_t deadline_ms);
  absl::Status RestoreOnline(const std::string& path, uint32_t deadline_ms);
  // Sends a request that is a part of an offline restore.
  absl::Status AskToRestore(const Request& request);
  absl::Status ConfigureNodes(bool restored);
  absl::Status StartNodes();

  const Options options_;
  std::vector<std::string> reduced_;
  Description description_;
  bool goes_on_ = false;
  std::function<absl::Status()> on_wait_;
  // The order matters: servers and driver end before their network and the guard.
  std::unique_ptr<RunGuard> guard_;
  std::unique_ptr<Sandbox> sandbox_;
  std::unique_ptr<StagedMachine> staged_;
  std::unique_ptr<PrivateNetwork> network_;
  std::unique_ptr<DriverChannel> channel_;
  std::unique_ptr<process::StallWatch> stalls_;
  std::unique_ptr<SystemNodes> nodes_;
  std::unique_ptr<UserBackup> user_backup_;
};

// Asks a driver what it can do, without any server.
absl::StatusOr<Description> DescribeSystem(const std::string& program, const std::vector<std::string>& arguments);

// Returns whether programs of the system are missing.
bool IsMissing(const Description& description);
// For people: "apt-get install etcd-server etcd-client". REQUIRES: IsMissing.
std::string InstallAdvice(const Description& description);

}  // namespace holdfast::driver

#endif  // HARNESS_DRIVER_HOST_LIVE_SYSTEM_H_
