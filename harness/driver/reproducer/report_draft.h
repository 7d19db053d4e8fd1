// The draft of a report about a defect, for the maintainers of the system. Holdfast sends it nowhere.

#ifndef HARNESS_DRIVER_REPRODUCER_REPORT_DRAFT_H_
#define HARNESS_DRIVER_REPRODUCER_REPORT_DRAFT_H_

#include <optional>
#include <string>

#include "harness/cluster/system.h"

namespace holdfast::driver {

struct ReportFacts {
  std::string versions;  // of the system and its tools
  std::string backup;    // with which tool the finding's backup was made, and how; may be empty
  std::string headline;
  std::string steps;                   // as in WrittenScript
  std::string output;                  // of a run that showed the defect
  std::optional<std::string> control;  // the output of the control
  const ShownDefect& shown;
};

// Returns Markdown, in which all that the system has printed stands in blocks of code.
std::string ReportDraft(const ReportFacts& facts);

}  // namespace holdfast::driver

#endif  // HARNESS_DRIVER_REPRODUCER_REPORT_DRAFT_H_
