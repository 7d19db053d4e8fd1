// Everything that a database holds, as objects with values, and how two such states differ.
//
// Holdfast does not understand the objects. A driver names them, and gives each a text that is the same wherever the
// object is the same. Pure functions.

#ifndef HARNESS_CHECK_BACKUPS_DATABASE_STATE_H_
#define HARNESS_CHECK_BACKUPS_DATABASE_STATE_H_

#include <compare>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "harness/check/violation/violation.h"

namespace holdfast::check {

struct ObjectId {
  std::string kind;    // "row"
  std::string parent;  // "table public.orders"; empty: it is no part of another object
  std::string name;    // "id=17"

  // Returns what follows the kind in a sentence: "id=17 of the table public.orders".
  std::string FullName() const;
  // Returns the kind and the name of its parent, or its own if it has none.
  std::string Whole() const;
  friend auto operator<=>(const ObjectId&, const ObjectId&) = default;
};

struct ObjectValue {
  std::string text;
  bool is_position = false;  // The text is a number, and any larger one is as good.
  bool descends = false;     // Of a position: any smaller one is.
  // It stands for many objects, such as the rows of a table, which are looked at only if the fingerprint differs.
  bool is_group = false;
  std::string fingerprint = {};  // Not empty: it is compared in place of the text.
};

using DatabaseState = std::map<ObjectId, ObjectValue>;
// What a transaction has written. nullopt: it has deleted the object.
using ObjectWrites = std::vector<std::pair<ObjectId, std::optional<ObjectValue>>>;

struct ObjectKind {
  std::string name;
  std::string plural;
  std::string why_not = {};  // Not empty: a restore need not bring such objects back in this run.
};

struct ObjectDifference {
  ObjectId id;
  std::optional<ObjectValue> expected;
  std::optional<ObjectValue> seen;
  // The rest is set only for a member of a group.
  std::optional<uint64_t> group_size = {};  // as it should be
  uint64_t more = 0;                        // So many further members differ in the same way, and are not listed.
  std::string defect = {};                  // a sentence that names the known defect of a tool with just this effect

  bool IsOfGroup() const { return (!expected || expected->is_group) && (!seen || seen->is_group); }
};

// Returns the members in which a group differs.
using GroupContrast = std::function<std::vector<ObjectDifference>(const ObjectDifference& group)>;

void ApplyWrites(const ObjectWrites& writes, DatabaseState* state);

// Returns whether the state has the object as expected, or lacks it as expected.
bool HasAsExpected(const DatabaseState& state, const ObjectId& id, const std::optional<ObjectValue>& expected);

// Returns the objects that are not as expected, in the order of their ids.
std::vector<ObjectDifference> DifferencesBetween(const DatabaseState& expected, const DatabaseState& seen);

// Returns the writes that make one state of the other, apart from positions that have moved forwards.
ObjectWrites WritesBetween(const DatabaseState& before, const DatabaseState& after);

// Returns the differences with the members of each group in its place. Those of an object that is missing or too many
// stay as they are.
std::vector<ObjectDifference> WithMembers(std::vector<ObjectDifference> differences, const GroupContrast& contrast);

// Returns lines such as "the row id=17 of the table public.orders is missing; it was ...": for each kind the first few
// objects, and how many more there are. The parts of an object that is missing are left out.
std::vector<std::string> DifferenceLines(const std::vector<ObjectDifference>& differences,
                                         const std::vector<ObjectKind>& kinds);

// Returns the violation of a restore with these differences. Its sentence is about the first kind that has one.
// REQUIRES: there is a difference.
Violation ViolationOfRestore(const std::vector<ObjectDifference>& differences, const DatabaseState& expected,
                             const std::vector<ObjectKind>& kinds);

}  // namespace holdfast::check

#endif  // HARNESS_CHECK_BACKUPS_DATABASE_STATE_H_
