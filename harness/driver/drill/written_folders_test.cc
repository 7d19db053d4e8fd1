// Property: each file of a backup lies in a folder that is reached, or in one that is named as not reached.

#include "harness/driver/drill/written_folders.h"

#include <gmock/gmock.h>

#include "harness/driver/drill/testing/in_folder.h"

namespace holdfast::driver {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

class WrittenFoldersTest : public InFolder {
 protected:
  void SetUp() override {
    InFolder::SetUp();
    for (const char* path : {"project/backup.sh", "project/dumps/old.sql", "small/old.sql", "large/old.sql"})
      Write(path, "");
    std::filesystem::resize_file(At("large/old.sql"), 1 << 30);
  }
  WrittenFolders Of(const std::string& file) const { return FoldersOf({.files = {At(file)}}, At("project")); }
};

TEST_F(WrittenFoldersTest, ASmallFolderIsReachedAsAWhole) {
  EXPECT_THAT(Of("small/db/2026-01-01/db.sql").reached, ElementsAre(At("small")));
  EXPECT_THAT(Of("project/dumps/db.sql").reached, ElementsAre(At("project")));
}

TEST_F(WrittenFoldersTest, InALargeFolderOnlyANewOneWithAFixedNameIs) {
  EXPECT_THAT(Of("large/db/db.sql").reached, ElementsAre(At("large/db")));
  for (const char* file : {"large/db.sql", "large/2026-01-01/db.sql"}) {
    EXPECT_THAT(Of(file).reached, IsEmpty());
    EXPECT_THAT(Of(file).unreached, ElementsAre(At("large")));
  }
}

TEST_F(WrittenFoldersTest, NoFolderLiesInAnother) {
  Write("small/inner/old.sql", "");
  EXPECT_THAT(FoldersOf({.files = {At("small/inner/a"), At("small/b")}}, At("project")).reached,
              ElementsAre(At("small")));
}

TEST_F(WrittenFoldersTest, NoBorderLiesBetweenFoldersThatTheCommandMovesFilesAcross) {
  const auto of_move_in = [this](const std::string& top) {
    for (const char* path : {"/new/kept", "/current/kept"}) Write(top + path, "");
    return FoldersOf({.files = {At(top + "/current/db")}, .moves = {{At(top + "/new"), At(top + "/current")}}},
                     At("project"));
  };
  EXPECT_THAT(of_move_in("small").reached, ElementsAre(At("small")));
  EXPECT_THAT(of_move_in("large").reached, IsEmpty());
  EXPECT_THAT(of_move_in("large").unreached, ElementsAre(At("large/current")));
}

TEST_F(WrittenFoldersTest, APointerIsReachedOnlyWhereThatIsPossible) {
  const WrittenFolders folders = FoldersOf({.pointers = {At("small/latest"), At("large/latest")}}, At("project"));
  EXPECT_THAT(folders.reached, ElementsAre(At("small")));
  EXPECT_THAT(folders.unreached, IsEmpty());
}

TEST_F(WrittenFoldersTest, LogsCachesAndLocksAreNoBackups) {
  for (const char* path : {"db.sql", "backup.log", ".cache/tool/index"}) Write(path, std::string(5000, 'x'));
  Write("lock", "17");
  EXPECT_TRUE(MayBePartOfBackup(At("db.sql")));
  for (const char* path : {"backup.log", ".cache/tool/index", "lock", "small"})
    EXPECT_FALSE(MayBePartOfBackup(At(path))) << path;
}

}  // namespace
}  // namespace holdfast::driver
