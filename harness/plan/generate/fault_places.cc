#include "harness/plan/generate/fault_places.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "harness/plan/drill_calls.h"

namespace holdfast::plan {
namespace {

// Counts vary from run to run and the list must not, so they only tell frequent operations from rare ones.
constexpr uint64_t kFrequent = 10;

struct Coarseness {
  size_t folders = 0;         // So many are kept.
  bool keeps_ending = false;  // of a file below further folders
};
constexpr std::array kCoarsenesses = {Coarseness{SIZE_MAX, true}, Coarseness{3, true},  Coarseness{2, true},
                                      Coarseness{3, false},       Coarseness{2, false}, Coarseness{1, false},
                                      Coarseness{0, false}};

std::string PatternOf(const std::string& shape, Coarseness coarseness) {
  const std::vector<std::string> parts = absl::StrSplit(absl::StrReplaceAll(shape, {{"[", "?"}}), '/');
  const bool is_deep = parts.size() - 1 > coarseness.folders;
  std::string pattern;
  for (size_t i = 0; i < std::min(parts.size() - 1, coarseness.folders); ++i) absl::StrAppend(&pattern, parts[i], "/");
  if (is_deep) pattern += "*/";
  if (is_deep && !coarseness.keeps_ending) return pattern + "*";
  const std::string& name = parts.back();
  const size_t dot = name.rfind('.');
  return pattern + (dot == std::string::npos || dot == 0 ? name : "*" + name.substr(dot));
}

std::set<std::string> FewPatterns(const std::set<std::string>& shapes, size_t most) {
  std::set<std::string> patterns = shapes;
  for (const Coarseness coarseness : kCoarsenesses) {
    if (patterns.size() <= most) break;
    patterns.clear();
    for (const std::string& shape : shapes) patterns.insert(PatternOf(shape, coarseness));
  }
  return patterns.size() <= most ? patterns : std::set<std::string>{"*"};
}

}  // namespace

std::vector<Drill::Call> KindsOf(const std::string& operation, const std::vector<Drill::Call>& counted, size_t most) {
  const bool writes = operation == kAnyWriteCall || operation == "append";
  Drill::Call kind;
  kind.set_program("*");
  kind.set_operation(writes ? kAnyWriteCall : operation);
  kind.set_shape("*");
  std::map<std::string, std::set<std::string>> shapes_of_program;
  for (const Drill::Call& call : counted) {
    if (Matches(kind, call)) shapes_of_program[call.program()].insert(call.shape());
  }
  std::vector<Drill::Call> kinds;
  kind.set_operation(operation);
  for (const auto& [program, shapes] : shapes_of_program) {
    kind.set_program(program);
    for (const std::string& pattern : FewPatterns(shapes, most)) {
      kind.set_shape(pattern);
      kind.set_is_short(operation == "append");
      if (CountOf(kind, counted) == 0) kind.clear_is_short();
      kind.set_nth(CountOf(kind, counted));
      if (kind.nth() > 0) kinds.push_back(kind);
    }
  }
  std::ranges::stable_partition(kinds, [](const Drill::Call& one) { return absl::StrContains(one.shape(), '*'); });
  std::ranges::stable_partition(kinds, [](const Drill::Call& one) { return one.nth() >= kFrequent; });
  return kinds;
}

Drill::Call MainKindOf(const std::vector<Drill::Call>& kinds, const std::vector<Drill::Call>& counted) {
  const auto weight_of = [&counted](const Drill::Call& kind) {
    std::set<std::string> shapes;
    for (const Drill::Call& call : counted) {
      if (Matches(kind, call)) shapes.insert(call.shape());
    }
    return std::pair(kind.nth() >= kFrequent, shapes.size());
  };
  return *std::ranges::max_element(kinds, {}, weight_of);
}

}  // namespace holdfast::plan
