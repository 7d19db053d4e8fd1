// Judges what replicas keep and repeat under load. Properties: a replica applies what it can; once it has applied
// everything, its log is no longer than the system promises; and it is not shipped a store again and again although the
// log would do.
//
// The log of a tablet may be longer while a replica is damaged, since its leader keeps what the replica would need. One
// thread.

#ifndef HARNESS_CHECK_LIMITS_JUDGE_H_
#define HARNESS_CHECK_LIMITS_JUDGE_H_

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "harness/check/evidence.h"
#include "harness/check/judge.h"

namespace holdfast::check {

class LimitsJudge final : public Judge {
 public:
  struct Limits {
    uint64_t log_entries_max = 0;  // once everything is applied
    uint64_t log_entries_min = 0;  // that a leader keeps for followers that lag
  };
  explicit LimitsJudge(const Limits& limits) : Judge("limits"), limits_(limits) {}

  void OnRecovered(const ReplicaName& replica, LogPosition applied) override { applied_[replica] = {applied.index}; }
  void OnApplied(const ReplicaName& replica, const LedgerEntry& entry) override;
  void OnInstalled(const ReplicaName& replica, LogPosition applied) override;
  void OnInspection(const Inspection& inspection, const InspectionDigest& digest,
                    const CatalogueWindows& seen) override;

 private:
  // More than one may be needless: a leader learns only from the answer how far a follower is.
  static constexpr int kNeedlessInstallsMax = 4;
  struct Progress {
    uint64_t applied = 0;
    int needless_installs = 0;  // in a row, each of which brought only what the leader's log has as well
  };

  const Limits limits_;
  std::map<ReplicaName, Progress> applied_;
};

}  // namespace holdfast::check

#endif  // HARNESS_CHECK_LIMITS_JUDGE_H_
