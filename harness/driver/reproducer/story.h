// A story is what a script does: the steps of a plan, or the acts that a run has recorded.
//
// A record has acts that overlap. A story has them one after the other, as one client sends them. The commands that met
// a backup stand right before it, and a script sends them while it holds that backup.
//
// Plain data and pure functions.

#ifndef HARNESS_DRIVER_REPRODUCER_STORY_H_
#define HARNESS_DRIVER_REPRODUCER_STORY_H_

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "harness/driver/driver.pb.h"
#include "harness/plan/plan.pb.h"

namespace holdfast::driver {

struct Scene {
  std::optional<plan::Step> step = {};
  Act act = {};            // if there is no step. Of the marks of a backup only its end is here.
  bool is_during = false;  // The command meets the backup that follows it, if only such commands stand between them.

  bool is_command() const { return act.has_command(); }
  bool is_backup() const { return act.has_mark(); }
};

struct Story {
  uint32_t nodes = 1;
  std::map<std::string, std::string> settings = {};
  std::vector<Scene> scenes = {};
  // As in Script of driver.proto. 0: no backup is held, and its commands come before or after it.
  uint32_t hold = 0;
};

std::vector<Scene> ScenesOf(const plan::Plan& plan);
// Returns all acts of the record.
std::vector<Scene> ScenesOf(const Record& record);

// Returns only the scenes that have led to the last state. A restore becomes the past of its backup, and what that
// restore has undone is left out. If `snapshot` is not 0, the result ends with its backup and its restore.
std::vector<Scene> Lineage(const std::vector<Scene>& scenes, uint32_t snapshot);

}  // namespace holdfast::driver

#endif  // HARNESS_DRIVER_REPRODUCER_STORY_H_
