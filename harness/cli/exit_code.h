// What the command's exit status says; scripts rest on it.

#ifndef HARNESS_CLI_EXIT_CODE_H_
#define HARNESS_CLI_EXIT_CODE_H_

#include <string>

#include "absl/status/status.h"
#include "harness/run/result.pb.h"

namespace holdfast::cli {

enum ExitCode : int {
  kExitPass = 0,
  kExitFinding = 1,
  kExitBadInput = 2,      // nothing was run, nothing changed
  kExitInconclusive = 3,  // unknown, or vacuous
  kExitInternalError = 4,
};

ExitCode ExitCodeOf(run::Result::Verdict verdict);

// The exit status of several runs together: the gravest of them, which is an internal error, then a finding, then what
// is inconclusive.
ExitCode Graver(ExitCode a, ExitCode b);

// Prints the error as one line on stderr. What the user gave was wrong, or else this program was.
ExitCode Fail(const absl::Status& status);
// Prints why the input is bad.
inline ExitCode Refuse(const std::string& why) { return Fail(absl::InvalidArgumentError(why)); }

}  // namespace holdfast::cli

#endif  // HARNESS_CLI_EXIT_CODE_H_
