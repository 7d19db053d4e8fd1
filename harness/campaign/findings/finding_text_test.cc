// A finding names the known defects that it resembles, and no others.

#include "harness/campaign/findings/finding_text.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "harness/campaign/findings/cause.h"
#include "harness/campaign/findings/cause_list.h"
#include "harness/check/violation/codes.h"
#include "harness/run/violation_record.h"
#include "nlohmann/json.hpp"
#include "re2/re2.h"

namespace holdfast::campaign {
namespace {

Finding FindingIn(const std::string& system, const check::Violation& violation) {
  Finding finding;
  finding.minimal.set_system(system);
  finding.result.set_verdict(run::Result::FAIL);
  *finding.result.add_violations() = run::ToRecord(violation);
  return finding;
}

Finding FailedRestoreIn(const std::string& system, const std::string& reason) {
  return FindingIn(system, check::WithReason("restore.fails", {{"snapshot", 1}, {"complaint", "it fails"}}, reason));
}

void Choose(Finding& finding, const std::string& name, const std::string& value) {
  plan::Setting* const setting = finding.minimal.mutable_plan()->add_settings();
  setting->set_name(name);
  setting->set_value(value);
}

void Send(Finding& finding, const std::vector<std::string>& commands) {
  plan::Workload* const workload = finding.minimal.mutable_plan()->add_steps()->mutable_workload();
  workload->set_kind(plan::Workload::OWN_COMMANDS);
  for (const std::string& command : commands) workload->add_commands(command);
}

TEST(FindingTextTest, OnlyADefectOfTheSameSystemCodeAndFactsIsNamed) {
  constexpr char kTables[] = R"([[
      {"name": "a", "system": "kv", "matches": [{"codes": ["restore.*"], "facts": {"reason": "hash"}}], "defect": "D.", "upstream": "U"},
      {"name": "b", "system": "kv", "matches": [{"codes": ["restore.command-fails"], "contains": ["hash"]}]},
      {"name": "c", "system": "kv"},
      {"name": "d", "system": "x", "also_in": "y", "matches": [{"contains": ["size"]}], "unless": [{"contains": ["odd"]}]}]])";
  EXPECT_TRUE(ResembledDefects(FailedRestoreIn("y", "odd size"), kTables).empty());
  EXPECT_EQ(ResembledDefects(FailedRestoreIn("y", "bad size"), kTables).size(), 1u);
  EXPECT_THAT(ResembledDefects(FailedRestoreIn("./kv_driver.py", "bad hash"), kTables),
              ::testing::ElementsAre("a: D. (upstream: U)"));
  EXPECT_TRUE(ResembledDefects(FailedRestoreIn("kv", "bad size"), kTables).empty());
  EXPECT_TRUE(ResembledDefects(FailedRestoreIn("etcd", "bad hash"), kTables).empty());
}

TEST(FindingTextTest, ADefectThatNeedsACommandIsNamedOnlyIfThePlanCanSendIt) {
  constexpr char kTables[] = R"([[{"name": "a", "system": "kv", "matches": [{"commands": ["import"]}]}]])";
  Finding finding = FailedRestoreIn("kv", "any");
  EXPECT_TRUE(ResembledDefects(finding, kTables).empty());
  plan::Workload* const workload = finding.minimal.mutable_plan()->add_steps()->mutable_workload();
  workload->set_kind(plan::Workload::OWN_COMMANDS);
  EXPECT_EQ(ResembledDefects(finding, kTables).size(), 1u);
  workload->add_commands("insert");
  EXPECT_TRUE(ResembledDefects(finding, kTables).empty());
  workload->add_commands("import");
  EXPECT_EQ(ResembledDefects(finding, kTables).size(), 1u);
}

TEST(FindingTextTest, AKnownDefectDoesNotHideAnotherFindingOfAWorkload) {
  const auto mark_of = [](const std::string& reason) {
    Finding finding = FailedRestoreIn("mongodb", reason);
    finding.minimal.mutable_plan()->add_steps()->mutable_workload();
    return MarksOf(finding).front();
  };
  EXPECT_TRUE(SameCause(mark_of("ObjectIsBusy"), mark_of("again ObjectIsBusy")));
  EXPECT_FALSE(SameCause(mark_of("ObjectIsBusy"), mark_of("something new")));
}

TEST(FindingTextTest, AKnownDefectDoesNotHideTheSameFindingWithAnotherChoiceOfARecipe) {
  const auto mark_of = [](const std::string& format) {
    Finding finding = FindingIn(
        "postgres", {"backup.spoilt", {{"name", "b"}, {"message", "m"}, {"kind", "POWER"}, {"programs", "pg_dump"}}});
    plan::Plan* const plan = finding.minimal.mutable_plan();
    plan->add_steps()->mutable_drill();
    plan->add_settings()->set_name("FORMAT");
    plan->mutable_settings(0)->set_value(format);
    return MarksOf(finding).front();
  };
  EXPECT_TRUE(SameCause(mark_of("tar"), mark_of("custom")));
  EXPECT_FALSE(SameCause(mark_of("plain"), mark_of("custom")));
  CauseMark stored_by_a_release = mark_of("plain");
  stored_by_a_release.clear_resembles();
  EXPECT_TRUE(SameCause(mark_of("plain"), stored_by_a_release));
  EXPECT_EQ(IdOf(mark_of("plain")), IdOf(stored_by_a_release));
}

TEST(FindingTextTest, ADefectThatNeedsACheckpointIsNotNamedWithoutOne) {
  Finding finding =
      FindingIn("sqlite", {"restore.unreadable", {{"message", "the database is damaged"}, {"programs", "litestream"}}});
  plan::Plan* const plan = finding.minimal.mutable_plan();
  for (int i = 0; i < 2; ++i) plan->add_steps()->mutable_drill()->set_is_calm(true);
  plan->mutable_steps(1)->mutable_drill()->set_changes(1);
  EXPECT_TRUE(ResembledNames(finding).empty());
  plan->mutable_steps(1)->set_salt(1);
  EXPECT_THAT(ResembledNames(finding), ::testing::ElementsAre("litestream-lost-while-stopped"));
  run::Violation::Fact* const fault = finding.result.mutable_violations(0)->add_facts();
  fault->set_name("fault");
  fault->set_text("litestream was killed");
  EXPECT_TRUE(ResembledNames(finding).empty());
}

TEST(FindingTextTest, WrongRowsAreTakenForLitestreamsLossOnlyInALaterBackupOfAKeptWal) {
  Finding finding = FindingIn("sqlite", {"restore.rows-differ", {{"programs", "litestream"}}});
  plan::Plan* const plan = finding.minimal.mutable_plan();
  auto* const wal = plan->add_settings();
  wal->set_name("WAL");
  wal->set_value("kept");
  plan->add_steps()->mutable_drill();
  EXPECT_TRUE(ResembledNames(finding).empty());
  plan->add_steps()->mutable_drill();
  EXPECT_THAT(ResembledNames(finding), ::testing::ElementsAre("litestream-lost-while-stopped"));
  wal->set_value("truncated");
  EXPECT_TRUE(ResembledNames(finding).empty());
}

TEST(FindingTextTest, TheGapInBarmansIndexIsNamedWhetherBarmanOrTheWholeCommandWasKilled) {
  const auto names_of = [](const std::string& fault, const std::string& wal_at_restore = "no-get-wal") {
    Finding finding =
        FindingIn("postgres", {"restore.latest-lacks-commits",
                               {{"kind", "KILL"}, {"fault", fault}, {"count", 3}, {"programs", "barman rsync"}}});
    finding.minimal.mutable_plan()->add_steps()->mutable_drill();
    Choose(finding, "WAL_AT_RESTORE", wal_at_restore);
    return ResembledNames(finding);
  };
  const auto is_the_gap = ::testing::ElementsAre("barman-index-lacks-segment");
  EXPECT_THAT(names_of("barman was killed at the write to main/wals/xlog.db at byte 239"), is_the_gap);
  EXPECT_THAT(names_of("the whole command was killed at the write to main/wals/xlog.db at byte 239 by barman"),
              is_the_gap);
  EXPECT_TRUE(names_of("the whole command was killed at the write to main/base/b/backup.info by barman").empty());
  EXPECT_TRUE(names_of("the whole command was killed at the write to copy/xlog.db at byte 239 by rsync").empty());
  // This restore does not read the index.
  EXPECT_TRUE(names_of("barman was killed at the write to main/wals/xlog.db at byte 239", "get-wal").empty());
}

TEST(FindingTextTest, AFailedRenameInAReplayIsTakenForALostTablespaceOnlyAfterAnIncrement) {
  const auto names_of = [](const std::string& error, const std::string& backup, const std::string& command = "odd-name",
                           const std::string& during_backup = "commands") {
    const std::string reason = "Error on rename of './s2/t1' to './s2_other/t1' (errno: " + error + ")";
    Finding finding = FindingIn(
        "mariadb", {"restore.fails", {{"snapshot", 6}, {"reason", reason}, {"complaint", reason}, {"backup", backup}}});
    Send(finding, {"move-table", command});
    Choose(finding, "during_backup", during_backup);
    return ResembledNames(finding);
  };
  const std::string chain = "mariadb-backup, full, incremental, incremental, then the binlog";
  EXPECT_THAT(names_of("155", chain), ::testing::ElementsAre("reused-name-loses-table"));
  EXPECT_TRUE(names_of("155", "mariadb-backup, full, then the binlog").empty());
  EXPECT_TRUE(names_of("184", chain).empty());
  EXPECT_TRUE(names_of("155", chain, "insert").empty());
  EXPECT_THAT(names_of("155", chain, "odd-name", "idle"), ::testing::ElementsAre("reused-name-loses-table"));
}

TEST(FindingTextTest, ALostTablespaceAfterAnIncrementIsNamedByWhetherThePlanRenamesOrRebuilds) {
  const auto names_of = [](const std::string& command) {
    Finding finding = FindingIn(
        "mariadb",
        {"namespaces.contradiction",
         {{"complaint", "the table \"s3.t 1\" is listed, but can't be read: error 1030"},
          {"reason", "error 1030: Got error 194 \"Tablespace is missing for a table\" from storage engine InnoDB"},
          {"restored", 9},
          {"backup", "mariadb-backup, full, incremental, then the binlog"}}});
    Send(finding, {command});
    return ResembledNames(finding);
  };
  for (const char* command : {"rename-table", "odd-name", "move-table"}) {
    EXPECT_THAT(names_of(command), ::testing::ElementsAre("reused-name-loses-table")) << command;
  }
  EXPECT_THAT(names_of("rebuild-table"), ::testing::ElementsAre("rebuild-loses-table"));
  EXPECT_TRUE(names_of("truncate").empty());
}

TEST(FindingTextTest, ACorruptTableIsTakenForARebuiltOneOnlyAfterAnIncrement) {
  const auto names_of = [](const std::string& backup, const std::string& command) {
    const check::Facts facts = {
        {"complaint", "the table \"s1.t3\" is listed, but can't be read: error 1877"},
        {"reason", "error 1877: Table `s1`.`t3` is corrupted. Please drop the table and recreate."},
        {"restored", 13},
        {"backup", backup}};
    Finding finding = FindingIn("mariadb", {"namespaces.contradiction", facts});
    Send(finding, {command});
    return ResembledNames(finding);
  };
  const std::string chain = "mariadb-backup, full, incremental, then the binlog";
  EXPECT_THAT(names_of(chain, "rebuild-table"), ::testing::ElementsAre("rebuild-corrupts-table"));
  EXPECT_TRUE(names_of(chain, "truncate").empty());
  EXPECT_TRUE(names_of("mariadb-backup, full, then the binlog", "rebuild-table").empty());
}

TEST(FindingTextTest, AFailedPrepareIsTakenForADefectOfIncrementsOnlyIfItAppliedOne) {
  const auto names_of = [](const std::string& error, const std::string& detail,
                           const std::string& command = "rename-table") {
    const check::Facts facts = {{"snapshot", 10},
                                {"reason", error + "; detail: " + detail},
                                {"complaint", error},
                                {"backup", "mariadb-backup, full, incremental"}};
    Finding finding = FindingIn("mariadb", {"restore.fails", facts});
    Send(finding, {command});
    return ResembledNames(finding);
  };
  const std::string short_log = "mariabackup: error: The log was only applied up to LSN";
  EXPECT_THAT(names_of(short_log, "while applying an increment, the log lacks 16 bytes"),
              ::testing::ElementsAre("checkpoint-stops-prepare"));
  EXPECT_TRUE(names_of(short_log, "while applying an increment, the log lacks 1016 bytes").empty());
  EXPECT_TRUE(names_of(short_log, "the log lacks 16 bytes").empty());

  const std::string corrupt = "InnoDB: Cannot apply log to [page id: space=6, page number=4] of corrupted file 't.ibd'";
  EXPECT_THAT(names_of(corrupt, "while applying an increment"), ::testing::ElementsAre("reused-name-stops-prepare"));
  EXPECT_THAT(names_of(corrupt, "while applying an increment", "swap-tables"),
              ::testing::ElementsAre("reused-name-stops-prepare"));
  EXPECT_TRUE(names_of(corrupt, "").empty());
}

TEST(FindingTextTest, AFileThatPrepareCannotOpenIsTakenForASwapOnlyAfterTwoIncrements) {
  const auto names_of = [](const std::string& backup, const std::string& command, const std::string& other = "insert") {
    const std::string error = "mariadb-backup --prepare: error: can't open ./s1/t3.ibd";
    Finding finding = FindingIn(
        "mariadb", {"restore.fails", {{"snapshot", 9}, {"reason", error}, {"complaint", error}, {"backup", backup}}});
    Send(finding, {command, other});
    return ResembledNames(finding);
  };
  const std::string chain = "mariadb-backup, full, incremental, incremental";
  EXPECT_THAT(names_of(chain, "swap-tables", "import"), ::testing::ElementsAre("import-stops-prepare"));
  EXPECT_THAT(names_of(chain, "swap-tables"), ::testing::ElementsAre("swap-stops-next-prepare"));
  EXPECT_TRUE(names_of(chain, "truncate").empty());
  EXPECT_TRUE(names_of("mariadb-backup, full, incremental", "swap-tables").empty());
}

TEST(FindingTextTest, AnIdleFullBackupThatLacksATablespaceIsTakenForAnImportOnlyWithoutACheckpoint) {
  const auto names_of = [](const std::string& command, const std::string& before_backup) {
    Finding finding = FindingIn("mariadb", {"namespaces.contradiction",
                                            {{"reason", R"(Got error 194 "Tablespace is missing for a table")"},
                                             {"backup", "mariadb-backup, full"}}});
    Send(finding, {command});
    Choose(finding, "during_backup", "idle");
    Choose(finding, "before_backup", before_backup);
    return ResembledNames(finding);
  };
  EXPECT_THAT(names_of("import", "nothing"), ::testing::ElementsAre("import-before-backup"));
  EXPECT_TRUE(names_of("import", "checkpoint").empty());
  EXPECT_TRUE(names_of("export", "nothing").empty());
}

TEST(FindingTextTest, AReplayThatLacksATablespaceIsTakenForASwapOnlyAfterAnIncrement) {
  const auto names_of = [](const std::string& backup, const std::string& command, const std::string& during = "idle") {
    const std::string error = R"(Got error 194 "Tablespace is missing for a table" from storage engine InnoDB)";
    Finding finding = FindingIn(
        "mariadb", {"restore.fails", {{"snapshot", 9}, {"reason", error}, {"complaint", error}, {"backup", backup}}});
    Send(finding, {command});
    Choose(finding, "during_backup", during);
    return ResembledNames(finding);
  };
  const std::string chain = "mariadb-backup, full, incremental, then the binlog";
  EXPECT_THAT(names_of(chain, "swap-tables"), ::testing::ElementsAre("swap-loses-idle-table"));
  EXPECT_THAT(names_of(chain, "swap-tables", "commands"), ::testing::ElementsAre("swap-loses-table"));
  EXPECT_TRUE(names_of(chain, "truncate").empty());
  EXPECT_TRUE(names_of("mariadb-backup, full, then the binlog", "swap-tables").empty());
}

TEST(FindingTextTest, AGtidOutOfOrderIsTakenForARecoveredAlterOnlyOnAParallelReplica) {
  const auto names_of = [](const std::string& query, const std::string& threads) {
    const check::Facts facts = {{"complaint", "a replica has stopped with error 1950"},
                                {"reason", "would create an out-of-order sequence number. Query: '" + query + "'"}};
    Finding finding = FindingIn("mariadb", {"namespaces.contradiction", facts});
    Choose(finding, "slave_parallel_threads", threads);
    return ResembledNames(finding);
  };
  EXPECT_THAT(names_of("ALTER TABLE t3 ADD c3 int", "4"), ::testing::ElementsAre("recovered-alter-stops-replica"));
  EXPECT_TRUE(names_of("ALTER TABLE t3 ADD c3 int", "0").empty());
  EXPECT_TRUE(names_of("COMMIT", "4").empty());
}

// Returns the names of a replay that fails in a plan with all the commands that are known to stop one.
std::vector<std::string> NamesOfFailedReplay(const std::string& reason, const std::string& format = "ROW") {
  Finding finding = FindingIn(
      "mariadb", {"restore.fails", {{"reason", reason}, {"backup", "mariadb-backup, full, then the binlog"}}});
  Send(finding, {"copy-table", "next-value", "update-join"});
  Choose(finding, "binlog_format", format);
  Choose(finding, "engines", "all");
  return ResembledNames(finding);
}

TEST(FindingTextTest, AGtidOutOfOrderInAReplayIsNamedAfterTheTransactionBefore) {
  const std::string error = "ERROR 1950 (HY000) at line 9";
  const std::string after = error + "; detail: the transaction before it has: ";
  EXPECT_THAT(NamesOfFailedReplay(after + "CREATE TABLE `t2` ("), ::testing::ElementsAre("replay-copy-gtid"));
  EXPECT_TRUE(NamesOfFailedReplay(after + "CREATE TABLE `t2` (", "MIXED").empty());
  EXPECT_THAT(NamesOfFailedReplay(after + "UPDATE t2 x JOIN lasting y"), ::testing::ElementsAre("replay-join-gtid"));
  EXPECT_THAT(NamesOfFailedReplay(after + "REPLACE INTO lasting VALUES (NEXTVAL(q))"),
              ::testing::ElementsAre("replay-sequence-gtid"));
  EXPECT_TRUE(NamesOfFailedReplay(after + "DELETE FROM t2").empty());
  // Findings that released versions have stored lack the detail.
  EXPECT_THAT(NamesOfFailedReplay(error), ::testing::ElementsAre("replay-sequence-gtid"));
}

TEST(FindingTextTest, ADuplicateInAReplayIsKnownOnlyIfItsInsertWasLoggedAsFailed) {
  const std::string error = "ERROR 1062 (23000) at line 9: Duplicate entry '56' for key 'PRIMARY'";
  EXPECT_THAT(
      NamesOfFailedReplay(error + "; detail: the statement was logged with this error: INSERT INTO t2", "MIXED"),
      ::testing::ElementsAre("replay-failed-insert"));
  EXPECT_TRUE(NamesOfFailedReplay(error, "MIXED").empty());
}

TEST(FindingTextTest, AMovedSequenceIsTakenForAKnownOneOnlyAtItsStartAfterADump) {
  const auto names_of = [](const std::string& seen, const std::string& backup, const std::string& command,
                           const std::string& other_kind = "position") {
    const check::Facts facts = {{"kind", "position"},    {"change", "changed"}, {"count", 107},
                                {"difference_count", 2}, {"restored", 6},       {"backup", backup}};
    Finding finding = FindingIn(
        "mariadb", {"namespaces.restore-differs",
                    facts,
                    {},
                    {{"position", R"("s2.q")", R"("-15")", seen}, {other_kind, R"("s4.q")", R"("-15")", seen}}});
    Send(finding, {command});
    return ResembledNames(finding);
  };
  const std::string dump = "mariadb-dump --single-transaction";
  EXPECT_THAT(names_of(R"("-1")", dump, "alter-sequence"), ::testing::ElementsAre("dump-sequence-position"));
  EXPECT_TRUE(names_of(R"("-1")", dump, "alter-sequence", "table").empty());
  EXPECT_TRUE(names_of(R"("-11")", dump, "alter-sequence").empty());
  EXPECT_TRUE(names_of(R"("-1")", dump, "next-value").empty());
  EXPECT_TRUE(names_of(R"("-1")", "mariadb-backup, full", "alter-sequence").empty());
}

TEST(FindingTextTest, AMissingTableIsTakenForARecreatedOneOnlyWithItsEngineAndABusyBackup) {
  const auto names_of = [](const std::string& engine, const std::string& command,
                           const std::string& during_backup = "commands", int differences = 6,
                           const std::string& second_kind = "column") {
    Finding finding =
        FindingIn("mariadb", {"namespaces.restore-differs",
                              {{"backup", "mariadb-backup, full"}, {"difference_count", differences}},
                              {},
                              {{"column", R"("s1.t1 a")", "int", std::nullopt},
                               {second_kind, R"("s1.t1 PRIMARY KEY")", "int", std::nullopt},
                               {"options", R"("s1.t1")", "ENGINE=" + engine + " DEFAULT", std::nullopt}}});
    Send(finding, {command});
    Choose(finding, "during_backup", during_backup);
    return ResembledNames(finding);
  };
  EXPECT_THAT(names_of("Aria", "replace-table"), ::testing::ElementsAre("recreated-table-is-missing"));
  EXPECT_THAT(names_of("MyISAM", "drop-table"), ::testing::ElementsAre("recreated-table-is-missing"));
  EXPECT_TRUE(names_of("InnoDB", "replace-table").empty());
  EXPECT_TRUE(names_of("Aria", "insert").empty());
  EXPECT_TRUE(names_of("Aria", "replace-table", "idle").empty());
  // A new table has six things, and one more with a primary key.
  EXPECT_FALSE(names_of("Aria", "replace-table", "commands", 7, "index").empty());
  EXPECT_TRUE(names_of("Aria", "replace-table", "commands", 7).empty());
  EXPECT_TRUE(names_of("Aria", "replace-table", "commands", 8, "index").empty());
}

TEST(FindingTextTest, NodesThatDifferAreTakenForADoubledBackslashOnlyIfThatIsAll) {
  const auto names_of = [](size_t expected, size_t seen, int differences, const std::string& fact = "other") {
    const auto routine = [](size_t backslashes) { return "COMMENT 'a" + std::string(backslashes, '\\') + "b'"; };
    return ResembledNames(FindingIn("mariadb", {"namespaces.nodes-differ",
                                                {{"difference_count", differences}, {fact, 3}},
                                                {},
                                                {{"routine", "p", routine(expected), routine(seen)}}}));
  };
  EXPECT_THAT(names_of(8, 16, 1), ::testing::ElementsAre("replay-doubles-backslash"));
  EXPECT_THAT(names_of(16, 8, 1), ::testing::ElementsAre("replay-doubles-backslash"));
  EXPECT_TRUE(names_of(8, 16, 2).empty());
  EXPECT_TRUE(names_of(8, 0, 1).empty());
  EXPECT_TRUE(names_of(8, 16, 1, "further_node").empty());
}

TEST(FindingTextTest, AResultThatHasLostAllButAKnownDefectGainsItsName) {
  const auto with = [](int differences) {
    const check::Difference routine = {"routine", "p", "COMMENT 'a" + std::string(8, '\\') + "b'",
                                       "COMMENT 'a" + std::string(16, '\\') + "b'"};
    return FindingIn("mariadb", {"namespaces.nodes-differ", {{"difference_count", differences}}, {}, {routine}});
  };
  const plan::Plan plan = with(1).minimal.plan();
  EXPECT_TRUE(TakesOtherNames(with(2), plan, with(1).result));
  EXPECT_FALSE(TakesOtherNames(with(3), plan, with(2).result));
  EXPECT_FALSE(TakesOtherNames(with(1), plan, with(1).result));
  EXPECT_FALSE(TakesOtherNames(with(1), plan, with(2).result));
}

TEST(FindingTextTest, AFailureWhoseSettingRulesOutAKnownDefectIsAnotherCause) {
  const auto mark_with = [](const std::string& format) {
    Finding finding =
        FailedRestoreIn("postgres", R"(COPY failed for table "t": it violates foreign key constraint "k")");
    Choose(finding, "dump_format", format);
    return MarksOf(finding).front();
  };
  EXPECT_TRUE(SameCause(mark_with("directory"), mark_with("custom")));
  EXPECT_FALSE(SameCause(mark_with("directory"), mark_with("tar")));
  EXPECT_EQ(IdOf(mark_with("directory")), IdOf(mark_with("tar")));
}

TEST(FindingTextTest, TheIdOfACauseThatOnlyItsNamesSetApartMeansItInEveryCampaign) {
  const auto campaign_of = [](const std::vector<std::string>& formats) {
    StoredCampaign state;
    for (const std::string& format : formats) {
      Finding finding = FailedRestoreIn("postgres", R"(COPY failed for table "t": it violates foreign key constraint)");
      Choose(finding, "dump_format", format);
      AddCause(PendingFinding(), finding, &state);
    }
    return state;
  };
  const StoredCampaign first = campaign_of({"directory", "tar"});
  const std::string entry = R"(known { reason: "r" link: "https://example.org/1" expires: "2030-01-01" cause: ")";
  const KnownCauses known = KnownCauses::Parse(entry + first.causes(1).cause().id() + "\" }", "file").value();
  const CauseContext context{.folder = "", .today = "2029-01-01", .known = &known};
  const StoredCampaign second = campaign_of({"tar", "directory"});
  EXPECT_FALSE(IsKnown(first.causes(0), context));
  EXPECT_TRUE(IsKnown(first.causes(1), context));
  EXPECT_TRUE(IsKnown(second.causes(0), context));
  EXPECT_FALSE(IsKnown(second.causes(1), context));
}

TEST(FindingTextTest, AChangedDatabaseIsTakenForAnUnsyncedOneOnlyIfNothingElseHasChanged) {
  const auto names_of = [](const std::string& other_kind, const std::string& sync,
                           const std::string& command = "comment-database") {
    Finding finding =
        FindingIn("mariadb", {"namespaces.changed",
                              {},
                              {},
                              {{"database", R"("s1")", "comment=c", "comment="}, {other_kind, "x", "a", "b"}}});
    Send(finding, {command});
    Choose(finding, "sync", sync);
    return ResembledNames(finding);
  };
  EXPECT_TRUE(names_of("database", "on", "insert").empty());
  EXPECT_THAT(names_of("database", "on"), ::testing::ElementsAre("database-options-not-synced"));
  EXPECT_TRUE(names_of("table", "on").empty());
  EXPECT_TRUE(names_of("database", "off").empty());
}

TEST(FindingTextTest, AMissingTableIsTakenForTheLossOfADroppedDatabaseOnlyInOneThatPlansDrop) {
  const auto names_of = [](const std::string& table, const std::string& backup,
                           const std::string& command = "drop-database",
                           const std::string& during_backup = "commands") {
    const check::Facts facts = {{"kind", "column"},      {"change", "missing"}, {"count", 232},
                                {"difference_count", 7}, {"restored", 7},       {"backup", backup}};
    Finding finding = FindingIn(
        "mariadb", {"namespaces.restore-differs", facts, {}, {{"column", "\"" + table + " a\"", "int", std::nullopt}}});
    Send(finding, {"move-table", command});
    Choose(finding, "during_backup", during_backup);
    return ResembledNames(finding);
  };
  const std::string chain = "mariadb-backup, full, incremental, incremental, then the binlog";
  EXPECT_THAT(names_of("s1_other.t2", chain), ::testing::ElementsAre("recreated-database-is-empty"));
  EXPECT_TRUE(names_of("s1.t2", chain).empty());
  EXPECT_TRUE(names_of("s1_other.t2", "mariadb-dump").empty());
  EXPECT_TRUE(names_of("s1_other.t2", chain, "insert").empty());
  EXPECT_TRUE(names_of("s1_other.t2", chain, "drop-database", "idle").empty());
}

TEST(FindingTextTest, ALostIngestionIsTakenForAKnownOneOnlyAfterASnapshotAtZero) {
  const auto names_of = [](const std::string& remark) {
    const check::Facts facts = {{"complaint", "the space \"s1\" has changed without a command"},
                                {"reason", "row: left:s1.k8 is missing, and should be v454" + remark}};
    return ResembledNames(FindingIn("rocksdb", {"namespaces.contradiction", facts}));
  };
  const std::string at_zero = "\nsuch a row was there when a snapshot was taken at the sequence number 0";
  EXPECT_THAT(names_of(at_zero), ::testing::ElementsAre("snapshot-drops-ingestion"));
  EXPECT_TRUE(names_of("").empty());
}

TEST(FindingTextTest, ARowThatReturnsIsTakenForAnIgnoredRangeOnlyInAnExport) {
  const auto names_of = [](const std::string& row, const std::string& backup, const std::string& command,
                           const std::string& more = "") {
    const check::Facts facts = {
        {"complaint", "the space \"s1\" is restored to a state that it never had during the backup"},
        {"reason", "row: s1.f0:s1.k8 " + row},
        {"reason", more},
        {"backup", backup + ", flush: no"}};
    Finding finding = FindingIn("rocksdb", {"namespaces.contradiction", facts});
    Send(finding, {command});
    return ResembledNames(finding);
  };
  const std::string returns = "is v701, and should be absent";
  EXPECT_THAT(names_of(returns, "export", "delete-range"), ::testing::ElementsAre("import-ignores-ranges"));
  EXPECT_TRUE(names_of(returns, "checkpoint", "delete-range").empty());
  EXPECT_TRUE(names_of(returns, "export", "delete").empty());
  EXPECT_TRUE(names_of("is missing, and should be v701", "export", "delete-range").empty());
  EXPECT_TRUE(names_of(returns, "export", "delete-range", "family: s1.f0 is exists, and should be absent").empty());
}

TEST(FindingTextTest, AnOverlapInLevelZeroIsTakenForAKnownOneOnlyWithIngestions) {
  const auto names_of = [](const std::string& command) {
    const std::string log =
        "Corruption: force_consistency_checks(DEBUG): VersionBuilder: L0 file #76 with seqno 35 46 vs. file #91 with "
        "seqno 37 42";
    Finding finding = FindingIn(
        "rocksdb",
        {"node.server-ended", {{"node", 1}, {"signal", 0}, {"ending", "ended with exit code 1"}, {"log", log}}});
    Send(finding, {command});
    return ResembledNames(finding);
  };
  EXPECT_THAT(names_of("ingest"), ::testing::ElementsAre("check-refuses-overlap"));
  EXPECT_TRUE(names_of("compact").empty());
}

TEST(FindingTextTest, LostRowsAreTakenForADefectOfLitestreamByWhatItDidAtTheEndOfAWal) {
  const auto names_of = [](const std::string& wal, const std::string& option = "no option") {
    const std::string backup = "litestream sync -wait, at transaction 8; the WAL " + wal + "; restored with " + option;
    return ResembledNames(FindingIn("sqlite", {"linearizability.restore-lacks-rows", {{"backup", backup}}}));
  };
  EXPECT_THAT(names_of("may have begun again while Litestream was disabled"),
              ::testing::ElementsAre("litestream-lost-while-disabled"));
  EXPECT_THAT(names_of("began again while Litestream was down"),
              ::testing::ElementsAre("litestream-lost-while-stopped"));
  EXPECT_TRUE(names_of("never began again").empty());
  EXPECT_TRUE(names_of("never began again", "-txid=0000000000000008").empty());
}

TEST(FindingTextTest, AChangedTableIsTakenForALostColumnRowidOnlyIfTheDumpPreservesRowids) {
  const auto names_of = [](const std::string& option, const std::string& command) {
    Finding finding =
        FindingIn("sqlite", {"namespaces.restore-differs", {{"backup", ".dump"}}, {}, {{"table", "t", "x|13", "x|1"}}});
    Send(finding, {command});
    Choose(finding, "backup", ".dump");
    Choose(finding, "dump_option", option);
    return ResembledNames(finding);
  };
  EXPECT_THAT(names_of("--preserve-rowids", "column-names"), ::testing::ElementsAre("sqlite-dump-rowid-column"));
  EXPECT_TRUE(names_of("--preserve-rowids", "strict").empty());
  EXPECT_TRUE(names_of("none", "column-names").empty());
}

TEST(FindingTextTest, NoWordingHasAPartInIdsOrKnownDefects) {
  Finding finding = FindingIn(
      "valkey", {"counters.lost", {{"name", "c1"}, {"expected", 1000009}, {"seen", "1000003"}, {"in_doubt", 0}}});
  finding.minimal.mutable_plan()->add_steps()->mutable_workload();
  const CauseMark before = MarksOf(finding).front();
  finding.result.mutable_violations(0)->set_summary("something else");
  finding.result.mutable_violations(0)->add_evidence("expected other words");
  EXPECT_EQ(MarksOf(finding).front().SerializeAsString(), before.SerializeAsString());
  EXPECT_THAT(ResembledNames(finding), ::testing::ElementsAre("valkey-half-multi"));
  EXPECT_EQ(ReleasedResembledNames(finding), ResembledNames(finding));
}

void ExpectValidClause(const nlohmann::json& clause) {
  SCOPED_TRACE(clause.dump());
  for (const auto& condition : clause.items()) {
    EXPECT_THAT(condition.key(), ::testing::AnyOf("codes", "facts", "without_facts", "contains", "difference",
                                                  "first_difference", "settings", "steps", "commands"));
    for (const auto& pattern : condition.value()) EXPECT_TRUE(RE2(pattern.get<std::string>()).ok());
  }
  for (const auto& [name, pattern] : clause.value("facts", std::map<std::string, std::string>())) {
    EXPECT_NE(check::FindFactKind(name), nullptr);
  }
  for (const std::string& name : clause.value("codes", std::vector<std::string>())) {
    const std::string checker = name.ends_with(".*") ? name.substr(0, name.size() - 1) : "?";
    EXPECT_TRUE(std::ranges::any_of(check::AllCodes(), [&](const check::Code& code) {
      return code.name == name || code.name.starts_with(checker);
    }));
  }
}

TEST(FindingTextTest, KnownDefectsNameCodesAndFactsThatExist) {
  int clauses = 0;
  for (const nlohmann::json& table : nlohmann::json::parse(kKnownDefects)) {
    for (const nlohmann::json& defect : table) {
      for (const char* list : {"matches", "matches_commands", "unless"}) {
        for (const nlohmann::json& clause : defect.value(list, nlohmann::json::array())) {
          ++clauses;
          ExpectValidClause(clause);
        }
      }
    }
  }
  EXPECT_GT(clauses, 0);
}

}  // namespace
}  // namespace holdfast::campaign
