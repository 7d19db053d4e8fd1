// The engine of every campaign. It keeps what it learns in a folder, goes on after it was killed, and groups its
// findings by cause, so that one defect neither ends it nor fills the folder.
//
// Contract: a failing run is in the folder's state before anything else is done with it, and leaves the state only as a
// part of a cause; this holds on a full disk too. Which plans run depends on the settings alone, whatever was
// interrupted, unless the campaign is guided or avoids defects (search/avoidance.h).
//
// In the simulator a finding is investigated at once, which takes seconds. In real processes it takes minutes. Findings
// wait there until half of the time that was left is over, so that the first ones do not keep the campaign from finding
// others.
//
// Order of calls: Begin or Resume; then the stages, in any order; then Finish. One thread.

#ifndef HARNESS_CAMPAIGN_CAMPAIGN_H_
#define HARNESS_CAMPAIGN_CAMPAIGN_H_

#include <chrono>
#include <cstdint>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "harness/campaign/campaign_folder.h"
#include "harness/campaign/findings/cause_list.h"
#include "harness/campaign/options.h"
#include "harness/campaign/search/random_plans.h"
#include "harness/campaign/tally.h"

namespace holdfast::campaign {

struct NamedPlan {
  std::string name;
  plan::Plan plan;
};

class RunningCampaign {
 public:
  // The folder outlives the campaign.
  RunningCampaign(CampaignFolder* folder, Options options);

  // Begins a campaign. What the folder holds of an earlier one becomes a part of its history, and the causes that were
  // open stay open until their plans pass.
  absl::Status Begin();
  // Goes on with the campaign that the folder holds. Of the settings, only the limits count, where they are set.
  // REQUIRES: there is one.
  absl::Status Resume();

  // --- Stages. Each ends early if the time is over or a stop is asked for, and fails only if no child can be made.

  // Runs the minimal plans of the causes that earlier campaigns have left open.
  absl::Status ReplayOpenCauses();
  // Runs plans that must pass.
  absl::Status RunRegressions(const std::vector<NamedPlan>& plans);
  // Runs new random plans, for the rest of the time. For a user's backups, the list of faults comes first, unless the
  // number of plans is limited; without a duration, or if it is asked for, nothing comes after it.
  absl::Status RunNewPlans(bool ends_with_list = false);

  // Writes the result, and returns it.
  Campaign Finish();

  // For stages that others add: what the state holds, and how much time is left.
  StoredCampaign* state() { return &state_; }
  const Options& options() const { return options_; }
  // None: there is no limit.
  std::optional<std::chrono::milliseconds> TimeLeft() const;
  absl::Status Save();

 private:
  using Clock = std::chrono::steady_clock;
  static constexpr char kRegressions[] = "regressions";  // in place of a profile

  static uint64_t Milliseconds(Clock::duration duration) {
    return static_cast<uint64_t>(std::chrono::duration_cast<std::chrono::milliseconds>(duration).count());
  }

  absl::Status Start();
  // Saves and publishes what a stage has come to.
  absl::Status EndStage();
  absl::Status RunList();
  absl::Status RunRandomPlans();
  void TakeReport(const RandomPlans& plans, uint64_t number, const TrialReport& report);
  // Counts a new plan, and keeps what has failed. `name` is for notes, and `trial` makes the plan.
  void TakeNewPlan(const JudgedPlan& judged, const std::string& name, const std::string& found_by,
                   const std::function<Trial()>& trial, const TrialReport& report);
  void KeepUnknown(const PendingFinding& unknown);
  // Does what is due in the course of new plans. Returns whether they go on.
  bool GoOn();
  // Known causes do not count, since a campaign that ended at one would pass without having tested the rest.
  bool HasEnoughCauses();
  void TellProgress(const std::string& what, uint64_t done, uint64_t total) const;

  // Keeps a failing run, and finds out what caused it, now or later.
  void TakeFinding(PendingFinding pending);
  // Returns whether the finding is only counted, since enough findings wait that were reported in the same form.
  bool CountAlike(const PendingFinding& pending);
  // Returns whether findings wait before they are investigated.
  bool Defers() const { return options_.investigates_last || !options_.system->capabilities().deterministic; }
  // Lets findings wait from now on until half of the time that is left is over, or until the end without a limit.
  void PlanInvestigations();
  // Writes the plan to a folder before it is made smaller, if there is room.
  void KeepAsFound(PendingFinding* pending);
  // Turns each pending finding into a cause, or counts it as a part of one. A stop leaves the rest for a campaign that
  // goes on, except those of defects that the user has listed, which need no run.
  void SettlePending();
  bool IsOfListedDefect(const PendingFinding& pending) const;
  void Settle(const PendingFinding& pending);
  bool IsWorthInvestigating(const StoredCause& same_report) const;
  void JoinCause(const PendingFinding& pending, const Finding& finding);
  Options Investigation() const;
  void WriteFolder(const Finding& finding, StoredCause* cause);
  // Writes the folders of causes for which the disk had no room.
  void WriteMissingFolders();
  void Publish();
  CauseContext Context() const;
  uint64_t SpentMs() const;
  // Adds the time since the last call to that of the plans, without what findings took of it.
  void CountTime();
  void Note(const std::string& note);

  CampaignFolder* const folder_;
  Options options_;
  StoredCampaign state_;
  std::set<uint64_t> judged_above_;  // as in the state
  uint64_t broken_runs_ = 0;
  int64_t known_causes_ = 0;   // as HasEnoughCauses has last counted them
  int64_t runs_to_spare_ = 0;  // New plans add to these, and investigations use them up.
  Clock::time_point begun_;
  uint64_t spent_before_ms_ = 0;               // in preparation, and before the campaign was resumed
  std::optional<uint64_t> investigate_at_ms_;  // as SpentMs
  Clock::time_point counted_;                  // at the last call of CountTime
  uint64_t counted_findings_ms_ = 0;
  Clock::time_point next_save_;
  Clock::time_point next_publish_;
  bool is_in_list_ = false;
  absl::Status broken_;
};

}  // namespace holdfast::campaign

#endif  // HARNESS_CAMPAIGN_CAMPAIGN_H_
