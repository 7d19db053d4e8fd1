// What the shape and the options of a plan mean for the in-tree cluster: constants of its nodes, members of the
// master's group, and tables with their tablets. The same in the simulator and as real servers.

#ifndef HARNESS_INTREE_PLAN_SHAPE_H_
#define HARNESS_INTREE_PLAN_SHAPE_H_

#include <cstdint>
#include <vector>

#include "absl/status/statusor.h"
#include "harness/intree/plan_ids.h"
#include "harness/intree/tablet_lines.h"
#include "harness/plan/plan.pb.h"
#include "sut/proto/catalogue.pb.h"
#include "sut/runtime/node_options.h"

namespace holdfast {

// InvalidArgument: a planted bug that nobody knows.
absl::StatusOr<sut::NodeOptions> NodeOptionsOf(const plan::Plan& plan);

// Returns how long the cluster may take to recover once all faults are over, on a machine that is fast enough.
int64_t RecoveryUsMaxOf(const plan::Plan& plan);

// The nodes of the master's group, in order.
std::vector<sut::NodeId> MasterMembers(const plan::Plan& plan);

// A table as it is asked of the master: complete with ids, bounds and placement.
sut::proto::TableInfo TableOf(const plan::Plan& plan, const PlanIds& ids, uint32_t table);

// Returns the same table with the tablets that splits have made by now, at the places of the first ones.
sut::proto::TableInfo TableOf(const plan::Plan& plan, const PlanIds& ids, uint32_t table, const TabletLines& lines);

}  // namespace holdfast

#endif  // HARNESS_INTREE_PLAN_SHAPE_H_
