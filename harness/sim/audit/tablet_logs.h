// What each tablet has committed besides writes, taken from the entries that its replicas apply.
//
// It trusts neither the master nor a replica's markers. The log of a split's child begins as a copy of its parent's.
// One thread.

#ifndef HARNESS_SIM_AUDIT_TABLET_LOGS_H_
#define HARNESS_SIM_AUDIT_TABLET_LOGS_H_

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "sut/proto/command.pb.h"
#include "sut/runtime/seams.h"

namespace holdfast::sim {

struct TabletLog {
  struct Entry {
    sut::OpId op;
    sut::HybridTime time;
    sut::proto::TabletSnapshotOp what;
  };
  sut::Index last;
  std::vector<Entry> snapshot_ops;  // in order, repetitions included
  bool is_closed = false;
  bool has_sealed_parent = false;
  std::set<uint64_t> opened_replicas;
};

class TabletLogs {
 public:
  // An entry may be reported any number of times.
  void OnEntry(const sut::ApplyObserver::Applied& applied);
  void OnOpened(sut::TabletId tablet, sut::ReplicaId replica) { logs_[tablet].opened_replicas.insert(replica.value); }

  // Returns an empty log for bytes that name no known tablet.
  const TabletLog& Of(const std::string& tablet) const;
  // Returns the microseconds of the stamps of all entries, the master's too, ascending.
  std::vector<int64_t> StampsUs(bool with_writes) const;

 private:
  std::map<sut::TabletId, TabletLog> logs_;
  const TabletLog none_ = {};
  std::vector<int64_t> write_stamps_us_;
  std::vector<int64_t> other_stamps_us_;
};

}  // namespace holdfast::sim

#endif  // HARNESS_SIM_AUDIT_TABLET_LOGS_H_
