#include "harness/campaign/campaign.h"

#include <algorithm>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "harness/campaign/build_info.h"
#include "harness/campaign/campaign_result.h"
#include "harness/campaign/findings/cause.h"
#include "harness/campaign/findings/finding_text.h"
#include "harness/campaign/findings/investigation.h"
#include "harness/campaign/output/backup_verdict.h"
#include "harness/campaign/search/avoidance.h"
#include "harness/campaign/search/fault_list_run.h"
#include "harness/campaign/search/known_plans.h"
#include "harness/campaign/text_file.h"
#include "harness/plan/plan_text.h"
#include "harness/plan/validate.h"

namespace holdfast::campaign {
namespace {

constexpr std::chrono::seconds kSaveInterval(5);
constexpr std::chrono::seconds kPublishInterval(60);
// A change of the system may move the moment that a small plan hits upon; then other draws of its network hit it.
constexpr uint64_t kRunsOfReplay = 21;
constexpr int kNotesMax = 20;
// Without a duration, findings that look like an earlier one get so many runs for each new plan.
constexpr int64_t kRepeatedRunsPerPlan = 2;

}  // namespace

RunningCampaign::RunningCampaign(CampaignFolder* folder, Options options)
    : folder_(folder), options_(std::move(options)), begun_(Clock::now()), counted_(begun_) {
  options_.same_failure = [](const run::Result& a, const run::Result& b) { return SameReport(a, b); };
}

// --- Begin and end

absl::Status RunningCampaign::Begin() {
  const StoredCampaign& earlier = folder_->stored();
  state_ = {};
  Campaign* campaign = state_.mutable_campaign();
  *state_.mutable_causes() = earlier.causes();
  *state_.mutable_pending() = earlier.pending();
  PassOn(&state_);
  AddEarlierNights(earlier, Context(), campaign);
  *state_.mutable_settings() = options_.settings;
  campaign->set_started(NowText());
  campaign->set_machine(HostName());
  *campaign->mutable_build() = ThisBuild();
  return Start();
}

absl::Status RunningCampaign::Resume() {
  state_ = folder_->stored();
  Settings* settings = state_.mutable_settings();
  if (options_.settings.plans() > 0) settings->set_plans(options_.settings.plans());
  if (options_.settings.duration_ms() > 0) settings->set_duration_ms(options_.settings.duration_ms());
  if (options_.settings.has_use()) {
    options_.settings.mutable_use()->mutable_secret_variables()->MergeFrom(settings->use().secret_variables());
    *settings->mutable_use() = options_.settings.use();
  }
  const bool had_flags = !settings->flags().empty();
  *settings->mutable_flags() = options_.settings.flags();
  options_.settings = *settings;
  state_.set_ended(false);
  state_.mutable_campaign()->clear_interrupted();
  state_.mutable_campaign()->clear_script();
  state_.mutable_campaign()->set_resumed(state_.campaign().resumed() + 1);
  if (const std::string before = BuildText(state_.campaign().build()); before != BuildText(ThisBuild())) {
    Note(absl::StrCat(state_.tally().counters().plans(), " plans had run before with another build: ", before));
    *state_.mutable_campaign()->mutable_build() = ThisBuild();
    if (!had_flags) Note("that build kept no flags such as --jobs or --known; give them again if it had any");
  }
  spent_before_ms_ = state_.spent_ms();
  // A list that the duration has cut short gets as much time again.
  const bool is_cut_short = state_.has_list() && !IsFinished(state_.tally().list());
  if (is_cut_short && TimeLeft() == std::chrono::milliseconds(0))
    state_.mutable_list()->set_resumed_at_ms(spent_before_ms_);
  judged_above_ = {state_.judged_above().begin(), state_.judged_above().end()};
  return Start();
}

absl::Status RunningCampaign::Start() {
  if (const auto left = TimeLeft()) spent_before_ms_ += std::min<uint64_t>(options_.prepared_ms, left->count() / 4);
  const plan::Capabilities& system = options_.system->capabilities();
  SetSystem(system, state_.mutable_tally());
  state_.set_repeats(options_.repeats);
  state_.set_minimize_ms_max(options_.minimize_ms_max);
  if (!system.version.empty()) Note("the system under test was " + plan::VersionsText(system));
  for (const std::string& warning : system.warnings) Note(warning);
  if (absl::Status status = Save(); !status.ok()) return status;
  if (!Defers()) SettlePending();
  Publish();
  return broken_;
}

Campaign RunningCampaign::Finish() {
  WriteMissingFolders();
  const bool is_stopped = options_.ShouldStop();
  state_.set_ended(!is_stopped);
  state_.mutable_campaign()->set_ended(NowText());
  if (is_stopped) state_.mutable_campaign()->set_interrupted("it was told to stop");
  Note(folder_->MakeRoom(ResultOf(state_, Context())));
  Note(std::string(Save().message()));
  Campaign campaign = ResultOf(state_, Context());
  if (absl::Status status = folder_->Publish(campaign); !status.ok()) {
    campaign.add_notes(std::string(status.message()));
  }
  return campaign;
}

absl::Status RunningCampaign::Save() {
  state_.set_spent_ms(SpentMs());
  *state_.mutable_judged_above() = {judged_above_.begin(), judged_above_.end()};
  next_save_ = Clock::now() + kSaveInterval;
  return folder_->Save(state_);
}

void RunningCampaign::Publish() {
  next_publish_ = Clock::now() + kPublishInterval;
  // Without room on the disk the files stay as they were; the state has everything.
  folder_->Publish(ResultOf(state_, Context())).IgnoreError();
}

absl::Status RunningCampaign::EndStage() {
  CountTime();
  if (absl::Status status = Save(); !status.ok()) return status;
  Publish();
  return broken_;
}

CauseContext RunningCampaign::Context() const {
  return {.folder = folder_->path(), .today = NowText().substr(0, 10), .known = &options_.known};
}

void RunningCampaign::Note(const std::string& note) {
  auto* notes = state_.mutable_campaign()->mutable_notes();
  if (note.empty() || notes->size() >= kNotesMax || std::ranges::find(*notes, note) != notes->end()) return;
  *notes->Add() = note;
}

// --- Time

uint64_t RunningCampaign::SpentMs() const { return spent_before_ms_ + Milliseconds(Clock::now() - begun_); }

std::optional<std::chrono::milliseconds> RunningCampaign::TimeLeft() const {
  const uint64_t all = state_.settings().duration_ms();
  if (all == 0) return std::nullopt;
  return std::chrono::milliseconds(all - std::min(all, SpentMs() - state_.list().resumed_at_ms()));
}

void RunningCampaign::CountTime() {
  const Clock::time_point now = Clock::now();
  const uint64_t passed = Milliseconds(now - counted_);
  const uint64_t of_findings = state_.findings_ms() - counted_findings_ms_;
  if (passed > of_findings) state_.mutable_tally()->set_run_ms(state_.tally().run_ms() + passed - of_findings);
  counted_ = now;
  counted_findings_ms_ = state_.findings_ms();
}

void RunningCampaign::TellProgress(const std::string& what, uint64_t done, uint64_t total) const {
  const std::optional<std::chrono::milliseconds> left = TimeLeft();
  options_.Tell({.what = what,
                 .done = done,
                 .total = total,
                 .findings = static_cast<uint64_t>(state_.causes_size() + state_.pending_size()),
                 .seconds_left = left ? std::optional(static_cast<double>(left->count()) / 1e3) : std::nullopt});
}

// --- Plans that are known

absl::Status RunningCampaign::ReplayOpenCauses() {
  KnownPlans open{.times = kRunsOfReplay, .new_seeds = true};
  if (!options_.system->capabilities().deterministic) open.times = std::max(options_.repeats, 1u);
  std::vector<StoredCause*> causes;  // A repeated field keeps its messages in place when it grows.
  for (StoredCause& cause : *state_.mutable_causes()) {
    if (!cause.from_earlier() || cause.cause().times_seen() > 0) continue;
    Trial trial = cause.minimal();
    // Planted bugs are a part of the build under test: this campaign may have others than the one that found the cause.
    *trial.mutable_plan()->mutable_bugs() = options_.settings.bugs();
    if (trial.has_use() || options_.settings.has_use()) *trial.mutable_use() = options_.settings.use();
    const absl::Status valid = plan::Validate(trial.plan(), options_.system->capabilities(), nullptr);
    if (valid.ok()) {
      causes.push_back(&cause);
      open.trials.push_back(std::move(trial));
      continue;
    }
    Note(absl::StrCat(cause.cause().id(),
                      " can't be replayed: its plan is no longer valid: ", std::string(valid.message())));
    CountPlan(PendingOf(trial, cause.result(), cause.cause().found_by(), ""), &cause);
  }
  std::vector<uint64_t> passed(causes.size());
  open.done = [&](size_t plan, const Trial& trial, const TrialReport& report) {
    TellProgress("open causes", plan, causes.size());
    StoredCause* const cause = causes[plan];
    const std::string id = cause->cause().id();
    const run::Result& result = report.result();
    if (result.verdict() == run::Result::BROKEN || result.verdict() == run::Result::UNKNOWN) return true;
    if (!IsFailure(result)) {
      cause->set_is_gone(++passed[plan] == open.times);
      return true;
    }
    PendingFinding found = PendingOf(trial, result, absl::StrCat("replay of ", id), "");
    // A cause may be known by its names, which must not cover a failure that lacks them.
    const std::vector<std::string> names = ResembledNames(FindingOf(*cause));
    const bool is_same =
        SameReport(result, cause->result()) && (names.empty() || names == ResembledNames(AsFound(found)));
    cause->set_is_gone(false);
    if (!is_same) Note(absl::StrCat(id, " stays open: its plan now fails in another way, which may hide it"));
    if (is_same && trial.plan().seed() == cause->minimal().plan().seed()) {
      CountPlan(found, cause);
      return false;
    }
    // The cause shows with another seed only, so the folder that replays it has to change; or another cause has come
    // up.
    if (is_same) cause->mutable_cause()->set_is_minimal(false);
    TakeFinding(std::move(found));
    return false;
  };
  Options one_by_one = options_;
  one_by_one.pool.jobs = 1;
  if (absl::Status status = RunKnownPlans(open, one_by_one); !status.ok()) return status;
  return EndStage();
}

absl::Status RunningCampaign::RunRegressions(const std::vector<NamedPlan>& plans) {
  KnownPlans regressions;
  for (const NamedPlan& named : plans) {
    Trial& trial = regressions.trials.emplace_back();
    *trial.mutable_plan() = named.plan;
    CopySystem(options_.settings, &trial);
  }
  uint64_t ended = 0;
  regressions.done = [&](size_t plan, const Trial& trial, const TrialReport& report) {
    ++ended;
    const run::Result& result = report.result();
    const std::string name = absl::StrCat("regression ", plans[plan].name);
    if (result.verdict() == run::Result::BROKEN) {
      if (result.is_past_limit()) broken_ = ErrorOf(result);
      // Unlike a random plan, no other one takes its place.
      TrialReport undecided;
      undecided.mutable_result()->set_verdict(run::Result::UNKNOWN);
      undecided.mutable_result()->add_notes(absl::StrCat(name, ": ", result.harness_error()));
      AddReport({.profile = kRegressions, .number = plan}, undecided, state_.mutable_tally());
      return false;
    }
    AddReport({.profile = kRegressions, .number = plan}, report, state_.mutable_tally());
    if (IsFailure(result)) TakeFinding(PendingOf(trial, result, name, kRegressions));
    return false;
  };
  Options limited = options_;
  limited.should_stop = [&] {
    TellProgress("regressions", ended, plans.size());
    const auto left = TimeLeft();
    return options_.ShouldStop() || !broken_.ok() || (left && left->count() == 0);
  };
  if (absl::Status status = RunKnownPlans(regressions, limited); !status.ok()) return status;
  return EndStage();
}

// --- New plans

absl::Status RunningCampaign::RunNewPlans(bool ends_with_list) {
  CountTime();
  PlanInvestigations();
  const bool has_list = options_.system->capabilities().can(plan::Ability::kDrills) && state_.settings().plans() == 0;
  absl::Status status = has_list ? RunList() : absl::OkStatus();
  if (status.ok() && (!has_list || (!ends_with_list && TimeLeft() && GoOn()))) status = RunRandomPlans();
  CountTime();
  SettlePending();
  if (!status.ok()) return status;
  state_.clear_missed();
  // A campaign with planted bugs is not held to floors, since it ends where it finds them.
  if (!options_.settings.bugs().empty() || state_.tally().has_drill()) return broken_;
  for (const std::string& floor : MissedFloors(*plan::ProfileSet::Named(options_.settings.profiles()),
                                               options_.system->capabilities(), state_.tally())) {
    state_.add_missed(floor);
  }
  return broken_;
}

absl::Status RunningCampaign::RunList() {
  ListScope scope;
  if (const std::vector<std::string> shard = absl::StrSplit(state_.settings().shard(), '/');
      shard.size() == 2 && absl::SimpleAtoi(shard[0], &scope.part) && absl::SimpleAtoi(shard[1], &scope.parts)) {
    --scope.part;
  }
  const auto count = [this] { *state_.mutable_tally()->mutable_list() = CountsOf(state_.list()); };
  const auto done = [&](const ListedRun& ran) {
    count();
    if (ran.has_missed) Note("the fault did not strike in " + ran.name);
    if (!options_.plan_folder.empty()) {
      const std::string name = absl::StrCat("list-", state_.tally().counters().plans(), ".plan");
      const std::string text = absl::StrCat("# ", ran.name, "\n", plan::PrintPlan(ran.trial.plan()));
      Note(std::string(WriteText(PathIn(options_.plan_folder, name), text).message()));
    }
    TakeNewPlan(
        {.profile = kFaultList, .number = state_.tally().list().done()}, ran.name,
        absl::StrCat("the ", kFaultList, ", ", ran.name), [&ran] { return ran.trial; }, ran.report);
  };
  const auto go_on = [&] {
    count();
    return GoOn();
  };
  is_in_list_ = true;
  const absl::Status status = RunFaultList(options_, scope, {done, go_on}, state_.mutable_list());
  is_in_list_ = false;
  count();
  return status;
}

absl::Status RunningCampaign::RunRandomPlans() {
  RandomPlans plans(options_);
  return plans.Run({.first = state_.next(),
                    .judged = judged_above_,
                    .duration = TimeLeft(),
                    .done = [&](uint64_t number, const TrialReport& report) { TakeReport(plans, number, report); },
                    .go_on = [this] { return GoOn(); },
                    .steering = [this] { return SteeringOf(state_, Context()); },
                    .aim = state_.mutable_aim()});
}

void RunningCampaign::TakeReport(const RandomPlans& plans, uint64_t number, const TrialReport& report) {
  runs_to_spare_ += kRepeatedRunsPerPlan;
  judged_above_.insert(number);
  while (!judged_above_.empty() && *judged_above_.begin() == state_.next()) {
    judged_above_.erase(judged_above_.begin());
    state_.set_next(state_.next() + 1);
  }
  if (!options_.plan_folder.empty()) {
    const std::string path = PathIn(options_.plan_folder, absl::StrCat(number, ".plan"));
    Note(std::string(WriteText(path, plan::PrintPlan(plans.TrialOf(number).plan())).message()));
  }
  const std::string& profile = plans.profiles().Of(number).name;
  TakeNewPlan(
      {.profile = profile, .number = number, .self_checked = plans.IsSelfChecked(number)},
      absl::StrCat("plan ", number),
      absl::StrCat("campaign with seed ", options_.settings.seed(), " and profile ", profile, ", plan ", number),
      [&] { return plans.TrialOf(number); }, report);
}

void RunningCampaign::TakeNewPlan(const JudgedPlan& judged, const std::string& name, const std::string& found_by,
                                  const std::function<Trial()>& trial, const TrialReport& report) {
  const run::Result& result = report.result();
  if (result.verdict() == run::Result::BROKEN) {
    if (++broken_runs_ > options_.broken_max || result.is_past_limit()) broken_ = ErrorOf(result);
    if (result.is_past_limit()) return;
    return Note(absl::StrCat(name, " was not judged, since Holdfast's own side failed: ", result.harness_error()));
  }
  const std::string& profile = judged.profile;
  const std::vector<std::string> defects =
      IsFailure(result) ? UnguardedDefects(AsFound(PendingOf(trial(), result, found_by, profile)))
                        : std::vector<std::string>();
  if (!defects.empty()) {
    RemoveEvidenceOfRun(result);
    TrialReport warning = report;
    warning.mutable_result()->set_verdict(run::Result::PASS);
    warning.mutable_result()->clear_violations();
    for (const std::string& defect : defects) {
      (*warning.mutable_result()
            ->mutable_drill()
            ->mutable_remarks())["warning: a fault has met a known defect that no script can guard against: " +
                                 defect] = 1;
    }
    return AddReport(judged, warning, state_.mutable_tally());
  }
  const int unknown = state_.tally().unknown_reasons_size();
  AddReport(judged, report, state_.mutable_tally());
  if (IsFailure(result)) TakeFinding(PendingOf(trial(), result, found_by, profile));
  if (state_.tally().unknown_reasons_size() > unknown) {
    PendingFinding undecided = PendingOf(trial(), result, found_by, profile);
    *undecided.mutable_result() = result;  // It never enters the state, so its history may have any length.
    KeepUnknown(undecided);
  }
}

void RunningCampaign::KeepUnknown(const PendingFinding& unknown) {
  const absl::StatusOr<Finding> finding = RecordUnknown(unknown, Investigation());
  if (!finding.ok() || !folder_->HasRoom()) return;
  const absl::StatusOr<std::string> folder = folder_->WriteFinding(*finding, "unknown");
  if (!folder.ok()) return;
  auto* reasons = state_.mutable_tally()->mutable_unknown_reasons();
  absl::StrAppend(reasons->Mutable(reasons->size() - 1), "; it is kept in ", PathIn(folder_->path(), *folder));
}

bool RunningCampaign::GoOn() {
  if (investigate_at_ms_ && SpentMs() >= *investigate_at_ms_) {
    SettlePending();
    PlanInvestigations();
  }
  const FaultList& list = state_.tally().list();
  is_in_list_ ? TellProgress(kFaultList, list.done(), list.entries())
              : TellProgress("new plans", state_.tally().counters().plans(), state_.settings().plans());
  // Other campaigns need the plans that are under way for their verdict.
  if (state_.has_list() && TimeLeft() == std::chrono::milliseconds(0)) return false;
  const Clock::time_point now = Clock::now();
  if (now >= next_save_) {
    CountTime();
    WriteMissingFolders();
    // The next attempt may succeed; until then the old state stands.
    Save().IgnoreError();
  }
  if (now >= next_publish_) {
    Note(folder_->MakeRoom(ResultOf(state_, Context())));
    Publish();
  }
  uint64_t failures = 0;
  for (const Tally::Profile& profile : state_.tally().profiles()) failures += profile.failed();
  return !options_.ShouldStop() && failures < options_.failures_max && !HasEnoughCauses() && broken_.ok();
}

bool RunningCampaign::HasEnoughCauses() {
  const auto is_at_limit = [this] {
    return static_cast<uint64_t>(state_.causes_size() + state_.pending_size() - known_causes_) >= options_.causes_max;
  };
  if (!is_at_limit() || options_.known.empty()) return is_at_limit();
  // A finding has its id only when it is settled.
  SettlePending();
  known_causes_ =
      std::ranges::count_if(state_.causes(), [this](const StoredCause& cause) { return IsKnown(cause, Context()); });
  return is_at_limit();
}

}  // namespace holdfast::campaign
