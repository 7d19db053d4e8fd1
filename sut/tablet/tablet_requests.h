// Requests to a group: reads and writes of rows, fences, snapshot operations, maintenance, changes of the group.
//
// Writes and snapshot operations become entries of the log. Reads wait until the group has confirmed its leader. The
// group of the master holds no rows, and takes only fences and maintenance here. Loop rule: everything on the node's
// loop. Every reply callback is called exactly once unless the node dies first.

#ifndef SUT_TABLET_TABLET_REQUESTS_H_
#define SUT_TABLET_TABLET_REQUESTS_H_

#include <map>
#include <set>

#include "sut/proto/service.pb.h"
#include "sut/tablet/barrier.h"
#include "sut/tablet/group_addresses.h"
#include "sut/tablet/group_changes.h"
#include "sut/tablet/open_scans.h"
#include "sut/tablet/pending_calls.h"
#include "sut/tablet/replica_state.h"
#include "sut/tablet/reply_hold.h"
#include "sut/tablet/row_machine.h"
#include "sut/tablet/snapshot_barriers.h"
#include "sut/tablet/snapshot_preparations.h"
#include "sut/tablet/state_machine.h"
#include "sut/tablet/store_maintenance.h"

namespace sut {

class TabletRequests {
 public:
  // Requests use these parts. All of them outlive this object.
  struct Parts {
    ReplicaState* state = nullptr;
    ReplicaHost* host = nullptr;
    ReplicatedGroup* group = nullptr;
    const RowMachine* rows = nullptr;  // null: the group holds no rows
    Barrier* barrier = nullptr;
    StoreMaintenance* maintenance = nullptr;
    SnapshotBarriers* snapshots = nullptr;
    SnapshotPreparations* preparations = nullptr;
    const GroupAddresses* addresses = nullptr;
    GroupChanges* changes = nullptr;
  };
  explicit TabletRequests(const Parts& parts) : parts_(parts), state_(*parts.state), scans_(parts.state) {}

  void Handle(const proto::Request& request, ReplyCallback reply);
  void Tick();
  // Replies to clients are held back no longer, since the replica leads no more or is being removed.
  void EndHolds() {
    hold_.EndAll();
    scan_hold_.EndAll();
  }
  // The store is going to be replaced or closed.
  void EndScans() { scans_.EndAll(); }
  // Snapshots are being inspected on the Worker.
  bool is_inspecting() const { return !inspections_.empty(); }

  // The replies of a replica that does not lead, and of one that is being removed. What clients are told then depends
  // on whether the tablet lives on elsewhere.
  proto::Reply NotLeader() const;
  proto::Reply Gone() const;
  static proto::Reply TabletGone();
  static proto::Reply TabletSplit();
  void set_lives_on(bool lives_on) { lives_on_ = lives_on; }

 private:
  // Returns whether a request for rows is to be refused since the tablet was closed, or is going to be removed.
  bool RefusesRows() const { return state_.markers.closed().has_value() || state_.retiring; }
  // Waits until the rows can be read, or refuses. Once the tablet is sealed, its children may have newer rows.
  void ReadBarrier(ReplyCallback done);
  void Write(const proto::Request& request, ReplyCallback reply);
  void Get(const proto::Request& request, ReplyCallback reply);
  void Scan(const proto::Scan& scan, ReplyCallback reply);
  void Pin(const proto::PinTablet& pin, ReplyCallback reply);
  void Fence(const proto::Request& request, ReplyCallback reply);
  void Snapshot(const proto::TabletSnapshotOp& op, ReplyCallback reply);
  // Proposes the create of a snapshot when this replica has prepared it, so that writes hardly wait for its barrier.
  void Create(const proto::TabletSnapshotOp& op, ReplyCallback reply);
  void Cut(const proto::CutTablet& cut, ReplyCallback reply);
  void InspectSnapshot(const proto::Request& request, ReplyCallback reply);
  void Close(ReplyCallback reply);
  void Seal(ReplyCallback reply);
  void Maintain(const proto::Maintenance& maintenance, ReplyCallback reply);
  // Refuses the request over a read of the store that has failed.
  proto::Reply ReadFailed(const absl::Status& status);

  // The latest request for a create that has to wait.
  struct WaitingCreate {
    proto::TabletSnapshotOp op;
    ReplyCallback reply;
  };

  const Parts parts_;
  ReplicaState& state_;
  OpenScans scans_;
  ReplyHold hold_;                    // for cuts of snapshots
  ReplyHold scan_hold_;               // for scans of several tablets
  uint64_t scan_holds_ = 0;           // begun so far
  std::set<SnapshotId> inspections_;  // under way
  std::map<SnapshotId, WaitingCreate> creates_;
  bool lives_on_ = false;  // the replica is being removed, and the tablet is elsewhere
};

}  // namespace sut

#endif  // SUT_TABLET_TABLET_REQUESTS_H_
