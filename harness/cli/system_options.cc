#include "harness/cli/system_options.h"

#include <unistd.h>

#include <cstdio>
#include <filesystem>
#include <set>
#include <system_error>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "harness/campaign/findings/shared_use.h"
#include "harness/cli/systems_command.h"
#include "harness/driver/driver_system.h"
#include "harness/driver/host/programs.h"
#include "harness/plan/generate/drill_plans.h"
#include "harness/process/process_system.h"
#include "harness/process/user_namespace.h"
#include "harness/process/work_directory.h"
#include "harness/sim/simulated_system.h"

namespace holdfast::cli {
namespace {

namespace fs = std::filesystem;

constexpr const char* kServerName = "holdfast-sut-server";

std::string BesideThisCommand() {
  std::error_code error;
  const fs::path self = fs::read_symlink("/proc/self/exe", error);
  return (self.parent_path() / kServerName).string();
}

absl::StatusOr<std::unique_ptr<System>> OpenDriver(const SystemFlags& flags) {
  const absl::StatusOr<std::string> program = DriverProgram(flags.system);
  if (!program.ok()) return absl::InvalidArgumentError(absl::StrCat("--system ", program.status().message()));
  driver::DriverSystem::Options options;
  if (!flags.programs.empty()) {
    absl::StatusOr<std::string> folder = driver::UseProgramsOf(flags.programs);
    if (!folder.ok()) return absl::InvalidArgumentError(absl::StrCat("--programs ", folder.status().message()));
    options.live.programs = *std::move(folder);
  }
  options.live.program = *program;
  options.live.work_parent = flags.work_dir;
  options.live.keeps_data = flags.keep_data;
  options.live.cache = flags.cache;
  options.speed = flags.speed;
  if (!flags.disk.empty())
    options.live.disk = flags.disk == "xfs" ? process::disk::Model::kXfs : process::disk::Model::kExt4;
  absl::StatusOr<driver::BackupCommands> commands = BackupCommandsOf(flags);
  if (!commands.ok()) return commands.status();
  options.live.backup = *std::move(commands);
  const auto faults = plan::DrillFaultsNamed(flags.faults);
  if (!faults) return absl::InvalidArgumentError("--faults " + flags.faults + ": none, default or all is wanted");
  options.faults = *faults;
  options.settings = flags.settings;
  auto system = driver::DriverSystem::Open(options);
  if (absl::StartsWith(system.status().message(), "--")) return system.status();  // It names its own flag.
  if (!system.ok()) return absl::Status(system.status().code(), absl::StrCat("--system ", system.status().message()));
  static std::set<std::string> printed;  // One command may open its system once for each plan.
  for (const std::string& warning : (*system)->capabilities().warnings) {
    if (printed.insert(warning).second) absl::FPrintF(stderr, "warning: %s\n", warning);
  }
  return std::unique_ptr<System>(*std::move(system));
}

}  // namespace

absl::Status CheckBackupFlags(const SystemFlags& flags) {
  if (!flags.disk.empty() && flags.system.empty())
    return absl::InvalidArgumentError("--disk needs --system or --recipe");
  const char* const flag = !flags.covers.empty()   ? "--covers"
                           : !flags.load.empty()   ? "--load"
                           : !flags.faults.empty() ? "--faults"
                           : flags.durable         ? "--durable"
                                                   : nullptr;
  if (flag == nullptr || !flags.save.empty()) return absl::OkStatus();
  return absl::InvalidArgumentError(absl::StrCat(flag, " requires --save or --recipe"));
}

absl::StatusOr<driver::BackupCommands> BackupCommandsOf(const SystemFlags& flags) {
  driver::BackupCommands commands{.save = flags.save,
                                  .restore = flags.restore,
                                  .nodes = flags.nodes,
                                  .load = flags.load,
                                  .is_durable = flags.durable};
  std::string covers = flags.covers;
  std::vector<std::string> repositories = flags.repositories;
  if (!flags.recipe.empty()) {
    absl::StatusOr<driver::Recipe> recipe = driver::LoadRecipe(flags.recipe);
    if (!recipe.ok()) return absl::InvalidArgumentError(absl::StrCat("--recipe ", recipe.status().message()));
    if (covers.empty()) covers = recipe->options.covers();
    if (!recipe->options.repository().empty()) repositories.push_back(recipe->options.repository());
    if (flags.no_sandbox && !repositories.empty()) {
      return absl::InvalidArgumentError("--no-sandbox: the recipe's repository " + repositories.back() +
                                        " exists only in a sandbox");
    }
    commands.recipe = *std::move(recipe);
  }
  if (!covers.empty() && !driver::Covers_Parse(covers, &commands.covers)) {
    return absl::InvalidArgumentError("--covers " + flags.covers + ": rows, database or server is wanted");
  }
  std::error_code error;
  for (const std::string& folder : flags.writable) {
    if (!fs::is_directory(folder, error))
      return absl::InvalidArgumentError("--writable " + folder + ": there is no such folder");
    commands.sandbox->writable.push_back(fs::canonical(folder, error));
  }
  for (const std::string& folder : repositories) {
    const std::string path = (fs::weakly_canonical(fs::absolute(folder, error), error) / "").string();
    const auto holds = [&](const fs::path& place) {
      return (fs::canonical(place, error) / "").string().starts_with(path);
    };
    if (holds(".") || holds(flags.work_dir.empty() ? fs::temp_directory_path(error) : fs::path(flags.work_dir))) {
      return absl::InvalidArgumentError("--repository " + folder +
                                        ": it would hide the working directory or the servers' files");
    }
    commands.sandbox->repositories.push_back(path);
  }
  if (flags.no_sandbox) commands.sandbox.reset();
  return HasStage(flags) && flags.script ? driver::WithStage(std::move(commands), *flags.script) : commands;
}

std::optional<campaign::SystemUse> UseOf(const SystemFlags& flags) {
  if (flags.programs.empty() && flags.save.empty() && flags.older.empty() && flags.disk.empty()) return std::nullopt;
  campaign::SystemUse use;
  if (!flags.programs.empty()) use.set_programs(fs::absolute(flags.programs).string());
  if (!flags.older.empty()) use.set_older(fs::absolute(flags.older).string());
  use.set_save(flags.save);
  use.set_restore(flags.restore);
  use.set_nodes(flags.nodes);
  use.set_covers(flags.covers);
  use.set_load(flags.load);
  use.set_faults(flags.faults);
  use.set_recipe(flags.recipe);
  use.set_durable(flags.durable);
  use.set_disk(flags.disk);
  *use.mutable_repositories() = {flags.repositories.begin(), flags.repositories.end()};
  if (HasStage(flags) && flags.script) {
    const driver::StageFields& stage = flags.script->fields;
    use.set_stage(flags.stage);
    use.set_failed_nights(stage.failed_nights());
    use.set_spares_restore(!stage.restore_script().empty() && flags.restore == stage.restore());
  }
  campaign::KeepSecretVariables(&use);
  return use;
}

CLI::Option* AddRecipeOption(CLI::App* command, SystemFlags* flags) {
  // A campaign keeps the flag as it is afterwards, so that it can go on from another folder.
  const auto load = [flags](std::string& name) -> std::string {
    const absl::StatusOr<driver::Recipe> recipe = driver::LoadRecipe(name);
    if (!recipe.ok()) return std::string(recipe.status().message());
    name = recipe->folder;
    if (flags->system.empty()) flags->system = recipe->options.system();
    flags->save = name + "/backup";
    flags->restore = name + "/restore";
    return "";
  };
  return command
      ->add_option("--recipe", flags->recipe,
                   "Test a procedure with a repository: the folder of a recipe, or one that `holdfast recipes` lists")
      ->type_name("NAME|FOLDER")
      ->transform(CLI::Validator(load, ""))
      ->group("Your own backups");
}

void AddDiskOption(CLI::App* command, SystemFlags* flags) {
  command
      ->add_option(
          "--disk", flags->disk,
          "The file system that Holdfast's disks play for a driver [ext4; for backups xfs, or both in random plans]")
      ->check(CLI::IsMember({"ext4", "xfs"}));
}

void AddBackupOptions(CLI::App* command, SystemFlags* flags) {
  const auto add = [command](const char* name, std::string* value, const char* help) {
    const auto check = [](const std::string& text) -> std::string {
      return text.empty() ? "the command is empty" : "";
    };
    return command->add_option(name, *value, help)->type_name("COMMAND")->check(check);
  };
  CLI::Option* save =
      add("--save", &flags->save,
          "Test your own backup: this command saves $HOLDFAST_HOST:$HOLDFAST_PORT into the folder $HOLDFAST_BACKUP");
  CLI::Option* restore =
      add("--restore", &flags->restore, "This command restores $HOLDFAST_BACKUP into a new database that runs");
  save->needs(restore);
  restore->needs(save);
  AddRecipeOption(command, flags)->excludes(save);
  CLI::Option* const others[] = {
      command->add_option("--covers", flags->covers, "What your backup must bring back [database]")
          ->check(CLI::IsMember({"rows", "database", "server"})),
      add("--load", &flags->load, "This command adds your own schema and data to the sample database"),
      command->add_option("--faults", flags->faults, "Which faults strike your commands [default]")
          ->check(CLI::IsMember({"none", "default", "all"})),
      command
          ->add_option("--repository", flags->repositories,
                       "In the sandbox this folder is empty, and all users can write to it")
          ->type_name("DIR")
          ->allow_extra_args(false),
      command
          ->add_option("--writable", flags->writable,
                       "Your commands really write to this folder, such as the working directory `.`")
          ->type_name("DIR")
          ->allow_extra_args(false),
      command->add_flag("--no-sandbox", flags->no_sandbox,
                        "Run your commands without a sandbox: they can reach and change all that you can"),
      command->add_flag("--durable", flags->durable, "A backup that has succeeded must survive a power loss"),
      command
          ->add_option("--stage", flags->stage,
                       "Whether your commands get a machine that a rehearsal finds, or the stage.json of `holdfast "
                       "try` [new, unless they were written for Holdfast]")
          ->type_name("new|none|FILE")
          ->transform([](const std::string& name) {
            return name.empty() || name == kNewStage || name == kNoStage ? name : fs::absolute(name).string();
          })
          ->needs(save)};
  for (CLI::Option* option : {save, restore}) option->group("Your own backups");
  for (CLI::Option* option : others) option->group("Your own backups");
  others[3]->excludes(others[5]);
}

void AddClusterOption(CLI::App* command, SystemFlags* flags) {
  command
      ->add_option("--cluster", flags->cluster,
                   "Where the in-tree cluster runs: sim for the simulator, or process for real servers")
      ->check(CLI::IsMember({"sim", "process"}))
      ->each([flags](const std::string&) { flags->is_own_cluster = true; })
      ->capture_default_str();
}

void AddProgramsOption(CLI::App* command, std::string* programs) {
  command->add_option("--programs", *programs, "The folder with the programs of the system under test [those in PATH]")
      ->type_name("DIR");
}

void AddSystemOption(CLI::App* command, SystemFlags* flags) {
  CLI::Option* system =
      command
          ->add_option("--system", flags->system,
                       "The database to test: one that `holdfast systems` lists, or a driver [the in-tree cluster]")
          ->type_name("NAME|PROGRAM");
  if (CLI::Option* cluster = command->get_option_no_throw("--cluster")) system->excludes(cluster);
  AddProgramsOption(command, &flags->programs);
  AddDiskOption(command, flags);
  AddBackupOptions(command, flags);
  command->add_option("--nodes", flags->nodes, "Size of the cluster that --save backs up [the smallest]")
      ->check(CLI::Range(1, 9))
      ->needs("--save");
}

void AddSpeedOption(CLI::App* command, SystemFlags* flags) {
  command
      ->add_option("--speed", flags->speed,
                   "On real servers, run the plan's time and the nodes' time-outs this many times faster")
      ->check(CLI::Range(1, 20))
      ->capture_default_str();
}

void AddProcessOptions(CLI::App* command, SystemFlags* flags) {
  command
      ->add_option("--server-binary", flags->server_binary,
                   "The in-tree server with fault injection, holdfast-sut-server [beside this command]")
      ->type_name("FILE");
  command
      ->add_option("--older", flags->older,
                   "Mix two builds: at some starts, a node runs the holdfast-sut-server of this folder")
      ->type_name("DIR");
  command->add_option("--work-dir", flags->work_dir, "Where real servers keep their files [TMPDIR]")->type_name("DIR");
  command->add_flag("--keep-data", flags->keep_data, "Do not delete the servers' files afterwards");
}

bool IsProcesses(const SystemFlags& flags) { return flags.cluster == "process" || !flags.system.empty(); }

absl::StatusOr<ChosenSystem> ChosenSystem::Make(const SystemFlags& flags) {
  if (!flags.older.empty() && (flags.cluster != "process" || !flags.system.empty())) {
    return absl::InvalidArgumentError("--older is only for the servers of this project, with --cluster=process");
  }
  if (absl::Status status = CheckBackupFlags(flags); !status.ok()) return status;
  // Commands without a sandbox keep sudo and the machine's network.
  if (IsProcesses(flags) && !flags.no_sandbox) process::EnterUserNamespaceIfWanted().IgnoreError();
  ChosenSystem chosen;
  if (!flags.system.empty()) {
    absl::StatusOr<std::unique_ptr<System>> system = OpenDriver(flags);
    if (!system.ok()) return system.status();
    chosen.system_ = *std::move(system);
    return chosen;
  }
  if (!flags.save.empty()) return absl::InvalidArgumentError("--save needs --system, which names the database");
  if (!IsProcesses(flags)) {
    chosen.system_ = std::make_unique<sim::SimulatedSystem>();
    return chosen;
  }
  process::ProcessOptions options;
  options.keep_directory = flags.keep_data;
  options.speed = flags.speed;
  options.server_binary = flags.server_binary.empty() ? BesideThisCommand() : flags.server_binary;
  options.disk_binary = driver::ProgramBeside("holdfast-disk");
  if (access(options.server_binary.c_str(), X_OK) != 0) {
    return absl::InvalidArgumentError(absl::StrCat("--server-binary ", options.server_binary, ": no such program"));
  }
  if (!flags.older.empty()) {
    const absl::StatusOr<std::string> older = driver::FindProgram(fs::absolute(flags.older) / kServerName);
    if (!older.ok()) return absl::InvalidArgumentError(absl::StrCat("--older ", older.status().message()));
    options.older_binary = *older;
  }
  // The guard can only report that it made no directory. This attempt says why.
  if (const auto attempt = process::WorkDirectory::Create(flags.work_dir); !attempt.ok()) {
    return absl::InvalidArgumentError(absl::StrCat("--work-dir ", attempt.status().message()));
  }
  auto guard = driver::RunGuard::Start({.parent = flags.work_dir, .guard_binary = ""});
  if (!guard.ok()) return guard.status();
  chosen.guard_ = *std::move(guard);
  chosen.guard_->MarkChildren();
  options.work_dir = chosen.guard_->directory();
  if (flags.keep_data) {
    chosen.guard_->KeepDirectory();
    absl::FPrintF(stderr, "data: %s\n", options.work_dir);
  }
  chosen.system_ = std::make_unique<process::ProcessSystem>(options);
  return chosen;
}

}  // namespace holdfast::cli
