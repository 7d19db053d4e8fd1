// The command `holdfast`: one entry, a subcommand for each thing it does.
//
// Exit status: 0 pass, 1 finding, 2 bad input, 3 inconclusive (unknown, vacuous), 4 internal error.

#include <fcntl.h>

#include <CLI/CLI.hpp>
#include <cstdio>
#include <new>
#include <string>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "harness/campaign/build_info.h"
#include "harness/cli/commands.h"
#include "harness/cli/exit_code.h"
#include "harness/cli/file_limits.h"
#include "harness/cli/stop_signal.h"
#include "harness/cli/terminal.h"

namespace holdfast::cli {
namespace {

// Opens /dev/null in the place of closed standard streams. Otherwise the next file or socket would get their numbers,
// and what is printed would go there. Writes to it fail, so that FinishOutput notices.
void OpenStandardStreams() {
  for (int stream = 0; stream <= 2; ++stream) {
    if (fcntl(stream, F_GETFD) < 0 && open("/dev/null", O_RDONLY) < 0) return;
  }
}

// Returns the exit status of the command. A result that nobody can read is an error, but a finding stays a finding.
int FinishOutput(int exit_code) {
  if (std::fflush(stdout) == 0 && std::ferror(stdout) == 0) return exit_code;
  absl::FPrintF(stderr, "holdfast: the result can't be written to standard output\n");
  return exit_code == kExitFinding ? kExitFinding : kExitInternalError;
}

// Returns a suggestion for the first argument that the innermost command did not understand.
std::string Suggestion(const CLI::App& app) {
  const CLI::App* command = &app;
  while (!command->get_subcommands().empty()) command = command->get_subcommands().front();
  const std::vector<std::string> unknown = app.remaining(/*recurse=*/true);
  if (unknown.empty()) return "";
  std::vector<std::string> names;
  for (const CLI::App* inner : command->get_subcommands(nullptr)) names.push_back(inner->get_name());
  for (const CLI::Option* option : command->get_options()) {
    for (const std::string& name : option->get_lnames()) names.push_back("--" + name);
  }
  return DidYouMean(unknown.front().substr(0, unknown.front().find('=')), names);
}

// CLI11 tells of errors by exceptions; they end here.
int Main(int argc, char** argv) {
  CLI::App app("Holdfast tests database backups, snapshots and restores under load and faults.", "holdfast");
  app.require_subcommand(1);
  app.set_help_all_flag("--help-all", "Print the help of all commands");
  app.set_version_flag("--version", absl::StrCat("holdfast ", BuildText(ThisBuild())));
  app.footer("Exit status: 0 pass, 1 finding, 2 bad input, 3 inconclusive (unknown, vacuous), 4 internal error.");
  int exit_code = kExitInternalError;
  AddTryCommand(app, &exit_code);
  AddRunCommand(app, &exit_code);
  AddNightlyCommand(app, &exit_code);
  AddMergeCommand(app, &exit_code);
  AddCompareCommand(app, &exit_code);
  AddReplayCommand(app, &exit_code);
  AddExplainCommand(app, &exit_code);
  AddDebugCommand(app, &exit_code);
  AddMinimizeCommand(app, &exit_code);
  AddScriptCommand(app, &exit_code);
  AddEnumerateCommand(app, &exit_code);
  AddPlanCommand(app, &exit_code);
  AddBugsCommand(app, &exit_code);
  AddCodesCommand(app, &exit_code);
  AddBenchCommand(app, &exit_code);
  AddCheckCommand(app, &exit_code);
  AddHistoryCommand(app, &exit_code);
  AddSystemsCommand(app, &exit_code);
  AddRecipesCommand(app, &exit_code);
  AddDoctorCommand(app, &exit_code);
  AddReportCommand(app, &exit_code);
  CatchStopSignals();
  try {
    app.parse(argc, argv);
  } catch (const CLI::Success& help) {
    return app.exit(help);
  } catch (const CLI::ParseError& error) {
    // CLI11 misses a command before it sees that what stands there is none.
    const bool is_no_command =
        error.get_name() == "RequiredError" && argc > 1 && argv[1][0] != '-' && app.get_subcommands().empty();
    const std::string why = is_no_command ? absl::StrCat("no such command: ", argv[1]) : error.what();
    return Refuse(why + Suggestion(app) + " (--help says more)");
  } catch (const std::bad_alloc&) {
    absl::FPrintF(stderr, "holdfast: %s\n", kOutOfMemory);
    return kExitInconclusive;
  }
  return exit_code;
}

}  // namespace
}  // namespace holdfast::cli

int main(int argc, char** argv) {
  holdfast::cli::OpenStandardStreams();
  return holdfast::cli::FinishOutput(holdfast::cli::Main(argc, argv));
}
