#include "harness/plan/generate/unlucky_draft.h"

#include <algorithm>
#include <array>
#include <set>
#include <string>
#include <vector>

#include "harness/plan/generate/activity_draft.h"
#include "harness/plan/pairs.h"
#include "harness/plan/steps/plan_so_far.h"

namespace holdfast::plan {
namespace {

// Returns the probes of the activities that the plan asks for, and of those that need no request.
std::vector<std::string> LikelyProbes(Draft* draft) {
  std::set<std::string, std::less<>> requests = {""};
  for (const Step* step : draft->steps()) requests.insert(RequestName(*step));
  if (draft->schedules().first() != nullptr) requests.emplace(RequestOf(Activity::kSchedule));
  const bool has_installs = draft->options()->log_retention_entries() != 0 || draft->counts().group_changes > 0;
  std::vector<std::string> probes;
  for (const ProbeInfo& probe : draft->system().probes) {
    if (probe.activity == Activity::kNone || (probe.activity == Activity::kInstall && !has_installs)) continue;
    if (requests.contains(RequestOf(probe.activity))) probes.push_back(probe.name);
  }
  return probes;
}

void AddUnluckyPhase(const std::string& effect, const std::vector<std::string>& probes, Draft* draft) {
  When when;
  when.set_probe(probes[draft->random()->NextBelow(probes.size())]);
  when.set_deadline_us(kGapUsMax);
  // A node that starts again takes much of a run's time.
  when.set_times(static_cast<uint32_t>(effect == kSlowDisk ? 1000 : draft->Between(3, 12)));
  if (draft->Chance(300)) *when.mutable_target() = draft->AnyNode();
  draft->faults().StrikeWhen(0, effect, when);
}

void AddUnluckyMessages(Draft* draft) {
  // Most plans never send most kinds.
  for (uint64_t kinds = draft->Between(3, 8); kinds > 0; --kinds) {
    fault::Fault* const fault = draft->faults().Strike(draft->BetweenMs(0, 2000), "unlucky-messages");
    fault::UnluckyMessages* const unlucky = fault->mutable_unlucky_messages();
    // The plan would be over if no message of a kind ever came in time.
    const bool stops_all = unlucky->permille() == 1000 && unlucky->effect() != fault::UnluckyMessages::DOUBLED;
    unlucky->set_heal_after_us(stops_all ? draft->Between(1, draft->duration_us()) : 0);
  }
}

}  // namespace

void AddUnluckyPlaces(Draft* draft) {
  const std::vector<std::string> probes = LikelyProbes(draft);
  constexpr std::array kEffects = {"disk",          "disk",         kSlowDisk,          "power-loss",
                                   "process-death", "one-way-link", "unlucky-messages", "unlucky-messages"};
  for (uint64_t places = draft->Between(1, 3); places > 0; --places) {
    const std::string effect = kEffects[draft->random()->NextBelow(kEffects.size())];
    if (!draft->faults().CanStrike(effect)) continue;
    if (effect == "unlucky-messages") {
      AddUnluckyMessages(draft);
    } else if (effect == "one-way-link") {
      draft->faults()
          .Strike(draft->Between(0, draft->duration_us() / 2), effect)
          ->mutable_one_way_link()
          ->clear_heal_after_us();
    } else {
      AddUnluckyPhase(effect, probes, draft);
    }
  }
}

void AddUnluckyLots(Draft* draft) {
  const auto lots = static_cast<uint32_t>(draft->Between(12, 60));
  for (uint32_t node = 1; node <= draft->shape().nodes(); ++node) {
    fault::Disk* const disk = draft->AddFault(draft->Between(0, draft->duration_us() / 2))->mutable_disk();
    *disk->mutable_target() = draft->Node(node);
    disk->set_lasting(true);
    disk->set_lots(lots);
    disk->set_nth(static_cast<uint32_t>(draft->Between(1, lots)));
    // Errors of the log stop the node, which then passes few other places.
    constexpr std::array kSparingTheLog = {fault::SST, fault::SNAPSHOT, fault::TMP, fault::OTHER};
    if (draft->Chance(500)) continue;
    disk->set_path_class(kSparingTheLog[draft->random()->NextBelow(kSparingTheLog.size())]);
    disk->set_lots(lots / 4);
    disk->set_nth(1 + disk->nth() % disk->lots());
  }
}

void AddUnluckyReads(Draft* draft) {
  const auto opened = std::ranges::find(draft->system().probes, ProbeInfo::Event::kStoreOpened, &ProbeInfo::event);
  if (opened == draft->system().probes.end()) return;
  // Each kind of step gets the same chance, however many of it the plan has.
  const std::array<bool (*)(const Step&), 4> kinds = {
      [](const Step& step) { return step.snapshot().has_restore() || step.schedule().has_restore(); },
      [](const Step& step) { return step.has_split(); }, [](const Step& step) { return step.fault().has_crash(); },
      [](const Step& step) { return step.has_membership() || step.fault().has_partition(); }};
  for (const auto opens_stores : kinds) {
    const std::vector<uint64_t> times_us = draft->TimesOf(opens_stores);
    if (times_us.empty() || draft->Chance(500)) continue;
    fault::Disk* const disk = draft->AddFault(times_us[draft->random()->NextBelow(times_us.size())])->mutable_disk();
    disk->set_operation(fault::Disk::READ);
    disk->set_nth(static_cast<uint32_t>(draft->Between(1, 1U << draft->Between(0, 4))));
    disk->set_heal_after_us(1);
    When* const when = draft->last()->mutable_when();
    when->set_probe(opened->name);
    when->set_at_once(true);
    when->set_nth(static_cast<uint32_t>(draft->Between(1, 2)));
    when->set_times(static_cast<uint32_t>(draft->Between(2, 8)));
    when->set_changes_later(static_cast<uint32_t>(draft->Between(0, 2)));
  }
}

}  // namespace holdfast::plan
