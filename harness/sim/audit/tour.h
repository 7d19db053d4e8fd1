// Property: a healthy cluster does whatever service.proto offers, in bounded time, and refuses what is malformed.
//
// Under faults nearly any answer may be right, so the checkers of a plan have to accept time-outs and refusals. The
// tour comes after the plan, on the cluster that it has left, and there each request has one right answer. It snapshots
// the plan's tables, and takes a keyspace and a table of its own from their creation to their removal.

#ifndef HARNESS_SIM_AUDIT_TOUR_H_
#define HARNESS_SIM_AUDIT_TOUR_H_

#include <cstdint>
#include <functional>

#include "harness/sim/audit/tour_client.h"

namespace holdfast::sim {

// The seed chooses the table's nodes and rows. The client has the verdict afterwards. `before_create` may let nodes
// crash for a moment while the table is made, which changes no answer. REQUIRES: no other fault strikes, no tablet
// splits by size, and snapshots have the time that they need.
void TakeTour(uint64_t seed, uint32_t nodes, const std::function<void()>& before_create, TourClient* client);
// Only snapshots the plan's tables. It requires the same.
void TakeShortTour(bool keeps_history, TourClient* client);

}  // namespace holdfast::sim

#endif  // HARNESS_SIM_AUDIT_TOUR_H_
