// Properties of the way from a record to a short story, with a function in the place of the scripts.

#include "harness/driver/reproducer/reduce_story.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "harness/driver/reproducer/script_verdict.h"

namespace holdfast::driver {
namespace {

// The words are commands of space 1, but for "[1" and "1]", which enclose backup 1, "R1", which restores it, and "X", a
// crash.
Record RecordOf(const std::string& words) {
  Record record;
  for (const std::string& word : std::vector<std::string>(absl::StrSplit(words, ' '))) {
    Act* const act = record.add_acts();
    if (word.starts_with('[') || word.ends_with(']')) {
      act->set_mark(word.starts_with('[') ? Act::backup_begins : Act::backup_ends);
      act->set_snapshot(word[word.starts_with('[') ? 1 : 0] - '0');
    } else if (word.starts_with('R')) {
      act->set_restore(word[1] - '0');
    } else if (word == "X") {
      act->set_crash(1);
    } else {
      act->set_space(1);
      act->mutable_command()->set_text(word);
    }
  }
  return record;
}

// A command that meets a backup has a plus.
std::string TextOf(const std::vector<Scene>& scenes) {
  std::string text;
  for (const Scene& scene : scenes) {
    const std::string word = scene.is_command()      ? (scene.is_during ? "+" : "") + scene.act.command().text()
                             : scene.is_backup()     ? absl::StrCat("B", scene.act.snapshot())
                             : scene.act.has_crash() ? "X"
                                                     : absl::StrCat("R", scene.act.restore());
    absl::StrAppend(&text, text.empty() ? "" : " ", word);
  }
  return text;
}

FirstThatShows ShowsIf(const std::function<bool(const Story&)>& shows, size_t* tries) {
  return [shows, tries](size_t count, const std::function<Story(size_t)>& story) -> std::optional<size_t> {
    for (size_t i = 0; i < count; ++i) {
      ++*tries;
      if (shows(story(i))) return i;
    }
    return std::nullopt;
  };
}

bool HasInOrder(const Story& story, const std::vector<std::string>& wanted) {
  size_t found = 0;
  for (const std::string& word : std::vector<std::string>(absl::StrSplit(TextOf(story.scenes), ' '))) {
    if (found < wanted.size() && (word == wanted[found] || word == "+" + wanted[found])) ++found;
  }
  return found == wanted.size();
}

TEST(StoryTest, CommandsThatMetABackupStandRightBeforeIt) {
  EXPECT_EQ(TextOf(ScenesOf(RecordOf("a [1 b X c 1] d R1"))), "a X +b +c B1 d R1");
  EXPECT_EQ(TextOf(ScenesOf(RecordOf("[1 a [2 b 1] c 2]"))), "+a +b B1 +c B2");
}

TEST(StoryTest, TheLineageLacksWhatRestoresHaveUndone) {
  const std::vector<Scene> scenes = ScenesOf(RecordOf("a [1 1] b [2 2] c R1 d [3 3] e R2 f"));
  EXPECT_EQ(TextOf(Lineage(scenes, 0)), "a B1 b B2 f");
  EXPECT_EQ(TextOf(Lineage(scenes, 3)), "a B1 d B3 R3");
}

TEST(ReduceStoryTest, ARaceAmongAThousandCommandsBecomesItsFewSteps) {
  std::string noise;
  for (int i = 0; i < 250; ++i) absl::StrAppend(&noise, "n", i, " ");
  Record record =
      RecordOf(absl::StrCat(noise, "make [1 1] X ", noise, "[2 fill-9000 ", noise, "race ", noise, "2] R1 R2"));
  for (Act& act : *record.mutable_acts()) {
    if (act.command().text().starts_with("n1")) act.set_space(2);
  }
  size_t tries = 0;
  const FirstThatShows shows = ShowsIf(
      [](const Story& story) {
        const auto has = [&story](const char* fill) { return HasInOrder(story, {"make", fill, "+race", "B2", "R2"}); };
        return story.hold == 2 && story.settings.contains("needed") && (has("fill-9000") || has("fill-900"));
      },
      &tries);
  const Story whole{.nodes = 3, .settings = {{"a", ""}, {"b", ""}, {"needed", ""}}, .scenes = ScenesOf(record)};
  const std::optional<Story> found = FindStory({.whole = whole, .snapshot = 2, .holds = 3, .words = {}}, shows);
  const Story story = ReduceStory(found.value_or(Story()), shows);
  EXPECT_EQ(TextOf(story.scenes), "make fill-900 +race B2 R2");
  EXPECT_EQ(story.nodes, 1U);
  EXPECT_EQ(story.settings.size(), 1U);
  EXPECT_LT(tries, 120U);
}

TEST(ReduceStoryTest, ADefectThatNeedsNoRaceGetsNoHold) {
  size_t tries = 0;
  const FirstThatShows shows = ShowsIf([](const Story& story) { return HasInOrder(story, {"b", "B1", "R1"}); }, &tries);
  const Story whole{.scenes = ScenesOf(RecordOf("a [1 b 1] R1"))};
  EXPECT_EQ(FindStory({.whole = whole, .snapshot = 1, .holds = 3, .words = {}}, shows).value_or(Story{.hold = 9}).hold,
            0U);
  EXPECT_EQ(tries, 1U);
}

TEST(ReduceStoryTest, ABackupThatBeganLateIsHeldOnlyForTheLaterCommands) {
  size_t tries = 0;
  const FirstThatShows shows =
      ShowsIf([](const Story& story) { return TextOf(story.scenes).starts_with("a +b") && story.hold == 1; }, &tries);
  const Story whole{.scenes = ScenesOf(RecordOf("[1 a b c d 1] R1"))};
  const std::optional<Story> found = FindStory({.whole = whole, .snapshot = 1, .holds = 2, .words = {}}, shows);
  EXPECT_EQ(TextOf(found.value_or(Story()).scenes), "a +b +c +d B1 R1");
}

TEST(ReduceStoryTest, ADefectThatNeedsAnEarlierRestoreKeepsIt) {
  size_t tries = 0;
  const FirstThatShows shows = ShowsIf(
      [](const Story& story) {
        return HasInOrder(story, {"a", "B1", "R1", "R1"});
      },
      &tries);
  const Story whole{.scenes = ScenesOf(RecordOf("a b [1 1] c R1 d R1"))};
  const std::optional<Story> found = FindStory({.whole = whole, .snapshot = 1, .holds = 0, .words = {}}, shows);
  EXPECT_EQ(TextOf(ReduceStory(found.value_or(Story()), shows).scenes), "a B1 R1 R1");
}

TEST(ReduceStoryTest, CommandsThatFailGoAtOnce) {
  size_t tries = 0;
  // The time is over once the first command is gone.
  bool is_over = false;
  const FirstThatShows shows = ShowsIf(
      [&is_over](const Story& story) {
        const bool is_shorter = !HasInOrder(story, {"a", "u", "b", "v", "c", "w"});
        return HasInOrder(story, {"a", "b", "c", "B1", "R1"}) && (!is_shorter || !std::exchange(is_over, true));
      },
      &tries);
  const Story story = ReduceStory({.scenes = ScenesOf(RecordOf("a u b v c w [1 1] R1"))}, shows, [](const Story&) {
    return std::set<size_t>{1, 3, 5};
  });
  EXPECT_EQ(TextOf(story.scenes), "a b c B1 R1");
}

TEST(ScriptVerdictTest, ATableThatCantBeReadMustFailWithTheSameError) {
  const check::Violation violation("namespaces.contradiction",
                                   {{"complaint", "the table \"s1.t2\" is listed, but can't be read: error 1017"}});
  EXPECT_TRUE(ShowsViolation("> ERROR 1017 (HY000) at line 4: Can't find file: './s1/t2.MYI'\n", violation));
  EXPECT_TRUE(ShowsViolation("> ERROR 1017 (HY000) at line 4: Can't find file\n", violation));
  EXPECT_FALSE(ShowsViolation("> ERROR 1017 (HY000) at line 4: Can't find file: './s1/t3.MYI'\n", violation));
  EXPECT_FALSE(ShowsViolation("> s1.t2\tcheck\twarning\t1 client is using or hasn't closed the table\n", violation));
  EXPECT_FALSE(ShowsViolation("< `s1`.`t2`\t1017\n> ERROR 1146 (42S02): Table 's1.t2' doesn't exist\n", violation));
}

TEST(ScriptVerdictTest, ADifferenceCountsOnlyIfItIsAboutTheSameThing) {
  const check::Violation violation("namespaces.restore-differs", {}, {}, {{"column", "\"s1.t4.b\"", "x", "y"}});
  EXPECT_TRUE(ShowsViolation("< postgres column: s1.t4.b|text\nDEFECT: It differs.\n", violation));
  EXPECT_FALSE(ShowsViolation("< postgres column: s1.t3.b|text\nDEFECT: It differs.\n", violation));
  EXPECT_FALSE(ShowsViolation("ERROR: column s1.t4.b does not exist\nDEFECT: It can not be restored.\n", violation));
}

TEST(ScriptVerdictTest, AnErrorCountsOnlyIfItHasTheSameWords) {
  const std::string reason = "pg_restore: ERROR: inherited column \"c1\" has a storage parameter conflict";
  const check::Violation violation = check::WithReason("restore.fails", {{"complaint", reason}}, reason);
  EXPECT_TRUE(ShowsViolation("ERROR:  inherited column \"c2\" has a storage parameter conflict\n", violation));
  EXPECT_FALSE(ShowsViolation("ERROR:  inherited column \"c1\" has a generation conflict\n", violation));
  EXPECT_FALSE(ShowsViolation("ERROR\nDEFECT: inherited column has a storage parameter conflict\n", violation));
}

}  // namespace
}  // namespace holdfast::driver
