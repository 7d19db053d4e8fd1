#include "harness/campaign/search/follow_ups.h"

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "harness/campaign/trial.h"
#include "harness/plan/generate/follow_up.h"

namespace holdfast::campaign {
namespace {

constexpr size_t kLeadsPerRound = 24;
constexpr size_t kLeadBytesMax = 32 << 10;  // The state of a campaign has a fixed size.

// The other profiles are meant to show what plans find without a look inside the cluster.
bool FollowsUp(const plan::Profile& profile) { return profile.encounters.max > 0; }

}  // namespace

void CountEdges(uint64_t number, const TrialReport& report, Rarities* rarities) {
  if (IsFailure(report.result())) return;
  for (const EdgeTaken& taken : report.edges()) {
    ++(*rarities->mutable_plans())[taken.edge()];
    Rarities::Sighting& first = (*rarities->mutable_sightings())[taken.edge()];
    if (first.has_taken() && first.number() < number) continue;
    first.set_number(number);
    *first.mutable_taken() = taken;
  }
}

void ChooseLeads(const plan::ProfileSet& profiles, const std::function<plan::Plan(uint64_t number)>& plan_of,
                 Rarities* rarities) {
  std::map<std::pair<uint64_t, uint32_t>, const Rarities::Sighting*> rarest_first;
  for (const auto& [edge, sighting] : rarities->sightings())
    rarest_first[{rarities->plans().at(edge), edge}] = &sighting;
  Leads leads;
  std::set<uint64_t> numbers;
  std::map<std::string, size_t> counts;  // of each profile
  for (const auto& [rank, sighting] : rarest_first) {
    const plan::Profile& profile = profiles.Of(sighting->number());
    const bool has_room = FollowsUp(profile) && counts[profile.name] * profiles.size() < kLeadsPerRound;
    if (!has_room || !numbers.insert(sighting->number()).second) continue;
    plan::Plan plan = plan_of(sighting->number());
    if (plan.ByteSizeLong() > kLeadBytesMax) continue;
    ++counts[profile.name];
    Rarities::Lead* const lead = leads.Add();
    lead->set_profile(profile.name);
    *lead->mutable_plan() = std::move(plan);
    *lead->mutable_taken() = sighting->taken();
  }
  *rarities->mutable_leads() = std::move(leads);
  rarities->clear_sightings();
}

std::optional<plan::Plan> DrawFollowUp(const Leads& leads, const plan::Profile& profile, uint64_t seed,
                                       const plan::Capabilities& system) {
  std::vector<const Rarities::Lead*> own;
  for (const Rarities::Lead& lead : leads) {
    if (lead.profile() == profile.name) own.push_back(&lead);
  }
  sut::Prng random(sut::Mix({seed, 0x6c656164}));
  if (own.empty() || !random.OneIn(5)) return std::nullopt;
  const Rarities::Lead& lead = *own[random.NextBelow(own.size())];
  const EdgeTaken& taken = lead.taken();
  const plan::Spot spot{taken.plan_us(), taken.node(),
                        taken.has_object() ? std::optional(taken.object()) : std::nullopt};
  return plan::FollowUp(lead.plan(), spot, random.Next(), system);
}

}  // namespace holdfast::campaign
