// Property: whatever the master's catalogue says of the tablets stands in their logs at that moment.
//
// No client has to list or read anything for this. That a replica's rows and files follow from its log is the matter of
// check/replicas/ledger.h. A pure function.

#ifndef HARNESS_SIM_AUDIT_CLAIMS_H_
#define HARNESS_SIM_AUDIT_CLAIMS_H_

#include <optional>

#include "harness/check/violation/violation.h"
#include "harness/sim/audit/tablet_logs.h"
#include "sut/master/catalogue_state.h"

namespace holdfast::sim {

// Returns the first statement of the catalogue that the logs do not bear out.
std::optional<check::Violation> FindUntrueClaim(const sut::CatalogueState& catalogue, const TabletLogs& logs);

}  // namespace holdfast::sim

#endif  // HARNESS_SIM_AUDIT_CLAIMS_H_
