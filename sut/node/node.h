// A node: the composition root of the cluster under test, and the router of its messages.
//
// It owns the Raft log store, one replica for each group it hosts, and on members of the master's group the master
// service. Handlers run to completion and never block; long work goes to the Worker.
//
// Life: Start recovers everything from disk and arms the tick; from then on the node only reacts. A crash is the
// destruction of the object, with or without what was written to disk. Loop rule: everything on one event loop.
//
// Each cluster has a random id. The node's directory belongs to one cluster for good (sut/storage/cluster_file.h),
// every message that the node sends carries the id, and messages with another id are dropped: two clusters that were
// started with each other's addresses or files do not mix.

#ifndef SUT_NODE_NODE_H_
#define SUT_NODE_NODE_H_

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "sut/base/hybrid_clock.h"
#include "sut/base/ids.h"
#include "sut/master/catalogue.h"
#include "sut/master/master_service.h"
#include "sut/proto/service.pb.h"
#include "sut/runtime/node_options.h"
#include "sut/runtime/seams.h"
#include "sut/storage/layout.h"
#include "sut/storage/log_store.h"
#include "sut/tablet/log_writer.h"
#include "sut/tablet/replica.h"
#include "sut/tablet/replica_removal.h"
#include "sut/tablet/row_machine.h"

namespace sut {

struct NodeSpec {
  NodeId id;
  ClusterId cluster;  // not nil
  std::string root;   // of the data directory
  NodeOptions options;
  std::vector<NodeId> master_members;  // ascending; the nodes that hold the master's group
};

class Node : private RequestSender {
 public:
  // Recovers from disk. `seams` outlives the node. An error leaves nothing running. FailedPrecondition if the node's
  // directory belongs to another cluster; nothing in it is changed then.
  static absl::StatusOr<std::unique_ptr<Node>> Start(const Seams* seams, NodeSpec spec);
  ~Node() override;

  // A message has arrived: a serialised proto::Envelope with its checksum, from anywhere. One that was damaged on its
  // way is dropped and counted.
  void Receive(const std::string& envelope);
  // A client has called over a connection that keeps messages whole, so that they need no envelope. `done` is called
  // once, unless the node dies first.
  void Call(const proto::Request& request, ReplyCallback done);
  // Returns how many damaged messages the node has dropped since it was started.
  uint64_t damaged_messages() const { return damaged_messages_; }

  // For inspections and status, in the order of tablet ids (the master's first).
  const std::map<TabletId, Replica*>& replicas() const { return replicas_; }
  const NodeSpec& spec() const { return spec_; }
  // Returns the catalogue as this node's replica of the master's group has applied it, or null if there is none here.
  const CatalogueState* catalogue() const { return catalogue_ == nullptr ? nullptr : &catalogue_->state(); }

 private:
  // What is hosted for one group: the replica, and the state machine that it drives.
  struct Hosted {
    std::unique_ptr<StateMachine> machine;
    std::unique_ptr<Replica> replica;
  };

  class StampedTransport;

  Node(const Seams* seams, NodeSpec spec);
  // Reports the first foreign message of each node.
  bool IsFromOwnCluster(const proto::Envelope& envelope);
  absl::Status Recover();
  absl::Status Host(Replica::Founded founded);
  LogStore::RecoveredReplica MasterRecord() const;
  void ArmTick();
  void Tick();
  // Tells the masters of the tablets that are led here and have grown too large.
  void ReportOversized();

  // Returns a hybrid time that is later than every other one that this node knows of.
  HybridTime Now() { return hybrid_clock_.Now(seams_->clock->NowUs()); }
  // Takes note of a hybrid time that another node or a client knows of.
  void NoteTime(uint64_t time);
  void OnRequest(NodeId from, const proto::Request& request);
  void Handle(const proto::Request& request, ReplyCallback reply);
  void OnReply(const proto::Reply& reply);
  void CreateReplica(const proto::CreateReplica& request, ReplyCallback reply);
  // Returns what is to be said to a request for this replica without making it; none: it is to be made.
  std::optional<proto::Reply> MayNotCreate(const proto::CreateReplica& request) const;
  void StartCreation(const proto::ReplicaRecord& record, Replica::Origin origin, ReplyCallback reply);
  void StartChild(const proto::ReplicaRecord& record, const std::string& parent, ReplyCallback reply);
  void DeleteReplica(const proto::Request& request, ReplyCallback reply);
  void StartRemoval(const RemovedReplica& removed, std::shared_ptr<TabletStore> store, ReplyCallback reply);
  // Takes a replica that has retired out of service, and keeps it until nothing can call it back any more.
  void Release(TabletId tablet);
  // RequestSender, for the coordinator.
  void Send(NodeId to, proto::Request request, LogicalIdentity identity,
            std::function<void(const proto::Reply&)> on_reply) override;
  Replica* Find(const std::string& tablet) const;

  const std::unique_ptr<StampedTransport> transport_;
  Seams own_seams_;  // those given, but for on_fatal and the transport
  const Seams* seams_;
  bool stopped_ = false;  // by on_fatal: nothing is taken in any more
  uint64_t damaged_messages_ = 0;
  uint64_t ticks_ = 0;
  NodeSpec spec_;
  const std::string cluster_bytes_;  // its id as envelopes carry it
  NodeLayout layout_;
  HybridClock hybrid_clock_;
  std::unique_ptr<LogStore> log_store_;
  std::unique_ptr<LogWriter> log_writer_;
  ReplicaContext context_;
  std::map<TabletId, Hosted> hosted_;
  std::map<TabletId, Replica*> replicas_;
  // The latest replica of a tablet that was removed from this node, or is just being removed. Neither it nor one with a
  // lower id ever comes back; one with a higher id may.
  struct Removal {
    enum class State { kRunning, kFailed, kDone };
    State state = State::kDone;
    ReplicaId replica;
    bool tablet_lives_on = false;  // elsewhere
  };
  std::map<TabletId, Removal> removals_;
  std::set<uint32_t> foreign_nodes_;    // whose messages were reported as another cluster's; bounded
  std::set<TabletId> creating_;         // on the Worker; neither hosted nor removed meanwhile
  std::map<uint64_t, Hosted> retired_;  // in the order of their retirement
  uint64_t retirements_ = 0;
  std::unique_ptr<MasterService> master_;
  const Catalogue* catalogue_ = nullptr;  // of the master's replica, if there is one
  // Requests of this node that wait for a reply, by attempt. Bounded: the oldest is forgotten.
  std::map<uint32_t, std::function<void(const proto::Reply&)>> calls_;
  uint32_t last_call_ = 0;
  uint64_t life_;  // tells the calls of this life of the node from those of an earlier one
};

}  // namespace sut

#endif  // SUT_NODE_NODE_H_
