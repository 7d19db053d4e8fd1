#include "harness/cli/systems_command.h"

#include <algorithm>
#include <cstdio>
#include <filesystem>
#include <memory>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "harness/campaign/output/backup_verdict.h"
#include "harness/campaign/output/result_text.h"
#include "harness/campaign/workers/isolated.h"
#include "harness/cli/commands.h"
#include "harness/cli/exit_code.h"
#include "harness/cli/script_diagnosis.h"
#include "harness/cli/script_stage.h"
#include "harness/cli/stop_signal.h"
#include "harness/cli/system_options.h"
#include "harness/cli/terminal.h"
#include "harness/driver/conformance/driver_trial.h"
#include "harness/driver/drill/preflight.h"
#include "harness/driver/host/live_system.h"
#include "harness/driver/host/programs.h"
#include "harness/process/user_namespace.h"

namespace holdfast::cli {
namespace {

namespace fs = std::filesystem;
constexpr char kDriverPrefix[] = "holdfast-driver-";

int FailUnknown(const absl::Status& unknown) { return Refuse(std::string(unknown.message())); }

int ListSystems() {
  const std::vector<std::string> systems = KnownSystems();
  if (systems.empty()) {
    absl::FPrintF(stderr, "holdfast: no drivers (%sNAME) are installed beside this program\n", kDriverPrefix);
    return kExitInternalError;
  }
  bool is_good = true;
  absl::PrintF("%-12s %-12s %s\n", "system", "version", "state");
  for (const std::string& name : systems) {
    const absl::StatusOr<std::string> program = DriverProgram(name);
    const absl::StatusOr<driver::Description> description =
        program.ok() ? driver::DescribeSystem(*program, {}) : program.status();
    if (!description.ok()) {
      absl::PrintF("%-12s %-12s %s\n", name, "-", std::string(description.status().message()));
      is_good = false;
      continue;
    }
    const std::string state =
        driver::IsMissing(*description) ? "not installed: " + driver::InstallAdvice(*description) : "ready";
    absl::PrintF("%-12s %-12s %s\n", name, description->version().empty() ? "-" : description->version(), state);
  }
  return is_good ? kExitPass : kExitInternalError;
}

absl::Status UsePrograms(const std::string& folder) {
  return folder.empty() ? absl::OkStatus() : driver::UseProgramsOf(folder).status();
}

// For scripts: the names of the packages alone, or nothing. Those of conda-forge are named as conda does it.
int ListMissingPackages(const std::string& system, const std::string& programs) {
  if (const absl::Status used = UsePrograms(programs); !used.ok()) return FailUnknown(used);
  const absl::StatusOr<std::string> program = DriverProgram(system);
  if (!program.ok()) return FailUnknown(program.status());
  const absl::StatusOr<driver::Description> description = driver::DescribeSystem(*program, {});
  if (!description.ok()) return Fail(absl::InternalError(description.status().message()));
  for (const std::string& package : description->missing_packages()) absl::PrintF("%s\n", package);
  for (const std::string& package : description->missing_from_debian().conda_packages()) {
    absl::PrintF("conda-forge::%s\n", package);
  }
  return kExitPass;
}

struct TestFlags {
  std::string program;
  std::vector<std::string> arguments;
  uint32_t nodes = 0;
  std::string work_dir;
  std::string programs;
  bool no_network = false;
  SystemFlags backup;  // Only those of AddBackupOptions are used.
};

// Makes one backup of the sample database, and restores it.
int TestBackupOnce(SystemFlags flags) {
  if (absl::Status chosen = ChooseStage(/*has_written_plans=*/false, &flags); !chosen.ok()) return Fail(chosen);
  const absl::StatusOr<campaign::PendingFinding> once = RunOneBackup(flags);
  if (!once.ok()) return Fail(once.status());
  const run::Result& result = once->result();
  if (result.verdict() == run::Result::BROKEN) return Fail(campaign::ErrorOf(result));
  const bool is_good = result.verdict() == run::Result::PASS;
  const bool is_unknown = result.verdict() == run::Result::UNKNOWN;
  const ExitCode code = is_good ? kExitPass : is_unknown ? kExitInconclusive : kExitFinding;
  if (flags.script) {
    const campaign::ScriptVerdict verdict = VerdictOfOneBackup(*flags.script, *once);
    if (!verdict.mistakes().empty() || (HasStage(flags) && verdict.is_finished())) {
      PrintScriptVerdict(verdict);
      if (HasStage(flags)) return code;
    }
  }
  absl::PrintF("%-18s %-6s %s\n%s%s%s", flags.recipe.empty() ? "--save, --restore" : "--recipe",
               is_good      ? "ok"
               : is_unknown ? "-"
                            : "WRONG",
               is_good ? "one backup was restored and compared; `holdfast run` makes many, and adds faults" : "",
               campaign::LimitsText(result), campaign::ViolationsText(result),
               campaign::BackupsText(campaign::BackupsOf(result.drill())));
  return code;
}

int TestDriver(const TestFlags& flags) {
  const absl::StatusOr<std::string> program = DriverProgram(flags.program);
  if (!program.ok()) return FailUnknown(program.status());
  if (const absl::Status used = UsePrograms(flags.programs); !used.ok()) return FailUnknown(used);
  if (!flags.backup.no_sandbox) process::EnterUserNamespaceIfWanted().IgnoreError();
  driver::LiveSystem::Options options;
  options.program = *program;
  options.arguments = flags.arguments;
  options.nodes = flags.nodes;
  options.work_parent = flags.work_dir;
  options.own_network = !flags.no_network;
  options.strict = true;
  if (const absl::Status checked = CheckBackupFlags(flags.backup); !checked.ok()) return FailUnknown(checked);
  if (!flags.backup.save.empty()) {
    SystemFlags backup = flags.backup;
    backup.nodes = flags.nodes;
    backup.work_dir = flags.work_dir;
    backup.system = flags.program;
    backup.programs = flags.programs;
    const auto description = driver::DescribeSystem(*program, flags.arguments).value_or(driver::Description());
    if (!description.sample().empty()) return TestBackupOnce(backup);
    absl::StatusOr<driver::BackupCommands> commands = BackupCommandsOf(backup);
    if (!commands.ok()) return FailUnknown(commands.status());
    options.backup = *std::move(commands);
    absl::Status checked = driver::CheckCommands(options.backup, description);
    if (checked.ok()) checked = driver::Preflight(options, description, /*has_faults=*/false).status();
    if (!checked.ok()) return FailUnknown(checked);
    options.backup.covers = driver::covers_missing;
  }
  options.on_long_wait = [](const std::string& answer) {
    std::fprintf(stderr, "Waiting until the cluster serves. The last answer was: %s\n", answer.c_str());
  };
  int wrong = 0;
  driver::DriverTrial trial(options, [&wrong](const driver::DriverTrial::Part& part) {
    if (StopRequested()) return;  // Ctrl-C also ends the driver, so that every further part is wrong.
    using Verdict = driver::DriverTrial::Part::Verdict;
    const char* word = part.verdict == Verdict::kGood ? "ok" : part.verdict == Verdict::kWrong ? "WRONG" : "-";
    absl::PrintF("%-18s %-6s %s\n", part.name, word, part.text);
    std::fflush(stdout);
    wrong += part.verdict == Verdict::kWrong ? 1 : 0;
  });
  const bool is_good = trial.Run();
  if (StopRequested()) return Fail(absl::CancelledError("the test was interrupted"));
  if (!is_good && wrong == 0)
    return Fail(absl::CancelledError("the test has no verdict; repeat it on a calmer machine"));
  absl::PrintF("%s\n", is_good      ? "The driver does what the protocol asks."
                       : wrong == 1 ? "1 part is wrong."
                                    : absl::StrCat(wrong, " parts are wrong."));
  return is_good ? kExitPass : kExitFinding;
}

}  // namespace

std::vector<std::string> KnownSystems() {
  std::vector<std::string> systems;
  std::error_code error;
  const fs::path self = fs::read_symlink("/proc/self/exe", error);
  for (const fs::directory_entry& entry : fs::directory_iterator(self.parent_path(), error)) {
    const std::string name = entry.path().filename().string();
    if (name.starts_with(kDriverPrefix) && !driver::ProgramBeside(name).empty()) {
      systems.push_back(name.substr(sizeof kDriverPrefix - 1));
    }
  }
  std::sort(systems.begin(), systems.end());
  return systems;
}

absl::StatusOr<std::string> DriverProgram(const std::string& name_or_path) {
  if (name_or_path.find('/') == std::string::npos) {
    std::string known = driver::ProgramBeside(kDriverPrefix + name_or_path);
    if (!known.empty()) return known;
  }
  // A program in the present directory needs no "./" here.
  absl::StatusOr<std::string> program = driver::FindProgram(fs::absolute(name_or_path).string());
  std::error_code error;
  if (program.ok() || fs::is_regular_file(name_or_path, error)) return program;
  return absl::NotFoundError(absl::StrCat(name_or_path, ": there is no such program, and no such system",
                                          DidYouMean(name_or_path, KnownSystems()),
                                          "; there are: ", absl::StrJoin(KnownSystems(), ", ")));
}

void AddSystemsCommand(CLI::App& app, int* exit_code) {
  CLI::App* systems = app.add_subcommand("systems", "List the systems that can be tested, or test a driver");
  systems->require_subcommand(0, 1);
  const auto flags = std::make_shared<TestFlags>();
  CLI::App* test =
      systems->add_subcommand("test", "Run the conformance test of a driver, or try --save and --restore once");
  test->add_option("DRIVER", flags->program, "The driver: a program, or the name of a system")->required();
  test->add_option("ARGUMENTS", flags->arguments, "Arguments for the driver, after --");
  test->add_option("--nodes", flags->nodes, "Size of the cluster; by default three nodes if the system can have them")
      ->check(CLI::PositiveNumber);
  test->add_option("--work-dir", flags->work_dir, "Where the servers keep their data; by default the system's place");
  AddProgramsOption(test, &flags->programs);
  AddBackupOptions(test, &flags->backup);
  test->add_flag("--no-network", flags->no_network, "Use ports of 127.0.0.1 instead of a network of their own");
  test->callback([flags, exit_code] { *exit_code = TestDriver(*flags); });
  CLI::App* missing = systems->add_subcommand("missing", "Print the packages that a system lacks, one a line");
  missing->add_option("SYSTEM", flags->program, "The name of a system, or a driver")->required();
  AddProgramsOption(missing, &flags->programs);
  missing->callback([flags, exit_code] { *exit_code = ListMissingPackages(flags->program, flags->programs); });
  systems->callback([systems, exit_code] {
    if (systems->get_subcommands().empty()) *exit_code = ListSystems();
  });
}

}  // namespace holdfast::cli
