#include "harness/driver/reproducer/story.h"

#include <algorithm>

namespace holdfast::driver {

std::vector<Scene> ScenesOf(const plan::Plan& plan) {
  std::vector<Scene> scenes;
  for (const plan::Step& step : plan.steps()) scenes.push_back({.step = step});
  return scenes;
}

std::vector<Scene> ScenesOf(const Record& record) {
  std::vector<Scene> scenes;
  std::map<uint32_t, size_t> begins;  // by snapshot: the first scene that can have met it
  size_t settled = 0;                 // The scenes before it keep their places.
  for (const Act& act : record.acts()) {
    if (act.mark() == Act::backup_begins) {
      begins[act.snapshot()] = scenes.size();
      continue;
    }
    if (act.has_mark() && begins.contains(act.snapshot())) {
      const auto first = scenes.begin() + static_cast<ptrdiff_t>(std::max(settled, begins[act.snapshot()]));
      const auto met =
          std::stable_partition(first, scenes.end(), [](const Scene& scene) { return !scene.is_command(); });
      std::for_each(met, scenes.end(), [](Scene& scene) { scene.is_during = true; });
    }
    scenes.push_back({.act = act});
    if (act.has_mark() || act.has_restore()) settled = scenes.size();
  }
  return scenes;
}

std::vector<Scene> Lineage(const std::vector<Scene>& scenes, uint32_t snapshot) {
  std::vector<Scene> past;
  std::map<uint32_t, std::vector<Scene>> pasts;  // by snapshot
  for (const Scene& scene : scenes) {
    if (scene.act.has_restore()) {
      past = pasts[scene.act.restore()];
      continue;
    }
    past.push_back(scene);
    if (scene.is_backup()) pasts[scene.act.snapshot()] = past;
  }
  if (snapshot == 0) return past;
  past = pasts[snapshot];
  past.emplace_back().act.set_restore(snapshot);
  return past;
}

}  // namespace holdfast::driver
