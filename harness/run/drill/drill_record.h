// All that a plan of drills has seen and found, which becomes its result. One plan can follow another on the same site.
// One thread.

#ifndef HARNESS_RUN_DRILL_DRILL_RECORD_H_
#define HARNESS_RUN_DRILL_DRILL_RECORD_H_

#include <cstdint>
#include <optional>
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
  // The history of the original server outlives a plan.
  struct History {
    check::DrillJudge judge;
    uint32_t backups = 0;
    bool has_backup = false;  // One has succeeded.
    bool has_restore = false;
    std::string timeline = {};
  };
  // The site outlives the object.
  explicit DrillRecord(DrillSite* site) : site_(site) {}
  DrillRecord(const DrillRecord&) = delete;
  DrillRecord& operator=(const DrillRecord&) = delete;

  // Begins the result of a plan. The first call opens the site. The arguments are used until Conclude.
  void Begin(const plan::Plan& plan, const RunnerOptions& options);
  const History& history() const { return *history_; }
  void ReturnTo(const History& history) { history_.emplace(history); }
  Result Conclude();

  // Keeps the first error of Holdfast's own side. Returns whether the status is ok.
  bool Note(const absl::Status& status);
  // Returns whether there was such an error or a finding.
  bool has_stopped() const { return !status_.ok() || !result_.violations().empty(); }

  const plan::Plan& plan() const { return *plan_; }
  const RunnerOptions& options() const { return *options_; }
  DrillSite& site() { return *site_; }
  const check::DrillJudge& judge() const { return history_->judge; }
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
  // Lets the site perform the step, counts what happened, and reports what the original has lost. Returns nullopt if
  // the run has stopped.
  std::optional<Done> Perform(const plan::Step& step);
  uint32_t backups() const { return history_->backups; }  // also those that failed
  // Keeps the operations of a command that no fault has struck.
  void KeepCalls(const plan::Step& step, const std::vector<plan::Drill::Call>& calls);

  // Returns whether the step has a fault that the procedure does not promise to withstand.
  bool IsUnpromised(const plan::Drill& drill) const;

  void CountStruck(Situation situation);
  void CountReported(Situation situation);
  void CountRestore(Situation situation, bool is_right);
  void CountComparison();

  void Log(const std::string& line);
  void Remark(const std::string& sentence);
  // These are about the step that is being run.
  void NoteIdle(const std::string& reason);
  void Report(check::Violation violation);

 private:
  std::vector<check::ObjectDifference> Contrast(const check::ObjectDifference& group);
  void CountBackup(const CommandRun& command, bool is_disturbed);
  void WithdrawPowerLosses(const std::string& why);
  uint32_t step() const { return static_cast<uint32_t>(result_.counters().steps()); }

  DrillSite* const site_;
  const plan::Plan* plan_ = nullptr;
  const RunnerOptions* options_ = nullptr;
  std::optional<History> history_;
  absl::Status status_;
  Result result_;
};

// Returns "the table a, the table b and 3 more" for such objects.
std::string SomeOf(const std::set<std::string>& wholes);

// Returns the text with # for each number, so that the same complaint of several runs gives one note.
std::string WithoutNumbers(const std::string& text);

}  // namespace holdfast::run

#endif  // HARNESS_RUN_DRILL_DRILL_RECORD_H_
