// Property: a folder goes back to its copy whatever was done to it, and says how it differs until then.

#include "harness/driver/drill/folder_copy.h"

#include <gmock/gmock.h>
#include <sys/xattr.h>

#include <chrono>

#include "harness/driver/drill/testing/in_folder.h"

namespace holdfast::driver {
namespace {

namespace fs = std::filesystem;

class FolderCopyTest : public InFolder {
 protected:
  void SetUp() override {
    InFolder::SetUp();
    for (const char* path : {"data/a/same", "data/a/changed", "data/b/removed", "data/replaced", "outside/file"}) {
      Write(path, "old");
      fs::last_write_time(At(path), long_ago_);
    }
    fs::create_hard_link(At("data/a/changed"), At("data/linked"));
    fs::create_symlink("a/same", At("data/latest"));
    fs::last_write_time(At("data/a"), long_ago_);
  }

  FolderCopy Take(const FolderCopy::Skips& skips = nullptr) const {
    return FolderCopy::Take(At("data"), At("store"), skips).value();
  }
  std::vector<std::string> Changes(const FolderCopy& copy) const {
    std::vector<std::string> lines;
    for (const check::FileChange& change : copy.Changes(At("data"))) {
      lines.push_back("+~-"[static_cast<int>(change.kind)] + change.path);
    }
    return lines;
  }

  const fs::file_time_type long_ago_ = fs::file_time_type::clock::now() - std::chrono::hours(24);
};

TEST_F(FolderCopyTest, EveryKindOfChangeIsSeenAndUndone) {
  const FolderCopy copy = Take();
  EXPECT_THAT(Changes(copy), testing::IsEmpty());
  Write("data/a/changed", "new");
  Write("data/a/added", "new");
  fs::remove_all(At("data/b"));
  fs::remove(At("data/replaced"));
  Write("data/replaced/inner", "new");
  fs::remove(At("data/latest"));
  fs::create_symlink("a/none", At("data/latest"));
  EXPECT_THAT(Changes(copy), testing::UnorderedElementsAre("+a/added", "~a/changed", "~linked", "-b", "-b/removed",
                                                           "~replaced", "+replaced/inner", "~latest"));
  ASSERT_EQ(copy.PutBack(At("data"), At("data")), absl::OkStatus());
  EXPECT_THAT(Changes(copy), testing::IsEmpty());
  EXPECT_EQ(Read("data/linked") + Read("data/b/removed") + Read("data/replaced") + Read("data/latest"), "oldoldoldold");
  EXPECT_TRUE(fs::equivalent(At("data/linked"), At("data/a/changed")));
  EXPECT_EQ(fs::last_write_time(At("data/a")), long_ago_);
}

TEST_F(FolderCopyTest, ExtendedAttributesComeBack) {
  const auto set = [this](const char* path, const char* name, char value) {
    return setxattr(At(path).c_str(), name, &value, 1, 0) == 0;
  };
  const auto get = [this](const char* path, const char* name) {
    char value = '-';
    getxattr(At(path).c_str(), name, &value, 1);
    return value;
  };
  const auto paths = {"data/a", "data/a/same", "data/b", "data/b/removed"};
  for (const char* path : paths) {
    if (!set(path, "user.sum", '1')) GTEST_SKIP() << "this file system has no extended attributes";
  }
  const FolderCopy copy = Take();
  ASSERT_TRUE(set("data/a/same", "user.sum", '2') && set("data/a", "user.other", '2'));
  EXPECT_THAT(Changes(copy), testing::ElementsAre("~a/same"));
  fs::remove_all(At("data/b"));
  ASSERT_EQ(copy.PutBack(At("data"), At("data")), absl::OkStatus());
  for (const char* path : paths) EXPECT_EQ(get(path, "user.sum"), '1') << path;
  EXPECT_EQ(get("data/a", "user.other"), '-');
}

TEST_F(FolderCopyTest, ALinkInThePlaceOfAFolderLeadsNowhere) {
  const FolderCopy copy = Take();
  fs::remove_all(At("data/b"));
  fs::create_directory_symlink(At("outside"), At("data/b"));
  ASSERT_EQ(copy.PutBack(At("data"), At("data")), absl::OkStatus());
  EXPECT_EQ(Read("outside/file"), "old");
  EXPECT_FALSE(fs::exists(At("outside/removed")));
}

TEST_F(FolderCopyTest, TwoCopiesShareAStoreAndKeepTheirOwnContents) {
  const FolderCopy first = Take();
  Write("data/replaced", "new");
  const FolderCopy second = Take();
  for (const auto& [copy, text] : {std::pair(&first, "old"), {&second, "new"}, {&first, "old"}}) {
    ASSERT_EQ(copy->PutBack(At("data"), At("data")), absl::OkStatus());
    EXPECT_EQ(Read("data/replaced"), text);
  }
}

TEST_F(FolderCopyTest, WhatIsSkippedIsLeftAlone) {
  const FolderCopy copy = Take([](const fs::path& path) { return path == "b"; });
  Write("data/b/removed", "new");
  EXPECT_THAT(Changes(copy), testing::IsEmpty());
  ASSERT_EQ(copy.PutBack(At("data"), At("data")), absl::OkStatus());
  EXPECT_EQ(Read("data/b/removed"), "new");
}

TEST_F(FolderCopyTest, AChangeHasTheFingerprintOfItsContent) {
  const auto content = [this](const char* path) { return ChangeOf({}, path, At(path)).content; };
  Write("data/other", "new");
  EXPECT_EQ(content("data/a/same"), content("data/replaced"));
  EXPECT_NE(content("data/a/same"), content("data/other"));
}

}  // namespace
}  // namespace holdfast::driver
