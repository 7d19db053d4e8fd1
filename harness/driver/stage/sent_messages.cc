#include "harness/driver/stage/sent_messages.h"

#include <algorithm>
#include <map>
#include <set>

#include "absl/strings/str_split.h"
#include "harness/history/utf8.h"
#include "re2/re2.h"

namespace holdfast::driver {
namespace {

std::set<std::string> LastingLines(const std::string& messages) {
  static const RE2 bad_number(
      R"((?i)((status|code|exit|exited with|rc|result|errors?|fail\w*|success\w*)\W{1,4}[1-9]\d{0,2}(?m:$|[^\w.:/-]|\.$))|(\b[1-9]\d* (error|fail)))");
  static const RE2 passing(R"((?i)tmp\.\w+|[[:alnum:]]*\d[[:alnum:]]*)");
  static const RE2 marks(R"([[:punct:][:blank:]]+)");
  static const RE2 calendar_and_units(
      R"((?i)\b((mon|tues?|wed(nes)?|thu(rs)?|fri|sat(ur)?|sun)(day)?|jan(uary)?|feb(ruary)?|mar(ch)?|apr(il)?|may|june?|)"
      R"(july?|aug(ust)?|(sep(tem)?|octo?|nov(em)?|dec(em)?)(ber)?|[kmg]i?b?|b|bytes?|seconds?|minutes?)\b| )");
  std::string text = history::ReadableText(messages);
  RE2::GlobalReplace(&text, bad_number, " nonzero \\0");
  for (const RE2* noise : {&passing, &marks}) RE2::GlobalReplace(&text, *noise, " ");
  RE2::GlobalReplace(&text, calendar_and_units, "");
  return absl::StrSplit(text, '\n', absl::SkipEmpty());
}

}  // namespace

bool DiffersFromGoodNights(const std::string& sent, const std::vector<std::string>& good_nights) {
  std::map<std::string, size_t> nights_with;
  for (const std::string& night : good_nights) {
    for (const std::string& line : LastingLines(night)) ++nights_with[line];
  }
  for (const std::string& line : LastingLines(sent)) {
    if (nights_with.erase(line) == 0) return true;
  }
  return std::ranges::any_of(nights_with, [&](const auto& missing) { return missing.second == good_nights.size(); });
}

}  // namespace holdfast::driver
