// Property: a restore is taken for right only in a state in which it would have read the same.

#include "harness/check/backups/restore_memory.h"

#include <gtest/gtest.h>

namespace holdfast::check {
namespace {

using enum FileChange::Kind;

class RestoreMemoryTest : public testing::Test {
 protected:
  // The restore has listed the repository, passed over the leftover of a failed backup, and read the older one.
  RestoreMemoryTest() { memory_.Add("latest", {leftover_}, {{"1", "1/dump", "1/marker", "index"}, {"."}}); }
  bool IsKnownWith(const FileChange& change) const { return memory_.IsKnownToBeRight("latest", {leftover_, change}); }

  const FileChange leftover_{kAdded, ".new-17", ".new-#"};
  RestoreMemory memory_;
};

TEST_F(RestoreMemoryTest, WhatItHasNeitherReadNorListedDoesNotCount) {
  EXPECT_TRUE(IsKnownWith({kAdded, ".new-17/dump", ".new-#/dump", "cut"}));
  EXPECT_TRUE(IsKnownWith({kChanged, "log", "log", "longer"}));
  EXPECT_TRUE(IsKnownWith({kRemoved, "1/unread"}));
  EXPECT_TRUE(memory_.IsKnownToBeRight("latest", {{kAdded, ".new-18", ".new-#"}}));
}

TEST_F(RestoreMemoryTest, EachChangeThatItCouldSeeCounts) {
  EXPECT_FALSE(IsKnownWith({kChanged, "1/dump", "#/dump", "other"}));
  EXPECT_FALSE(IsKnownWith({kRemoved, "index"}));
  EXPECT_FALSE(IsKnownWith({kAdded, "1/marker", "#/marker"}));
  EXPECT_FALSE(IsKnownWith({kAdded, "2", "#"}));
  EXPECT_FALSE(IsKnownWith({kRemoved, "0"}));
  EXPECT_FALSE(IsKnownWith({kChanged, "/etc/tool.conf", "/etc/tool.conf", "other"}));
  EXPECT_FALSE(memory_.IsKnownToBeRight("latest", {}));
  EXPECT_FALSE(memory_.IsKnownToBeRight("1", {leftover_}));
}

TEST_F(RestoreMemoryTest, ALeftoverThatItHasReadMustBeTheSame) {
  const FileChange whole{kAdded, "new.gz", "new.gz", "whole"};
  memory_.Add("1", {whole}, {{"new.gz"}, {"."}});
  EXPECT_TRUE(memory_.IsKnownToBeRight("1", {whole}));
  EXPECT_FALSE(memory_.IsKnownToBeRight("1", {{kAdded, "new.gz", "new.gz", "cut"}}));
}

TEST_F(RestoreMemoryTest, OnlyNewFilesOfTheArchiveArePassedOver) {
  EXPECT_TRUE(IsKnownWith({.kind = kAdded, .path = "2.wal", .shape = "#.wal", .is_archived_log = true}));
  EXPECT_FALSE(IsKnownWith({.kind = kRemoved, .path = "1.wal", .shape = "#.wal", .is_archived_log = true}));
}

}  // namespace
}  // namespace holdfast::check
