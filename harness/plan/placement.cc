#include "harness/plan/placement.h"

#include <algorithm>

#include "harness/check/inspection.h"
#include "harness/plan/validate.h"

namespace holdfast::plan {

std::vector<uint32_t> NodesOfObject(const Plan& plan, uint32_t object) {
  std::vector<uint32_t> nodes;
  const uint32_t node_count = plan.shape().nodes();
  if (object == check::kMasterObject) {
    for (uint32_t node = 1; node <= MasterCount(plan.shape()); ++node) nodes.push_back(node);
    return nodes;
  }
  const uint32_t tablet = object / ObjectsPerFirstTablet(plan.shape());
  for (uint32_t i = 0; i < plan.shape().replication_factor(); ++i) nodes.push_back((tablet + i) % node_count + 1);
  return nodes;
}

std::set<uint32_t> TablesDroppedBy(const Plan& plan) {
  std::set<uint32_t> tables;
  for (const Step& step : plan.steps()) {
    if (step.table().has_drop()) tables.insert(step.table().drop().table());
  }
  return tables;
}

uint32_t ObjectsPerFirstTablet(const Shape& shape) {
  return shape.tablets_at_start() == 0 ? 1 : shape.tablets_per_table() / shape.tablets_at_start();
}

bool HasSchedules(const Plan& plan) { return std::ranges::any_of(plan.steps(), &Step::has_schedule); }

}  // namespace holdfast::plan
