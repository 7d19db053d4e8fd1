#include "harness/driver/drill/procedure_commands.h"

#include <sys/stat.h>

#include <algorithm>
#include <filesystem>
#include <system_error>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "harness/history/utf8.h"
#include "harness/process/errno_status.h"

namespace holdfast::driver {
namespace {

constexpr uint32_t kLoadMsMax = 3'600'000;
constexpr uint32_t kSaveMsLeast = 60'000;
constexpr uint32_t kRestoreMsLeast = 120'000;
constexpr uint64_t kLoadTimes = 10;

std::set<std::string> NamesInFolder(const std::string& folder) {
  std::set<std::string> names;
  std::error_code error;
  for (const auto& entry : std::filesystem::directory_iterator(folder, error)) names.insert(entry.path().filename());
  return names;
}

}  // namespace

ProcedureCommands::ProcedureCommands(LiveSystem* system, BackupCommands commands, std::vector<std::string> disk,
                                     std::vector<std::string> choices)
    : system_(system),
      commands_(std::move(commands)),
      disk_(std::move(disk)),
      choices_(std::move(choices)),
      recipe_(system->guard().directory() + "/recipe"),
      state_(system->guard().directory() + "/state") {}

absl::Status ProcedureCommands::Load() {
  if (commands_.load.empty()) return absl::OkStatus();
  const absl::StatusOr<CommandRun> load = Run({.title = "the command of --load",
                                               .command = commands_.load,
                                               .folder = system_->guard().directory() + "/snapshot-0",
                                               .deadline_ms = kLoadMsMax},
                                              {});
  if (!load.ok()) return load.status();
  load_ms_ = load->took_ms;
  return load->succeeded ? absl::OkStatus() : absl::InvalidArgumentError("--load: " + load->ending);
}

absl::StatusOr<std::string> ProcedureCommands::SetUp() {
  using Job = UserBackup::Job;
  if (!commands_.recipe) return "";
  if (absl::Status copied = CopyRecipe(*commands_.recipe, recipe_); !copied.ok()) return copied;
  if (mkdir(state_.c_str(), 0) != 0 || chmod(state_.c_str(), 0777) != 0) return process::ErrnoStatus(state_);
  if (commands_.recipe->Has("setup")) {
    const absl::StatusOr<CommandRun> setup = Run(OfRecipe(Job::kOther, "setup"), {});
    if (!setup.ok()) return setup.status();
    if (!setup->succeeded) return absl::InvalidArgumentError("--recipe: " + setup->ending);
  }
  if (commands_.recipe->options.version().empty()) return "";
  Task task = OfRecipe(Job::kOther, "version");
  task.command = commands_.recipe->options.version();
  const absl::StatusOr<CommandRun> version = Run(std::move(task), {});
  if (!version.ok()) return version.status();
  return history::ReadableText(version->lines.empty() ? version->complaint : version->lines.front());
}

ProcedureCommands::Task ProcedureCommands::Backup(uint32_t number) const {
  if (!commands_.recipe) return OfPair(UserBackup::Job::kSave, number);
  Task task = OfRecipe(UserBackup::Job::kSave, "backup");
  task.environment.push_back(absl::StrCat("HOLDFAST_NUMBER=", number));
  return task;
}

ProcedureCommands::Task ProcedureCommands::Restore(const DrillSite::Target& target) const {
  if (!commands_.recipe) return OfPair(UserBackup::Job::kRestore, target.backup);
  std::vector<std::string> arguments = {absl::AsciiStrToLower(plan::Drill::Target_Name(target.kind))};
  if (target.kind != plan::Drill::LATEST) arguments.push_back(target.text);
  return OfRecipe(UserBackup::Job::kRestore, "restore", arguments);
}

ProcedureCommands::Task ProcedureCommands::Expire(uint32_t keep) const {
  return OfRecipe(UserBackup::Job::kOther, "expire", {absl::StrCat(std::max(keep, 1U))});
}

ProcedureCommands::Task ProcedureCommands::OfPair(UserBackup::Job job, uint32_t number) const {
  Task task = system_->user_backup()->TaskOf(job, absl::StrCat(disk_.front(), "/snapshot-", number), DeadlineOf(job));
  task.disk = disk_;
  return task;
}

ProcedureCommands::Task ProcedureCommands::OfRecipe(UserBackup::Job job, const std::string& executable,
                                                    const std::vector<std::string>& arguments) const {
  const RecipeOptions options = commands_.recipe.value_or(Recipe()).options;
  Task task{.job = job,
            .title = "the recipe's " + executable,
            .command = absl::StrCat("cd \"$HOLDFAST_RECIPE\" && exec ",
                                    options.user().empty() ? "" : "sudo -u " + QuotedForShell(options.user()), " ./",
                                    executable),
            .environment = choices_,
            .disk = disk_,
            .deadline_ms = DeadlineOf(job)};
  for (const std::string& argument : arguments) {
    absl::StrAppend(&task.title, " ", history::ReadableText(argument));
    absl::StrAppend(&task.command, " ", QuotedForShell(argument));
  }
  task.environment.insert(
      task.environment.end(),
      {"HOLDFAST_RECIPE=" + recipe_, "HOLDFAST_STATE=" + state_,
       "HOLDFAST_REPOSITORY=" + (options.repository().empty() ? disk_.front() : options.repository())});
  return task;
}

uint32_t ProcedureCommands::DeadlineOf(UserBackup::Job job) const {
  return static_cast<uint32_t>((job == UserBackup::Job::kRestore ? kRestoreMsLeast : kSaveMsLeast) +
                               kLoadTimes * load_ms_);
}

absl::StatusOr<CommandRun> ProcedureCommands::Run(Task task, UserBackup::Hooks hooks) {
  UserBackup* const user = system_->user_backup();
  const std::set<std::string> names = NamesInFolder(system_->guard().directory());
  if (absl::Status begun = user->Begin(std::move(task), std::move(hooks)); !begun.ok()) return begun;
  const UserBackup::Ending ending = user->Wait();
  for (const std::string& name : NamesInFolder(system_->guard().directory())) {
    if (!names.contains(name) && !name.ends_with("command") && !name.starts_with("node-")) own_names_.insert(name);
  }
  return ResultOf(*user, ending);
}

absl::StatusOr<CommandRun> ProcedureCommands::ResultOf(const UserBackup& user, const UserBackup::Ending& ending) const {
  const UserBackup::Details& details = user.details();
  if (!details.health.ok()) return details.health;
  if (!system_->channel().health().ok()) return system_->channel().health();
  std::optional<Strike> strike;
  if (details.strike)
    strike = {.program = details.strike->program, .path = details.strike->file, .number = details.strike->number};
  return CommandRun{.succeeded = ending.ok(),
                    .ending = ending.value_or(std::string(ending.status().message())),
                    .complaint = details.complaint,
                    .strike = strike,
                    .lines = details.lines,
                    .took_ms = details.took_ms};
}

}  // namespace holdfast::driver
