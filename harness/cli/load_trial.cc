#include "harness/cli/load_trial.h"

#include <algorithm>
#include <filesystem>
#include <system_error>
#include <tuple>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "harness/campaign/campaign_folder.h"
#include "harness/campaign/findings/finding.h"
#include "harness/campaign/findings/shared_use.h"
#include "harness/campaign/text_file.h"
#include "harness/cli/common_options.h"
#include "harness/cli/script_stage.h"
#include "harness/cli/systems_command.h"
#include "harness/cluster/secrets.h"
#include "harness/plan/validate.h"

namespace holdfast::cli {
namespace {

absl::StatusOr<LoadedTrial> WithOpenSystem(const std::string& path, SystemFlags flags,
                                           const std::vector<std::string>& bugs) {
  if (absl::Status status = CheckBugs(bugs, flags.system); !status.ok()) return status;
  if (HasStage(flags)) {
    if (absl::Status status = ChooseStage(/*has_written_plans=*/true, &flags); !status.ok()) return status;
  }
  absl::StatusOr<ChosenSystem> system = ChosenSystem::Make(flags);
  if (!system.ok()) return system.status();
  LoadedTrial loaded;
  loaded.path = path;
  loaded.system_flags = flags;
  loaded.system = *std::move(system);
  return loaded;
}

void SetTrial(campaign::Trial trial, const std::vector<std::string>& bugs, LoadedTrial* loaded) {
  StoreSystem(loaded->system_flags, &trial);
  trial.mutable_plan()->set_system(loaded->system_flags.system);
  for (const std::string& bug : bugs) trial.mutable_plan()->add_bugs(bug);
  loaded->trial = std::move(trial);
}

// A finding has no secrets. They come from the state of the campaign around it, or from the flags.
absl::Status Unmask(const std::string& folder, const SystemFlags& flags, campaign::SystemUse* use) {
  const auto state = campaign::CampaignFolder::Read(folder + "/../..");
  const campaign::SystemUse kept = state.ok() ? state->settings().use() : campaign::SystemUse();
  const campaign::SystemUse shared = campaign::SharedUse(kept);
  for (const auto& [flag, given, command, masked, whole] :
       {std::tuple("--save", &flags.save, use->mutable_save(), &shared.save(), &kept.save()),
        std::tuple("--restore", &flags.restore, use->mutable_restore(), &shared.restore(), &kept.restore()),
        std::tuple("--load", &flags.load, use->mutable_load(), &shared.load(), &kept.load())}) {
    if (!given->empty() || command->find(kSecretMask) == std::string::npos) continue;
    if (*command != *masked) {
      return absl::InvalidArgumentError(
          absl::StrCat(folder, ": a secret in the command of ", flag, " is masked; give that command again"));
    }
    *command = *whole;
  }
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<plan::ParsedPlan> ReadPlanFile(const std::string& path, SystemFlags* flags) {
  const auto text = campaign::ReadText(path);
  if (!text.ok()) return absl::NotFoundError(absl::StrCat(path, ": cannot be read"));
  absl::StatusOr<plan::ParsedPlan> parsed = plan::ParsePlan(*text, path);
  if (!parsed.ok()) return parsed;
  const std::string named = parsed->plan.system();
  if (flags->system.empty() && !named.empty()) {
    const auto refuse = [&](const char* reason) {
      return absl::InvalidArgumentError(absl::StrCat(parsed->lines.Field("system"), ": this plan is for \"",
                                                     absl::Utf8SafeCHexEscape(named), "\", ", reason));
    };
    if (flags->is_own_cluster) return refuse("and this command runs the cluster of this project");
    if (std::ranges::count(KnownSystems(), named) == 0) {
      return refuse("which `holdfast systems` does not list; only --system can name another driver");
    }
    flags->system = named;
  }
  parsed->plan.set_system(flags->system);
  return parsed;
}

absl::StatusOr<LoadedTrial> LoadPlanFile(const std::string& path, const SystemFlags& flags,
                                         const std::vector<std::string>& bugs) {
  SystemFlags settled = flags;
  absl::StatusOr<plan::ParsedPlan> parsed = ReadPlanFile(path, &settled);
  if (!parsed.ok()) return parsed.status();
  absl::StatusOr<LoadedTrial> loaded = WithOpenSystem(path, settled, bugs);
  if (!loaded.ok()) return loaded;
  const plan::Capabilities& system = loaded->system.get()->capabilities();
  if (absl::Status status = plan::Validate(parsed->plan, system, &parsed->lines); !status.ok()) return status;
  campaign::Trial trial;
  *trial.mutable_plan() = std::move(parsed->plan);
  SetTrial(std::move(trial), bugs, &*loaded);
  return loaded;
}

absl::StatusOr<LoadedTrial> LoadTrial(const std::string& path, const SystemFlags& flags,
                                      const std::vector<std::string>& bugs) {
  std::error_code error;
  if (!std::filesystem::is_directory(path, error)) return LoadPlanFile(path, flags, bugs);
  absl::StatusOr<campaign::FindingRecord> record = campaign::ReadFindingRecord(path);
  if (!record.ok()) return record.status();
  if (record->use().is_masked()) {
    if (absl::Status unmasked = Unmask(path, flags, record->mutable_use()); !unmasked.ok()) return unmasked;
  }
  SystemFlags settled = flags;
  TakeSystem(*record, &settled);
  absl::StatusOr<LoadedTrial> loaded = WithOpenSystem(path, settled, bugs);
  if (!loaded.ok()) return loaded;
  absl::StatusOr<campaign::Trial> trial = campaign::ReadFinding(path, *record, loaded->system.get()->capabilities());
  if (!trial.ok()) return trial.status();
  loaded->record = *std::move(record);
  SetTrial(*std::move(trial), bugs, &*loaded);
  return loaded;
}

absl::StatusOr<LoadedTrial> LoadSimulatedTrial(const std::string& path) {
  absl::StatusOr<LoadedTrial> loaded = LoadTrial(path, OwnCluster());
  if (loaded.ok() && IsProcesses(loaded->system_flags)) {
    return absl::InvalidArgumentError(absl::StrCat(
        path, ": this was found in real processes, and only the simulator can return to a moment of a run"));
  }
  return loaded;
}

absl::StatusOr<std::vector<std::string>> PlanFilesIn(const std::string& folder) {
  std::error_code error;
  std::vector<std::string> files;
  for (const auto& entry : std::filesystem::directory_iterator(folder, error)) {
    const std::string extension = entry.path().extension().string();
    if (extension == ".plan" || extension == ".textproto") files.push_back(entry.path().string());
  }
  if (error) return absl::InvalidArgumentError(absl::StrCat(folder, ": ", error.message()));
  std::ranges::sort(files);
  return files;
}

absl::StatusOr<std::vector<std::string>> PlanFilesOf(const std::vector<std::string>& paths) {
  std::vector<std::string> files;
  for (const std::string& path : paths) {
    std::error_code error;
    if (!std::filesystem::is_directory(path, error) || std::filesystem::exists(path + "/verdict.json", error)) {
      files.push_back(path);
      continue;
    }
    const absl::StatusOr<std::vector<std::string>> found = PlanFilesIn(path);
    if (!found.ok()) return found.status();
    if (found->empty()) return absl::InvalidArgumentError(absl::StrCat(path, ": has no files *.plan or *.textproto"));
    files.insert(files.end(), found->begin(), found->end());
  }
  return files;
}

}  // namespace holdfast::cli
