// How a RunningCampaign keeps its failing runs, investigates them, and groups them by cause.

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "harness/campaign/campaign.h"
#include "harness/campaign/findings/cause.h"
#include "harness/campaign/findings/finding_text.h"
#include "harness/campaign/findings/investigation.h"
#include "harness/campaign/search/avoidance.h"
#include "harness/campaign/text_file.h"

namespace holdfast::campaign {
namespace {

constexpr int kCausesMax = 300;
// The least time for one finding: of the campaign's own time, and after it.
constexpr int64_t kMinimizeMsMin = 1'000;
constexpr int64_t kMinimizeLastMsMin = 30'000;
constexpr int64_t kShowMsMin = 30'000;
// At most this number of findings that are reported in the same form waits to be investigated. Further ones are
// counted. It is more than one because a report can have two causes.
constexpr int kAlikeMax = 2;
// Findings that look like an earlier one get at most this share of the time.
constexpr uint64_t kRepeatedShare = 4;

}  // namespace

Options RunningCampaign::Investigation() const {
  Options options = options_;
  // Near its end, a campaign leaves plans larger than they could be. Findings that wait share what there is: half of
  // the time that is left, or the time that they have for themselves.
  int64_t left_ms = INT64_MAX;
  if (options_.investigates_last) {
    left_ms = options_.minimize_all_ms - static_cast<int64_t>(state_.findings_ms());
  } else if (const auto left = TimeLeft()) {
    left_ms = left->count() / 2;
  }
  const int64_t share = left_ms / std::max(state_.pending_size(), 1);
  const int64_t least = options_.investigates_last ? kMinimizeLastMsMin : kMinimizeMsMin;
  options.minimize_ms_max = std::min(options.minimize_ms_max, std::max(share, least));
  options.show_ms_max = std::clamp(share, kShowMsMin, options.show_ms_max);
  return options;
}

void RunningCampaign::TakeFinding(PendingFinding pending) {
  if (options_.on_failure) options_.on_failure(pending);
  NoteResembled(AsFound(pending), &state_);
  if (Defers() && CountAlike(pending)) return RemoveEvidenceOfRun(pending.result());
  *state_.add_pending() = std::move(pending);
  // From here on, neither a death of this process nor a full disk loses the finding.
  Note(std::string(Save().message()));
  if (!Defers()) return SettlePending();
  PendingFinding* kept = state_.mutable_pending(state_.pending_size() - 1);
  KeepAsFound(kept);
  // The investigation of a user's backup takes a minute, and the first sentence often says it all.
  const bool is_last = options_.failures_max == 1 && options_.settings.use().save().empty();
  if (options_.on_failure_that_waits && !is_last) options_.on_failure_that_waits(CauseOfPending(*kept));
}

bool RunningCampaign::CountAlike(const PendingFinding& pending) {
  PendingFinding* last = nullptr;
  int waiting = 0;
  for (PendingFinding& other : *state_.mutable_pending()) {
    if (!SameCause(MarksOf(AsFound(pending)).front(), MarksOf(AsFound(other)).front())) continue;
    ++waiting;
    last = &other;
  }
  if (waiting < kAlikeMax) return false;
  last->set_alike(last->alike() + 1);
  return true;
}

void RunningCampaign::PlanInvestigations() {
  investigate_at_ms_.reset();
  if (options_.investigates_last) return;
  if (const auto left = TimeLeft()) investigate_at_ms_ = SpentMs() + static_cast<uint64_t>(left->count()) / 2;
}

void RunningCampaign::KeepAsFound(PendingFinding* pending) {
  if (!pending->folder().empty() || !folder_->HasRoom()) return;
  pending->set_folder(folder_->WriteFinding(AsFound(*pending), "found").value_or(""));
  if (!pending->folder().empty()) RemoveEvidenceOfRun(pending->result());
  Save().IgnoreError();
  Publish();
}

bool RunningCampaign::IsOfListedDefect(const PendingFinding& pending) const {
  const KnownCause* const listed = options_.known.FindAll(ResembledNames(AsFound(pending)));
  return listed != nullptr && !KnownCauses::IsExpired(*listed, Context().today);
}

void RunningCampaign::SettlePending() {
  while (state_.pending_size() > 0 && broken_.ok()) {
    // Nobody goes on with a campaign in a passing folder, so its findings are written now, though not made smaller.
    if (options_.ShouldStop() && folder_->is_kept()) {
      auto& all = *state_.mutable_pending();
      const auto listed =
          std::find_if(all.begin(), all.end(), [this](const auto& one) { return IsOfListedDefect(one); });
      if (listed == all.end()) return;
      std::rotate(all.begin(), listed, listed + 1);
    }
    const Clock::time_point start = Clock::now();
    PendingFinding pending = state_.pending(0);
    if (!pending.folder().empty()) {
      pending.mutable_result()->set_evidence(EvidenceIn(PathIn(folder_->path(), pending.folder())));
    }
    Settle(pending);
    state_.set_findings_ms(state_.findings_ms() + Milliseconds(Clock::now() - start));
    if (!broken_.ok()) return;
    folder_->Remove(state_.pending(0).folder());
    state_.mutable_pending()->DeleteSubrange(0, 1);
    Save().IgnoreError();
  }
}

void RunningCampaign::Settle(const PendingFinding& pending) {
  StoredCause* same = FindReport(MarksOf(AsFound(pending)).front(), &state_);
  if (same != nullptr) {
    same->set_reports(same->reports() + 1);
    // A regression plan stands for a defect of its own.
    if (pending.profile() != kRegressions && !IsWorthInvestigating(*same)) {
      if (IsKnown(*same, Context()))
        Note("some plans that fail like a known cause were counted as it without being minimised");
      return CountPlan(pending, same);
    }
  } else {
    // Minimising takes its time, and until then somebody may want to see the plan.
    KeepAsFound(state_.mutable_pending(0));
  }
  // Nobody needs another script of a defect that the user has listed.
  if (IsOfListedDefect(pending)) return JoinCause(pending, AsFound(pending));
  const absl::StatusOr<Finding> finding = InvestigateRun(pending, Investigation());
  broken_.Update(finding.status());
  if (!finding.ok()) return;
  runs_to_spare_ -= 1 + static_cast<int64_t>(finding->minimizing_runs);
  JoinCause(pending, *finding);
}

// A report can have a second cause that hides behind the first. So some of the findings that look alike are made small
// too: the second, the fourth, the eighth and so on. Behind a known cause, nobody would see it, so there it is each
// one.
bool RunningCampaign::IsWorthInvestigating(const StoredCause& same_report) const {
  const uint64_t reports = same_report.reports();
  const bool is_due = (reports & (reports - 1)) == 0 || IsKnown(same_report, Context());
  // Without a duration, the speed of the machine must not decide which causes the simulator gives.
  const bool counts_runs = options_.system->capabilities().deterministic && !TimeLeft();
  return is_due && (counts_runs ? runs_to_spare_ >= 0 : state_.findings_ms() * kRepeatedShare <= SpentMs());
}

void RunningCampaign::JoinCause(const PendingFinding& pending, const Finding& finding) {
  const std::vector<CauseMark> marks = MarksOf(finding);
  StoredCause* cause = FindCause(marks, &state_);
  if (cause == nullptr) {
    if (state_.causes_size() >= kCausesMax) {
      return Note(absl::StrCat("more than ", kCausesMax, " causes were found; further ones are not kept"));
    }
    cause = AddCause(pending, finding, &state_);
    cause->set_reports(1);
    NoteNeededCommand(finding, cause->cause().id(), options_.system->capabilities(), &state_);
    return WriteFolder(finding, cause);
  }
  CountPlan(pending, cause);
  for (const CauseMark& mark : marks) AddMark(mark, cause);
  const bool is_smaller =
      finding.is_minimal &&
      (!cause->cause().is_minimal() || finding.minimal.plan().steps_size() < cause->minimal().plan().steps_size());
  // A script is worth more than a small plan.
  const bool has_script = finding.shown.runs > 0;
  if (has_script == (cause->cause().script_runs() > 0) ? !is_smaller : !has_script) return;
  const std::string old_folder = cause->cause().folder();
  SetExample(finding, cause);
  WriteFolder(finding, cause);
  if (!cause->cause().folder().empty()) folder_->Remove(old_folder);
}

void RunningCampaign::WriteFolder(const Finding& finding, StoredCause* cause) {
  const absl::StatusOr<std::string> folder = folder_->WriteFinding(finding, "findings");
  if (folder.ok()) {
    cause->mutable_cause()->set_folder(*folder);
    cause->clear_found();
    cause->mutable_result()->clear_history_jsonl();
    cause->mutable_result()->clear_timeline();
    return;
  }
  // The state keeps what the folder needs until there is room.
  Note(absl::StrCat("a finding could not be written: ", std::string(folder.status().message())));
  *cause->mutable_found() = finding.plan;
  *cause->mutable_result() = PendingOf(finding.minimal, finding.result, "", "").result();
}

void RunningCampaign::WriteMissingFolders() {
  for (StoredCause& cause : *state_.mutable_causes()) {
    if (!cause.cause().folder().empty() || !folder_->HasRoom()) continue;
    WriteFolder(FindingOf(cause), &cause);
  }
}

}  // namespace holdfast::campaign
