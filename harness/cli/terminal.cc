#include "harness/cli/terminal.h"

#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <numeric>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"

namespace holdfast::cli {
namespace {

std::string Variable(const char* name) {
  const char* value = std::getenv(name);
  return value == nullptr ? "" : value;
}

std::string Coloured(const std::string& text) {
  constexpr int kRed = 31, kGreen = 32, kYellow = 33;
  constexpr std::pair<const char*, int> kColours[] = {
      {"PASS", kGreen}, {"No failure", kGreen},    {"FINDINGS", kRed}, {"FOUND", kRed},
      {"new  ", kRed},  {"INCONCLUSIVE", kYellow}, {"VOID", kYellow}};
  std::vector<std::string> lines = absl::StrSplit(text, '\n');
  for (std::string& line : lines) {
    for (const auto& [start, colour] : kColours) {
      if (line.starts_with(start)) line = absl::StrCat("\x1b[1;", colour, "m", line, "\x1b[0m");
    }
  }
  return absl::StrJoin(lines, "\n");
}

// Returns the Levenshtein distance.
size_t EditDistance(const std::string& a, const std::string& b) {
  std::vector<size_t> row(b.size() + 1);
  std::iota(row.begin(), row.end(), 0);
  for (const char letter : a) {
    size_t diagonal = row[0]++;
    for (size_t i = 1; i < row.size(); ++i) {
      diagonal = std::exchange(row[i], std::min({row[i] + 1, row[i - 1] + 1, diagonal + (letter == b[i - 1] ? 0 : 1)}));
    }
  }
  return row.back();
}

}  // namespace

bool HasColours() { return isatty(STDOUT_FILENO) == 1 && Variable("NO_COLOR").empty() && Variable("TERM") != "dumb"; }

void PrintForPeople(const std::string& text) {
  std::string shown = text;
  if (const std::string command = Variable("HOLDFAST_COMMAND"); !command.empty()) {
    shown = absl::StrReplaceAll(text, {{": holdfast ", ": " + command + " "}, {"  holdfast ", "  " + command + " "}});
  }
  absl::PrintF("%s", HasColours() ? Coloured(shown) : shown);
}

std::string DidYouMean(const std::string& wrong, const std::vector<std::string>& names) {
  if (names.empty() || wrong.size() < 3) return "";
  const auto distance = [&wrong](const std::string& name) {
    return std::min(EditDistance(wrong, name), name.starts_with(wrong) ? 2 : SIZE_MAX);
  };
  const std::string& nearest = *std::ranges::min_element(names, {}, distance);
  const bool is_near = nearest != wrong && distance(nearest) <= std::max<size_t>(2, wrong.size() / 4);
  return is_near ? absl::StrCat(" (did you mean ", nearest, "?)") : "";
}

}  // namespace holdfast::cli
