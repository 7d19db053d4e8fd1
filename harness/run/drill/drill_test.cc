// Property: a drill names each kind of mistake in a user's commands, and passes commands that are right.

#include "harness/run/drill/drill.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "harness/run/drill/drill_tally.h"

namespace holdfast::run {
namespace {

using check::DatabaseState;
using check::ObjectId;
using plan::Drill;
using testing::Contains;
using testing::HasSubstr;

const ObjectId kSequence{"sequence", "", "ids"};
ObjectId RowOfTable(const std::string& table, const std::string& key) { return {"row", "table " + table, key}; }

// A database of two tables and a sequence. The commands are functions, which are right unless a test replaces them.
class ModelSite final : public DrillSite {
 public:
  // The states of the database while a backup runs. The first one is older than the backup.
  using Moments = std::vector<DatabaseState>;
  std::function<DatabaseState(const Moments&)> save = [](const Moments& moments) { return moments[2]; };
  std::function<void(Period*)> after_save = [](Period*) {};
  std::function<void(uint32_t number, Server, Restored*)> after_restore = [](uint32_t, Server, Restored*) {};
  bool hides_faults_of_save = false;
  bool hides_faults_of_restore = false;
  bool is_durable = false;
  std::map<uint32_t, DatabaseState> backups;

  absl::Status Open() override {
    state_ = {{{"table", "", "a"}, {}}, {{"table", "", "b"}, {}}, {RowOfTable("a", "still"), {"x"}}};
    return absl::OkStatus();
  }
  std::vector<check::ObjectKind> Kinds() const override {
    return {{"table", "tables"}, {"row", "rows"}, {"sequence", "sequences"}, {"role", "roles", "outside the scope"}};
  }
  plan::BackupProcedure Procedure() const override { return {.is_durable = is_durable}; }
  absl::StatusOr<CommandRun> List() override { return absl::UnimplementedError("a pair has no list"); }
  absl::Status SetOriginalAside() override { return absl::OkStatus(); }
  absl::Status KeepFiles() override { return absl::UnimplementedError("a pair has no forks"); }
  absl::Status ReturnToFiles(bool /*on_new_timeline*/) override { return KeepFiles(); }
  std::string WhyNot(Drill::Fault /*fault*/) const override { return ""; }
  absl::StatusOr<uint32_t> SaveState() override { return absl::UnimplementedError("it can't be reset"); }
  absl::Status ReturnToState(uint32_t /*state*/) override { return SaveState().status(); }
  std::vector<check::FileChange> Changes() const override { return {}; }
  std::vector<std::string> Remarks() const override { return {}; }
  std::string Logs() const override { return ""; }

  absl::StatusOr<Period> Perform(uint32_t number, const plan::Step& step) override {
    const Drill& drill = step.drill();
    Period saved{.command = {.succeeded = true}, .seen = {.before = state_, .earliest = 2, .latest = 5}};
    Moments moments;
    for (int i = 0; i < 6; ++i) {
      const std::string n = absl::StrCat(++transactions_);
      const check::ObjectWrites writes = {{RowOfTable("a", "last"), check::ObjectValue{n}},
                                          {RowOfTable("b", n), check::ObjectValue{"new"}},
                                          {RowOfTable("b", absl::StrCat(transactions_ - 3)), std::nullopt},
                                          {kSequence, check::ObjectValue{absl::StrCat(5009 + transactions_), true}}};
      saved.seen.transactions.push_back(writes);
      check::ApplyWrites(writes, &state_);
      moments.push_back(state_);
    }
    backups[number] = save(moments);
    saved.seen.after = state_;
    if (drill.fault() != Drill::NO_FAULT) {
      saved.command = {.succeeded = hides_faults_of_save || drill.fault() == Drill::POWER_AFTER,
                       .strike = Strike{.fault = drill.fault()}};
      backups[number].clear();
    }
    saved.command.lines = {absl::StrCat(number)};
    after_save(&saved);
    return saved;
  }

  absl::StatusOr<Restored> Restore(const Target& target, Server server, const plan::Step& step) override {
    const uint32_t number = target.backup;
    const Drill& drill = step.drill();
    Restored restored{.command = {.succeeded = true}, .state = backups.at(number), .has_started = true};
    if (drill.restore_fault() != Drill::NO_FAULT) {
      restored.command = {.succeeded = hides_faults_of_restore, .strike = Strike{.fault = drill.restore_fault()}};
      restored.state->clear();
    }
    after_restore(number, server, &restored);
    return restored;
  }

 private:
  DatabaseState state_;
  int transactions_ = 0;
};

class DrillTest : public testing::Test {
 protected:
  Result Run(const RunnerOptions& options = {}) {
    plan::Plan plan;
    const auto add = [&plan] { return plan.add_steps()->mutable_drill(); };
    for (int i = 0; i < 3; ++i) add();
    for (const Drill::Fault fault :
         {Drill::KILL, Drill::FULL_DISK, Drill::CRASH, Drill::LAST_WRITE, Drill::CUT, Drill::IO_ERROR, Drill::PAUSE}) {
      add()->set_fault(fault);
    }
    for (const Drill::Fault fault :
         {Drill::CUT, Drill::FULL_DISK, Drill::KILL, Drill::IO_ERROR, Drill::SERVER_DISK_FULL}) {
      add()->set_restore_fault(fault);
    }
    add()->set_fault(Drill::POWER_AFTER);
    return RunDrill(plan, options, &site_);
  }
  // Returns the code and the sentence of the violation.
  std::string Finding() {
    const Result result = Run();
    if (result.verdict() != Result::FAIL) return Result::Verdict_Name(result.verdict());
    return absl::StrCat(result.violations(0).code(), ": ", result.violations(0).summary());
  }
  void ChangeRestored(const std::function<void(DatabaseState*)>& change) {
    site_.after_restore = [change](uint32_t, DrillSite::Server, DrillSite::Restored* restored) {
      change(&*restored->state);
    };
  }
  static std::vector<std::string> RemarksOf(const Result& result) {
    std::vector<std::string> remarks;
    for (const auto& [remark, times] : result.drill().remarks()) remarks.push_back(remark);
    return remarks;
  }

  ModelSite site_;
};

TEST_F(DrillTest, RightCommandsHoldInEveryRowThatWasTested) {
  Result result = Run();
  ASSERT_EQ(result.verdict(), Result::PASS);
  EXPECT_GE(result.drill().objects(1).held(), 8U);
  EXPECT_EQ(result.drill().objects(3).held(), 0U);
  EXPECT_EQ(result.drill().objects(3).why_not(), "outside the scope");
  for (const Situation situation :
       {Situation::kCrash, Situation::kCut, Situation::kKill, Situation::kFullDisk, Situation::kLastWrite,
        Situation::kIoError, Situation::kPause, Situation::kRestoreCut, Situation::kRestoreFullDisk,
        Situation::kRestoreKill, Situation::kRestoreUnreadable, Situation::kRestoreServerFull}) {
    EXPECT_GE(RowOf(situation, result.mutable_drill())->reported(), 1U) << static_cast<int>(situation);
  }
}

TEST_F(DrillTest, EachMomentFromTheStartToTheEndIsRightAndNoOther) {
  const std::vector<std::string> wanted = {"restore.too-old", "PASS", "PASS", "PASS", "PASS", "restore.too-new"};
  for (size_t moment = 0; moment < wanted.size(); ++moment) {
    site_ = ModelSite();
    site_.save = [moment](const ModelSite::Moments& moments) { return moments[moment]; };
    EXPECT_THAT(Finding(), HasSubstr(wanted[moment])) << moment;
  }
}

TEST_F(DrillTest, TablesOfTwoMomentsAreNamed) {
  site_.save = [](const ModelSite::Moments& moments) {
    DatabaseState state = moments[4];
    state[RowOfTable("a", "last")] = moments[2].at(RowOfTable("a", "last"));
    return state;
  };
  EXPECT_THAT(Finding(), HasSubstr("the table a is 2 transactions older than the table b"));
}

TEST_F(DrillTest, ASequenceMayBeAheadButNotBehind) {
  ChangeRestored([](DatabaseState* state) { (*state)[kSequence].text = "9000"; });
  EXPECT_EQ(Finding(), "PASS");
  site_ = ModelSite();
  ChangeRestored([](DatabaseState* state) { (*state)[kSequence].text = "1"; });
  EXPECT_EQ(Finding(), "restore.position-behind: the sequence ids is at 1 after the restore; it was at 5,012");
}

TEST_F(DrillTest, AMissingTableIsNamedBeforeItsRows) {
  ChangeRestored([](DatabaseState* state) {
    std::erase_if(*state, [](const auto& object) { return object.first.Whole() == "table b"; });
  });
  EXPECT_EQ(Finding(), "restore.object-missing: the table b is missing after the restore");
}

TEST_F(DrillTest, RowsThatAreMissingChangedOrTooManyAreShown) {
  ChangeRestored([](DatabaseState* state) { state->erase(RowOfTable("a", "still")); });
  EXPECT_EQ(Finding(), "restore.rows-missing: the table a lacks 1 of its 2 rows after the restore");
  site_ = ModelSite();
  ChangeRestored([](DatabaseState* state) { (*state)[RowOfTable("a", "still")].text = "y"; });
  EXPECT_THAT(Run().violations(0).evidence(), Contains("the row still of the table a is y; it was x"));
  site_ = ModelSite();
  ChangeRestored([](DatabaseState* state) { (*state)[RowOfTable("a", "other")].text = "y"; });
  EXPECT_THAT(Finding(), HasSubstr("restore.rows-extra"));
}

TEST_F(DrillTest, ARestoreOfAnotherBackupIsNamed) {
  site_.after_restore = [this](uint32_t, DrillSite::Server, DrillSite::Restored* restored) {
    restored->state = site_.backups.at(std::min<uint32_t>(3, site_.backups.size()));
  };
  EXPECT_THAT(Finding(), HasSubstr("restore.too-old"));
}

TEST_F(DrillTest, ACommandThatKeepsOnlyItsNewestBackupMustNotLoseThatWhenItFails) {
  for (const bool overwrites : {false, true}) {
    site_ = ModelSite();
    uint32_t kept = 0;
    site_.after_save = [&](DrillSite::Period* saved) {
      saved->is_elsewhere = true;
      if (saved->command.succeeded || overwrites) kept = site_.backups.rbegin()->first;
    };
    site_.after_restore = [&](uint32_t, DrillSite::Server, DrillSite::Restored* restored) {
      restored->state = site_.backups.at(kept);
    };
    const Result result = Run();
    EXPECT_EQ(result.violations().empty() ? "" : result.violations(0).code(), overwrites ? "backup.spoilt" : "");
    EXPECT_THAT(RemarksOf(result), Contains(HasSubstr("only its newest backup")));
  }
}

TEST_F(DrillTest, AHelperFileThatAFullDiskCutsIsAWarningOnlyIfTheNextBackupRepairsIt) {
  struct Case {
    bool is_in_repository = false;
    bool is_loud = true;
    bool is_repaired = true;
    std::string code = "backup.spoilt";
  };
  for (const Case& one :
       {Case{.code = ""}, Case{.is_in_repository = true}, Case{.is_loud = false}, Case{.is_repaired = false}}) {
    site_ = ModelSite();
    bool is_cut = false;
    site_.after_save = [&](DrillSite::Period* saved) {
      std::optional<Strike>& strike = saved->command.strike;
      is_cut = (strike && strike->fault == Drill::FULL_DISK) || (is_cut && !one.is_repaired);
      if (strike && one.is_in_repository) strike->operation = faults::DiskOperation::kAppend;
    };
    site_.after_restore = [&](uint32_t, DrillSite::Server, DrillSite::Restored* restored) {
      if (is_cut) *restored = {.command = {.succeeded = !one.is_loud}, .state = DatabaseState(), .has_started = true};
    };
    const Result result = Run();
    EXPECT_EQ(result.violations().empty() ? "" : result.violations(0).code(), one.code);
    EXPECT_THAT(RemarksOf(result),
                Contains(HasSubstr("until the backup command had run again")).Times(one.code.empty() ? 1 : 0));
  }
}

TEST_F(DrillTest, ABackupThatALaterOneSpoilsIsNamed) {
  site_.after_save = [this](DrillSite::Period*) {
    if (site_.backups.size() == 2) site_.backups[1].clear();
  };
  plan::Plan plan;
  for (int i = 0; i < 2; ++i) plan.add_steps()->mutable_drill();
  EXPECT_EQ(RunDrill(plan, {}, &site_).verdict(), Result::FAIL);
}

TEST_F(DrillTest, ASuccessUnderAFaultMustBeTrue) {
  site_.hides_faults_of_save = true;
  EXPECT_THAT(Finding(), HasSubstr("backup.hides-failure"));
  site_ = ModelSite();
  site_.hides_faults_of_restore = true;
  EXPECT_THAT(Finding(), HasSubstr("restore.hides-failure"));
}

TEST_F(DrillTest, ARestoreThatFailsOnEveryServerIsAFinding) {
  site_.after_restore = [](uint32_t, DrillSite::Server, DrillSite::Restored* restored) {
    restored->command = {.succeeded = false, .complaint = "no tape"};
  };
  EXPECT_THAT(Finding(), testing::AllOf(HasSubstr("restore.command-fails"), HasSubstr("no tape")));
}

TEST_F(DrillTest, ARestoreThatBringsItsOwnRolesGetsABareServer) {
  site_.after_restore = [](uint32_t, DrillSite::Server server, DrillSite::Restored* restored) {
    if (server != DrillSite::Server::kBare) *restored = {.state = DatabaseState()};
  };
  const Result result = Run();
  EXPECT_EQ(result.verdict(), Result::PASS);
  EXPECT_THAT(RemarksOf(result), Contains(HasSubstr("a server without")));
}

TEST_F(DrillTest, ARestoreThatSucceedsOnlyAtItsSecondRunIsNotExcused) {
  site_.after_restore = [](uint32_t, DrillSite::Server server, DrillSite::Restored* restored) {
    if (server == DrillSite::Server::kFilled) return;
    restored->command.succeeded = false;
    restored->state->erase(RowOfTable("a", "still"));
  };
  EXPECT_THAT(Finding(), HasSubstr("restore.command-fails"));
}

TEST_F(DrillTest, ARestoreThatFailsOnlyInItsFirstRunsIsNotExcused) {
  for (const bool has_all : {true, false}) {
    for (int failures = 1; failures <= 4; ++failures) {
      site_ = ModelSite();
      site_.after_restore = [has_all, left = failures](uint32_t, DrillSite::Server,
                                                       DrillSite::Restored* restored) mutable {
        if (--left < 0) return;
        restored->command.succeeded = false;
        if (!has_all) restored->state->clear();
      };
      EXPECT_THAT(Finding(), HasSubstr("restore.command-fails")) << failures;
    }
  }
}

TEST_F(DrillTest, WhatARestoreAddsIsNamed) {
  ChangeRestored([](DatabaseState* state) { (*state)[{"table", "", "marker"}] = {}; });
  const Result result = Run();
  EXPECT_EQ(result.verdict(), Result::PASS);
  EXPECT_THAT(RemarksOf(result), Contains(HasSubstr("adds what the original never had: the table marker")));
}

TEST_F(DrillTest, AGroupThatCanNotBeLookedIntoGivesNoVerdict) {
  ChangeRestored(
      [](DatabaseState* state) { (*state)[RowOfTable("a", "")] = {.text = "", .is_group = true, .fingerprint = "f"}; });
  EXPECT_EQ(Finding(), "BROKEN");
}

TEST_F(DrillTest, NoSingleFailureOfARestoreIsForgottenUnlessAFaultHasStruck) {
  for (int failing = 1; failing <= 10; ++failing) {
    site_ = ModelSite();
    site_.after_restore = [left = failing](uint32_t, DrillSite::Server, DrillSite::Restored* restored) mutable {
      if (!restored->command.strike && --left == 0) *restored = {.state = DatabaseState()};
    };
    EXPECT_THAT(Finding(), HasSubstr("the restore command fails")) << failing;
  }
}

TEST_F(DrillTest, WhatTheOriginalLosesIsNotBlamedOnARestore) {
  for (const bool has_crashed : {true, false}) {
    site_ = ModelSite();
    site_.after_save = [has_crashed](DrillSite::Period* saved) {
      saved->seen.has_crashed = has_crashed;
      saved->seen.after.erase(RowOfTable("a", "still"));
    };
    EXPECT_THAT(Finding(), HasSubstr(has_crashed ? "database.loses-data" : "backup.destroys-data"));
  }
}

TEST_F(DrillTest, ATransactionInDoubtMayHaveCommitted) {
  site_.save = [](const ModelSite::Moments& moments) { return moments[5]; };
  site_.after_save = [](DrillSite::Period* saved) {
    saved->seen.transactions.pop_back();
    saved->seen.is_in_doubt = true;
  };
  EXPECT_EQ(Finding(), "PASS");
}

TEST_F(DrillTest, BackupsThatAllFailProveNothing) {
  site_.after_save = [](DrillSite::Period* saved) { saved->command.succeeded = false; };
  EXPECT_EQ(Finding(), "VACUOUS");
}

TEST_F(DrillTest, APowerLossIsAFindingOnlyIfDurabilityIsPromised) {
  Result result = Run();
  EXPECT_EQ(result.verdict(), Result::PASS);
  EXPECT_EQ(RowOf(Situation::kPowerAfter, result.mutable_drill())->failed(), 1U);
  EXPECT_TRUE(RowOf(Situation::kPowerAfter, result.mutable_drill())->is_unpromised());
  site_ = ModelSite();
  site_.is_durable = true;
  EXPECT_THAT(Finding(), HasSubstr("backup.spoilt"));
}

TEST_F(DrillTest, TheCanaryIsFound) { EXPECT_EQ(Run({.changes_a_row = true}).verdict(), Result::FAIL); }

}  // namespace
}  // namespace holdfast::run
