// Property: the paths that two runs of a tool use for the same purpose have one shape, and other paths have another.

#include "harness/process/disk/path_shape.h"

#include <gtest/gtest.h>

#include <string>
#include <string_view>
#include <utility>

#include "sut/base/prng.h"

namespace holdfast::process::disk {
namespace {

TEST(PathShapeTest, ReplacesWhatVariesAndKeepsWords) {
  const std::pair<const char*, const char*> cases[] = {
      {".", "."},
      {"base/20261226T080000/data/base/5/1259_fsm", "base/#/data/base/#/#_fsm"},
      {"base/16384/16397.1", "base/#/#"},
      {"global/pg_filenode.map", "global/pg_filenode.map"},
      {"PG_VERSION", "PG_VERSION"},
      {".db.snapshot.tmp", ".db.snapshot.tmp"},
      {"backup_manifest.tmp", "backup_manifest.tmp"},
      {"WiredTiger.turtle", "WiredTiger.turtle"},
      {"pg_wal/0000000100000000000000AF.partial", "pg_wal/#.partial"},
      {"wals/000000010000000000000002.00000028.backup", "wals/#.backup"},
      {"archive/main/15-1/0000000100000000/00000001000000000000000A-9f86d081884c7d659a2feaa0c55ad015a3bf4f1b.gz",
       "archive/main/#/#/#.gz"},
      {"backup/main/20261226-080000F/backup.manifest.copy", "backup/main/#/backup.manifest.copy"},
      {"backup/main/20261226-080000F_20261226-080107I/pg_data", "backup/main/#/pg_data"},
      {"data/fe/fe05bcdcdc4928012781a5f1a2a77cbb5398e106-tmp-2718281828", "data/#/#-tmp-#"},
      {"data/07", "data/#"},
      {"dump-2026-12-26T08:00:07Z.sql.lz4", "dump-#Z.sql.lz#"},
      {"dump-2026-12-26_08-00-07.123456.sql", "dump-#.sql"},
      {"f81d4fae-7dec-abcd-a765-00a0c91e6bf6.json", "#.json"},
      {"backup9/backup10", "backup#/backup#"},
      {"dump.x7GhQa", "dump.#"},
      {"barman-k3x_9qzw/list", "barman-#/list"},
  };
  for (const auto& [path, shape] : cases) EXPECT_EQ(ShapeOf(path), shape) << path;
}

TEST(PathShapeTest, AlwaysRecognizesTheDefaultNamesOfTemporaryFiles) {
  constexpr std::string_view kLetters = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789";
  constexpr std::string_view kPythonLetters = "abcdefghijklmnopqrstuvwxyz0123456789_";
  sut::Prng random(1);
  const auto any = [&](std::string_view letters, size_t count) {
    std::string text(count, ' ');
    for (char& letter : text) letter = letters[random.NextBelow(letters.size())];
    return text;
  };
  for (int i = 0; i < 5000; ++i) {
    ASSERT_EQ(ShapeOf(".pg_control." + any(kLetters, 6)), ".pg_control.#");
    ASSERT_EQ(ShapeOf(".1259." + any(kLetters, 6)), ".#");
    ASSERT_EQ(ShapeOf("tmp." + any(kLetters, 10) + "/dump"), "tmp.#/dump");
    ASSERT_EQ(ShapeOf("tmp" + any(kPythonLetters, 8) + ".info"), "tmp#.info");
    ASSERT_EQ(ShapeOf(".000000010000000000000017." + any(kPythonLetters, 8) + ".uncompressed"), ".#.uncompressed");
    ASSERT_EQ(ShapeOf("index/" + any("0123456789abcdef", 64) + "-tmp-" + any("0123456789", 9)), "index/#-tmp-#");
  }
}

}  // namespace
}  // namespace holdfast::process::disk
