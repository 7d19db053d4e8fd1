#include "harness/plan/generate/follow_up.h"

#include <algorithm>
#include <map>
#include <utility>
#include <vector>

#include "harness/plan/shrink/repair.h"
#include "sut/base/prng.h"

namespace holdfast::plan {
namespace {

class Sequel {
 public:
  Sequel(Plan base, const Spot& spot, uint64_t seed)
      : plan_(std::move(base)), spot_(spot), random_(seed), now_us_(spot.plan_us) {
    const uint32_t tablets = plan_.shape().tablets_per_table();
    const uint32_t object = spot.object.value_or(Below(tablets * plan_.shape().tables()));
    replica_.set_table(object / tablets);
    replica_.set_tablet(object % tablets);
    const uint64_t end_us = now_us_ + Below(4'000'000);
    uint64_t at_us = 0;
    for (Step& step : std::exchange(*plan_.mutable_steps(), {})) {
      at_us += step.gap_us();
      if (at_us > end_us) break;
      const uint32_t made = std::max(step.snapshot().create().snapshot(), step.table().import_snapshot().snapshot());
      if (made != 0 && at_us <= now_us_) snapshots_.push_back(made);
      last_number_ = std::max(
          {last_number_, made, step.snapshot().restore().restoration(), step.schedule().restore().restoration()});
      steps_.emplace(at_us, std::move(step));
    }
  }

  Plan Make() && {
    for (uint32_t left = 1 + Below(3); left > 0; --left) {
      // Phases last from microseconds to seconds.
      now_us_ += 1 + Below(2'000'000U >> Below(14));
      if (random_.OneIn(3)) Add()->mutable_inspect();
      random_.OneIn(3) ? AddRequest() : AddFault();
    }
    for (const uint32_t pause_us_max : {50'000, 600'000, 2'000'000}) {
      now_us_ += Below(pause_us_max);
      ClientOperation* const read = Add()->mutable_client();
      read->set_client(Below(plan_.clients()));
      read->set_table(replica_.table());
      read->mutable_scan()->set_tablet(replica_.tablet());
    }
    uint64_t last_us = 0;
    for (auto& [at_us, step] : steps_) {
      step.set_gap_us(at_us - std::exchange(last_us, at_us));
      *plan_.add_steps() = std::move(step);
    }
    return std::move(plan_);
  }

 private:
  uint32_t Below(uint32_t limit) { return static_cast<uint32_t>(random_.NextBelow(limit)); }

  Step* Add() {
    Step& step = steps_.emplace(now_us_, Step())->second;
    step.set_salt(random_.Next() >> 32);
    return &step;
  }

  // What the replica has got wrong counts when it starts again, or when it has to stand in for its leader.
  void AddFault() {
    fault::Target target;
    target.set_node(spot_.node);
    if (random_.OneIn(3)) {
      target = spot_.object ? replica_ : fault::Target();
      target.set_role(spot_.object ? fault::Target::LEADER : fault::Target::MASTER_LEADER);
    }
    const auto kind = random_.OneIn(3) ? fault::Crash::PROCESS_DEATH : fault::Crash::POWER_LOSS;
    const uint64_t lasting_us = 20'000 + Below(1'500'000);
    fault::Fault* const fault = Add()->mutable_fault();
    if (random_.OneIn(4)) {
      *fault->mutable_partition()->add_side() = target;
      fault->mutable_partition()->set_heal_after_us(2 * lasting_us);
    } else if (random_.OneIn(4)) {
      fault->mutable_crash_all()->set_kind(kind);
      fault->mutable_crash_all()->set_restart_after_us(lasting_us);
    } else {
      *fault->mutable_crash()->mutable_target() = target;
      fault->mutable_crash()->set_kind(kind);
      fault->mutable_crash()->set_restart_after_us(lasting_us);
    }
  }

  void AddRequest() {
    if (random_.OneIn(3)) {
      LeaderMove* const move = Add()->mutable_move();
      move->set_master(!spot_.object);
      move->set_table(spot_.object ? replica_.table() : 0);
      move->set_tablet(spot_.object ? replica_.tablet() : 0);
      return move->set_ordinal(Below(4));
    }
    SnapshotOperation* const operation = Add()->mutable_snapshot();
    operation->set_client(Below(plan_.clients()));
    if (snapshots_.empty() || random_.OneIn(3)) {
      operation->mutable_create()->add_tables(replica_.table());
      return operation->mutable_create()->set_snapshot(snapshots_.emplace_back(++last_number_));
    }
    const uint32_t snapshot = random_.OneIn(2) ? snapshots_.back() : snapshots_[random_.NextBelow(snapshots_.size())];
    if (random_.OneIn(3)) return operation->mutable_delete_()->set_snapshot(snapshot);
    operation->mutable_restore()->set_snapshot(snapshot);
    operation->mutable_restore()->set_restoration(++last_number_);
  }

  Plan plan_;  // without its steps
  const Spot spot_;
  sut::Prng random_;
  uint64_t now_us_;
  fault::Target replica_;  // without a role
  std::multimap<uint64_t, Step> steps_;
  std::vector<uint32_t> snapshots_;  // that were asked for by now
  uint32_t last_number_ = 0;         // of a snapshot or a restoration
};

}  // namespace

Plan FollowUp(const Plan& base, const Spot& spot, uint64_t seed, const Capabilities& system) {
  Plan plan = Sequel(base, spot, seed).Make();
  Repair(system, &plan);
  return plan;
}

}  // namespace holdfast::plan
