#include "harness/check/backups/shown_values.h"

#include <algorithm>
#include <set>
#include <string_view>
#include <vector>

#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "harness/history/utf8.h"

namespace holdfast::check {
namespace {

constexpr size_t kBytesOfAShownValue = 200;
constexpr size_t kBytesBeforeADifference = 80;

// Returns the lines of the value that the other one lacks, or all if there is none.
std::string LinesBeyond(const std::string& value, const std::string& other) {
  const std::set<std::string> common = absl::StrSplit(other, '\n');
  const std::vector<std::string> all = absl::StrSplit(value, '\n');
  std::vector<std::string> lines = all;
  std::erase_if(lines, [&common](const std::string& line) { return common.contains(line); });
  return absl::StrJoin(lines.empty() ? all : lines, ", ");
}

std::string ExcerptFrom(size_t begin, std::string_view text) {
  if (text.empty()) return "empty";
  while (begin > 0 && history::ValidUtf8Length(text.substr(begin)) == 0) --begin;
  const std::string excerpt = history::ReadableText(text.substr(begin), kBytesOfAShownValue);
  return (begin > 0 ? "..." : "") + excerpt + (text.size() - begin > kBytesOfAShownValue ? "..." : "");
}

}  // namespace

std::string ShownAlone(const std::string& value) { return ExcerptFrom(0, absl::StrReplaceAll(value, {{"\n", ", "}})); }

std::pair<std::string, std::string> ShownApart(const std::string& one, const std::string& other) {
  const std::string first = LinesBeyond(one, other);
  const std::string second = LinesBeyond(other, one);
  const auto common = static_cast<size_t>(std::ranges::mismatch(first, second).in1 - first.begin());
  const bool fits = std::max(first.size(), second.size()) <= kBytesOfAShownValue;
  const size_t begin = fits ? 0 : common - std::min(common, kBytesBeforeADifference);
  return {ExcerptFrom(begin, first), ExcerptFrom(begin, second)};
}

std::string ShownNumber(std::string number) {
  const size_t sign = number.starts_with('-') ? 1 : 0;
  for (size_t at = number.size(); at > 3 + sign;) number.insert(at -= 3, 1, ',');
  return number.empty() ? "empty" : number;
}

}  // namespace holdfast::check
