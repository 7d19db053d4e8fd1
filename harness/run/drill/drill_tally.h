// Counts what held and what failed in drills: a row for each kind of object, and one for each situation.

#ifndef HARNESS_RUN_DRILL_DRILL_TALLY_H_
#define HARNESS_RUN_DRILL_DRILL_TALLY_H_

#include <cstdint>
#include <map>
#include <vector>

#include "harness/check/backups/drill_judge.h"
#include "harness/cluster/drill_site.h"
#include "harness/run/result.pb.h"

namespace holdfast::run {

// The rows of DrillTally::situations, in their order.
enum class Situation : uint8_t {
  kUnderLoad,
  kOlderBackup,
  kCrash,
  kCut,
  kKill,
  kFullDisk,
  kLastWrite,
  kRestoreCut,
  kRestoreFullDisk,
  kPowerAfter,
  kPointInTime,
  kAfterExpiry,
  kAfterFailover,
  kLatest,
  kAfterRestore,
  kAfterReturn,
  kIoError,
  kPause,
  kTwice,
  kExpiryBeside,
  kPower,
  kArchiver,
  kBrokenExpiry,
  kRestoreKill,
  kRestoreUnreadable,
  kRestoreServerFull,
  kRestoreExpiry,
  kRestorePower,
  kChanges,
};
// REQUIRES: the drill has a fault.
Situation SituationOfFault(const plan::Drill& drill);
Situation SituationOfRestore(plan::Drill::Fault fault);

// Returns a tally with all rows, in which nothing is counted yet.
DrillTally EmptyDrillTally(const DrillSite& site);
DrillTally::Row* RowOf(Situation situation, DrillTally* tally);

// Counts one restore in the rows of its objects.
void CountObjects(const check::DrillJudge::Comparison& comparison, const std::vector<check::ObjectKind>& kinds,
                  DrillTally* tally);
void CountTime(uint64_t ms, DrillTally::Times* times);

void AddDrillTally(const DrillTally& tally, DrillTally* total);

// Returns the operations that a run has counted, by the index of their step. `nth` is their count.
std::map<uint32_t, std::vector<plan::Drill::Call>> CallsByStep(const Result& result);

}  // namespace holdfast::run

#endif  // HARNESS_RUN_DRILL_DRILL_TALLY_H_
