// Makes the replica of a child from the sealed replica of its parent on the same node.
//
// The child inherits everything: its half of the rows and of their past, all remembered requests and markers, and every
// snapshot. Files are linked, not copied. A snapshot's directory gets metadata that narrows it to the child's half. The
// child's log begins at the entry that sealed the parent, so positions of entries keep their meaning. A sealed tablet
// does not change, so all nodes make the same child, whenever they do it.
//
// Nothing counts before JournalChild: whatever a crash or an error leaves of MakeChildFiles is removed by the next
// attempt.
//
// Thread rule: both run in one job of the Worker, so that nothing removes the parent's files meanwhile.

#ifndef SUT_TABLET_SPLIT_CHILD_H_
#define SUT_TABLET_SPLIT_CHILD_H_

#include <memory>
#include <vector>

#include "absl/status/statusor.h"
#include "sut/tablet/replica_state.h"

namespace sut {

struct Inheritance {
  OpId sealed;
  std::shared_ptr<TabletStore> store;
  ReplicaLayout layout;
  std::vector<SnapshotId> snapshots;
};

// Makes the store and the snapshots of the child durable, and returns the store.
absl::StatusOr<std::shared_ptr<TabletStore>> MakeChildFiles(const ReplicaContext& context, const Inheritance& parent,
                                                            const proto::ReplicaRecord& child);

// Makes the child exist. After an error it may exist or not, so the node has to stop.
absl::StatusOr<LogStore::RecoveredReplica> JournalChild(const ReplicaContext& context, OpId sealed,
                                                        const proto::ReplicaRecord& child);

}  // namespace sut

#endif  // SUT_TABLET_SPLIT_CHILD_H_
