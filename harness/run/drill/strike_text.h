// The words for a fault that has struck a user's command. Pure functions.

#ifndef HARNESS_RUN_DRILL_STRIKE_TEXT_H_
#define HARNESS_RUN_DRILL_STRIKE_TEXT_H_

#include <string>

#include "harness/check/violation/violation.h"
#include "harness/cluster/strike.h"

namespace holdfast::run {

// Returns a clause such as "pg_dump was killed at step 17 of the command", which can follow "after" and "although".
std::string StrikeText(const Strike& strike);

// Returns the facts "kind" and "fault", and "place" and "program_status" where they are known.
check::Facts FactsOfStrike(const Strike& strike);

}  // namespace holdfast::run

#endif  // HARNESS_RUN_DRILL_STRIKE_TEXT_H_
