#include <algorithm>
#include <chrono>
#include <cstdio>
#include <filesystem>
#include <memory>
#include <string>
#include <system_error>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "faults/bug_catalogue.h"
#include "harness/campaign/nightly.h"
#include "harness/campaign/output/summary_text.h"
#include "harness/cli/campaign_flags.h"
#include "harness/cli/commands.h"
#include "harness/cli/common_options.h"
#include "harness/cli/kept_flags.h"
#include "harness/cli/load_trial.h"
#include "harness/cli/terminal.h"
#include "harness/driver/host/programs.h"
#include "harness/plan/validate.h"

namespace holdfast::cli {
namespace {

namespace fs = std::filesystem;

struct NightlyFlags {
  CampaignFlags campaign;
  std::string regressions;
  std::string canary;
  std::string canary_time = "5m";
};

// The regressions that come with this command: beside it where it is installed, in the source tree where it was built.
// Empty if there are none.
std::string RegressionsOfThisCommand() {
  return driver::FolderAboveProgram({"share/holdfast/regressions", "scenarios/regressions"});
}

absl::StatusOr<std::vector<campaign::NamedPlan>> LoadRegressions(const NightlyFlags& flags) {
  // The regressions that come with Holdfast showed defects of its own cluster.
  const bool is_own = flags.campaign.system.system.empty();
  const std::string folder = !flags.regressions.empty() ? flags.regressions : is_own ? RegressionsOfThisCommand() : "";
  std::vector<campaign::NamedPlan> plans;
  if (folder.empty()) return plans;
  const absl::StatusOr<std::vector<std::string>> files = PlanFilesIn(folder);
  if (!files.ok())
    return absl::InvalidArgumentError(absl::StrCat("--regressions ", std::string(files.status().message())));
  SystemFlags system_flags = flags.campaign.system;
  system_flags.is_own_cluster = is_own;
  const absl::StatusOr<ChosenSystem> system = ChosenSystem::Make(is_own ? SystemFlags() : system_flags);
  if (!system.ok()) return system.status();
  const plan::Capabilities& capabilities = system->get()->capabilities();
  for (const std::string& file : *files) {
    absl::StatusOr<plan::ParsedPlan> parsed = ReadPlanFile(file, &system_flags);
    if (!parsed.ok()) return parsed.status();
    if (absl::Status status = plan::Validate(parsed->plan, capabilities, &parsed->lines); !status.ok()) return status;
    // Planted bugs are there in every plan, also in the regressions.
    for (const std::string& bug : flags.campaign.bugs) parsed->plan.add_bugs(bug);
    plans.push_back({fs::path(file).stem().string(), std::move(parsed->plan)});
  }
  return plans;
}

absl::StatusOr<campaign::CanaryOptions> CanaryOf(const NightlyFlags& flags) {
  const absl::StatusOr<std::chrono::milliseconds> budget = ParseDuration("--canary-time", flags.canary_time);
  if (!budget.ok()) return budget.status();
  campaign::CanaryOptions canary{.bug = flags.canary, .budget = *budget};
  if (!flags.campaign.system.system.empty()) {
    if (flags.canary.empty()) return canary;
    return absl::InvalidArgumentError("--canary: bugs can be planted only in the cluster of this project");
  }
  if (canary.bug.empty()) {
    // Another one each night, so that in time all parts of the harness have to prove themselves.
    const uint64_t seed = flags.campaign.options.settings.seed();
    canary.bug = std::string(sut::BugName(CanaryBugs()[seed % CanaryBugs().size()]));
  }
  if (absl::Status status = CheckBugs({canary.bug}); !status.ok()) return status;
  return canary;
}

int RunNightly(const CLI::App& command, NightlyFlags flags) {
  if (absl::Status status = Complete(command, &flags.campaign); !status.ok()) return Fail(status);
  absl::StatusOr<std::vector<campaign::NamedPlan>> regressions = LoadRegressions(flags);
  if (!regressions.ok()) return Fail(regressions.status());
  const absl::StatusOr<campaign::CanaryOptions> canary = CanaryOf(flags);
  if (!canary.ok()) return Fail(canary.status());
  const campaign::NightOptions night{.regressions = *std::move(regressions), .canary = *canary};
  return RunCampaign(
      flags.campaign, [&](campaign::RunningCampaign* running) { return campaign::RunNight(night, running); },
      [&](const campaign::Campaign& result, const campaign::Settings&) {
        PrintForPeople(campaign::ChatText(result, flags.campaign.folder));
        return absl::OkStatus();
      });
}

}  // namespace

void AddNightlyCommand(CLI::App& app, int* exit_code) {
  const auto flags = std::make_shared<NightlyFlags>();
  CampaignFlags* const campaign = &flags->campaign;
  campaign->duration = "8h";
  campaign->where = campaign::Progress::Where::kTerminal;
  campaign->options.repeats = 3;
  campaign->options.settings.set_profiles("all");
  // A guided campaign spends half of its plans on mutations of those that reached something new.
  campaign->options.settings.set_guided(true);
  campaign->options.settings.set_self_check_every(campaign::kSelfCheckEvery);
  CLI::App* command = app.add_subcommand(
      "nightly", "Do a nightly run for cron or CI: open findings, regressions, a canary, then random plans");
  command
      ->add_option("--out", campaign->folder, "The folder that all nightly runs share; docs/ci.md says what it holds")
      ->type_name("DIR")
      ->required();
  AddCampaignFlags(command, campaign);
  command->add_option("--regressions", flags->regressions, "Plans that must pass [those that come with Holdfast]")
      ->type_name("DIR");
  command->add_option("--canary", flags->canary, "The planted bug that has to be found [another one each night]")
      ->type_name("NAME");
  command
      ->add_option("--canary-time", flags->canary_time, "How long to look for the canary; after that the run is void")
      ->type_name("TIME")
      ->capture_default_str();
  command->callback([flags, command, exit_code] {
    GiveKeptFlags(command);
    *exit_code = RunNightly(*command, *flags);
  });
}

}  // namespace holdfast::cli
