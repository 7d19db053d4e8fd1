// Makes a story as short as it can be while its script still shows the defect.
//
// Each try starts servers, so the reductions that remove most come first: commands that fail, all spaces but one,
// nodes, crashes, steps of an operator, earlier backups, and whole kinds of commands. Then come runs of scenes that get
// shorter down to single ones (delta debugging), the hold of backups, settings, and sizes. Commands fail anew when
// those that they need are gone, so failing ones are removed again and again.
//
// A function of the story and of the answers of `shows`.

#ifndef HARNESS_DRIVER_REPRODUCER_REDUCE_STORY_H_
#define HARNESS_DRIVER_REPRODUCER_REDUCE_STORY_H_

#include <functional>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "harness/driver/reproducer/story.h"

namespace holdfast::driver {

// Returns the position of the first of the stories that shows the defect, or nullopt if none does or the time is over.
// The stories are made on demand, since most are never tried.
using FirstThatShows = std::function<std::optional<size_t>(size_t count, const std::function<Story(size_t)>& story)>;

struct Beginning {
  Story whole;                  // with all scenes of the record
  uint32_t snapshot = 0;        // as in Record
  uint32_t holds = 0;           // how many the driver has
  std::set<std::string> words;  // of the violation; they tell which space is the likely one
};
// Returns the simplest story of the record that shows the defect, if any does.
std::optional<Story> FindStory(const Beginning& beginning, const FirstThatShows& shows);

// Returns which commands fail in the script of the story, by their positions among its commands.
using FailingCommands = std::function<std::set<size_t>(const Story& story)>;

// `failing` may be empty. REQUIRES: the story shows the defect.
Story ReduceStory(Story story, const FirstThatShows& shows, const FailingCommands& failing = nullptr);

}  // namespace holdfast::driver

#endif  // HARNESS_DRIVER_REPRODUCER_REDUCE_STORY_H_
