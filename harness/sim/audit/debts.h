// Property: a healthy cluster that nobody asks for anything finishes its own work, and keeps nothing that it does not
// need.
//
// Splits end, large tablets are split, nodes host what the catalogue says, and old versions of rows are released. This
// is read off the running nodes, without the cluster's own functions for what is due.

#ifndef HARNESS_SIM_AUDIT_DEBTS_H_
#define HARNESS_SIM_AUDIT_DEBTS_H_

#include <optional>

#include "harness/check/violation/violation.h"
#include "harness/sim/sim_groups.h"

namespace holdfast::sim {

// Returns something that is left to do now. It is a violation only if it lasts. REQUIRES: all nodes are up.
std::optional<check::Violation> FindDebt(const sut::CatalogueState& catalogue, const SimGroups::Nodes& nodes);

}  // namespace holdfast::sim

#endif  // HARNESS_SIM_AUDIT_DEBTS_H_
