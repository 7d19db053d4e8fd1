#include "harness/driver/reproducer/report_draft.h"

#include <sys/utsname.h>

#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "harness/history/utf8.h"

namespace holdfast::driver {
namespace {

// No text can end a block of code that is made by indenting it.
std::string CodeBlock(const std::string& text, size_t lines_max) {
  constexpr size_t kLineBytesMax = 400;
  const std::vector<std::string> lines = absl::StrSplit(text, '\n', absl::SkipEmpty());
  std::string block;
  for (size_t i = 0; i < lines.size(); ++i) {
    if (i < lines_max || i + 1 == lines.size()) {
      absl::StrAppend(&block, "    ", history::ReadableText(lines[i], kLineBytesMax), "\n");
    } else if (i == lines_max) {
      absl::StrAppend(&block, "    [", lines.size() - 1 - lines_max, " more lines]\n");
    }
  }
  return block;
}

std::string Platform() {
  utsname machine{};
  return uname(&machine) == 0 ? absl::StrCat(machine.sysname, " ", machine.release, " on ", machine.machine) : "Linux";
}

}  // namespace

std::string ReportDraft(const ReportFacts& facts) {
  constexpr size_t kStepLinesMax = 120;
  constexpr size_t kOutputLinesMax = 20;
  std::string text = absl::StrCat("# Draft of a bug report\n\n", CodeBlock(facts.headline, 1), "\n## Versions\n\n",
                                  CodeBlock(facts.versions + "\n" + Platform(), 2));
  if (!facts.backup.empty())
    absl::StrAppend(&text, "\nThe backup in which it was first seen:\n\n", CodeBlock(facts.backup, 1));
  absl::StrAppend(&text,
                  "\n## Steps\n\nThe attached `defect.sh` starts its own servers, and defines the functions of these "
                  "steps. It showed the defect in ",
                  facts.shown.shown, " of ", facts.shown.runs, " runs.\n\n", CodeBlock(facts.steps, kStepLinesMax));
  absl::StrAppend(&text,
                  "\n## Expected\n\nEach backup can be restored, and brings back what the server held. No fault or "
                  "operation changes the data.\n",
                  "The script then ends with \"The defect did not show.\"\n\n## Seen\n\n",
                  CodeBlock(facts.output, kOutputLinesMax));
  if (facts.control) {
    absl::StrAppend(&text,
                    "\n## Control\n\n`bash defect.sh --control` leaves out the one step that has a star or asks for "
                    "`$control`, and prints:\n\n",
                    CodeBlock(*facts.control, kOutputLinesMax));
  }
  return text;
}

}  // namespace holdfast::driver
