// The in-tree cluster behind the neutral interface, apart from the world that it runs in.
//
// This class turns calls of harness/cluster into requests of sut/proto. The simulator and the cluster of real servers
// derive from it; they provide nodes, time, clients and disks, and have the facets for faults.
//
// Loop rule: as harness/cluster/cluster.h.

#ifndef HARNESS_INTREE_INTREE_CLUSTER_H_
#define HARNESS_INTREE_INTREE_CLUSTER_H_

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "harness/cluster/backups.h"
#include "harness/cluster/catalogue.h"
#include "harness/cluster/cluster.h"
#include "harness/cluster/fences.h"
#include "harness/cluster/maintenance.h"
#include "harness/cluster/membership.h"
#include "harness/cluster/splits.h"
#include "harness/cluster/table_scans.h"
#include "harness/intree/plan_ids.h"
#include "harness/intree/snapshot_copy.h"
#include "harness/intree/tablet_lines.h"
#include "harness/plan/plan.pb.h"
#include "sut/client/session.h"
#include "sut/proto/service.pb.h"
#include "sut/storage/layout.h"

namespace holdfast {

class IntreeCluster : public Cluster,
                      public Backups,
                      public Catalogue,
                      public Fences,
                      public Maintenance,
                      public Membership,
                      public Splits,
                      public TableScans {
 public:
  const PlanIds& ids() const { return ids_; }

  // --- What each world provides.
  struct Request {
    uint32_t session = 0;
    uint32_t object = 0;       // check::kMasterObject: the master
    sut::proto::Request body;  // only its `body` is set
    int64_t deadline_us = 0;
    uint64_t identity = 0;  // as Call::identity
  };
  using RequestDone = std::function<void(const sut::CallResult&)>;
  virtual sut::Session* SessionOf(uint32_t number) = 0;
  // Returns what the clock of the sessions shows at a time of the cluster.
  virtual int64_t SessionUs(int64_t time_us) const = 0;
  // Straight to a node, best effort.
  virtual void SendMaintenance(uint32_t node, uint32_t object, const sut::proto::Maintenance& maintenance) = 0;
  // Copies the directory of a snapshot off a node's disk, whether the node is up or not. NotFound: there is none.
  virtual absl::StatusOr<SnapshotCopy> CopySnapshot(const SnapshotPlace& place) = 0;
  // Returns what the clocks of the nodes show at a time of the cluster, in microseconds since 1970.
  virtual uint64_t NodeClockUs(int64_t time_us) const = 0;
  // Returns the node that leads the group of an object, as far as known.
  virtual std::optional<uint32_t> LeaderOf(uint32_t object) const = 0;
  // Returns the nodes of the group, in the order of the ids of their replicas.
  virtual std::vector<uint32_t> GroupOf(uint32_t object) const = 0;

  // --- Cluster
  int64_t RecoveryUsMax() const override { return recovery_us_max_; }
  uint64_t Invoke(Call call, CallDone done) override;
  std::optional<uint32_t> Resolve(const fault::Target& target) const override;
  Backups* backups() override { return this; }
  Catalogue* catalogue() override { return this; }
  Fences* fences() override { return this; }
  Maintenance* maintenance() override { return this; }
  Membership* membership() override { return this; }
  TableScans* table_scans() override { return this; }
  Splits* splits() override { return this; }

  // --- Facets that need nothing but requests.
  // Does the work of Cluster::Invoke for a request that is made.
  uint64_t Send(Request request, RequestDone done);
  void ScanTable(TableScan scan, std::function<void(const std::vector<CallResult>&)> done) override;
  void AskCatalogue(CatalogueCall call, CatalogueDone done) override;
  void CommitFence(const Fence& fence, CallDone done) override;
  void ChangeReplicas(const ReplicaChange& change, CatalogueDone done) override;
  ObjectRange ObjectsWith(uint32_t object) const override { return lines_.Present(object).objects; }
  void SplitTablet(const SplitRequest& split, CatalogueDone done) override;
  void Maintain(uint32_t node, uint32_t object, MaintenanceKind kind) override;
  void MoveLeader(uint32_t object, uint32_t from, uint32_t to) override;
  absl::StatusOr<Export> ExportSnapshot(uint32_t snapshot, const std::vector<uint32_t>& tables) override;
  absl::StatusOr<std::map<uint32_t, uint32_t>> SourcesOf(const Import& import) const override;
  // These are the nodes that the object began with.
  std::vector<uint32_t> NodesOf(uint32_t object) const override;
  void ImportSnapshot(const Import& import, CatalogueDone done) override;

 protected:
  IntreeCluster(const plan::Plan& plan, int64_t recovery_us_max);

  // Returns the directory of the snapshot on the disk of a node.
  std::string SnapshotPath(const sut::NodeLayout& disk, const SnapshotPlace& place) const;

  const plan::Plan plan_;
  const PlanIds ids_;
  TabletLines lines_;                // Each world tells it what its replicas report.
  bool planted_bugs_ended_ = false;  // see Moments::EndPlantedBugs

 private:
  // Clients are always sent to the object's first tablet, and have to learn of splits by themselves.
  sut::CallTarget TargetOf(uint32_t object) const;
  // Returns the result of a scan without the rows of the other objects in the tablet that has answered.
  CallResult ScanResultOf(uint32_t object, sut::CallResult result) const;
  // Returns the object that a target with a role names, if the plan has it.
  std::optional<uint32_t> ObjectOf(const fault::Target& target) const;
  // The part of a snapshot that one tablet holds, from a node that has it.
  std::optional<SnapshotCopy> CopyTablet(uint32_t object, uint32_t snapshot);
  absl::StatusOr<sut::proto::CatalogueCommand::ImportSnapshot> ImportCommandOf(const Import& import) const;

  const int64_t recovery_us_max_;
};

}  // namespace holdfast

#endif  // HARNESS_INTREE_INTREE_CLUSTER_H_
