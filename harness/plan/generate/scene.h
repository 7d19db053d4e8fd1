// A scene is the moment and the tablet of one encounter (encounter_draft.h), with what has to exist by then.
//
// The activity and its disturbances share the scene, so that a delete meets the restore of the same snapshot. What one
// of them needs is put on the timeline when it is first asked for.

#ifndef HARNESS_PLAN_GENERATE_SCENE_H_
#define HARNESS_PLAN_GENERATE_SCENE_H_

#include <cstdint>
#include <optional>

#include "harness/plan/generate/draft.h"

namespace holdfast::plan {

class Scene {
 public:
  // The snapshots and exports of a scene are made within this time before it.
  static constexpr uint64_t kLeadUs = 2'600'000;

  // The draft outlives the scene. REQUIRES: at_us >= kLeadUs.
  Scene(uint64_t at_us, TabletRef tablet, Draft* draft) : at_us_(at_us), tablet_(tablet), draft_(draft) {}

  uint64_t at_us() const { return at_us_; }
  TabletRef tablet() const { return tablet_; }
  Draft* draft() const { return draft_; }

  // Returns a snapshot of the tablet that is older than the scene, or the one that was set.
  const CreatedSnapshot& Snapshot();
  void SetSnapshot(const CreatedSnapshot& snapshot) { snapshot_ = snapshot; }
  // Returns an export of the tablet that is older than the scene.
  const Exported& Export();
  fault::Target AnyReplica();
  // Adds so many operations on the tablet.
  void Work(uint64_t at_us, uint64_t spread_us, uint64_t count, bool writes_only = false);

 private:
  CreatedSnapshot OlderSnapshot(uint64_t age_us);

  uint64_t at_us_;
  TabletRef tablet_;
  Draft* draft_;
  std::optional<CreatedSnapshot> snapshot_;
  std::optional<Exported> exported_;
};

}  // namespace holdfast::plan

#endif  // HARNESS_PLAN_GENERATE_SCENE_H_
