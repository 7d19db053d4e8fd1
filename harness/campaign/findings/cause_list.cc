#include "harness/campaign/findings/cause_list.h"

#include <algorithm>
#include <map>
#include <ranges>
#include <set>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "harness/campaign/build_info.h"
#include "harness/campaign/campaign_folder.h"
#include "harness/campaign/findings/cause.h"
#include "harness/campaign/findings/finding_text.h"
#include "harness/campaign/output/result_text.h"
#include "harness/history/utf8.h"
#include "sut/base/prng.h"

namespace holdfast::campaign {
namespace {

constexpr int kMarksMax = 16;
constexpr int kEvidenceLinesMax = 40;
constexpr size_t kLineBytesMax = 400;
// A plan that could not be made small is not read step by step.
constexpr int kStepsMax = 200;

// The system under test may write any bytes; the result is text.
std::string StoredLine(std::string_view line) { return history::ReadableText(line, kLineBytesMax); }

void DescribeFinding(const Finding& finding, Cause* cause) {
  const run::Result& result = finding.result;

  cause->set_headline(StoredLine(HeadlineText(result)));
  cause->clear_resembles();
  for (const std::string& line : ResembledDefects(finding)) cause->add_resembles(line);
  cause->clear_output();
  for (const std::string& line : CommandOutput(finding)) cause->add_output(history::ReadableText(line));
  cause->clear_evidence();
  cause->set_judge(VerdictText(result.verdict()));
  cause->clear_invariant();
  cause->clear_code();
  if (!result.violations().empty()) {
    cause->set_judge(result.violations(0).checker());
    cause->set_code(result.violations(0).code());
    cause->set_invariant(result.violations(0).invariant());
    for (const std::string& evidence : result.violations(0).evidence()) {
      for (const absl::string_view line : absl::StrSplit(evidence, '\n')) {
        if (cause->evidence_size() < kEvidenceLinesMax) cause->add_evidence(StoredLine({line.data(), line.size()}));
      }
    }
  }
  cause->clear_steps();
  for (const std::string& step : StepLines(finding)) {
    if (cause->steps_size() < kStepsMax) cause->add_steps(StoredLine(step));
  }
  cause->clear_probes();
  for (const auto& [name, hits] : std::map<std::string, uint64_t>(result.probes().begin(), result.probes().end())) {
    if (hits > 0) cause->add_probes(name);
  }
  *cause->mutable_planted_bugs() = finding.minimal.plan().bugs();
  cause->set_is_minimal(finding.is_minimal);
  cause->set_repeats(finding.repeats);
  cause->set_repeats_failed(finding.repeats_failed);
  cause->set_script_runs(finding.shown.script.empty() ? 0 : static_cast<uint32_t>(finding.shown.runs));
  cause->set_script_shown(static_cast<uint32_t>(finding.shown.shown));
  cause->set_why_no_script(finding.why_no_script);
}

std::string IdWithNames(const CauseMark& mark) {
  return absl::StrFormat("%s-%04x", IdOf(mark), sut::MixString(mark.resembles()) >> 48);
}

Cause::State StateOf(const StoredCause& stored, const CauseContext& context, Cause* cause) {
  if (stored.is_gone()) return Cause::GONE;
  std::set<std::string> ids = {stored.cause().id()};
  for (const CauseMark& mark : stored.marks()) {
    ids.insert(IdOf(mark));
    if (mark.has_resembles()) ids.insert(IdWithNames(mark));
    if (mark.has_released()) ids.insert(IdOf(mark.released()));
  }
  const KnownCause* known = context.known == nullptr ? nullptr : context.known->Find(ids);
  if (known == nullptr && context.known != nullptr) known = context.known->FindAll(ResembledNames(FindingOf(stored)));
  if (known != nullptr) {
    cause->set_reason(known->reason());
    cause->set_link(known->link());
    cause->set_expires(known->expires());
    if (!KnownCauses::IsExpired(*known, context.today)) return Cause::KNOWN;
    cause->set_expired(true);
    return Cause::NEW;
  }
  return stored.from_earlier() ? Cause::STILL_THERE : Cause::NEW;
}

}  // namespace

bool IsKnown(const StoredCause& stored, const CauseContext& context) {
  Cause unused;
  return StateOf(stored, context, &unused) == Cause::KNOWN;
}

Cause CauseOf(const Finding& finding) {
  Cause cause;
  DescribeFinding(finding, &cause);
  cause.set_found_by(finding.found_by);
  cause.set_steps_found(static_cast<uint32_t>(finding.plan.steps_size()));
  cause.set_first_commit(ThisBuild().commit());
  return cause;
}

Finding FindingOf(const StoredCause& stored) {
  const Cause& cause = stored.cause();
  return {.found_by = cause.found_by(),
          .plan = stored.has_found() ? stored.found() : stored.minimal().plan(),
          .minimal = stored.minimal(),
          .is_minimal = cause.is_minimal(),
          .result = stored.result(),
          .repeats = cause.repeats(),
          .repeats_failed = cause.repeats_failed(),
          .shown = {.script = "", .runs = cause.script_runs(), .shown = cause.script_shown()},
          .why_no_script = cause.why_no_script()};
}

Cause CauseOfPending(const PendingFinding& pending) {
  Cause cause = CauseOf(AsFound(pending));
  const CauseMark mark = MarksOf(AsFound(pending)).front();
  cause.set_id(absl::StrCat(IdOf(mark), "-", pending.trial().plan().seed() % 10'000));
  cause.set_folder(pending.folder());
  cause.set_times_seen(1 + pending.alike());
  cause.set_first_seen(pending.found_at());
  cause.set_last_seen(pending.found_at());
  if (!pending.profile().empty()) cause.add_profiles(pending.profile());
  return cause;
}

StoredCause* FindCause(const std::vector<CauseMark>& marks, StoredCampaign* state,
                       const std::function<bool(const StoredCause&)>& may_join) {
  // The first mark counts most, and a cause's own report more than what was wrong first in one of its runs.
  for (const CauseMark& mark : marks) {
    for (const bool is_first_sign : {false, true}) {
      const auto is_same = [&](const CauseMark& other) {
        return other.is_first_sign() == is_first_sign && SameCause(mark, other);
      };
      for (StoredCause& cause : *state->mutable_causes()) {
        if (std::ranges::any_of(cause.marks(), is_same) && (!may_join || may_join(cause))) return &cause;
      }
    }
  }
  return nullptr;
}

StoredCause* FindReport(const CauseMark& mark, StoredCampaign* state) {
  StoredCause* most = nullptr;
  for (StoredCause& cause : *state->mutable_causes()) {
    const bool same = std::ranges::any_of(cause.marks(), [&](const CauseMark& other) { return MayBeOf(mark, other); });
    if (same && (most == nullptr || cause.cause().times_seen() > most->cause().times_seen())) most = &cause;
  }
  return most;
}

void CountPlan(const PendingFinding& found, StoredCause* stored) {
  Cause* cause = stored->mutable_cause();
  cause->set_times_seen(cause->times_seen() + 1 + found.alike());
  cause->set_last_seen(found.found_at());
  stored->set_is_gone(false);
  const auto& profiles = cause->profiles();
  if (found.profile().empty() || std::find(profiles.begin(), profiles.end(), found.profile()) != profiles.end()) return;
  cause->add_profiles(found.profile());
}

StoredCause* AddCause(const PendingFinding& found, const Finding& finding, StoredCampaign* state) {
  const std::vector<CauseMark> marks = MarksOf(finding);
  StoredCause* stored = state->add_causes();
  Cause* cause = stored->mutable_cause();
  *cause = CauseOf(finding);
  cause->set_id(IdOf(marks.front()));
  cause->set_first_seen(found.found_at());
  for (const CauseMark& mark : marks) AddMark(mark, stored);
  SetExample(finding, stored);
  CountPlan(found, stored);
  MakeLastIdUnique(state);
  return stored;
}

void MakeLastIdUnique(StoredCampaign* state) {
  const auto earlier = state->causes() | std::views::take(state->causes_size() - 1);
  const auto owner_of = [&earlier](const std::string& id) {
    return std::ranges::find(earlier, id, [](const StoredCause& other) { return other.cause().id(); });
  };
  StoredCause& last = *state->mutable_causes()->rbegin();
  const auto owner = owner_of(last.cause().id());
  if (owner == earlier.end()) return;
  const bool has_other_names = !last.marks().empty() && !owner->marks().empty() && last.marks(0).has_resembles() &&
                               last.marks(0).resembles() != owner->marks(0).resembles();
  const std::string stem = has_other_names ? IdWithNames(last.marks(0)) : last.cause().id();
  std::string id = stem;
  for (int i = 2; owner_of(id) != earlier.end(); ++i) id = absl::StrCat(stem, "-", i);
  last.mutable_cause()->set_id(id);
}

void SetExample(const Finding& finding, StoredCause* stored) {
  Cause* cause = stored->mutable_cause();
  DescribeFinding(finding, cause);
  cause->clear_folder();
  *stored->mutable_minimal() = finding.minimal;
  *stored->mutable_result() = finding.result;
  stored->mutable_result()->clear_history_jsonl();
  stored->mutable_result()->clear_timeline();
}

void AddMark(const CauseMark& mark, StoredCause* cause) {
  // A large plan has the steps of many defects, so its mark would attract the findings of all of them.
  const bool has_minimal = std::ranges::any_of(cause->marks(), &CauseMark::is_minimal);
  if (has_minimal && !mark.is_minimal()) return;
  if (!has_minimal && mark.is_minimal()) cause->clear_marks();
  const std::string text = mark.SerializeAsString();
  const bool is_known = std::ranges::any_of(
      cause->marks(), [&text](const CauseMark& other) { return other.SerializeAsString() == text; });
  if (!is_known && cause->marks_size() < kMarksMax) *cause->add_marks() = mark;
}

void JoinCauses(const StoredCause& from, StoredCause* to) {
  Cause* cause = to->mutable_cause();
  const Cause& other = from.cause();
  cause->set_times_seen(cause->times_seen() + other.times_seen());
  for (const std::string& profile : other.profiles()) {
    const auto& profiles = cause->profiles();
    if (std::find(profiles.begin(), profiles.end(), profile) == profiles.end()) cause->add_profiles(profile);
  }
  if (other.first_seen() < cause->first_seen()) {
    cause->set_first_seen(other.first_seen());
    cause->set_first_commit(other.first_commit());
  }
  cause->set_last_seen(std::max(cause->last_seen(), other.last_seen()));
  for (const CauseMark& mark : from.marks()) AddMark(mark, to);
  // A cause that one part has seen is not gone, and a cause that one part knows from earlier is not new.
  to->set_is_gone(to->is_gone() && from.is_gone());
  to->set_from_earlier(to->from_earlier() || from.from_earlier());
  to->set_reports(to->reports() + from.reports());
}

void PassOn(StoredCampaign* state) {
  google::protobuf::RepeatedPtrField<StoredCause> open;
  for (StoredCause& stored : *state->mutable_causes()) {
    if (stored.is_gone()) continue;
    stored.set_from_earlier(true);
    stored.set_reports(0);
    stored.mutable_cause()->set_times_seen(0);
    stored.mutable_cause()->clear_profiles();
    open.Add(std::move(stored));
  }
  *state->mutable_causes() = std::move(open);
}

void SetCommands(const std::string& folder, const Trial& trial, Cause* cause) {
  cause->set_replay("holdfast replay " + ShellWord(folder));
  if (trial.cluster() == SIMULATION) cause->set_explain("holdfast explain " + ShellWord(folder));
  const bool can_shrink = !trial.has_crash_point() && (trial.cluster() == SIMULATION || !trial.system().empty());
  if (can_shrink && !cause->is_minimal() && cause->script_runs() == 0) {
    cause->set_minimize("holdfast minimize --minimize-seconds=600 " + ShellWord(folder));
  }
}

void PublishCauses(const StoredCampaign& state, const CauseContext& context, Campaign* campaign) {
  std::vector<Cause> causes;
  const auto add = [&](Cause cause, const Trial& trial) {
    if (!cause.folder().empty()) SetCommands(PathIn(context.folder, cause.folder()), trial, &cause);
    causes.push_back(std::move(cause));
  };
  for (const StoredCause& stored : state.causes()) {
    Cause cause = stored.cause();
    cause.set_state(StateOf(stored, context, &cause));
    add(std::move(cause), stored.minimal());
  }
  for (const PendingFinding& pending : state.pending()) add(CauseOfPending(pending), pending.trial());
  // The states are numbered in the order in which a reader wants to see them.
  std::ranges::stable_sort(causes, [](const Cause& a, const Cause& b) {
    return a.state() != b.state() ? a.state() < b.state() : a.times_seen() > b.times_seen();
  });
  *campaign->mutable_causes() = {causes.begin(), causes.end()};
}

std::string ShellWord(const std::string& text) {
  constexpr const char* kHarmless = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-./=:,+@%";
  if (!text.empty() && text.find_first_not_of(kHarmless) == std::string::npos) return text;
  return absl::StrCat("'", absl::StrReplaceAll(text, {{"'", "'\\''"}}), "'");
}

}  // namespace holdfast::campaign
