// Property: stamps follow what clients have seen, so that every moment of a tablet's history is one that could have
// been.
//
// - What a request does is stamped later than every reply that its client had received before.
// - A reply's time is later than the entries that it tells of, as far as its sender has applied them since it started.
// - While a tablet has an open cut or keeps history, a read shows every entry that its leader had appended before.
//
// A restore shows a breach only if its moment falls between two stamps. This watch needs no restore. One thread.

#ifndef HARNESS_SIM_AUDIT_STAMP_WATCH_H_
#define HARNESS_SIM_AUDIT_STAMP_WATCH_H_

#include <cstdint>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "harness/check/violation/violation.h"
#include "harness/intree/plan_ids.h"
#include "harness/sim/audit/tablet_logs.h"
#include "sut/proto/service.pb.h"
#include "sut/runtime/seams.h"

namespace holdfast::sim {

class StampWatch {
 public:
  // One incarnation of a node, which has a hybrid clock of its own.
  struct Process {
    sut::NodeId node;
    uint32_t incarnation = 0;
    friend auto operator<=>(const Process&, const Process&) = default;
  };

  // Both outlive the watch. The logs hear of each entry before a reply tells of it.
  StampWatch(const PlanIds* ids, const TabletLogs* logs) : ids_(*ids), logs_(*logs) {}

  // These follow a client's request on its way. Each may be called any number of times for one request.
  void OnSent(const sut::proto::Request& request);
  // `appended` is the last entry in the log of the replica that is addressed.
  void OnArrived(Process process, const sut::proto::Request& request, sut::OpId appended);
  std::optional<check::Violation> OnApplied(Process process, const sut::ApplyObserver::Applied& applied);
  std::optional<check::Violation> OnReplied(const sut::proto::Reply& reply);

 private:
  struct Arrival {
    std::optional<Process> process;  // It is unknown if copies have reached several.
    sut::TabletId tablet;
    sut::OpId appended;
  };
  struct Stamp {
    sut::Index index;
    sut::HybridTime latest;  // of all entries up to this one
  };

  sut::HybridTime LatestStamp(const Arrival& arrival, sut::Index index) const;

  const PlanIds& ids_;
  const TabletLogs& logs_;
  std::map<sut::ClientId, sut::HybridTime> seen_;
  std::map<sut::RequestId, sut::HybridTime> seen_before_;            // its first attempt
  std::map<std::pair<sut::RequestId, uint32_t>, Arrival> arrivals_;  // the first one of each attempt
  std::map<std::pair<Process, sut::TabletId>, std::vector<Stamp>> stamps_;
};

}  // namespace holdfast::sim

#endif  // HARNESS_SIM_AUDIT_STAMP_WATCH_H_
