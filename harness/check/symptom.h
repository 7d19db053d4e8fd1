// A symptom names what is wrong if judges report it in several forms. Which form comes first depends on timing. Reports
// with the same symptom and code count as the same report, whatever their other facts are.

#ifndef HARNESS_CHECK_SYMPTOM_H_
#define HARNESS_CHECK_SYMPTOM_H_

#include <string_view>

namespace holdfast::check::symptom {

// A snapshot is COMPLETE, but replicas never got it.
inline constexpr std::string_view kNeverTaken = "complete too early";
// A replica had a snapshot, and has it no more.
inline constexpr std::string_view kLost = "lost snapshot";
// Rows of a tablet or of a snapshot are not what was written.
inline constexpr std::string_view kRows = "wrong rows";
// A replica remembers other requests, sessions or snapshot operations than it has applied.
inline constexpr std::string_view kMemory = "wrong memory";
// Something does not end, though nothing keeps it from ending.
inline constexpr std::string_view kNoRest = "no rest";

}  // namespace holdfast::check::symptom

#endif  // HARNESS_CHECK_SYMPTOM_H_
