// Restores one target on a new server, and has the judge compare what comes back.
//
// A fault strikes only after a plain restore, so that a plain mistake is not blamed on it. One thread.

#ifndef HARNESS_RUN_DRILL_RESTORE_CHECK_H_
#define HARNESS_RUN_DRILL_RESTORE_CHECK_H_

#include <optional>
#include <set>
#include <vector>

#include "harness/run/drill/drill_record.h"

namespace holdfast::run {

class RestoreCheck {
 public:
  explicit RestoreCheck(DrillRecord* record) : record_(record) {}

  struct Order {
    DrillSite::Target target;
    check::DrillJudge::Wanted wanted;
    std::set<uint32_t> candidates = {};   // The backup of any of these periods is right too.
    std::set<uint32_t> substitutes = {};  // The same, but the attempt notes what is wrong if they are not allowed.
    plan::Step step = {};                 // has the fault of the restore
    // These have happened to the target since it was last restored. The newest comes last.
    std::vector<Situation> disturbances = {};
    bool goes_on = false;   // The restored server becomes the original.
    bool over_old = false;  // The server of the restore before stays, if it is still there.
  };
  struct Attempt {
    DrillSite::Restored restored;
    check::DrillJudge::Comparison comparison;
    uint32_t period = 0;  // the wanted one, or the other one that has come back
    std::optional<check::DrillJudge::Comparison> without_substitute = {};  // only if a substitute has come back

    bool has_all() const { return restored.state && !comparison.violation; }
    bool has_failed_under_fault() const { return restored.command.strike && !restored.command.succeeded; }
    bool is_right() const { return restored.command.succeeded && has_all(); }
    // Returns what is wrong, without a word about faults. REQUIRES: !is_right().
    check::Violation Wrong() const;
  };
  absl::StatusOr<Attempt> Run(const Order& order);
  // Counts the attempt in the rows of the verdict. One that a disturbance has spoilt counts only in the row of that,
  // and neither for its objects nor for its `circumstances`.
  void Count(const Order& order, const Attempt& attempt, const std::vector<Situation>& circumstances);

  // Returns whether a restore was right that nothing had disturbed.
  bool has_plain_restore() const { return has_plain_restore_; }

 private:
  absl::StatusOr<Attempt> Try(const Order& order, DrillSite::Server server, const plan::Step& step);
  absl::StatusOr<Attempt> TryOtherServer(const Order& order, Attempt failed);
  void RemarkOn(const check::DrillJudge::Comparison& comparison);

  DrillRecord* record_;
  DrillSite::Server server_ = DrillSite::Server::kProvided;
  bool needs_objects_ = false;  // The restore command fails unless it finds the objects that it replaces.
  bool has_plain_restore_ = false;
};

// Returns a violation of this code that has the other one as its evidence.
check::Violation Explained(std::string_view code, check::Facts facts, const check::Violation& inner);

}  // namespace holdfast::run

#endif  // HARNESS_RUN_DRILL_RESTORE_CHECK_H_
