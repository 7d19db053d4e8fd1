// The known defects that ship with Holdfast, as far as campaigns need them besides their clauses (defect_match.h).
//
// A defect in a defects.json may say what it can't show without:
//
//   "needs": {"settings": {NAME: [VALUE...]}, "commands": [NAME...]}
//
// Plans avoid it as plan::Avoided says. A defect that needs nothing but what every plan has can't be avoided.

#ifndef HARNESS_CAMPAIGN_FINDINGS_SHIPPED_DEFECTS_H_
#define HARNESS_CAMPAIGN_FINDINGS_SHIPPED_DEFECTS_H_

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "harness/plan/generate/steering.h"

namespace holdfast::campaign {

struct ShippedDefect {
  std::string name;
  std::set<std::string> systems;
  std::string sentence;
  std::optional<plan::Avoided> needs;
};

const std::vector<ShippedDefect>& ShippedDefects();
// Returns null if there is none.
const ShippedDefect* FindShippedDefect(const std::string& name);

// Returns the name by which the tables know the system that --system names.
std::string NameInTables(const std::string& system);

}  // namespace holdfast::campaign

#endif  // HARNESS_CAMPAIGN_FINDINGS_SHIPPED_DEFECTS_H_
