#include <algorithm>
#include <chrono>
#include <cstdio>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "harness/campaign/findings/investigation.h"
#include "harness/campaign/output/result_text.h"
#include "harness/campaign/search/enumerate.h"
#include "harness/campaign/search/fault_list_run.h"
#include "harness/cli/commands.h"
#include "harness/cli/common_options.h"
#include "harness/cli/exit_code.h"
#include "harness/cli/investigate.h"
#include "harness/cli/load_trial.h"
#include "harness/cli/stop_signal.h"
#include "harness/cli/system_options.h"
#include "harness/cli/terminal.h"
#include "harness/plan/generate/drill_plans.h"

namespace holdfast::cli {
namespace {

struct EnumerateFlags {
  std::string plan_file;
  std::string kind = "both";
  bool fail = false;
  bool torn = false;
  bool deliveries = false;
  std::vector<std::string> bugs;
  uint64_t folders_max = 10;
  campaign::EnumerateOptions points;
  campaign::Options options;
  std::string directory = "findings";
  SystemFlags system;  // only with a recipe, as are the next three
  std::vector<std::string> faults;
  std::vector<std::string> pinned;
  uint64_t seed = 1;
  uint64_t samples = campaign::ListScope().samples;
};

int Conclude(const campaign::EnumerationSummary& summary, double seconds) {
  for (const campaign::TrialReport::Points& points : summary.points) {
    absl::PrintF("node %d: %d file-system mutations, %d of them writes, %d reads, %d probe hits, %d messages\n",
                 points.node(), points.mutations(), points.writes(), points.reads(), points.probes(),
                 points.deliveries());
  }
  for (const std::string& point : summary.not_struck) absl::PrintF("not struck: %s\n", point);
  const bool interrupted = StopRequested();
  const bool inconclusive = summary.unknown > 0 || summary.passed == 0 || summary.tried < summary.total;
  const ExitCode code = summary.findings > 0 ? kExitFinding : inconclusive ? kExitInconclusive : kExitPass;
  absl::PrintF("%s%s: %d of %d points tried, %d struck, %d pass, %d vacuous, %d unknown, %d findings, %.1f s\n",
               code == kExitPass      ? "PASS"
               : code == kExitFinding ? "FINDINGS"
                                      : "INCONCLUSIVE",
               interrupted ? " (interrupted)" : "", summary.tried, summary.total, summary.struck, summary.passed,
               summary.vacuous, summary.unknown, summary.findings, seconds);
  return code;
}

campaign::PointSet PointsOf(const EnumerateFlags& flags) {
  if (flags.fail) return campaign::PointSet::kFails;
  if (flags.torn) return campaign::PointSet::kTorn;
  if (flags.deliveries) return campaign::PointSet::kDeliveries;
  return flags.points.pairs > 0 ? campaign::PointSet::kPairs : campaign::PointSet::kCrashes;
}

// The last argument names the point.
using OnFinding = std::function<void(const campaign::Trial&, const run::Result&, const std::string&)>;

// `enumerate` tries the points. `what` is the plan or the recipe.
int TryPoints(EnumerateFlags* flags, const std::string& what,
              const std::function<absl::StatusOr<campaign::EnumerationSummary>(const OnFinding&)>& enumerate) {
  campaign::Progress progress(stderr);
  Watch(&progress, &flags->options);
  uint64_t folders = 0;
  absl::Status broken;
  // Every point is tried; of many findings, mostly one bug's, the first few become folders.
  const auto on_finding = [&](const campaign::Trial& trial, const run::Result& result, const std::string& at) {
    if (++folders > flags->folders_max) {
      progress.Clear();
      absl::PrintF("also at: %s: %s\n", at, campaign::HeadlineText(result));
      return;
    }
    const std::string found_by = absl::StrCat("enumeration of ", what, ", ", at);
    const absl::StatusOr<std::string> text = Investigate(campaign::PendingOf(trial, result, found_by, ""),
                                                         flags->options, flags->directory, /*is_verbose=*/false);
    progress.Clear();
    broken.Update(text.status());
    if (text.ok()) PrintForPeople(*text + "\n");
  };
  const auto start = std::chrono::steady_clock::now();
  const absl::StatusOr<campaign::EnumerationSummary> summary = enumerate(on_finding);
  progress.Clear();
  broken.Update(summary.status());
  if (!broken.ok()) return Fail(broken);
  return Conclude(*summary, std::chrono::duration<double>(std::chrono::steady_clock::now() - start).count());
}

int EnumeratePlan(EnumerateFlags* flags) {
  if (absl::Status status = CheckBugs(flags->bugs); !status.ok()) return Fail(status);
  absl::StatusOr<LoadedTrial> loaded = LoadPlanFile(flags->plan_file, OwnCluster());
  if (!loaded.ok()) return Fail(loaded.status());
  plan::Plan* const plan = loaded->trial.mutable_plan();
  campaign::EnumerateOptions& points = flags->points;
  const uint32_t nodes = plan->shape().nodes();
  if (points.node && (*points.node < 1 || *points.node > nodes)) {
    return Refuse(absl::StrCat("--node ", *points.node, ": the plan has nodes 1 to ", nodes));
  }
  for (const std::string& bug : flags->bugs) plan->add_bugs(bug);
  if (flags->kind == "process-death") points.kinds = {fault::Crash::PROCESS_DEATH};
  if (flags->kind == "power-loss") points.kinds = {fault::Crash::POWER_LOSS};
  points.points = PointsOf(*flags);
  flags->options.system = loaded->system.get();
  return TryPoints(flags, flags->plan_file, [&](const OnFinding& on_finding) {
    return campaign::Enumerate(
        *plan, points, flags->options, [&](const campaign::Trial& trial, const run::Result& result) {
          on_finding(trial, result,
                     trial.has_crash_point() ? campaign::CrashPointText(trial.crash_point()) : "no crash point");
        });
  });
}

absl::StatusOr<campaign::EnumerationSummary> TryList(const campaign::Options& options, const campaign::ListScope& scope,
                                                     const OnFinding& on_finding) {
  campaign::EnumerationSummary summary;
  campaign::ListProgress progress;
  absl::Status broken;
  const auto done = [&](const campaign::ListedRun& ran) {
    const run::Result& result = ran.report.result();
    const bool is_new = campaign::CountsOf(progress).done() > summary.tried;
    summary.tried += is_new ? 1 : 0;
    const bool has_struck = is_new && ran.is_in_scope && !ran.has_missed;
    summary.struck += has_struck ? 1 : 0;
    summary.passed += has_struck && result.verdict() == run::Result::PASS ? 1 : 0;
    summary.vacuous += result.verdict() == run::Result::VACUOUS ? 1 : 0;
    summary.unknown += result.verdict() == run::Result::BROKEN || result.verdict() == run::Result::UNKNOWN ? 1 : 0;
    if (result.verdict() == run::Result::BROKEN && (result.is_past_limit() || summary.tried == 0))
      broken = campaign::ErrorOf(result);
    if (ran.has_missed) summary.not_struck.push_back(ran.name);
    if (!campaign::IsFailure(result)) return;
    ++summary.findings;
    on_finding(ran.trial, result, ran.name);
  };
  const auto go_on = [&] {
    summary.total = campaign::CountsOf(progress).entries();
    options.Tell({.what = "points", .done = summary.tried, .total = summary.total, .findings = summary.findings});
    return broken.ok() && !options.ShouldStop();
  };
  broken.Update(campaign::RunFaultList(options, scope, {done, go_on}, &progress));
  if (!broken.ok()) return broken;
  return summary;
}

// With --seed, the seed makes the choices that --setting leaves open.
absl::Status PinChoices(const CLI::App& command, const plan::Capabilities& system, EnumerateFlags* flags) {
  auto* const choices = flags->options.settings.mutable_pinned();
  if (command.count("--seed") > 0) *choices = plan::EmptyDrillPlan(flags->seed, system).settings();
  for (const std::string& pinned : flags->pinned) {
    const std::string name = pinned.substr(0, pinned.find('='));
    if (std::ranges::count(system.settings, name, &plan::ServerSetting::name) == 0 || name == pinned) {
      return absl::InvalidArgumentError(
          absl::StrCat("--setting ", pinned, ": not NAME=VALUE of one of the recipe's choices"));
    }
    const auto known = std::ranges::find(*choices, name, &plan::Setting::name);
    plan::Setting* const choice = known == choices->end() ? choices->Add() : &*known;
    choice->set_name(name);
    choice->set_value(pinned.substr(name.size() + 1));
  }
  for (const plan::Setting& choice : *choices) absl::PrintF("choice: %s=%s\n", choice.name(), choice.value());
  return absl::OkStatus();
}

int EnumerateRecipe(const CLI::App& command, EnumerateFlags* flags) {
  using plan::Drill;
  const absl::StatusOr<ChosenSystem> system = ChosenSystem::Make(flags->system);
  if (!system.ok()) return Fail(system.status());
  const plan::Capabilities& capabilities = system->get()->capabilities();
  StoreSystem(flags->system, &flags->options.settings);
  if (absl::Status pinned = PinChoices(command, capabilities, flags); !pinned.ok()) return Fail(pinned);
  campaign::ListScope scope{.samples = static_cast<uint32_t>(flags->samples),
                            .parts = static_cast<uint32_t>(flags->points.every)};
  if (flags->fail) scope.faults = {Drill::FULL_DISK, Drill::LAST_WRITE, Drill::IO_ERROR};
  for (const std::string& name : flags->faults) {
    if (Drill::Fault fault{}; Drill::Fault_Parse(name, &fault)) scope.faults.insert(fault);
  }
  if (command.count("--kind") > 0 && flags->kind != "power-loss") scope.faults.insert(Drill::KILL);
  if (command.count("--kind") > 0 && flags->kind != "process-death")
    scope.faults.insert({Drill::POWER, Drill::POWER_AFTER});
  if ((scope.faults.empty() || scope.faults.contains(Drill::POWER)) && !capabilities.backup.is_durable) {
    absl::PrintF("not tested: power loss, since the recipe is not durable; --durable tests it all the same\n");
  }
  flags->options.system = system->get();
  flags->options.repeats = 1;
  if (command.count("--plan-timeout") == 0) flags->options.pool.timeout_ms = kProcessTimeoutMs;
  return TryPoints(flags, flags->system.recipe,
                   [&](const OnFinding& on_finding) { return TryList(flags->options, scope, on_finding); });
}

void AddRecipeFlags(CLI::App* command, EnumerateFlags* flags) {
  CLI::Option* const recipe = AddRecipeOption(command, &flags->system);
  for (const char* name : {"PLAN", "--node", "--torn", "--deliveries", "--pairs", "--bug"}) recipe->excludes(name);
  command
      ->add_option("--samples", flags->samples,
                   "Try so many of each kind of similar operations, from the first to the last")
      ->check(CLI::Range(uint64_t{1}, uint64_t{1'000'000}))
      ->capture_default_str();
  command->add_option("--seed", flags->seed, "It makes the recipe's choices; without it, each value of each is tried");
  command->add_option("--setting", flags->pinned, "Make one of the recipe's choices yourself")
      ->type_name("NAME=VALUE")
      ->allow_extra_args(false);
  std::vector<std::string> faults;
  for (int i = plan::Drill::Fault_MIN; i <= plan::Drill::Fault_MAX; ++i) faults.push_back(plan::Drill::Fault_Name(i));
  command
      ->add_option("--fault", flags->faults,
                   "Try only the entries with these faults; NO_FAULT stands for those without one")
      ->check(CLI::IsMember(faults))
      ->type_name("NAME")
      ->delimiter(',')
      ->allow_extra_args(false);
  command->add_flag("--durable", flags->system.durable, "What has succeeded must survive a power loss");
  command->add_flag("--no-sandbox", flags->system.no_sandbox,
                    "Run the recipe without a sandbox: it can reach and change all that you can");
  AddProgramsOption(command, &flags->system.programs);
  AddDiskOption(command, &flags->system);
  for (const char* name :
       {"--samples", "--seed", "--setting", "--fault", "--durable", "--no-sandbox", "--programs", "--disk"}) {
    command->get_option(name)->needs(recipe)->group(recipe->get_group());
  }
}

}  // namespace

void AddEnumerateCommand(CLI::App& app, int* exit_code) {
  const auto flags = std::make_shared<EnumerateFlags>();
  CLI::App* command = app.add_subcommand("enumerate",
                                         "Crash a node at every file-system mutation and probe of a small plan, or "
                                         "work through the list of faults of a recipe");
  command->add_option("PLAN", flags->plan_file, "A plan file");
  command->add_option("--node", flags->points.node, "Crash this node only");
  CLI::Option* kind = command->add_option("--kind", flags->kind, "How it crashes")
                          ->check(CLI::IsMember({"process-death", "power-loss", "both"}))
                          ->capture_default_str();
  CLI::Option* fail =
      command->add_flag("--fail", flags->fail, "Let each file-system operation fail once instead, reads too");
  fail->excludes(kind);
  CLI::Option* torn =
      command->add_flag("--torn", flags->torn, "Crash in the middle of every write instead: a part of it is there")
          ->excludes(fail);
  CLI::Option* deliveries =
      command->add_flag("--deliveries", flags->deliveries, "Crash before every message that is delivered instead")
          ->excludes(fail)
          ->excludes(torn);
  CLI::Option* pairs =
      command->add_option("--pairs", flags->points.pairs, "Try so many pairs of crashes instead, the second soon after")
          ->check(CLI::Range(uint64_t{1}, uint64_t{1'000'000'000}))
          ->excludes(fail)
          ->excludes(torn)
          ->excludes(deliveries);
  command->add_option("--every", flags->points.every, "Try only every n-th point, for a first look at a large plan")
      ->check(CLI::Range(uint64_t{1}, uint64_t{1'000'000}))
      ->excludes(pairs)
      ->capture_default_str();
  command->add_option("--folders", flags->folders_max, "Write so many findings as folders, name the others")
      ->capture_default_str();
  AddBugOption(command, &flags->bugs);
  AddPoolOptions(command, &flags->options.pool);
  AddOutOption(command, &flags->directory);
  AddRecipeFlags(command, flags.get());
  command->callback([flags, command, exit_code] {
    if (flags->plan_file.empty() && flags->system.recipe.empty()) throw CLI::RequiredError("PLAN or --recipe");
    *exit_code = flags->plan_file.empty() ? EnumerateRecipe(*command, flags.get()) : EnumeratePlan(flags.get());
  });
}

}  // namespace holdfast::cli
