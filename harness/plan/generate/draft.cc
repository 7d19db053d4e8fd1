#include "harness/plan/generate/draft.h"

#include <algorithm>
#include <numeric>
#include <utility>

#include "harness/plan/generate/fit_profile.h"
#include "harness/plan/generate/round_draft.h"
#include "harness/plan/generate/split_draft.h"
#include "sut/base/check.h"

namespace holdfast::plan {
namespace {

template <typename Weighted>
const Weighted& PickWeighted(const std::vector<Weighted>& choices, sut::Prng* random) {
  uint64_t total = 0;
  for (const Weighted& choice : choices) total += choice.weight;
  SUT_CHECK(total > 0, "a profile without choices");
  uint64_t draw = random->NextBelow(total);
  for (const Weighted& choice : choices) {
    if (draw < choice.weight) return choice;
    draw -= choice.weight;
  }
  return choices.back();
}

Swarm DrawSwarm(const Profile& profile, sut::Prng* random) {
  Swarm swarm;
  for (int i = 0; i < kKindCount; ++i) {
    const auto kind = static_cast<Kind>(i);
    const bool of_disk = kind == Kind::kDiskError || kind == Kind::kDiskLatency || kind == Kind::kDiskDamage;
    // No draw for what the profile does not have, so that its plans stay what they were.
    if (of_disk && profile.disk_permille == 0) continue;
    const bool of_clock = kind == Kind::kClock;
    if (of_clock && profile.clock_permille == 0) continue;
    swarm.Set(kind, random->NextBelow(1000) >= profile.off_permille[i]);
  }
  if (random->NextBelow(1000) < profile.quiet_permille) {
    for (const Kind kind :
         {Kind::kProcessDeath, Kind::kPowerLoss, Kind::kCrashAll, Kind::kPartition, Kind::kOneWay, Kind::kWeather,
          Kind::kTrigger, Kind::kPause, Kind::kSlowLink, Kind::kShapedPartition, Kind::kRestartLoop, Kind::kDiskError,
          Kind::kDiskLatency, Kind::kDiskDamage, Kind::kClock}) {
      swarm.Set(kind, false);
    }
  }
  return swarm;
}

Plan DrawHeader(uint64_t seed, const Profile& profile, sut::Prng* random) {
  Plan plan;
  plan.set_format_version(1);
  plan.set_seed(seed);
  const auto& shape = PickWeighted(profile.shapes, random);
  plan.mutable_shape()->set_nodes(shape.nodes);
  plan.mutable_shape()->set_replication_factor(shape.replication_factor);
  if (shape.masters != 0) plan.mutable_shape()->set_masters(shape.masters);
  plan.mutable_shape()->set_tables(PickWeighted(profile.tables, random).count);
  plan.mutable_shape()->set_tablets_per_table(PickWeighted(profile.tablets, random).count);
  plan.set_clients(static_cast<uint32_t>(Draw(profile.clients, random)));
  // No draw for what the profile does not have.
  if (profile.uneven_permille > 0 && random->NextBelow(1000) < profile.uneven_permille) {
    plan.mutable_shape()->set_uneven_tables(true);
  }
  if (sut::Mix({seed, 0x73706c69}) % 1000 < profile.split_permille) MakeSplittable(random, plan.mutable_shape());
  return plan;
}

constexpr uint64_t kWhenDeadlineUs = 8'000'000;
// How long an election takes if the system does not say.
constexpr uint64_t kUnknownElectionMs = 1'000;

// A time-out or interval from microseconds to seconds: every order of magnitude alike.
uint64_t PickOne(std::initializer_list<uint64_t> values, sut::Prng* random) {
  return values.begin()[random->NextBelow(values.size())];
}

}  // namespace

Draft::Draft(uint64_t seed, const Profile& profile, const Capabilities& system)
    : profile_(profile),
      system_(system),
      random_(sut::Mix({seed, 0x706c616e})),
      plan_(DrawHeader(seed, profile, &random_)),
      swarm_(DrawSwarm(profile, &random_)),
      duration_us_(Draw(profile.duration_us, &random_)),
      clients_(this),
      snapshots_(this),
      schedules_(this),
      tables_(this),
      faults_(this),
      disks_(this) {
  // A restore of several nodes takes three times as long, and most of that time goes into copies for the replicas.
  if (HasRounds(*this) && std::ranges::count(system.cluster_sizes, 1) > 0 && SideDraw(0x6f6e65) % 4 != 0) {
    plan_.mutable_shape()->set_nodes(1);
    plan_.mutable_shape()->set_replication_factor(1);
  }
  DrawOptions();
  KeepKnownOptions(system, plan_.mutable_options());
  DrawSettings();
  if (swarm_.has(Kind::kRoughWorld)) DrawWorld();
}

void Draft::DrawOptions() {
  Options* options = plan_.mutable_options();
  const auto extreme = [this] { return Chance(profile_.extreme_permille); };
  const auto pick = [this](std::initializer_list<uint64_t> values) { return PickOne(values, &random_); };
  if (extreme()) options->set_tick_us(pick({20'000, 30'000, 100'000}));
  if (extreme()) options->set_election_ticks(static_cast<uint32_t>(pick({9, 12, 20})));
  if (extreme()) options->set_entries_per_append_max(static_cast<uint32_t>(pick({1, 2, 4})));
  if (extreme()) options->set_appends_in_flight_max(static_cast<uint32_t>(pick({1, 2})));
  if (Chance(2 * profile_.extreme_permille)) options->set_log_retention_entries(pick({1, 1, 2, 4, 16}));
  if (Chance(2 * profile_.extreme_permille)) options->set_flush_after_entries(pick({1, 8, 12, 24}));
  if (extreme()) options->set_compact_after_files(pick({2, 3, 4}));
  if (extreme()) options->set_scan_page_rows(static_cast<uint32_t>(pick({1, 1, 2, 5})));
  // An install ships tens of kilobytes; smaller chunks would be thousands of messages.
  const uint64_t chunk_min = swarm_.has(Kind::kLargeValue) ? 1024 : 128;
  if (extreme()) options->set_install_chunk_bytes(std::max(chunk_min, pick({128, 256, 512, 1024, 4096})));
  if (extreme()) options->set_reconcile_interval_us(pick({10'000, 50'000, 500'000, 1'000'000}));
  if (extreme()) options->set_tablet_call_timeout_us(pick({10'000, 15'000, 30'000, 100'000, 4'000'000}));
  if (extreme()) options->set_snapshot_timeout_us(pick({100'000, 200'000, 500'000, 2'000'000}));
  if (extreme()) options->set_attempt_timeout_us(pick({15'000, 30'000, 60'000, 200'000, 3'000'000}));
}

void Draft::DrawSettings() {
  // No draw for what the profile does not have, here and below.
  if (profile_.setting_permille == 0) return;
  for (const ServerSetting& setting : system_.settings) {
    if (setting.values.size() < 2 || !Chance(profile_.setting_permille)) continue;
    Setting* drawn = plan_.add_settings();
    drawn->set_name(setting.name);
    drawn->set_value(setting.values[Between(1, setting.values.size() - 1)]);
  }
}

void Draft::DrawWorld() {
  World* world = plan_.mutable_world();
  const auto pick = [this](std::initializer_list<uint64_t> values) { return PickOne(values, &random_); };
  if (Chance(350)) world->set_message_delay_us(pick({100, 2'000, 5'000, 15'000}));
  if (Chance(350)) world->set_loss_permille(static_cast<uint32_t>(pick({2, 10, 40})));
  if (Chance(350)) world->set_duplicate_permille(static_cast<uint32_t>(pick({5, 50, 200})));
  if (Chance(350)) world->set_straggler_us(pick({500'000, 2'000'000, 6'000'000}));
  if (Chance(350)) world->set_reorder_permille(static_cast<uint32_t>(pick({5, 50, 200})));
  if (Chance(350)) world->set_sync_us(pick({50, 5'000, 20'000}));
  if (Chance(350)) world->set_job_us(pick({100, 20'000, 100'000, 300'000}));
}

TabletRef Draft::AnyTablet() {
  return {.table = static_cast<uint32_t>(random_.NextBelow(shape().tables())),
          .tablet = static_cast<uint32_t>(random_.NextBelow(shape().tablets_per_table()))};
}

Step* Draft::Add(uint64_t at_us) { return AddAside(at_us, random_.Next()); }

Step* Draft::AddAside(uint64_t at_us, uint64_t salt) {
  Event& event = events_.emplace_back();
  event.at_us = at_us;
  event.step.set_salt(salt >> 32);  // short, since people read plans
  return &event.step;
}

void Draft::Maintain(uint64_t at_us) {
  if (!swarm_.has(Kind::kMaintenance)) return;
  const TabletRef tablet = AnyTablet();
  Maintenance* maintenance = Add(at_us)->mutable_maintenance();
  maintenance->set_kind(Chance(500) ? Maintenance::FLUSH : Maintenance::COMPACT);
  *maintenance->mutable_target() = Chance(500) ? Leader(tablet) : Follower(tablet);
}

void Draft::Flush(uint64_t at_us, const fault::Target& replica) {
  if (!swarm_.has(Kind::kMaintenance)) return;
  Maintenance* maintenance = Add(at_us)->mutable_maintenance();
  maintenance->set_kind(Maintenance::FLUSH);
  *maintenance->mutable_target() = replica;
}

void Draft::MoveLeader(uint64_t at_us, bool master) {
  if (!swarm_.has(Kind::kLeaderMove) || shape().replication_factor() == 1) return;
  if (master && shape().masters() == 1) return;
  LeaderMove* move = Add(at_us)->mutable_move();
  const TabletRef tablet = AnyTablet();
  move->set_master(master);
  if (!master) {
    move->set_table(tablet.table);
    move->set_tablet(tablet.tablet);
  }
  move->set_ordinal(static_cast<uint32_t>(random_.NextBelow(shape().replication_factor() - 1)));
}

void Draft::Inspect(uint64_t at_us) {
  if (swarm_.has(Kind::kInspect)) Add(at_us)->mutable_inspect();
}

uint64_t Draft::election_us() const {
  const uint64_t tick_us = system_.TuningOr("tick_us", plan_.options().tick_us(), kMillisecond);
  return tick_us * system_.TuningOr("election_ticks", plan_.options().election_ticks(), kUnknownElectionMs);
}

fault::Target Draft::Node(uint32_t node) const {
  fault::Target target;
  target.set_node(node);
  return target;
}

fault::Target Draft::Leader(TabletRef tablet) const {
  fault::Target target;
  target.set_role(fault::Target::LEADER);
  target.set_table(tablet.table);
  target.set_tablet(tablet.tablet);
  return target;
}

fault::Target Draft::Follower(TabletRef tablet) {
  fault::Target target = Leader(tablet);
  if (shape().replication_factor() == 1) return target;
  target.set_role(fault::Target::FOLLOWER);
  target.set_ordinal(static_cast<uint32_t>(random_.NextBelow(shape().replication_factor() - 1)));
  return target;
}

fault::Target Draft::MasterLeader() const {
  fault::Target target;
  target.set_role(fault::Target::MASTER_LEADER);
  return target;
}

fault::Target Draft::AnyTarget() {
  const uint64_t kind = random_.NextBelow(10);
  if (kind < 3) return AnyNode();
  if (kind < 6) return Leader(AnyTablet());
  if (kind < 8) return Follower(AnyTablet());
  return MasterLeader();
}

fault::Fault* Draft::AddFault(uint64_t at_us) {
  ++counts_.faults;
  return Add(at_us)->mutable_fault();
}

Step* Draft::AddWhen(uint64_t at_us, ProbeNames probes) {
  Step* step = Add(at_us);
  When* when = step->mutable_when();
  when->set_probe(std::string(probes.begin()[random_.NextBelow(probes.size())]));
  when->set_deadline_us(kWhenDeadlineUs);
  // The first hit mostly; later ones meet the other tablets of the node, or the other nodes.
  if (!Chance(600)) when->set_nth(static_cast<uint32_t>(Between(2, 6)));
  if (Chance(350)) *when->mutable_target() = Chance(500) ? Leader(AnyTablet()) : Follower(AnyTablet());
  return step;
}

std::vector<const Step*> Draft::steps() const {
  std::vector<const Step*> steps;
  for (const Event& event : events_) steps.push_back(&event.step);
  return steps;
}

std::vector<uint64_t> Draft::TimesOf(const std::function<bool(const Step&)>& matches) const {
  std::vector<uint64_t> times_us;
  for (const Event& event : events_) {
    if (matches(event.step)) times_us.push_back(event.at_us);
  }
  return times_us;
}

uint64_t Draft::NearAny(const std::function<bool(const Step&)>& matches) {
  const std::vector<uint64_t> times_us = TimesOf(matches);
  if (times_us.empty()) return Between(0, duration_us_);
  const uint64_t at_us = times_us[random_.NextBelow(times_us.size())];
  const uint64_t reach_us = (Chance(500) ? 30 : 400) * kMillisecond;
  return Between(at_us - std::min(at_us, reach_us), at_us + reach_us);
}

Plan Draft::Finish() {
  KeepKnownOptions(system_, plan_.mutable_options());  // themes have set some as well
  std::vector<size_t> order(events_.size());
  std::iota(order.begin(), order.end(), 0);
  // Stable: what a theme put in first at one moment comes first, a `when` before what it waits for.
  std::stable_sort(order.begin(), order.end(),
                   [this](size_t a, size_t b) { return events_[a].at_us < events_[b].at_us; });
  uint64_t before_us = 0;
  plan_.mutable_steps()->Reserve(static_cast<int>(events_.size()));
  for (const size_t i : order) {
    Event& event = events_[i];
    event.step.set_gap_us(event.at_us - before_us);
    before_us = event.at_us;
    *plan_.add_steps() = std::move(event.step);
  }
  return std::move(plan_);
}

}  // namespace holdfast::plan
