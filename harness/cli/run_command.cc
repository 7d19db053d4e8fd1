#include <algorithm>
#include <cstdio>
#include <memory>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "harness/campaign/output/backup_verdict.h"
#include "harness/campaign/output/summary_text.h"
#include "harness/cli/campaign_flags.h"
#include "harness/cli/commands.h"
#include "harness/cli/common_options.h"
#include "harness/cli/kept_flags.h"
#include "harness/cli/plan_runs.h"
#include "harness/cli/script_diagnosis.h"
#include "harness/cli/terminal.h"

namespace holdfast::cli {
namespace {

constexpr uint64_t kDurationDefaultMs = 60'000;
// In another system each run takes seconds. The findings of a campaign share the time for minimising, which is twice
// that of the campaign between this and kSystemMinimizeMsMax: after a first minute, a user wants to read something
// soon.
constexpr int64_t kSystemMinimizeMsMin = 120'000;

struct RunFlags {
  CampaignFlags campaign;
  bool keep_as_found = false;
  bool has_default_duration = false;
  std::optional<uint64_t> keep_going;
  std::string coverage_file;
  PlanRuns plans;  // for --plan; a campaign takes --out and --verbose from it, too
};

// A mistake ends the list, so most rows of the table would only say that they were not tested.
void DropUntestedRows(campaign::Backups* backups) {
  const auto is_untested = [](const campaign::Backups::Row& row) {
    return row.state() == campaign::Backups::Row::NOT_TESTED;
  };
  for (auto* const rows : {backups->mutable_objects(), backups->mutable_situations()}) {
    rows->erase(std::remove_if(rows->begin(), rows->end(), is_untested), rows->end());
  }
}

// The causes come last, where they stay in sight. On a stage, the verdict on the script takes their place.
void PrintResult(campaign::Campaign result, const campaign::ScriptVerdict& verdict, const RunFlags& flags) {
  constexpr int kCausesShownMax = 5;
  const std::string& folder = flags.campaign.folder;
  const bool has_verdict = !verdict.headline().empty();
  if (has_verdict) PrintScriptVerdict(verdict);
  if (has_verdict && !flags.plans.is_verbose) DropUntestedRows(result.mutable_backups());
  const bool is_short = has_verdict && HasStage(flags.campaign.system) && !flags.plans.is_verbose;
  std::string text = is_short ? "" : campaign::TerminalText(result, flags.plans.is_verbose);
  if (!folder.empty()) absl::StrAppend(&text, "report: ", folder, "/report/index.html\n");
  if (!result.command().empty()) absl::StrAppend(&text, "repeat it: ", result.command(), "\n");
  const campaign::FaultList& list = result.backups().list();
  const bool is_cut_short = result.backups().has_list() && result.causes().empty() && !campaign::IsFinished(list);
  if (!folder.empty() && (!result.interrupted().empty() || is_cut_short)) {
    absl::StrAppend(&text, "go on: holdfast run --resume --out=", campaign::ShellWord(folder), "\n");
  }
  if (is_short) return PrintForPeople(text);
  int open = 0;
  for (const campaign::Cause& cause : result.causes()) {
    if (cause.state() != campaign::Cause::NEW && cause.state() != campaign::Cause::STILL_THERE) continue;
    if (++open <= kCausesShownMax)
      absl::StrAppend(&text, "\n", campaign::CauseText(cause, folder, flags.plans.is_verbose));
  }
  if (open > kCausesShownMax) {
    absl::StrAppend(&text, "\nand ", open - kCausesShownMax, " more causes", folder.empty() ? "" : ": see summary.md",
                    "\n");
  }
  PrintForPeople(text);
}

// Returns an empty verdict where the table says more.
campaign::ScriptVerdict VerdictOnScript(const SystemFlags& flags, ScriptDiagnosis* diagnosis,
                                        campaign::RunningCampaign* running) {
  const campaign::Campaign result = running->Finish();
  const bool has_findings = result.verdict() == campaign::Campaign::FINDINGS;
  if (!has_findings && !(HasStage(flags) && result.verdict() == campaign::Campaign::PASS && result.causes().empty()))
    return {};
  diagnosis->AddOpenCauses(*running->state(), result);
  campaign::ScriptVerdict verdict = diagnosis->Verdict(result).value_or(campaign::ScriptVerdict());
  if (has_findings && verdict.mistakes().empty()) return {};
  if (has_findings && result.resumed() > 0) {
    verdict.add_notes(
        "Mistakes from before --resume were not tried again. After a change to the script, leave that flag out.");
  }
  // A campaign that keeps an unfinished verdict is inconclusive, whereas this command passes at the end of --duration.
  if (HasStage(flags) && (has_findings || verdict.is_finished()))
    *running->state()->mutable_campaign()->mutable_script() = verdict;
  return verdict;
}

int RunNewCampaign(RunFlags flags) {
  // Before anything is run: it would be a pity to notice at the end.
  if (absl::Status status = WriteOutput("--coverage", flags.coverage_file, "{}\n"); !status.ok()) return Fail(status);
  const SystemFlags& system = flags.campaign.system;
  ScriptDiagnosis diagnosis(system.script.value_or(driver::Stage()));
  campaign::ScriptVerdict verdict;
  // The failures of one cause can have several lines. Which of them are known shows only at the end.
  if (system.script && flags.campaign.known_file.empty()) {
    flags.campaign.options.on_failure = [&diagnosis](const campaign::PendingFinding& failure) {
      diagnosis.Add(failure);
    };
  }
  const auto stages = [&](campaign::RunningCampaign* running) {
    // A list of faults has an end of its own.
    if (flags.has_default_duration && running->options().system->capabilities().can(plan::Ability::kDrills)) {
      running->state()->mutable_settings()->clear_duration_ms();
    }
    absl::Status status = running->ReplayOpenCauses();
    if (status.ok()) status = running->RunNewPlans();
    if (status.ok() && system.script) verdict = VerdictOnScript(system, &diagnosis, running);
    return status;
  };
  const auto print = [&](const campaign::Campaign& result, const campaign::Settings& settings) {
    PrintResult(result, verdict, flags);
    return WriteOutput("--coverage", flags.coverage_file, campaign::CoverageJson(result, settings.profiles()) + "\n");
  };
  return RunCampaign(flags.campaign, stages, print);
}

int Run(const CLI::App& command, RunFlags flags) {
  CampaignFlags& campaign = flags.campaign;
  campaign::Options& options = campaign.options;
  if (command.count("--out") > 0) campaign.folder = flags.plans.directory;
  if (absl::Status status = Complete(command, &campaign); !status.ok()) return Fail(status);
  campaign::Settings& settings = options.settings;
  const bool is_new = !campaign.resume && flags.plans.paths.empty();
  flags.has_default_duration = is_new && settings.plans() == 0 && settings.duration_ms() == 0;
  if (flags.has_default_duration) settings.set_duration_ms(kDurationDefaultMs);
  // A user's backup is repaired one mistake at a time, as the cluster of this project is.
  const bool is_other_system = !campaign.system.system.empty() && campaign.system.save.empty();
  if (!CanWriteTo(flags.plans.directory)) {
    absl::FPrintF(stderr, "holdfast: %s can't be written, so findings are only printed; --out names another folder\n",
                  flags.plans.directory);
  }
  if (is_other_system && !campaign.resume && command.get_option("--minimize-seconds")->count() == 0) {
    options.minimize_ms_max =
        std::clamp(2 * static_cast<int64_t>(settings.duration_ms()), kSystemMinimizeMsMin, kSystemMinimizeMsMax);
    options.minimize_all_ms = options.minimize_ms_max;
  }
  // The verdict on a stage names every mistake with its line, so nobody waits for smaller plans.
  const bool is_staged = HasStage(campaign.system);
  if (is_staged && !campaign.resume && command.count("--minimize-seconds") == 0) options.minimize_ms_max = 0;
  if (is_staged && !campaign.resume && command.count("--repeat") == 0) options.repeats = 0;
  if (flags.keep_as_found) options.minimize_ms_max = 0;
  if (!flags.plans.paths.empty()) {
    flags.plans.bugs = campaign.bugs;
    flags.plans.seed = campaign.seed;
    flags.plans.options = options;
    flags.plans.system = campaign.system;
    return RunPlans(flags.plans);
  }
  if (command.get_option("--out")->count() > 0) {
    options.causes_max = flags.keep_going.value_or(UINT64_MAX);
    return RunNewCampaign(flags);
  }
  // Somebody waits for the result. One finding is enough for that, except in another system, which may have several
  // defects, and the first one says nothing of the others.
  options.failures_max = flags.keep_going.value_or(is_other_system || is_staged ? UINT64_MAX : 1);
  options.broken_max = 0;
  options.investigates_last = true;
  return RunNewCampaign(flags);
}

}  // namespace

void AddRunCommand(CLI::App& app, int* exit_code) {
  const auto flags = std::make_shared<RunFlags>();
  campaign::Options* const options = &flags->campaign.options;
  options->settings.set_profiles("default");
  options->settings.set_self_check_every(campaign::kSelfCheckEvery);
  CLI::App* command = app.add_subcommand("run",
                                         "Run random plans, or plans from files, and check the results; by default for "
                                         "one minute, or for backups to the end of their list of faults");
  AddCampaignFlags(command, &flags->campaign);
  CLI::Option* out = AddOutOption(command, &flags->plans.directory);
  out->description(
      "Keep the whole campaign in this folder, with its report, so that it can be resumed; with --plan, keep only the "
      "findings");
  for (const char* name : {"--resume", "--shard", "--known", "--memory-limit", "--disk-limit"}) {
    command->get_option(name)->needs(out);
  }
  command->add_flag("--no-minimize", flags->keep_as_found, "Keep failing plans as they were found");
  command->add_flag_callback(
      "--no-short-cuts", [options] { options->takes_short_cuts = false; },
      "Give each entry of the list of faults a new server, and leave out no restore");
  AddGuidedOption(command, &options->settings);
  command
      ->add_option_function<uint64_t>(
          "--self-check", [options](uint64_t every) { options->settings.set_self_check_every(every); },
          "Rerun every Nth plan to check determinism; 0: none")
      ->default_str(absl::StrCat(campaign::kSelfCheckEvery));
  command
      ->add_option(
          "--keep-going", flags->keep_going,
          "Stop after this many failing plans, or with --out causes that are not known [1; with --system or --out, "
          "findings do not end the campaign]")
      ->check(CLI::Range(uint64_t{1}, uint64_t{1'000'000}));
  command->add_option("--coverage", flags->coverage_file, "Write what was covered to this file, as JSON")
      ->type_name("FILE");
  command
      ->add_option("--plans-to", options->plan_folder,
                   "Write each random plan to this folder, as NUMBER.plan, and each entry of a list of faults as "
                   "list-NUMBER.plan")
      ->type_name("DIR")
      ->check(CLI::ExistingDirectory.description(""));
  command->add_flag("--profile-time", options->profile_time, "Say which share of the time RocksDB takes");
  command->add_flag("--verbose", flags->plans.is_verbose,
                    "Print every count, the tables of probes and phases, and the evidence");
  CLI::Option* file =
      command->add_option("--plan", flags->plans.paths, "Run these plans instead of random ones")->type_name("FILE");
  for (const char* name : {"--plans", "--duration", "--profile", "--guided", "--keep-going", "--profile-time",
                           "--coverage", "--plans-to", "--resume", "--shard", "--known", "--setting"}) {
    file->excludes(command->get_option(name));
  }
  command->get_option("--seed")->description(
      "The seed of the plans; chosen at random and printed if there is none. With --plan, the seed of its run [that of "
      "the "
      "plan]");
  command->add_option("--times", flags->plans.times, "How often to run each plan, each time with a new seed")
      ->check(CLI::Range(uint64_t{1}, uint64_t{1'000'000}))
      ->needs(file);
  command
      ->add_flag("--strict", flags->plans.is_strict,
                 "Exit with status 3 if a step of the plan had no effect, or if the system refused a part of it")
      ->needs(file);
  const auto group_of = [command](const char* name) { return command->get_option(name)->get_group(); };
  const auto group = [command](const std::string& heading, std::initializer_list<const char*> names) {
    for (const char* name : names) command->get_option(name)->group(heading);
  };
  group(group_of("--plans"), {"--guided", "--self-check", "--no-short-cuts"});
  group(group_of("--repeat"), {"--no-minimize", "--keep-going"});
  group(group_of("--resume"), {"--out"});
  group("Output", {"--verbose", "--coverage", "--plans-to", "--profile-time"});
  group("Plans from files", {"--plan", "--times", "--strict"});
  command->callback([flags, command, exit_code] {
    GiveKeptFlags(command);
    *exit_code = Run(*command, *flags);
  });
}

}  // namespace holdfast::cli
