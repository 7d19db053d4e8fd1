#include "harness/campaign/output/script_verdict.h"

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"

namespace holdfast::campaign {
namespace {

constexpr int kVerdictLinesMax = 29;
constexpr int kLinesOfMistake = 4;

std::string AnnotationMessage(const std::string& text) {
  return absl::StrReplaceAll(text, {{"%", "%25"}, {"\r", "%0D"}, {"\n", "%0A"}});
}

std::string AnnotationProperty(const std::string& text) {
  return absl::StrReplaceAll(AnnotationMessage(text), {{":", "%3A"}, {",", "%2C"}});
}

}  // namespace

std::string PlaceOfMistake(const ScriptVerdict::Mistake& mistake) {
  return mistake.line() == 0 ? mistake.file() : absl::StrCat(mistake.file(), ":", mistake.line());
}

std::string ScriptVerdictText(const ScriptVerdict& verdict, bool has_colours) {
  const auto styled = [has_colours](const char* style, const std::string& text) {
    return has_colours ? absl::StrCat("\x1b[", style, "m", text, "\x1b[0m") : text;
  };
  const char* const colour = !verdict.mistakes().empty() ? "1;31" : verdict.is_finished() ? "1;32" : "1;33";
  std::string text = absl::StrCat(styled(colour, verdict.headline()), "    ", styled("2", verdict.setting()), "\n\n");
  int room = kVerdictLinesMax - 2 - verdict.notes_size();
  int left = verdict.mistakes_size();
  for (const ScriptVerdict::Mistake& mistake : verdict.mistakes()) {
    if (room <= 1 && left > 1) {
      absl::StrAppend(&text, "The report has ", left, " more.\n");
      break;
    }
    absl::StrAppend(&text, styled("1", PlaceOfMistake(mistake)), "  ", styled("31", mistake.title()), "  ",
                    styled("2", "[" + mistake.code() + "]"), "\n");
    const bool is_whole = room >= kLinesOfMistake + --left;
    room -= is_whole ? kLinesOfMistake : 1;
    if (!is_whole) continue;
    absl::StrAppend(&text, "    ", mistake.cost(), "\n");
    if (!mistake.remedy().empty()) absl::StrAppend(&text, "    ", styled("32", mistake.remedy()), "\n");
    text += "\n";
  }
  for (const std::string& note : verdict.notes()) absl::StrAppend(&text, note, "\n");
  return text;
}

std::string GithubAnnotations(const ScriptVerdict& verdict) {
  std::string text;
  for (const ScriptVerdict::Mistake& mistake : verdict.mistakes()) {
    absl::StrAppend(&text, "::error file=", AnnotationProperty(mistake.file()),
                    mistake.line() == 0 ? "" : absl::StrCat(",line=", mistake.line()),
                    ",title=", AnnotationProperty(mistake.title()),
                    "::", AnnotationMessage(mistake.cost() + "\n" + mistake.remedy()), "\n");
  }
  return text;
}

}  // namespace holdfast::campaign
