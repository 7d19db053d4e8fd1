// A plan in the making: a timeline on which themes put operations and faults at moments of their choice.
//
// The steps of a plan follow one another by gaps; themes overlap. So a draft keeps absolute times and turns them into
// gaps at the end. What can be put in stands in parts of its own: clients(), snapshots(), schedules(), tables(),
// faults() and disks(). Everything that is put in counts towards the plan's sizes. A kind that the plan's swarm has
// switched off is left out or replaced by a similar one there, so that themes need not ask.

#ifndef HARNESS_PLAN_GENERATE_DRAFT_H_
#define HARNESS_PLAN_GENERATE_DRAFT_H_

#include <cstdint>
#include <deque>
#include <functional>
#include <vector>

#include "harness/plan/capabilities.h"
#include "harness/plan/generate/client_draft.h"
#include "harness/plan/generate/disk_draft.h"
#include "harness/plan/generate/draft_terms.h"
#include "harness/plan/generate/fault_draft.h"
#include "harness/plan/generate/profile.h"
#include "harness/plan/generate/schedule_draft.h"
#include "harness/plan/generate/snapshot_draft.h"
#include "harness/plan/generate/table_draft.h"
#include "harness/plan/plan.pb.h"
#include "sut/base/prng.h"

namespace holdfast::plan {

class Draft {
 public:
  // How many of each kind stand on the timeline.
  struct Counts {
    uint64_t client_operations = 0;
    uint64_t snapshots = 0;
    uint64_t restores = 0;
    uint64_t drops = 0;
    uint64_t faults = 0;
    uint64_t exports = 0;
    uint64_t imports = 0;
    uint64_t group_changes = 0;
    uint64_t disk_losses = 0;  // They count as changes of groups, too.
    uint64_t leases = 0;
    uint64_t splits = 0;
  };

  // Draws shape, options, world, swarm and keys. REQUIRES: the profile fits the system (fit_profile.h); both outlive
  // the draft.
  Draft(uint64_t seed, const Profile& profile, const Capabilities& system);
  Draft(const Draft&) = delete;
  Draft& operator=(const Draft&) = delete;

  // --- The parts that put steps in.
  ClientDraft& clients() { return clients_; }
  SnapshotDraft& snapshots() { return snapshots_; }
  ScheduleDraft& schedules() { return schedules_; }
  TableDraft& tables() { return tables_; }
  FaultDraft& faults() { return faults_; }
  DiskDraft& disks() { return disks_; }
  void MoveLeader(uint64_t at_us, bool master);
  void Maintain(uint64_t at_us);
  void Flush(uint64_t at_us, const fault::Target& replica);
  void Inspect(uint64_t at_us);

  // --- Random choices.
  sut::Prng* random() { return &random_; }
  // Both ends included.
  uint64_t Between(uint64_t min, uint64_t max) { return Draw({min, max}, &random_); }
  uint64_t BetweenMs(uint64_t min, uint64_t max) { return Between(min * kMillisecond, max * kMillisecond); }
  bool Chance(uint32_t permille) { return random_.NextBelow(1000) < permille; }
  TabletRef AnyTablet();

  // --- Targets. Where the shape has no followers, the leader stands in.
  fault::Target Node(uint32_t node) const;
  fault::Target AnyNode() { return Node(1 + static_cast<uint32_t>(random_.NextBelow(shape().nodes()))); }
  fault::Target Leader(TabletRef tablet) const;
  fault::Target Follower(TabletRef tablet);
  fault::Target MasterLeader() const;
  fault::Target AnyTarget();

  // --- What was drawn at the beginning.
  const Profile& profile() const { return profile_; }
  const Capabilities& system() const { return system_; }
  const Swarm& swarm() const { return swarm_; }
  const Shape& shape() const { return plan_.shape(); }
  uint64_t seed() const { return plan_.seed(); }
  // Returns a random number that no other choice depends on, so that plans without what it is for stay what they were.
  uint64_t SideDraw(uint64_t what, uint64_t number = 0) const { return sut::Mix({seed(), what, number}); }
  bool keeps_history() const { return SideDraw(0x68697374) % 1000 < profile_.history_permille; }
  uint32_t client_count() const { return plan_.clients(); }
  uint64_t duration_us() const { return duration_us_; }
  Options* options() { return plan_.mutable_options(); }
  World* world() { return plan_.mutable_world(); }
  // Returns how long a follower waits at least before it stands for election.
  uint64_t election_us() const;

  // --- For the parts: the timeline.
  const Counts& counts() const { return counts_; }
  Counts* mutable_counts() { return &counts_; }
  // Steps stay where they are until Finish.
  Step* Add(uint64_t at_us);
  // Returns the step that was added last.
  Step* last() { return &events_.back().step; }
  std::vector<const Step*> steps() const;
  // Returns when the steps are due that match, in the order in which they were added.
  std::vector<uint64_t> TimesOf(const std::function<bool(const Step&)>& matches) const;
  // Returns a time shortly before or after one of them, or any time if there is none.
  uint64_t NearAny(const std::function<bool(const Step&)>& matches);
  // Adds a step whose salt comes from SideDraw.
  Step* AddAside(uint64_t at_us, uint64_t salt);
  // The step waits for one of the probes.
  Step* AddWhen(uint64_t at_us, ProbeNames probes);
  fault::Fault* AddFault(uint64_t at_us);

  // REQUIRES: called once, last.
  Plan Finish();

 private:
  struct Event {
    uint64_t at_us;
    Step step;
  };

  void DrawOptions();
  void DrawSettings();
  void DrawWorld();

  const Profile& profile_;
  const Capabilities& system_;
  sut::Prng random_;
  Plan plan_;
  Swarm swarm_;
  uint64_t duration_us_;
  Counts counts_;
  std::deque<Event> events_;

  ClientDraft clients_;
  SnapshotDraft snapshots_;
  ScheduleDraft schedules_;
  TableDraft tables_;
  FaultDraft faults_;
  DiskDraft disks_;
};

}  // namespace holdfast::plan

#endif  // HARNESS_PLAN_GENERATE_DRAFT_H_
