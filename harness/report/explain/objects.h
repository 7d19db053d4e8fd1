// The objects that a text of Holdfast names, such as `key "a"`, `snapshot 4` or `node 1`.

#ifndef HARNESS_REPORT_EXPLAIN_OBJECTS_H_
#define HARNESS_REPORT_EXPLAIN_OBJECTS_H_

#include <set>
#include <string>
#include <string_view>

#include "harness/run/result.pb.h"

namespace holdfast::report {

// Returns each object once, as the text writes it.
std::set<std::string> ObjectsIn(std::string_view text);
// The same for summary and evidence of a violation.
std::set<std::string> ObjectsOf(const run::Violation& violation);

// Returns whether the object is a key, a snapshot or a restoration. These tell operations apart, while nodes, tablets,
// tables and clients take part in most of them.
bool TellsOperations(std::string_view object);

// Returns whether the text names the object: "snapshot 4" is not in "snapshot 41". A key or value in quotes counts
// wherever it stands, since steps write `put "a"` where evidence writes `key "a"`.
bool Names(std::string_view text, std::string_view object);

}  // namespace holdfast::report

#endif  // HARNESS_REPORT_EXPLAIN_OBJECTS_H_
