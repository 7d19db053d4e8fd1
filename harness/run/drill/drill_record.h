// All that one plan of drills has seen and found, which becomes its result. One thread.

#ifndef HARNESS_RUN_DRILL_DRILL_RECORD_H_
#define HARNESS_RUN_DRILL_DRILL_RECORD_H_

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "harness/check/backups/drill_judge.h"
#include "harness/cluster/drill_site.h"
#include "harness/run/drill/drill_tally.h"
#include "harness/run/result.pb.h"
#include "harness/run/runner_options.h"

namespace holdfast::run {

class DrillRecord {
 public:
  // The arguments outlive the object.
  DrillRecord(const plan::Plan& plan, const RunnerOptions& options, DrillSite* site);

  const plan::Plan& plan() const { return plan_; }
  const RunnerOptions& options() const { return options_; }
  DrillSite& site() { return *site_; }
  const check::DrillJudge& judge() const { return judge_; }
  DrillTally* tally() { return result_.mutable_drill(); }
  Counters* counters() { return result_.mutable_counters(); }

  // A backup, archiving or expiry that the judge knows.
  struct Done {
    uint32_t period = 0;
    uint32_t backup = 0;      // 0: it was no backup. A second one has the number after it.
    size_t transactions = 0;  // that committed while the command ran
    DrillSite::Period outcome;
    std::vector<std::string> lines;  // say what happened, for the evidence of a finding
  };
  // Lets the site perform the step, counts what happened, and reports what the original has lost. `number` is that of
  // the plan's step on whose behalf it is done, from 1.
  absl::StatusOr<Done> Perform(uint32_t number, const plan::Step& step);
  uint32_t backups() const { return backups_; }  // also those that failed

  // Returns whether the step cuts the power although nothing is promised for that case.
  bool IsUnpromised(const plan::Drill& drill) const;
  // Returns whether the plan may leave work out, now that its phase has lasted since `begun_ms`. A short plan, such as
  // a minimised one, is always run in full.
  bool IsLate(uint64_t begun_ms, uint64_t allowed_ms) const;

  void CountStruck(Situation situation);
  void CountReported(Situation situation);
  void CountRestore(Situation situation, bool is_right);

  void Log(const std::string& line);
  void Remark(const std::string& sentence);
  void NoteIdle(uint32_t step, const std::string& reason);
  void Report(check::Violation violation, uint32_t step);
  bool HasFailed() const { return !result_.violations().empty(); }

  // The object is of no use afterwards.
  Result Conclude(absl::Status status);

 private:
  std::vector<check::ObjectDifference> Contrast(const check::ObjectDifference& group);
  void CountBackup(const CommandRun& command, bool is_disturbed);
  void KeepCalls(uint32_t step, const std::vector<plan::Drill::Call>& calls);

  const plan::Plan& plan_;
  const RunnerOptions& options_;
  DrillSite* const site_;
  absl::Status contrast_status_;  // Not ok: the site could not show the members of a group, so no verdict holds.
  check::DrillJudge judge_;
  Result result_;
  std::string timeline_;
  uint32_t backups_ = 0;
};

bool IsPowerLoss(const plan::Drill& drill);

// Returns "the table a, the table b and 3 more" for such objects.
std::string SomeOf(const std::set<std::string>& wholes);

// Returns the text with # for each number, so that the same complaint of several runs gives one note.
std::string WithoutNumbers(const std::string& text);

}  // namespace holdfast::run

#endif  // HARNESS_RUN_DRILL_DRILL_RECORD_H_
