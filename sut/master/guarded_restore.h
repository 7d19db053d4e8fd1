// Restores of tables that have a snapshot schedule: which snapshot they are made from, and what comes before them.
//
// A restore loses everything that it does not bring back. Where a schedule covers a table, each restore therefore
// begins with another snapshot of each such schedule, so that it can be undone. Its id follows from theirs, so
// that a request that is repeated finds it again.
//
// Contract: a pure function. The master's leader calls it for each attempt of the request, and does what it says. What
// is certain to be refused is refused before anything changes.

#ifndef SUT_MASTER_GUARDED_RESTORE_H_
#define SUT_MASTER_GUARDED_RESTORE_H_

#include <cstdint>
#include <optional>

#include "sut/master/catalogue_state.h"

namespace sut {

struct RestoreStep {
  enum class Kind : uint8_t {
    kRestore,      // propose `command`: nothing has to come first
    kCreateFirst,  // propose `command`, the snapshot that comes first, and have the client try again
    kWait,         // it is being made: have the client try again
    kRefuse,       // with `refusal`
  };
  Kind kind = Kind::kRestore;
  proto::CatalogueCommand command = {};
  proto::Reply refusal = {};
};

// `now_us` is in microseconds since 1970.
RestoreStep NextRestoreStep(const CatalogueState& state, const proto::CatalogueCommand::RestoreSnapshot& wanted,
                            uint64_t now_us, BugSet bugs);

}  // namespace sut

#endif  // SUT_MASTER_GUARDED_RESTORE_H_
