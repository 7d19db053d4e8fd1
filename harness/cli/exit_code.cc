#include "harness/cli/exit_code.h"

#include <cstdio>

#include "absl/strings/str_format.h"
#include "harness/cli/stop_signal.h"

namespace holdfast::cli {

ExitCode ExitCodeOf(run::Result::Verdict verdict) {
  switch (verdict) {
    case run::Result::PASS:
      return kExitPass;
    case run::Result::FAIL:
    case run::Result::NONDETERMINISTIC:
    case run::Result::CRASHED:
      return kExitFinding;
    case run::Result::BROKEN:
      return kExitInternalError;
    default:
      return kExitInconclusive;
  }
}

ExitCode Graver(ExitCode a, ExitCode b) {
  for (const ExitCode code : {kExitInternalError, kExitBadInput, kExitFinding, kExitInconclusive}) {
    if (a == code || b == code) return code;
  }
  return kExitPass;
}

ExitCode Fail(const absl::Status& status) {
  absl::FPrintF(stderr, "holdfast: %s\n", status.message());
  switch (status.code()) {
    case absl::StatusCode::kInvalidArgument:
    case absl::StatusCode::kNotFound:
    case absl::StatusCode::kFailedPrecondition:
    case absl::StatusCode::kUnavailable:  // of a file that was named
      return kExitBadInput;
    case absl::StatusCode::kCancelled:
      return kExitInconclusive;
    default:
      // Ctrl-C also reaches a driver that is only starting, and ends it.
      return StopRequested() ? kExitInconclusive : kExitInternalError;
  }
}

}  // namespace holdfast::cli
