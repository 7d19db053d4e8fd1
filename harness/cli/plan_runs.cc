#include "harness/cli/plan_runs.h"

#include <algorithm>
#include <cstdio>
#include <map>
#include <set>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "harness/campaign/build_info.h"
#include "harness/campaign/findings/finding.h"
#include "harness/campaign/findings/finding_text.h"
#include "harness/campaign/findings/investigation.h"
#include "harness/campaign/output/backup_verdict.h"
#include "harness/campaign/output/result_text.h"
#include "harness/campaign/search/known_plans.h"
#include "harness/cli/exit_code.h"
#include "harness/cli/investigate.h"
#include "harness/cli/load_trial.h"
#include "harness/cli/stop_signal.h"
#include "harness/cli/terminal.h"
#include "harness/run/violation_record.h"

namespace holdfast::cli {
namespace {

using campaign::FindingRecord;

// --- What replays of a finding say of it

bool ShowsAgain(const run::Result& result, const FindingRecord& record) {
  return campaign::SameFailure(result, campaign::RecordedResult(record));
}

// How one replay compares with what the finding's folder says, in words.
std::string Compare(const run::Result& result, const FindingRecord& record) {
  const bool is_same = ShowsAgain(result, record);
  if (record.cluster() == campaign::PROCESSES)
    return is_same ? "verdict as in verdict.json" : "another verdict this time";
  const bool same_digest = campaign::DigestText(result.history_digest()) == record.history_digest() &&
                           campaign::DigestText(result.final_draw()) == record.final_draw();
  return absl::StrCat(is_same ? "verdict as in verdict.json" : "verdict DIFFERS from verdict.json", ", ",
                      same_digest ? "digest too" : "digest DIFFERS: plan or binary changed since");
}

// Says so if another build made the finding. Then a different digest or verdict can come from a change of the code.
void CompareBuilds(const FindingRecord& record) {
  if (!record.has_build() || BuildText(record.build()) == BuildText(ThisBuild())) return;
  absl::PrintF("build: this is holdfast %s; the finding was made by %s\n", BuildText(ThisBuild()),
               BuildText(record.build()));
  if (record.cluster() != campaign::PROCESSES && record.build().type() != ThisBuild().type()) {
    absl::PrintF("       with another RocksDB or compiler, the digest can differ and faults can strike elsewhere\n");
  }
}

// Says what the replays of a finding show: that it is still there, that it is gone, or that they do not decide it.
ExitCode ConcludeFinding(const std::vector<run::Result>& results, const LoadedTrial& loaded) {
  const auto again =
      std::ranges::count_if(results, [&](const run::Result& result) { return ShowsAgain(result, *loaded.record); });
  const auto passed = std::ranges::count(results, run::Result::PASS, &run::Result::verdict);
  std::set<uint64_t> digests;
  for (const run::Result& result : results) digests.insert(result.history_digest());
  absl::PrintF("%d of %d replays show the finding again, %d pass; %d digest(s) in all\ntimeline: %s/timeline.txt\n",
               again, results.size(), passed, digests.size(), loaded.path);
  const auto all = static_cast<std::ptrdiff_t>(results.size());
  return all > 0 && again == all ? kExitFinding : all > 0 && passed == all ? kExitPass : kExitInconclusive;
}

// Restores the backup that the finding has kept, if it has one. Returns whether it is still wrong, in any way. A
// backup that other programs have made says nothing of these.
absl::StatusOr<bool> ShowsInKeptBackup(const LoadedTrial& loaded, const FindingRecord& record) {
  const std::string checker = record.violations().empty() ? "" : record.violations(0).checker();
  if (checker != "restore" && checker != "namespaces") return false;
  const absl::StatusOr<RestoredEvidence> restored =
      loaded.system.get()->RestoreEvidence(loaded.trial.plan(), campaign::EvidenceIn(loaded.path));
  if (absl::IsNotFound(restored.status())) return false;
  if (!restored.ok()) return restored.status();
  const std::optional<check::Violation>& violation = restored->violation;
  if (!violation) {
    absl::PrintF("kept backup: %s\n", restored->is_compared
                                          ? "its restore shows nothing wrong now"
                                          : "it can be restored, but the finding has no content to compare it with");
    return false;
  }
  run::Result result;
  result.set_verdict(run::Result::FAIL);
  *result.add_violations() = run::ToRecord(*violation);
  const std::string& code = record.violations(0).code();
  const bool is_same = ShowsAgain(result, record) && (code.empty() || code == violation->code);
  absl::PrintF("kept backup: its restore %s%s\n%s", is_same ? "shows the finding again" : "fails in another way",
               restored->is_same_version ? "" : "; other versions have made it, so only the replays decide",
               campaign::ViolationsText(result));
  std::fflush(stdout);
  return restored->is_same_version;
}

// Each run of a plan comes to the same, or else that is a finding.
ExitCode ConcludeReplays(const std::vector<run::Result>& results) {
  if (results.empty()) return kExitInconclusive;
  const bool are_same = std::ranges::all_of(
      results, [&](const run::Result& result) { return campaign::SameRun(result, results.front(), nullptr); });
  return are_same ? ExitCodeOf(results.front().verdict()) : kExitFinding;
}

// --- The runs of one plan

class PlanRun {
 public:
  PlanRun(const PlanRuns& runs, const LoadedTrial& loaded) : runs_(runs), loaded_(loaded), options_(runs.options) {
    options_.system = loaded.system.get();
    options_.pool.jobs = 1;  // the runs are printed in their order
    if (IsProcesses(loaded.system_flags))
      options_.pool.timeout_ms = std::max(options_.pool.timeout_ms, kProcessTimeoutMs);
    Watch(&progress_, &options_);
  }

  ExitCode Run() {
    const bool is_replay_of_finding = runs_.is_replay && loaded_.record;
    if (is_replay_of_finding) CompareBuilds(*loaded_.record);
    const plan::Capabilities& system = options_.system->capabilities();
    if (!system.tools.empty()) absl::PrintF("system: %s\n", plan::VersionsText(system));
    const absl::StatusOr<bool> is_in_backup =
        is_replay_of_finding ? ShowsInKeptBackup(loaded_, *loaded_.record) : false;
    if (!is_in_backup.ok()) return Fail(is_in_backup.status());
    campaign::Trial trial = loaded_.trial;
    if (runs_.seed) trial.mutable_plan()->set_seed(*runs_.seed);
    if (!runs_.is_replay && !IsProcesses(loaded_.system_flags)) {
      trial.set_twice(options_.settings.self_check_every() > 0);
    }
    const absl::Status status = campaign::RunKnownPlans(
        {.trials = {trial},
         .times = runs_.times,
         .new_seeds = !runs_.is_replay,
         .keep_timeline = runs_.shows_timeline,
         .done = [this](size_t, const campaign::Trial& ran,
                        const campaign::TrialReport& report) { return Take(ran, report.result()); }},
        options_);
    if (!status.ok()) return Fail(status);
    if (!broken_.ok()) return Fail(broken_);
    if (is_replay_of_finding) {
      const ExitCode of_replays = ConcludeFinding(results_, loaded_);
      return *is_in_backup ? kExitFinding : of_replays;
    }
    // Real servers never run a plan in the same way twice.
    if (runs_.is_replay && !IsProcesses(loaded_.system_flags)) return ConcludeReplays(results_);
    return results_.empty() ? kExitInconclusive : code_;
  }

 private:
  // Returns whether the plan runs again.
  bool Take(const campaign::Trial& ran, const run::Result& result) {
    if (result.verdict() == run::Result::BROKEN) {
      broken_ = campaign::ErrorOf(result);
      return false;
    }
    Print(ran, result);
    results_.push_back(result);
    results_.back().clear_timeline();
    results_.back().clear_history_jsonl();
    code_ = Graver(code_, ExitCodeOf(result.verdict()));
    const bool tested_all = result.idle_steps().empty() && result.refused().empty();
    if (runs_.is_strict && !tested_all) code_ = Graver(code_, kExitInconclusive);
    if (runs_.is_replay) campaign::RemoveEvidenceOfRun(result);
    if (runs_.is_replay || !campaign::IsFailure(result)) return true;
    const std::string found_by = absl::StrCat("plan ", loaded_.path, " with seed ", ran.plan().seed());
    const absl::StatusOr<std::string> text =
        Investigate(campaign::PendingOf(ran, result, found_by, ""), options_, runs_.directory, runs_.is_verbose);
    progress_.Clear();
    if (text.ok()) PrintForPeople("\n" + *text);
    broken_ = text.status();
    return false;
  }

  void Print(const campaign::Trial& ran, const run::Result& result) {
    const bool is_first = results_.empty();
    const auto print = [](const std::string& text) { absl::PrintF("%s", text); };
    if (runs_.shows_timeline && is_first) print(result.timeline());
    absl::PrintF("%s %d: %s, digest %s, %.1f s of the plan's time, seed %d%s\n", runs_.is_replay ? "replay" : "run",
                 results_.size() + 1, campaign::VerdictText(result.verdict()),
                 campaign::DigestText(result.history_digest()),
                 static_cast<double>(result.counters().simulated_us()) / 1e6, ran.plan().seed(),
                 runs_.is_replay && loaded_.record ? ": " + Compare(result, *loaded_.record) : "");
    if (is_first)
      print(campaign::LimitsText(result) + campaign::IdleStepsText(ran.plan(), result, campaign::WordsOf(ran)));
    // The evidence of later replays says much the same, and that of a new finding follows with it.
    const bool is_shown = runs_.is_replay ? !has_shown_evidence_ : !campaign::IsFailure(result);
    if (is_shown) print(campaign::ViolationsText(result));
    if (is_first && result.has_drill() && !campaign::IsFailure(result)) {
      print(campaign::BackupsText(campaign::BackupsOf(result.drill())));
    }
    has_shown_evidence_ |= result.violations_size() > 0;
    std::fflush(stdout);
  }

  const PlanRuns& runs_;
  const LoadedTrial& loaded_;
  campaign::Options options_;
  campaign::Progress progress_{stderr};
  std::vector<run::Result> results_;  // without history and timeline
  bool has_shown_evidence_ = false;
  ExitCode code_ = kExitPass;
  absl::Status broken_;
};

}  // namespace

int RunPlans(const PlanRuns& runs) {
  const absl::StatusOr<std::vector<std::string>> files = runs.is_replay ? runs.paths : PlanFilesOf(runs.paths);
  if (!files.ok()) return Fail(files.status());
  // Nothing is run if one of them is wrong.
  for (const std::string& path : *files) {
    if (const auto loaded = LoadTrial(path, runs.system, runs.bugs); !loaded.ok()) return Fail(loaded.status());
  }
  ExitCode code = kExitPass;
  std::map<ExitCode, int> counts;
  for (const std::string& path : *files) {
    if (files->size() > 1) absl::PrintF("%s\n", path);
    const absl::StatusOr<LoadedTrial> loaded = LoadTrial(path, runs.system, runs.bugs);
    const ExitCode one = loaded.ok() ? PlanRun(runs, *loaded).Run() : Fail(loaded.status());
    ++counts[one];
    code = Graver(code, one);
    if (StopRequested()) return Graver(code, kExitInconclusive);
  }
  if (files->size() > 1) {
    absl::PrintF("%d plans: %d pass, %d fail, %d inconclusive\n", files->size(), counts[kExitPass],
                 counts[kExitFinding], counts[kExitInconclusive]);
  }
  return code;
}

}  // namespace holdfast::cli
