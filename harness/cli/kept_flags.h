// The flags of a campaign's command line, kept in its folder. With --resume, each of them counts again unless the new
// command line gives it. This holds for every flag of the command, so a new one needs no code here.

#ifndef HARNESS_CLI_KEPT_FLAGS_H_
#define HARNESS_CLI_KEPT_FLAGS_H_

#include <CLI/CLI.hpp>

#include "harness/campaign/state.pb.h"

namespace holdfast::cli {

// Notes the flags that the command was given. Those of the types FILE and DIR become absolute paths.
void KeepFlags(const CLI::App& command, campaign::Settings* settings);

// If the command was given --resume, gives it the flags that the folder of --out keeps, as if they had been typed.
// A folder that can't be read is left for the campaign to report.
// REQUIRES: called from the callback of the command, before it reads its flags.
void GiveKeptFlags(CLI::App* command);

// Returns how the value of a flag of the type FILE|NAMES is meant.
bool IsListOfNames(const std::string& value);

}  // namespace holdfast::cli

#endif  // HARNESS_CLI_KEPT_FLAGS_H_
