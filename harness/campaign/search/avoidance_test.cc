#include "harness/campaign/search/avoidance.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "harness/run/violation_record.h"

namespace holdfast::campaign {
namespace {

using ::testing::HasSubstr;

class AvoidanceTest : public ::testing::Test {
 protected:
  AvoidanceTest() { state_.mutable_settings()->set_system("mongodb"); }

  static Finding FailedRestore(const std::string& reason) {
    Finding finding;
    finding.minimal.set_system("mongodb");
    *finding.result.add_violations() =
        run::ToRecord(check::WithReason("restore.fails", {{"complaint", reason}}, reason));
    return finding;
  }
  std::string Text() const { return AvoidanceText(state_, {.folder = "", .today = "2027-01-01", .known = &known_}); }

  StoredCampaign state_;
  KnownCauses known_;
};

TEST_F(AvoidanceTest, AShippedDefectIsAvoidedOnceItWasSeen) {
  EXPECT_EQ(Text(), "");
  NoteResembled(FailedRestore("could not handle collMod"), &state_);
  EXPECT_THAT(Text(), HasSubstr("modify-index (mongodb-modify-index)"));
  const plan::Steering steering = SteeringOf(state_, {.folder = "", .today = "", .known = nullptr});
  ASSERT_EQ(steering.avoided.size(), 1U);
  EXPECT_THAT(steering.avoided[0].commands, ::testing::ElementsAre("modify-index"));
}

TEST_F(AvoidanceTest, OneFindingThatResemblesTwoDefectsRulesOutNeither) {
  NoteResembled(FailedRestore("could not handle collMod, Bucket _id"), &state_);
  EXPECT_EQ(Text(), "");
  NoteResembled(FailedRestore("could not handle collMod, Bucket _id"), &state_);
  EXPECT_THAT(Text(), ::testing::AllOf(HasSubstr("mongodb-modify-index"), HasSubstr("mongodb-series-insert")));
}

TEST_F(AvoidanceTest, AListedDefectIsAvoidedUntilItsEntryExpires) {
  known_ = *KnownCauses::Parse(
      "known { cause: 'mongodb-locked-copy' expires: '2027-01-01' }"
      "known { cause: 'mongodb-view' expires: '2026-12-31' }",
      "known");
  EXPECT_THAT(Text(), ::testing::EndsWith(": backup=files (mongodb-locked-copy)"));
  plan::Setting* const pinned = state_.mutable_settings()->add_pinned();
  pinned->set_name("backup");
  pinned->set_value("files");
  EXPECT_EQ(Text(), "");
}

TEST_F(AvoidanceTest, OnlyTheDefectsOfThisSystemAreAvoided) {
  known_ = *KnownCauses::OfShippedDefects("all");
  EXPECT_THAT(Text(), ::testing::AllOf(HasSubstr("mongodb-view"), ::testing::Not(HasSubstr("valkey"))));
  EXPECT_THAT(KnownCauses::OfShippedDefects("mongodb-view,mongo").status().ToString(),
              HasSubstr("--known mongo: there is no"));
}

TEST_F(AvoidanceTest, AFindingIsKnownOnlyIfAllDefectsThatItResemblesAre) {
  known_ = *KnownCauses::OfShippedDefects("mongodb-view");
  EXPECT_NE(known_.FindAll({"mongodb-view"}), nullptr);
  EXPECT_EQ(known_.FindAll({"mongodb-view", "mongodb-index"}), nullptr);
  EXPECT_EQ(known_.FindAll({}), nullptr);
}

TEST_F(AvoidanceTest, OfANewDefectTheCommandThatItsScriptNeedsIsAvoided) {
  plan::Capabilities system;
  system.families = {{"rows", {"insert", "merge"}}};
  Finding finding = FailedRestore("something new");
  for (const char* command : {"insert", "merge", "unknown"}) {
    finding.shown.needed_command = command;
    NoteNeededCommand(finding, "restore-1", system, &state_);
  }
  EXPECT_THAT(Text(), ::testing::EndsWith(": merge (restore-1)"));
}

}  // namespace
}  // namespace holdfast::campaign
