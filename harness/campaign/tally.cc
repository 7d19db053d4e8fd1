#include "harness/campaign/tally.h"

#include <google/protobuf/descriptor.h>

#include <algorithm>
#include <limits>
#include <map>
#include <set>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "harness/campaign/output/backup_verdict.h"
#include "harness/campaign/trial.h"
#include "harness/plan/command_phases.h"
#include "harness/plan/pairs.h"
#include "harness/run/coverage.h"
#include "harness/run/drill/drill_tally.h"
#include "harness/run/recovery/recovery.h"

namespace holdfast::campaign {
namespace {

constexpr int kUnknownReasonsMax = 5;

Tally::Profile* ProfileOf(const std::string& name, Tally* tally) {
  for (Tally::Profile& profile : *tally->mutable_profiles()) {
    if (profile.name() == name) return &profile;
  }
  Tally::Profile* profile = tally->add_profiles();
  profile->set_name(name);
  return profile;
}

template <typename Map>
void AddCounts(const Map& counts, Map* total) {
  for (const auto& [name, count] : counts) (*total)[name] += count;
}

// Adds the fields that a run::Result and a Tally have in common.
template <typename Observed>
void AddObserved(const Observed& from, Tally* total) {
  AddCounters(from.counters(), total->mutable_counters());
  AddCounts(from.probes(), total->mutable_probes());
  AddCounts(from.cells(), total->mutable_cells());
  AddCounts(from.commands(), total->mutable_commands());
  AddCounts(from.refused(), total->mutable_refused());
  AddCounts(from.documented(), total->mutable_documented());
  if (from.has_drill()) run::AddDrillTally(from.drill(), total->mutable_drill());
  for (const auto& [fault, times] : from.recoveries()) run::AddTimes(times, &(*total->mutable_recoveries())[fault]);
  std::set<std::string> not_watched(from.not_watched().begin(), from.not_watched().end());
  not_watched.insert(total->not_watched().begin(), total->not_watched().end());
  *total->mutable_not_watched() = {not_watched.begin(), not_watched.end()};
}

// Calls `visit` with each count's field. By reflection, so that a new count needs no line here.
template <typename Visit>
void ForEachCounter(const Visit& visit) {
  const google::protobuf::Descriptor* descriptor = run::Counters::descriptor();
  for (int i = 0; i < descriptor->field_count(); ++i) visit(run::Counters::GetReflection(), descriptor->field(i));
}

template <typename Map>
uint64_t CountOf(const Map& counts, const std::string& name) {
  const auto found = counts.find(name);
  return found == counts.end() ? 0 : found->second;
}

// campaign.json has 32-bit counts, which JSON can hold as numbers.
uint32_t Small(uint64_t count) {
  return static_cast<uint32_t>(std::min<uint64_t>(count, std::numeric_limits<uint32_t>::max()));
}

uint64_t PlansOf(const Tally::Profile& profile) {
  return profile.passed() + profile.vacuous() + profile.unknown() + profile.failed();
}

void PublishCoverage(const Tally& tally, Coverage* coverage) {
  coverage->clear_cells();
  coverage->clear_probes();
  coverage->clear_probes_never_reached();
  *coverage->mutable_phases() = tally.phases();
  *coverage->mutable_faults() = tally.faults();
  for (const std::string& phase : tally.phases()) {
    for (const std::string& fault : tally.faults()) {
      Coverage::Cell* cell = coverage->add_cells();
      cell->set_phase(phase);
      cell->set_fault(fault);
      cell->set_times(static_cast<double>(CountOf(tally.cells(), absl::StrCat(phase, "/", fault))));
    }
  }
  // A map of protobuf has no order.
  for (const auto& [name, hits] : std::map<std::string, uint64_t>(tally.probes().begin(), tally.probes().end())) {
    if (hits == 0) {
      coverage->add_probes_never_reached(name);
      continue;
    }
    Coverage::Probe* probe = coverage->add_probes();
    probe->set_name(name);
    probe->set_times(static_cast<double>(hits));
  }
  *coverage->mutable_not_watched() = tally.not_watched();
}

void PublishCommands(const Tally& tally, Coverage* coverage) {
  coverage->clear_commands();
  *coverage->mutable_command_phases() = tally.command_phases();
  for (const std::string& name : tally.command_names()) {
    Coverage::Command* const command = coverage->add_commands();
    command->set_name(name);
    for (const std::string& phase : tally.command_phases()) {
      command->add_times(static_cast<double>(CountOf(tally.commands(), plan::PairName(phase, name))));
    }
  }
}

void PublishPairs(const Tally& tally, Coverage* coverage) {
  constexpr int kNamedPairsMax = 200;
  coverage->set_pairs_possible(Small(tally.pairs().size()));
  coverage->set_pairs_met(
      Small(std::ranges::count_if(tally.pairs(), [](const auto& pair) { return pair.second > 0; })));
  coverage->clear_pairs_never_met();
  for (const auto& [name, plans] : plan::PairCounts(tally.pairs().begin(), tally.pairs().end())) {
    if (plans == 0 && coverage->pairs_never_met_size() < kNamedPairsMax) coverage->add_pairs_never_met(name);
  }
}

void PublishRecoveries(const Tally& tally, Campaign* campaign) {
  campaign->clear_recoveries();
  for (const std::string& fault : run::FaultNames()) {
    const auto found = tally.recoveries().find(fault);
    if (found == tally.recoveries().end() || run::CountOf(found->second) == 0) continue;
    Recovery* recovery = campaign->add_recoveries();
    recovery->set_fault(found->first);
    recovery->set_times(Small(run::CountOf(found->second)));
    recovery->set_median_ms(run::QuantileMs(found->second, 0.5));
    recovery->set_p90_ms(run::QuantileMs(found->second, 0.9));
    recovery->set_max_ms(run::QuantileMs(found->second, 1));
  }
}

void PublishProfiles(const Tally& tally, Campaign* campaign) {
  // Causes name their profiles; here it is the other way round.
  campaign->clear_profiles();
  for (const Tally::Profile& counts : tally.profiles()) {
    Profile* profile = campaign->add_profiles();
    profile->set_name(counts.name());
    profile->set_plans(Small(PlansOf(counts)));
    profile->set_passed(Small(counts.passed()));
    profile->set_vacuous(Small(counts.vacuous()));
    profile->set_unknown(Small(counts.unknown()));
    profile->set_failed(Small(counts.failed()));
    profile->set_seconds(static_cast<double>(counts.cpu_us()) / 1e6);
    for (const Cause& cause : campaign->causes()) {
      const auto& names = cause.profiles();
      if (std::find(names.begin(), names.end(), counts.name()) != names.end()) profile->add_causes(cause.id());
    }
  }
}

}  // namespace

void AddCounters(const run::Counters& counters, run::Counters* total) {
  ForEachCounter([&](const auto* reflection, const auto* field) {
    reflection->SetUInt64(total, field, reflection->GetUInt64(*total, field) + reflection->GetUInt64(counters, field));
  });
}

std::vector<Count> CountsOf(const run::Counters& counters) {
  std::vector<Count> counts;
  ForEachCounter([&](const auto* reflection, const auto* field) {
    counts.emplace_back().set_name(absl::StrReplaceAll(field->name(), {{"_", " "}}));
    counts.back().set_times(static_cast<double>(reflection->GetUInt64(counters, field)));
  });
  return counts;
}

void AddReport(const JudgedPlan& judged, const TrialReport& report, Tally* tally) {
  const run::Result& result = report.result();
  AddObserved(result, tally);
  for (const std::string& name : result.pairs()) {
    if (const auto pair = tally->mutable_pairs()->find(name); pair != tally->mutable_pairs()->end()) ++pair->second;
  }
  // The counters of a run have only those restores that came to their end.
  if (!result.has_drill() && !result.violations().empty() && result.violations(0).checker() == "restore") {
    tally->mutable_counters()->set_restores_chaos(tally->counters().restores_chaos() + 1);
  }
  for (const std::string& judge : result.silent_judges()) ++(*tally->mutable_silent_judges())[judge];
  if (judged.self_checked) tally->set_self_checked(tally->self_checked() + 1);
  tally->set_samples(tally->samples() + report.samples());
  tally->set_rocksdb_samples(tally->rocksdb_samples() + report.rocksdb_samples());
  Tally::Profile* profile = ProfileOf(judged.profile, tally);
  profile->set_cpu_us(profile->cpu_us() + report.cpu_us());
  if (IsFailure(result)) {
    profile->set_failed(profile->failed() + 1);
  } else if (result.verdict() == run::Result::PASS) {
    profile->set_passed(profile->passed() + 1);
  } else if (result.verdict() == run::Result::VACUOUS) {
    profile->set_vacuous(profile->vacuous() + 1);
  } else {
    profile->set_unknown(profile->unknown() + 1);
    if (tally->unknown_reasons_size() < kUnknownReasonsMax) {
      tally->add_unknown_reasons(absl::StrCat("plan ", judged.number, " of profile ", judged.profile, ": ",
                                              result.notes().empty() ? "no reason given" : result.notes(0)));
    }
  }
}

void SetSystem(const plan::Capabilities& system, Tally* tally) {
  tally->clear_phases();
  tally->clear_faults();
  for (const run::Phase phase : run::PhasesOf(system)) tally->add_phases(std::string(run::PhaseName(phase)));
  for (const std::string& fault : run::FaultNamesOf(system)) tally->add_faults(fault);
  // Real servers report their probes too late to tell what a fault has met.
  if (system.deterministic) {
    for (const plan::Pair& pair : plan::PairsOf(system)) (*tally->mutable_pairs())[pair.Name()] += 0;
  }
  if (system.can(plan::Ability::kDrills)) return;
  const std::vector<std::string> names = plan::CommandNames(system);
  const std::vector<std::string> phases = plan::CommandPhases(system);
  *tally->mutable_command_names() = {names.begin(), names.end()};
  *tally->mutable_command_phases() = {phases.begin(), phases.end()};
}

void AddTally(const Tally& tally, Tally* total) {
  if (total->phases().empty()) *total->mutable_phases() = tally.phases();
  if (total->faults().empty()) *total->mutable_faults() = tally.faults();
  if (total->command_names().empty()) *total->mutable_command_names() = tally.command_names();
  if (total->command_phases().empty()) *total->mutable_command_phases() = tally.command_phases();
  AddObserved(tally, total);
  if (tally.has_list()) {
    const bool is_whole = tally.list().is_whole() && (!total->has_list() || total->list().is_whole());
    FaultList* const list = total->mutable_list();
    list->set_entries(list->entries() + tally.list().entries());
    list->set_done(list->done() + tally.list().done());
    list->set_not_struck(list->not_struck() + tally.list().not_struck());
    list->set_not_judged(list->not_judged() + tally.list().not_judged());
    list->set_is_whole(is_whole);
  }
  AddCounts(tally.pairs(), total->mutable_pairs());
  AddCounts(tally.silent_judges(), total->mutable_silent_judges());
  for (const Tally::Profile& from : tally.profiles()) {
    Tally::Profile* to = ProfileOf(from.name(), total);
    to->set_passed(to->passed() + from.passed());
    to->set_vacuous(to->vacuous() + from.vacuous());
    to->set_unknown(to->unknown() + from.unknown());
    to->set_failed(to->failed() + from.failed());
    to->set_cpu_us(to->cpu_us() + from.cpu_us());
  }
  total->set_self_checked(total->self_checked() + tally.self_checked());
  total->set_run_ms(total->run_ms() + tally.run_ms());
  total->set_samples(total->samples() + tally.samples());
  total->set_rocksdb_samples(total->rocksdb_samples() + tally.rocksdb_samples());
  for (const std::string& reason : tally.unknown_reasons()) {
    if (total->unknown_reasons_size() < kUnknownReasonsMax) total->add_unknown_reasons(reason);
  }
}

std::vector<std::string> MissedFloors(const plan::ProfileSet& profiles, const plan::Capabilities& system,
                                      const Tally& tally) {
  std::vector<std::string> missed;
  if (tally.counters().plans() < profiles.floor_plans()) return missed;
  for (const std::string& cell : profiles.floors()) {
    if (CountOf(tally.cells(), cell) == 0) missed.push_back(cell);
  }
  for (const plan::ProbeInfo& probe : system.probes) {
    using enum plan::Activity;
    const bool is_special = probe.activity == kChangeGroup || probe.activity == kSplit || probe.activity == kSchedule;
    const bool is_wanted = profiles.every_probe() && (profiles.changes_groups() || !is_special);
    if (is_wanted && CountOf(tally.probes(), probe.name) == 0) missed.push_back(probe.name);
  }
  return missed;
}

void PublishTally(const Tally& tally, Campaign* campaign) {
  campaign->set_plans(Small(tally.counters().plans()));
  campaign->set_seconds(static_cast<double>(tally.run_ms()) / 1e3);
  campaign->set_seconds_simulated(static_cast<double>(tally.counters().simulated_us()) / 1e6);
  campaign->set_plans_per_second(tally.run_ms() == 0 ? 0 : campaign->plans() / campaign->seconds());
  const std::vector<Count> counts = CountsOf(tally.counters());
  *campaign->mutable_counts() = {counts.begin(), counts.end()};
  Count* self_checked = campaign->add_counts();
  self_checked->set_name("plans run twice for the self-check");
  self_checked->set_times(static_cast<double>(tally.self_checked()));
  PublishCoverage(tally, campaign->mutable_coverage());
  PublishCommands(tally, campaign->mutable_coverage());
  PublishPairs(tally, campaign->mutable_coverage());
  PublishRecoveries(tally, campaign);
  if (tally.has_drill()) *campaign->mutable_backups() = BackupsOf(tally.drill());
  if (tally.has_drill() && tally.has_list()) *campaign->mutable_backups()->mutable_list() = tally.list();
  PublishProfiles(tally, campaign);
}

}  // namespace holdfast::campaign
