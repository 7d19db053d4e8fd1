#include "harness/check/backups/database_state.h"

#include <algorithm>
#include <iterator>
#include <set>

#include "absl/numeric/int128.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "harness/check/backups/shown_values.h"

namespace holdfast::check {
namespace {

constexpr size_t kObjectsShownPerKind = 3;

bool IsAsGood(const ObjectValue& seen, const ObjectValue& expected) {
  absl::int128 position = 0;
  absl::int128 reached = 0;
  if (expected.is_position && absl::SimpleAtoi(seen.text, &position) && absl::SimpleAtoi(expected.text, &reached)) {
    return expected.descends ? position <= reached : position >= reached;
  }
  return seen.fingerprint == expected.fingerprint && (!seen.fingerprint.empty() || seen.text == expected.text);
}

// Returns the texts of the seen and the expected value. REQUIRES: there are both.
std::pair<std::string, std::string> ShownSides(const ObjectDifference& one) {
  const ObjectValue seen = one.seen.value_or(ObjectValue());
  const ObjectValue expected = one.expected.value_or(ObjectValue());
  if (expected.is_position) return {ShownNumber(seen.text), ShownNumber(expected.text)};
  return ShownApart(seen.text, expected.text);
}

std::string LineOfDifference(const ObjectDifference& difference) {
  const std::string subject = absl::StrCat("the ", difference.id.kind, " ", difference.id.FullName());
  const auto value = [](const char* verb, const ObjectValue& held) {
    if (held.text.empty()) return std::string();
    return absl::StrCat("; it ", verb, " ", held.is_position ? ShownNumber(held.text) : ShownAlone(held.text));
  };
  if (!difference.seen) return absl::StrCat(subject, " is missing", value("was", *difference.expected));
  if (!difference.expected) return absl::StrCat(subject, " should not be there", value("is", *difference.seen));
  const auto [seen, expected] = ShownSides(difference);
  return absl::StrCat(subject, " is ", seen, "; it was ", expected);
}

// Returns the kinds and names of the objects that are missing or too many.
std::set<std::string> AbsentWholes(const std::vector<ObjectDifference>& differences) {
  std::set<std::string> wholes;
  for (const ObjectDifference& one : differences) {
    if (one.id.parent.empty() && (!one.seen || !one.expected)) wholes.insert(one.id.Whole());
  }
  return wholes;
}

// Returns them in the order of the kinds, without the parts of objects that are missing or too many.
std::vector<ObjectDifference> TellingDifferences(std::vector<ObjectDifference> differences,
                                                 const std::vector<ObjectKind>& kinds) {
  const std::set<std::string> wholes = AbsentWholes(differences);
  std::erase_if(differences, [&wholes](const ObjectDifference& one) { return wholes.contains(one.id.parent); });
  std::ranges::stable_sort(differences, {}, [&kinds](const ObjectDifference& one) {
    return std::ranges::find(kinds, one.id.kind, &ObjectKind::name) - kinds.begin();
  });
  return differences;
}

Difference AsDifference(const ObjectDifference& one) {
  const auto text = [](const std::optional<ObjectValue>& value) {
    return value ? std::optional(ShownAlone(value->text)) : std::nullopt;
  };
  return {.kind = one.id.kind, .name = one.id.FullName(), .expected = text(one.expected), .seen = text(one.seen)};
}

Violation ViolationOfRows(const std::vector<ObjectDifference>& differences, const DatabaseState& expected) {
  const ObjectDifference& first = differences.front();
  const auto is_sibling = [&first](const ObjectId& id) {
    return id.kind == first.id.kind && id.parent == first.id.parent;
  };
  uint64_t count = 0;
  for (const ObjectDifference& one : differences) {
    if (is_sibling(one.id) && !one.seen == !first.seen && !one.expected == !first.expected) count += 1 + one.more;
  }
  const auto listed = std::ranges::count_if(expected, [&](const auto& object) { return is_sibling(object.first); });
  const uint64_t all = first.group_size.value_or(listed);
  const char* const code = !first.seen       ? "restore.rows-missing"
                           : !first.expected ? "restore.rows-extra"
                                             : "restore.rows-differ";
  return {code, {{"kind", first.id.kind}, {"name", first.id.parent}, {"count", count}, {"expected", all}}};
}

Violation ViolationOfObject(const ObjectDifference& one) {
  Facts facts = {{"kind", one.id.kind}, {"name", one.id.FullName()}};
  if (!one.seen) return {"restore.object-missing", facts};
  if (!one.expected) return {"restore.object-extra", facts};
  const auto [seen, expected] = ShownSides(one);
  facts.insert(facts.end(), {{"seen", seen}, {"expected", expected}});
  return {one.expected->is_position ? "restore.position-behind" : "restore.object-differs", facts};
}

}  // namespace

std::string ObjectId::FullName() const {
  return parent.empty() ? name : absl::StrCat(name, name.empty() ? "" : " ", "of the ", parent);
}

std::string ObjectId::Whole() const { return parent.empty() ? absl::StrCat(kind, " ", name) : parent; }

void ApplyWrites(const ObjectWrites& writes, DatabaseState* state) {
  for (const auto& [id, value] : writes) {
    if (value) {
      state->insert_or_assign(id, *value);
    } else {
      state->erase(id);
    }
  }
}

bool HasAsExpected(const DatabaseState& state, const ObjectId& id, const std::optional<ObjectValue>& expected) {
  const auto found = state.find(id);
  return found == state.end() ? !expected : expected && IsAsGood(found->second, *expected);
}

std::vector<ObjectDifference> DifferencesBetween(const DatabaseState& expected, const DatabaseState& seen) {
  std::vector<ObjectDifference> differences;
  for (const auto& [id, value] : expected) {
    if (HasAsExpected(seen, id, value)) continue;
    differences.push_back({id, value, seen.contains(id) ? std::optional(seen.at(id)) : std::nullopt});
  }
  for (const auto& [id, value] : seen) {
    if (!expected.contains(id)) differences.push_back({id, std::nullopt, value});
  }
  std::ranges::sort(differences, {}, &ObjectDifference::id);
  return differences;
}

ObjectWrites WritesBetween(const DatabaseState& before, const DatabaseState& after) {
  ObjectWrites writes;
  for (ObjectDifference& one : DifferencesBetween(before, after))
    writes.emplace_back(std::move(one.id), std::move(one.seen));
  return writes;
}

std::vector<ObjectDifference> WithMembers(std::vector<ObjectDifference> differences, const GroupContrast& contrast) {
  const std::set<std::string> absent = AbsentWholes(differences);
  std::vector<ObjectDifference> all;
  for (ObjectDifference& one : differences) {
    if (!one.IsOfGroup() || absent.contains(one.id.parent)) {
      all.push_back(std::move(one));
    } else {
      std::ranges::move(contrast(one), std::back_inserter(all));
    }
  }
  return all;
}

std::vector<std::string> DifferenceLines(const std::vector<ObjectDifference>& differences,
                                         const std::vector<ObjectKind>& kinds) {
  const std::vector<ObjectDifference> telling = TellingDifferences(differences, kinds);
  std::vector<std::string> lines;
  std::set<std::string> defects;
  for (size_t begin = 0, end = 0; begin < telling.size(); begin = end) {
    uint64_t more = 0;
    for (; end < telling.size() && telling[end].id.kind == telling[begin].id.kind; ++end) {
      const bool is_shown = end - begin < kObjectsShownPerKind;
      if (is_shown) lines.push_back(LineOfDifference(telling[end]));
      more += telling[end].more + (is_shown ? 0 : 1);
      if (!telling[end].defect.empty()) defects.insert(telling[end].defect);
    }
    if (more > 0) lines.push_back(absl::StrCat("  and ", more, " more of this kind"));
  }
  for (const std::string& defect : defects) lines.push_back("your data meets a known defect: " + defect);
  return lines;
}

Violation ViolationOfRestore(const std::vector<ObjectDifference>& differences, const DatabaseState& expected,
                             const std::vector<ObjectKind>& kinds) {
  const std::vector<ObjectDifference> telling = TellingDifferences(differences, kinds);
  const ObjectDifference& first = telling.front();
  const bool is_row = first.id.kind == "row" || first.id.kind == "document";
  Violation violation = is_row ? ViolationOfRows(telling, expected) : ViolationOfObject(first);
  violation.evidence = DifferenceLines(differences, kinds);
  violation.differences = {AsDifference(first)};
  return violation;
}

}  // namespace holdfast::check
