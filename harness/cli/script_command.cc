#include <memory>
#include <optional>
#include <string>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "harness/campaign/findings/investigation.h"
#include "harness/cli/campaign_flags.h"
#include "harness/cli/commands.h"
#include "harness/cli/common_options.h"
#include "harness/cli/exit_code.h"
#include "harness/cli/investigate.h"
#include "harness/cli/load_trial.h"
#include "harness/cli/terminal.h"

namespace holdfast::cli {
namespace {

struct ScriptFlags {
  std::string folder;
  campaign::Options options;
  SystemFlags system_flags;
};

int WriteScriptOfFinding(const ScriptFlags& flags) {
  const absl::StatusOr<LoadedTrial> loaded = LoadTrial(flags.folder, flags.system_flags);
  if (!loaded.ok()) return Fail(loaded.status());
  const std::optional<campaign::FindingRecord>& record = loaded->record;
  if (!record || record->violations().empty() || record->system().empty() || !record->use().save().empty()) {
    return Refuse(flags.folder + ": only a finding in the backups of a database's driver can have a script");
  }
  campaign::Options options = flags.options;
  options.system = loaded->system.get();
  campaign::Progress progress(stderr);
  Watch(&progress, &options);
  campaign::Finding finding{
      .found_by = {}, .plan = {}, .minimal = loaded->trial, .result = campaign::RecordedResult(*record)};
  finding.result.set_evidence(campaign::EvidenceIn(flags.folder));
  // The record does not say whether the epilogue took the power, as it does unless the plan forbids it.
  finding.result.mutable_counters()->set_power_losses(loaded->trial.plan().skip_power_loss() ? 0 : 1);
  const absl::StatusOr<ShownDefect> shown = campaign::FindScript(finding, options);
  progress.Clear();
  if (absl::IsInvalidArgument(shown.status())) return Fail(shown.status());
  const bool has_script = shown.ok() && shown->runs > 0;
  if (has_script) {
    if (absl::Status status = campaign::AddScript(*shown, flags.folder); !status.ok()) return Fail(status);
  }
  const std::string why_not =
      shown.ok() ? "its disks can't be played by a script" : std::string(shown.status().message());
  PrintForPeople(campaign::WithoutHoldfastText(shown.value_or(ShownDefect()), why_not, flags.folder));
  return has_script ? kExitPass : kExitInconclusive;
}

}  // namespace

void AddScriptCommand(CLI::App& app, int* exit_code) {
  const auto flags = std::make_shared<ScriptFlags>();
  flags->options.minimize_ms_max = kSystemMinimizeMsMax;
  CLI::App* command = app.add_subcommand("script",
                                         "Add to a finding a short script that shows it without Holdfast, and the "
                                         "draft of a report; exit 3 if there is none");
  command->add_option("FINDING", flags->folder, "The folder of a finding in a real database")->required();
  AddMinimizeOption(command, &flags->options.minimize_ms_max);
  AddSystemOption(command, &flags->system_flags);
  command->callback([flags, exit_code] { *exit_code = WriteScriptOfFinding(*flags); });
}

}  // namespace holdfast::cli
