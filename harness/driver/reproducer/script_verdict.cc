#include "harness/driver/reproducer/script_verdict.h"

#include <algorithm>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_split.h"
#include "re2/re2.h"

namespace holdfast::driver {
namespace {

constexpr size_t kErrorWordsMin = 4;

// Returns the words of the first name that the violation has, or none if any difference will do.
std::set<std::string> NameOf(const check::Violation& violation) {
  if (violation.checker != "namespaces") return {};
  const check::Fact* const complaint = check::FindFact(violation.facts, "complaint");
  const std::string text = !violation.differences.empty() ? violation.differences.front().name
                           : complaint != nullptr         ? complaint->Text()
                                                          : "";
  std::string name;
  RE2::PartialMatch(text, R"re("([^" ]+))re", &name);
  return WordsIn(name);
}

// Numbers, and names that have some, change when a script leaves commands out.
bool IsErrorOf(const std::set<std::string>& known, std::set<std::string> words) {
  std::erase_if(words, [](const std::string& word) { return std::ranges::any_of(word, absl::ascii_isdigit); });
  const auto found = std::ranges::count_if(words, [&known](const std::string& word) { return known.contains(word); });
  return words.size() >= kErrorWordsMin && static_cast<size_t>(found) * 10 >= words.size() * 9;
}

// A table that can't be read must fail with the same error, and a warning of a check is no damage.
bool HasSymptom(const std::string& line, const check::Violation& violation) {
  if (RE2::PartialMatch(line, R"((?i)\tcheck\t(warning|note|info|status)\t)")) return false;
  const check::Fact* const complaint = check::FindFact(violation.facts, "complaint");
  std::string number;
  const bool names_error =
      complaint != nullptr && RE2::PartialMatch(complaint->Text(), R"((?i)\berror (\d+))", &number);
  if (names_error && !RE2::PartialMatch(line, R"((?i)\berror )" + number + R"(\b)")) return false;
  // Not every error names its table, as in 's1.t2' or './s1/t2.MYI'.
  if (names_error && !RE2::PartialMatch(line, R"('(\./)?\w+[./]\w)")) return true;
  return std::ranges::includes(WordsIn(line), NameOf(violation));
}

}  // namespace

bool IsAboutContent(const check::Violation& violation) {
  return violation.checker == "namespaces" || violation.checker == "counters" || violation.checker == "transactions";
}

std::string KindOf(const check::Violation& violation) {
  if (violation.checker == "counters") return "counter";
  if (violation.checker == "transactions") return "list";
  return violation.differences.empty() ? "table" : violation.differences.front().kind;
}

bool ShowsViolation(const std::string& output, const check::Violation& violation) {
  const std::set<std::string> known = WordsIn(violation);
  const std::vector<std::string> lines = absl::StrSplit(output, '\n');
  return std::ranges::any_of(lines, [&](const std::string& line) {
    const bool differs = line.starts_with("< ") || line.starts_with("> ");
    if (IsAboutContent(violation)) return differs && HasSymptom(line, violation);
    return !line.starts_with("DEFECT") && IsErrorOf(known, WordsIn(line));
  });
}

std::set<std::string> WordsIn(std::string_view text) {
  std::set<std::string> words = {""};
  std::string word;
  for (const char c : text) {
    if (absl::ascii_isalnum(static_cast<unsigned char>(c))) {
      word += c;
      continue;
    }
    words.insert(word);
    word.clear();
  }
  words.insert(word);
  words.erase("");
  return words;
}

std::set<std::string> WordsIn(const check::Violation& violation) {
  std::set<std::string> words;
  for (const check::Fact& fact : violation.facts) {
    if (fact.name != "command") words.merge(WordsIn(fact.Text()));
  }
  if (!violation.differences.empty()) words.merge(WordsIn(violation.differences.front().name));
  return words;
}

}  // namespace holdfast::driver
