// The commands of `holdfast`, each in a file of its name. Each function adds one to `app`, or one below `bugs`.
// `exit_code` is set when the command has run, and outlives `app`.

#ifndef HARNESS_CLI_COMMANDS_H_
#define HARNESS_CLI_COMMANDS_H_

#include <CLI/CLI.hpp>

namespace holdfast::cli {

void AddBenchCommand(CLI::App& app, int* exit_code);
void AddBugsCommand(CLI::App& app, int* exit_code);
void AddCheckCommand(CLI::App& app, int* exit_code);
void AddCodesCommand(CLI::App& app, int* exit_code);
void AddCompareCommand(CLI::App& app, int* exit_code);
void AddDebugCommand(CLI::App& app, int* exit_code);
void AddDoctorCommand(CLI::App& app, int* exit_code);
void AddEnumerateCommand(CLI::App& app, int* exit_code);
void AddExplainCommand(CLI::App& app, int* exit_code);
void AddHistoryCommand(CLI::App& app, int* exit_code);
void AddMergeCommand(CLI::App& app, int* exit_code);
void AddMinimizeCommand(CLI::App& app, int* exit_code);
void AddNightlyCommand(CLI::App& app, int* exit_code);
void AddPlanCommand(CLI::App& app, int* exit_code);
void AddRecipesCommand(CLI::App& app, int* exit_code);
void AddReplayCommand(CLI::App& app, int* exit_code);
void AddReportCommand(CLI::App& app, int* exit_code);
void AddRunCommand(CLI::App& app, int* exit_code);
void AddScriptCommand(CLI::App& app, int* exit_code);
void AddSystemsCommand(CLI::App& app, int* exit_code);
void AddTryCommand(CLI::App& app, int* exit_code);

void AddHuntCommand(CLI::App* bugs, int* exit_code);

}  // namespace holdfast::cli

#endif  // HARNESS_CLI_COMMANDS_H_
