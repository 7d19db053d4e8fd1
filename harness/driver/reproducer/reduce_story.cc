#include "harness/driver/reproducer/reduce_story.h"

#include <algorithm>
#include <deque>
#include <map>
#include <utility>

#include "harness/driver/reproducer/script_verdict.h"
#include "re2/re2.h"

namespace holdfast::driver {
namespace {

using Change = std::function<void(Story*)>;

Change Without(const std::function<bool(const Scene&)>& is_left_out) {
  return [is_left_out](Story* story) { std::erase_if(story->scenes, is_left_out); };
}

Change OnlySpace(uint32_t space) {
  return Without([space](const Scene& scene) { return scene.is_command() && scene.act.space() != space; });
}

void OnlyLastBackup(Story* story) {
  uint32_t last = 0;
  for (const Scene& scene : story->scenes) last = scene.act.has_restore() ? scene.act.restore() : last;
  bool is_held = false;
  for (auto scene = story->scenes.rbegin(); scene != story->scenes.rend(); ++scene) {
    if (!scene->is_command()) is_held = scene->is_backup() && scene->act.snapshot() == last;
    scene->is_during = scene->is_during && is_held;
  }
  std::erase_if(story->scenes, [last](const Scene& scene) {
    return (scene.is_backup() && scene.act.snapshot() != last) ||
           (scene.act.has_restore() && scene.act.restore() != last);
  });
}

// Splits the commands that meet a backup into four quarters, and holds it only for those in [from, to). Earlier
// commands are sent before the backup, and later ones are left out.
Story WithQuartersHeld(Story story, int from, int to) {
  const ptrdiff_t held = std::ranges::count_if(story.scenes, &Scene::is_during);
  ptrdiff_t position = 0;
  for (Scene& scene : std::exchange(story.scenes, {})) {
    const ptrdiff_t quarter = scene.is_during ? 4 * position++ / held : 0;
    scene.is_during = scene.is_during && quarter >= from;
    if (quarter < to) story.scenes.push_back(std::move(scene));
  }
  return story;
}

// Returns the space in which most commands have one of the words that no other space has.
std::optional<uint32_t> LikelySpace(const Story& story, const std::set<std::string>& words) {
  std::map<std::string, std::set<uint32_t>> spaces;  // by word
  for (const Scene& scene : story.scenes) {
    for (const std::string& word : WordsIn(scene.act.command().client() + " " + scene.act.command().text())) {
      if (words.contains(word)) spaces[word].insert(scene.act.space());
    }
  }
  // A name of the space is in many of its commands, and a value that fits by chance is in few.
  std::map<uint32_t, size_t> votes;
  for (const Scene& scene : story.scenes) {
    for (const std::string& word : WordsIn(scene.act.command().client() + " " + scene.act.command().text())) {
      if (spaces.contains(word) && spaces[word].size() == 1) ++votes[scene.act.space()];
    }
  }
  if (votes.empty()) return std::nullopt;
  return std::ranges::max_element(votes, {}, [](const auto& entry) { return entry.second; })->first;
}

// Returns the texts that the command becomes if one of its long values, lists or large numbers is smaller.
std::vector<std::string> SmallerTexts(const std::string& text) {
  static const RE2 kValue(R"(([a-z0-9]{8})[a-z0-9]{40,})");
  static const RE2 kList(R"(( \d+ \d+)( \d+){8,})");
  static const RE2 kNumber(R"(\b([1-9]\d{1,3})\d\b)");
  std::vector<std::string> texts;
  for (const RE2* pattern : {&kValue, &kList, &kNumber}) {
    if (std::string smaller = text; RE2::GlobalReplace(&smaller, *pattern, "\\1") > 0) texts.push_back(smaller);
  }
  return texts;
}

class Reduction {
 public:
  Reduction(Story story, const FirstThatShows& shows, const FailingCommands& failing)
      : story_(std::move(story)), shows_(shows), failing_(failing) {}

  Story Reduce() {
    First({Without([](const Scene& scene) { return scene.act.command().refused(); })});
    ReduceSpaces();
    Each({[](Story* story) { story->nodes = 1; }, Without([](const Scene& scene) { return scene.act.has_crash(); }),
          Without([](const Scene& scene) { return scene.act.has_maintain(); })});
    First({OnlyLastBackup});
    ReduceKinds();
    ReduceFailing();
    for (size_t length = story_.scenes.size() / 2; length > 1; length /= 2) {
      ReduceRuns(length);
      ReduceFailing();
    }
    for (size_t before = 0; before != story_.scenes.size();) {
      before = story_.scenes.size();
      ReduceRuns(1);
      // Some commands only cancel each other, as those that begin and end a transaction.
      if (before == story_.scenes.size()) ReducePairs();
    }
    Each({[](Story* story) { story->hold = 0; }, [](Story* story) { story->nodes = std::min(story->nodes, 2U); },
          [](Story* story) { story->nodes = 1; }});
    ReduceHeldCommands();
    ReduceSettings();
    ReduceSizes();
    return std::move(story_);
  }

 private:
  // Makes the first of the changes from `from` on after which the defect still shows, and returns its position.
  std::optional<size_t> First(const std::vector<Change>& changes, size_t from = 0) {
    const auto changed = [&](size_t i) {
      Story story = story_;
      changes[from + i](&story);
      return story;
    };
    const std::optional<size_t> found = shows_(changes.size() - from, changed);
    if (!found) return std::nullopt;
    story_ = changed(*found);
    return from + *found;
  }

  // Makes each of the changes after which the defect still shows.
  void Each(const std::vector<Change>& changes) {
    for (std::optional<size_t> made = First(changes); made;) made = First(changes, *made + 1);
  }

  // Asks only for a story that has changed, and that is short enough to send each of its commands alone.
  void ReduceFailing() {
    constexpr size_t kScenesMax = 200;
    const size_t size = story_.scenes.size();
    if (!failing_ || size > kScenesMax || std::exchange(size_when_asked_, size) == size) return;
    const std::set<size_t> failing = failing_(story_);
    const auto without_failing = [&failing](Story* story) {
      size_t position = 0;
      for (Scene& scene : std::exchange(story->scenes, {})) {
        if (!scene.is_command() || !failing.contains(position++)) story->scenes.push_back(std::move(scene));
      }
    };
    if (!failing.empty() && First({without_failing})) size_when_asked_ = story_.scenes.size();
  }

  void ReduceSpaces() {
    std::set<uint32_t> spaces;
    for (const Scene& scene : story_.scenes) {
      if (scene.is_command()) spaces.insert(scene.act.space());
    }
    std::vector<Change> changes;
    for (const uint32_t space : spaces) changes.push_back(OnlySpace(space));
    if (spaces.size() > 1) First(changes);
  }

  void ReduceKinds() {
    constexpr size_t kWorthItFrom = 3;
    std::map<std::string, size_t> counts;
    for (const Scene& scene : story_.scenes) ++counts[scene.act.command().name()];
    std::multimap<size_t, std::string, std::greater<>> frequent;
    for (const auto& [name, count] : counts) {
      if (!name.empty() && count >= kWorthItFrom) frequent.emplace(count, name);
    }
    std::vector<Change> changes;
    for (const auto& entry : frequent) {
      changes.push_back(
          Without([name = entry.second](const Scene& scene) { return scene.act.command().name() == name; }));
    }
    Each(changes);
  }

  // Goes from the end, since a command depends only on earlier ones. So the positions of later tries stay right, too.
  void ReduceRuns(size_t length) {
    std::vector<Change> changes;
    for (size_t end = story_.scenes.size(); end > 0; end -= std::min(end, length)) {
      changes.emplace_back([end, length](Story* story) {
        const auto first = story->scenes.begin() + static_cast<ptrdiff_t>(end - std::min(end, length));
        const auto last = story->scenes.begin() + static_cast<ptrdiff_t>(end);
        // The last restore and its backup are nearly always needed, and would keep their whole run from going.
        const auto is_removed = [&](const Scene& scene) { return length == 1 || !IsOfLastRestore(scene, *story); };
        const std::vector<Scene> run(first, last);
        std::vector<Scene> kept;
        std::ranges::remove_copy_if(run, std::back_inserter(kept), is_removed);
        story->scenes.insert(story->scenes.erase(first, last), kept.begin(), kept.end());
      });
    }
    Each(changes);
  }

  static bool IsOfLastRestore(const Scene& scene, const Story& story) {
    const uint32_t last = story.scenes.back().act.restore();
    return last != 0 && (scene.act.snapshot() == last || scene.act.restore() == last);
  }

  // Tries two commands that have at most two scenes between them. Short stories are not worth so many tries.
  void ReducePairs() {
    constexpr size_t kWorthItFrom = 12;
    constexpr size_t kDistanceMax = 3;
    if (story_.scenes.size() < kWorthItFrom) return;
    std::vector<Change> changes;
    for (size_t distance = 1; distance <= kDistanceMax; ++distance) {
      for (size_t i = 0; i + distance < story_.scenes.size(); ++i) {
        if (!story_.scenes[i].is_command() || !story_.scenes[i + distance].is_command()) continue;
        changes.emplace_back([i, distance](Story* story) {
          story->scenes.erase(story->scenes.begin() + static_cast<ptrdiff_t>(i + distance));
          story->scenes.erase(story->scenes.begin() + static_cast<ptrdiff_t>(i));
        });
      }
    }
    First(changes);
  }

  // Commands that only prepare the race come before the backup.
  void ReduceHeldCommands() {
    const Change release = [](Story* story) {
      std::ranges::find_if(story->scenes, &Scene::is_during)->is_during = false;
    };
    while (story_.hold > 0 && std::ranges::count_if(story_.scenes, &Scene::is_during) > 1 && First({release})) {
    }
  }

  void ReduceSettings() {
    for (size_t length = story_.settings.size(); length > 0; length /= 2) {
      std::vector<std::vector<std::string>> groups;
      for (const auto& setting : story_.settings) {
        if (groups.empty() || groups.back().size() == length) groups.emplace_back();
        groups.back().push_back(setting.first);
      }
      std::vector<Change> changes;
      changes.reserve(groups.size());
      for (const std::vector<std::string>& names : groups) {
        changes.emplace_back([names](Story* story) {
          for (const std::string& name : names) story->settings.erase(name);
        });
      }
      Each(changes);
    }
  }

  void ReduceSizes() {
    for (size_t i = 0; i < story_.scenes.size(); ++i) {
      for (bool is_smaller = true; is_smaller;) {
        std::vector<Change> changes;
        for (const std::string& text : SmallerTexts(story_.scenes[i].act.command().text())) {
          changes.emplace_back([i, text](Story* story) { story->scenes[i].act.mutable_command()->set_text(text); });
        }
        is_smaller = First(changes).has_value();
      }
    }
  }

  Story story_;
  const FirstThatShows& shows_;
  const FailingCommands& failing_;
  size_t size_when_asked_ = 0;
};

}  // namespace

std::optional<Story> FindStory(const Beginning& beginning, const FirstThatShows& shows) {
  // Each story is a part of the one before it, and the smallest is tried first.
  std::deque<Story> stories = {beginning.whole};
  const auto add = [&stories](const std::vector<Change>& changes) {
    stories.push_front(stories.front());
    for (const Change& change : changes) change(&stories.front());
  };
  add({[&](Story* story) { story->scenes = Lineage(story->scenes, beginning.snapshot); }});
  if (const std::optional<uint32_t> space = LikelySpace(stories.front(), beginning.words)) add({OnlySpace(*space)});
  if (beginning.snapshot != 0) {
    add({[](Story* story) { story->nodes = 1; }, Without([](const Scene& scene) { return scene.act.has_crash(); })});
    add({OnlyLastBackup, Without([](const Scene& scene) { return scene.act.has_maintain(); })});
  }
  std::vector<Story> candidates;
  const auto add_holds = [&](Story story, uint32_t first) {
    for (story.hold = first; story.hold <= beginning.holds; ++story.hold) candidates.push_back(story);
  };
  add_holds(stories.front(), 0);
  // A tool needs time to start and to end, so it has met only some of the commands that were sent while it ran.
  for (const auto& [from, to] : {std::pair(1, 4), std::pair(2, 4), std::pair(0, 2), std::pair(1, 3)}) {
    if (beginning.snapshot != 0) add_holds(WithQuartersHeld(stories.front(), from, to), 1);
  }
  for (size_t i = 1; i < stories.size(); ++i) add_holds(stories[i], 0);
  const std::optional<size_t> found = shows(candidates.size(), [&](size_t i) { return candidates[i]; });
  return found ? std::optional(std::move(candidates[*found])) : std::nullopt;
}

Story ReduceStory(Story story, const FirstThatShows& shows, const FailingCommands& failing) {
  return Reduction(std::move(story), shows, failing).Reduce();
}

}  // namespace holdfast::driver
