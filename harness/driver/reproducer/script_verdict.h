// Tells whether a script shows the violation of a finding, and not another defect or a mistake of its own.
//
// A script that shows a defect prints the lines that differ, after "<" or ">", or the error of a tool or a server. It
// shows the violation if a line that differs has the number of the violation's error, or else names its thing. A
// violation that is not about content must have nearly all words of an error. Pure functions.

#ifndef HARNESS_DRIVER_REPRODUCER_SCRIPT_VERDICT_H_
#define HARNESS_DRIVER_REPRODUCER_SCRIPT_VERDICT_H_

#include <set>
#include <string>
#include <string_view>

#include "harness/check/violation/violation.h"

namespace holdfast::driver {

// Returns whether a script has to compare contents to show the violation. Otherwise a tool or a server fails.
bool IsAboutContent(const check::Violation& violation);
// Returns the kind of the things that it has to compare, as Script.kind of driver.proto.
std::string KindOf(const check::Violation& violation);

bool ShowsViolation(const std::string& output, const check::Violation& violation);

// These return runs of letters and digits.
std::set<std::string> WordsIn(std::string_view text);
std::set<std::string> WordsIn(const check::Violation& violation);

}  // namespace holdfast::driver

#endif  // HARNESS_DRIVER_REPRODUCER_SCRIPT_VERDICT_H_
