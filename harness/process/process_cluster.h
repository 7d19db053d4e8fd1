// A cluster of real server processes on this machine: real clock, files and signals, gRPC over fault proxies.
//
// Cluster time is real time, times `speed`: with a speed of 4, a gap of 100 ms in a plan is 25 ms long, and the nodes'
// own time-outs are as much shorter. What a plan asks is done as far as TCP and a kernel can; the rest is refused.
//
// This class starts the servers and knows how they end. The faults stand in process_links.h, process_disks.h and
// probe_traps.h. Every server keeps an apply ledger in a file, which is followed while it grows (ledger_feed.h).
//
// An inspection stops all servers for a moment, links their files aside, lets them go on, and reads at leisure. So it
// sees the disk that the death of the process would leave. When nothing was going on before and after, and the stores
// had been flushed, it is quiet.
//
// Loop rule: one thread, the one that starts the servers. Proxies and gRPC have threads of their own.

#ifndef HARNESS_PROCESS_PROCESS_CLUSTER_H_
#define HARNESS_PROCESS_PROCESS_CLUSTER_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "harness/cluster/clocks.h"
#include "harness/cluster/replicas.h"
#include "harness/intree/intree_cluster.h"
#include "harness/process/cluster_status.h"
#include "harness/process/control_file.h"
#include "harness/process/disk_capture.h"
#include "harness/process/ledger_feed.h"
#include "harness/process/node_process.h"
#include "harness/process/node_watch.h"
#include "harness/process/probe_traps.h"
#include "harness/process/process_clients.h"
#include "harness/process/process_disks.h"
#include "harness/process/process_links.h"
#include "harness/process/proxy_network.h"
#include "harness/process/stall_watch.h"
#include "harness/process/work_directory.h"
#include "sut/runtime/node_options.h"
#include "sut/server/event_loop.h"

namespace holdfast::process {

struct ProcessOptions {
  std::string server_binary;  // holdfast-sut-server
  std::string disk_binary;    // holdfast-disk
  std::string work_dir;       // a directory of the cluster's own is made in it; empty: the system's for temporary files
  bool keep_directory = false;
  int64_t speed = 1;              // 1..20
  std::string older_binary = {};  // the holdfast-sut-server of another build, see older_build.h; may be empty
};

class ProcessCluster final : public IntreeCluster, public Clocks, public Replicas {
 public:
  // InvalidArgument: a plan that no cluster can be made of. The observer outlives the cluster.
  static absl::StatusOr<std::unique_ptr<ProcessCluster>> Create(const plan::Plan& plan, const ProcessOptions& options,
                                                                ClusterObserver* observer);
  ~ProcessCluster() override;

  // --- Cluster
  absl::Status Start() override;
  // Ends every server that is up by SIGTERM.
  absl::Status Stop() override;
  int64_t NowUs() const override;
  std::optional<int64_t> UnixUsAt(int64_t time_us) const override;
  int64_t ClockErrorUs() const override;
  void RunUntil(int64_t time_us, const std::function<bool()>& stop) override;
  void At(int64_t time_us, std::function<void()> callback) override;
  void ExtendDeadlines(int64_t deadline_us) override;
  void Abandon(uint32_t session) override;
  bool IsUp(uint32_t node) const override;
  absl::Status Crash(uint32_t node, fault::Crash::Kind kind, uint64_t salt) override;
  absl::Status Restart(uint32_t node) override;
  absl::Status Pause(uint32_t node) override;
  void Resume(uint32_t node) override;
  // Returns the options of the plan that a real machine does not keep up with, and why disks have no faults.
  std::vector<std::string> Refused() const override { return refused_options_; }
  // Returns which build each node ran in each of its lives, if there are two builds.
  std::string LogEnds() const override;
  absl::Status Health() const override { return health_.ok() ? disks_->Health() : health_; }
  std::string Stall() const override { return stalls_.Longest(); }
  Network* network() override { return links_.get(); }
  Disks* disks() override { return disks_.get(); }
  Clocks* clocks() override { return this; }
  Probes* probes() override { return traps_.get(); }
  Replicas* replicas() override { return this; }

  // --- IntreeCluster
  sut::Session* SessionOf(uint32_t number) override { return &clients_->session(number); }
  int64_t SessionUs(int64_t time_us) const override { return LoopUs(time_us); }
  void SendMaintenance(uint32_t node, uint32_t object, const sut::proto::Maintenance& maintenance) override;
  uint64_t NodeClockUs(int64_t time_us) const override;
  std::optional<uint32_t> LeaderOf(uint32_t object) const override { return status_.LeaderOf(object); }
  std::vector<uint32_t> GroupOf(uint32_t object) const override { return status_.NodesOf(object); }
  absl::StatusOr<std::vector<uint32_t>> MembersOf(uint32_t object) const override;
  bool ChangesGroups() const override;
  absl::StatusOr<SnapshotCopy> CopySnapshot(const SnapshotPlace& place) override;
  absl::Status PlaceSnapshot(const SnapshotPlace& place, const DirectoryFiles& files) override;

  // --- Clocks
  absl::Status DisturbClock(uint32_t node, const ClockError& error) override;

  // --- Replicas
  check::Inspection Inspect() override;
  bool IsQuiet() const override;
  std::vector<std::string> WhyNotQuiet() const override;

  // --- For tests.
  const std::string& directory() const { return directory_->path(); }
  pid_t pid(uint32_t node) const;  // 0: down
  // Returns what the server says of itself, asked now; nullopt if it does not answer.
  std::optional<sut::proto::NodeStatus> AskNow(uint32_t node) { return watch_->AskNow(node); }

 private:
  // A server over all its lives.
  struct Server {
    uint32_t incarnation = 0;
    std::unique_ptr<NodeProcess> process;  // null: down
    bool serving = false;
    bool paused = false;             // by a fault, not by an inspection
    bool was_synced_at_end = false;  // by the harness, see RemoveSyncJournal
  };

  // `real`: the plan with the constants that the nodes get. `node_options`: the same constants.
  ProcessCluster(const plan::Plan& real, int64_t recovery_us_max, const ProcessOptions& options,
                 const sut::NodeOptions& node_options, ClusterObserver* observer);
  absl::Status Prepare();
  absl::Status WriteConfig(uint32_t node) const;
  bool AllGroupsHaveLeaders() const;

  // Takes in what has happened since the last call.
  void Observe();
  void ReadLedger(uint32_t node);
  // Takes in what the server's disk has suffered.
  void LookAtDisk(uint32_t node);
  // The server's process has ended. `why` is empty unless the harness ended it.
  void Bury(uint32_t node, const NodeProcess::End& end, const std::string& why);
  bool IsOlder(uint32_t node, uint32_t incarnation) const;
  // Makes up for the syncs that an older server has only noted. REQUIRES: it has ended.
  void SyncForOlder(uint32_t node);
  void ReportUnasked(uint32_t node, const NodeProcess::End& end, bool was_serving);
  // Takes from the disk of a dead node what a loss of power would have taken.
  void LosePower(uint32_t node, uint64_t salt);
  // A crash at a probe has killed the server, and this was reported. Plays the loss of power, and tells who armed it.
  void AfterProbeCrash(uint32_t node, const ProbeTraps::Armed& armed);

  // While somebody waits for quiet, asks for flushes of what is only in memory.
  void AskForFlushes();
  // Returns what all servers say now; nullopt if one is silent.
  std::optional<ClusterStatus> AskAll();
  // Returns what those say now that can answer, on top of what is known.
  ClusterStatus AskWhoAnswers() const;
  absl::Status CaptureAll(const std::string& directory);

  // Returns what the loop's clock shows at a moment of cluster time.
  int64_t LoopUs(int64_t time_us) const;
  std::string PathOf(uint32_t node, const std::string& name) const;
  std::string PathOf(const SnapshotPlace& place) const;
  bool IsDamaged(uint32_t node) const { return disks_->IsDamaged(node); }
  Server& ServerAt(uint32_t node) { return servers_[node - 1]; }
  const Server& ServerAt(uint32_t node) const { return servers_[node - 1]; }
  uint32_t node_count() const { return plan_.shape().nodes(); }

  const ProcessOptions options_;
  const sut::NodeOptions node_options_;  // with the plan's times
  ClusterObserver* const observer_;
  std::unique_ptr<WorkDirectory> directory_;
  std::unique_ptr<ControlFile> control_;
  std::unique_ptr<ProxyNetwork> proxies_;
  sut::EventLoop loop_;
  const int64_t loop_us_at_start_;
  ClusterStatus status_;
  LedgerFeed ledgers_;
  std::unique_ptr<NodeWatch> watch_;
  std::unique_ptr<ProcessClients> clients_;
  std::unique_ptr<ProcessLinks> links_;
  std::unique_ptr<ProcessDisks> disks_;
  std::unique_ptr<ProbeTraps> traps_;
  std::vector<Server> servers_;
  CapturedDisk captured_;
  std::vector<std::string> refused_options_;  // see RealTimeOptions
  bool broken_ = false;                       // a server has ended that nobody asked to
  absl::Status health_;                       // not ok: another program has ended a server
  uint64_t captures_ = 0;
  mutable int64_t quiet_asked_us_ = 0;  // when somebody last wanted to know, on the loop's clock
  int64_t flushes_asked_us_ = 0;
  StallWatch stalls_;
};

}  // namespace holdfast::process

#endif  // HARNESS_PROCESS_PROCESS_CLUSTER_H_
