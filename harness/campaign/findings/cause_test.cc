// Properties: findings of one defect have one cause whatever their rows, nodes and numbers are; those of different
// defects have different causes, also if the same judge reports them. The reports are those of planted bugs.

#include "harness/campaign/findings/cause.h"

#include <gtest/gtest.h>

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "harness/campaign/findings/cause_list.h"
#include "harness/campaign/findings/finding_text.h"
#include "harness/campaign/findings/text_form.h"
#include "harness/check/symptom.h"
#include "harness/check/violation/codes.h"
#include "harness/plan/plan_text.h"
#include "harness/run/violation_record.h"

namespace holdfast::campaign {
namespace {

// A report without a code, as release 27d2a8d stored it.
struct Report {
  std::string checker;
  std::string invariant;
  std::string summary;
  std::vector<std::string> evidence;
  std::string steps;
  int nodes = 1;
  std::string_view symptom = {};
};

run::Result ResultOf(const Report& report) {
  run::Result result;
  result.set_verdict(run::Result::FAIL);
  run::Violation* violation = result.add_violations();
  violation->set_checker(report.checker);
  violation->set_invariant(report.invariant);
  violation->set_summary(report.summary);
  violation->set_symptom(std::string(report.symptom));
  for (const std::string& line : report.evidence) violation->add_evidence(line);
  return result;
}

CauseMark MarkOf(const Report& report) {
  const auto plan = plan::ParsePlan(report.steps, "plan");
  EXPECT_TRUE(plan.ok()) << plan.status();
  plan::Plan parsed = plan->plan;
  parsed.mutable_shape()->set_nodes(static_cast<uint32_t>(report.nodes));
  return campaign::MarkOf(parsed, /*is_minimal=*/true, ResultOf(report));
}

constexpr const char* kCreate = "steps { snapshot { create { snapshot: 1 } } }\n";
constexpr const char* kRestore = "steps { snapshot { restore { snapshot: 1 restoration: 1 } } }\n";
constexpr const char* kWrite = "steps { client { write { mutations { key: \"a\" value: \"b\" } } } }\n";
constexpr const char* kDelete = "steps { client { write { mutations { kind: DELETE key: \"a\" } } } }\n";
constexpr const char* kCrash = "steps { fault { crash { target { node: 1 } } } }\n";
constexpr const char* kPause = "steps { fault { pause { target { node: 2 } } } }\n";

Report ExtraRow(int tablet, int node, const std::string& key, const std::string& steps) {
  return {"ledger",
          "I1",
          "rows of tablet " + std::to_string(tablet) + " on node " + std::to_string(node) +
              " are not what its log makes of them",
          {"tablet 0 on node 1, incarnation 2, running, applied 2.17",
           "last applied: 2.17 restore snapshot 1 as restoration 1000001, applied",
           "key \"" + key + "\": expected nothing, found \"17\""},
          steps};
}

TEST(CauseTest, RowsNodesAndNumbersDoNotMatter) {
  const CauseMark a = MarkOf(ExtraRow(0, 1, "k3", kCreate));
  const CauseMark b = MarkOf(ExtraRow(4, 3, "other \\\" key", kCreate));
  EXPECT_TRUE(SameCause(a, b));
  EXPECT_EQ(IdOf(a), IdOf(b));
  EXPECT_EQ(IdOf(a).rfind("ledger-i1-", 0), 0u) << IdOf(a);
}

TEST(CauseTest, HowManyNodesAMinimalPlanHasIsChance) {
  Report three_nodes = ExtraRow(0, 1, "a", kCreate);
  three_nodes.nodes = 3;
  EXPECT_TRUE(SameCause(MarkOf(three_nodes), MarkOf(ExtraRow(0, 1, "a", kCreate))));
}

TEST(CauseTest, HowAFileIsBrokenIsChance) {
  Report torn = {"ledger", "I3", "snapshot 1 can't be read", {"DATA_LOSS: /sim/1a/x: metadata too short"}, kCreate};
  Report rotten = torn;
  rotten.evidence = {"DATA_LOSS: /sim/2b/y: metadata checksum mismatch"};
  EXPECT_TRUE(SameCause(MarkOf(torn), MarkOf(rotten)));
}

TEST(CauseTest, AWriteMoreIsIncidental) {
  EXPECT_TRUE(
      SameCause(MarkOf(ExtraRow(0, 1, "a", kCreate)), MarkOf(ExtraRow(0, 1, "a", std::string(kWrite) + kCreate))));
}

TEST(CauseTest, OneJudgeReportsSeveralDefects) {
  const Report merged_rows = ExtraRow(0, 1, "a", kCreate);
  // Deleted rows come back: the same report, but it needs a delete.
  const Report no_markers = ExtraRow(0, 1, "a", std::string(kWrite) + kDelete + kCreate);
  const Report not_flushed = {"ledger",
                              "I1",
                              "snapshot 1 of tablet 0 on node 1 is not the state at its op id",
                              {"key \"a\": expected \"b\", found nothing"},
                              std::string(kWrite) + kCreate};
  const Report metadata = {"ledger",
                           "I3",
                           "snapshot 1 can't be read",
                           {"DATA_LOSS: /sim/node-1/disk-1/x.snapshots/1a2b: metadata checksum mismatch"},
                           kCreate};
  Report manifest = metadata;
  manifest.evidence = {"DATA_LOSS: /sim/node-1/disk-1/x.snapshots/1a2b: files, sizes or checksums differ"};
  const std::vector<Report> reports = {merged_rows, no_markers, not_flushed, metadata, manifest};
  for (size_t i = 0; i < reports.size(); ++i) {
    for (size_t j = 0; j < reports.size(); ++j) {
      EXPECT_EQ(SameCause(MarkOf(reports[i]), MarkOf(reports[j])), i == j) << i << " and " << j;
    }
  }
}

TEST(CauseTest, ACrashAndAPauseBringTheSameDefectToLight) {
  const Report after_crash = {
      "snapshots", "I3", "snapshot 1 is COMPLETE, but on tablet 2 it is not", {}, std::string(kCrash) + kCreate, 3};
  Report after_pause = after_crash;
  after_pause.steps = std::string(kPause) + kCreate;
  EXPECT_TRUE(SameCause(MarkOf(after_crash), MarkOf(after_pause)));
}

TEST(CauseTest, OneSymptomIsOneReportWhicheverJudgeIsFirst) {
  const Report seen_on_disk = {"snapshots",
                               "I3",
                               "snapshot 1 is COMPLETE, but on tablet 2 it is on no replica",
                               {"not yet on tablet 2 on node 1"},
                               std::string(kPause) + kCreate,
                               3,
                               check::symptom::kNeverTaken};
  const Report seen_by_restore = {"ledger",
                                  "I3",
                                  "tablet 0 was told to restore snapshot 3, which it did not have",
                                  {},
                                  std::string(kPause) + kCreate + kRestore,
                                  3,
                                  check::symptom::kNeverTaken};
  EXPECT_TRUE(SameCause(MarkOf(seen_on_disk), MarkOf(seen_by_restore)));
  Report lost = seen_on_disk;
  lost.symptom = check::symptom::kLost;
  EXPECT_FALSE(SameCause(MarkOf(lost), MarkOf(seen_by_restore)));
}

TEST(CauseTest, AFindingIsAlsoKnownByWhatWasWrongFirst) {
  const Report missing_row = {"ledger",
                              "I1",
                              "rows of tablet 0 on node 1 are not what its log makes of them",
                              {"key \"a\": expected \"b\", found nothing"},
                              kCreate};
  Finding finding;
  const auto plan = plan::ParsePlan(std::string(kCreate) + kRestore + kDelete, "plan");
  ASSERT_TRUE(plan.ok()) << plan.status();
  *finding.minimal.mutable_plan() = plan->plan;
  finding.is_minimal = true;
  finding.result = ResultOf({"linearizability", "", "the history of tablet 0 is not linearizable", {}, ""});
  EXPECT_EQ(MarksOf(finding).size(), 1u);
  finding.first_sign = ResultOf(missing_row);
  finding.first_sign->mutable_counters()->set_steps(3);
  EXPECT_FALSE(SameCause(MarksOf(finding).back(), MarkOf(missing_row))) << "it may be a defect of deletes";
  finding.first_sign->mutable_counters()->set_steps(2);
  const std::vector<CauseMark> marks = MarksOf(finding);
  ASSERT_EQ(marks.size(), 2u);
  EXPECT_FALSE(SameCause(marks[0], MarkOf(missing_row)));
  EXPECT_TRUE(SameCause(marks[1], MarkOf(missing_row))) << "the delete came after the row was lost";
  finding.is_minimal = false;
  EXPECT_EQ(MarksOf(finding).size(), 1u) << "a large plan may meet two defects";
  finding.is_minimal = true;
  finding.result = ResultOf(missing_row);
  EXPECT_EQ(MarksOf(finding).size(), 1u) << "the report itself showed first";
}

TEST(CauseTest, ALargePlanDoesNotMakeTwoCausesOne) {
  const CauseMark of_create = MarkOf(ExtraRow(0, 1, "a", kCreate));
  const CauseMark of_delete = MarkOf(ExtraRow(0, 1, "a", kDelete));
  CauseMark large = MarkOf(ExtraRow(0, 1, "a", std::string(kCreate) + kDelete));
  large.set_is_minimal(false);
  for (const auto& marks : {std::vector{of_create, large}, std::vector{large, of_create}}) {
    StoredCampaign state;
    AddMark(marks[0], state.add_causes());
    ASSERT_NE(FindCause({marks[1]}, &state), nullptr);
    AddMark(marks[1], state.mutable_causes(0));
    EXPECT_NE(FindCause({of_create}, &state), nullptr);
    EXPECT_EQ(FindCause({of_delete}, &state), nullptr);
  }
}

TEST(CauseTest, AFindingJoinsItsOwnCauseRatherThanOneThatShowedItFirst) {
  const CauseMark own = MarkOf(ExtraRow(0, 1, "a", kCreate));
  CauseMark sign = own;
  sign.set_is_first_sign(true);
  StoredCampaign state;
  AddMark(sign, state.add_causes());
  AddMark(own, state.add_causes());
  EXPECT_EQ(FindCause({own}, &state), &state.causes(1));
}

TEST(CauseTest, RowsTooManyAndRowsMissingAreTwoReports) {
  Report extra = ExtraRow(0, 1, "a", kCreate);
  extra.symptom = check::symptom::kRows;
  Report missing = extra;
  missing.summary = "snapshot 1 of tablet 0 on node 1 is not the state at its op id";
  missing.evidence = {"key \"a\": expected \"b\", found nothing"};
  EXPECT_FALSE(SameReport(MarkOf(extra), MarkOf(missing)));
  Report later_value = missing;
  later_value.evidence = {"key \"n1\": expected \"5\", found \"3\""};
  EXPECT_TRUE(SameReport(MarkOf(extra), MarkOf(later_value))) << "an increment of a row that should not be there";
}

TEST(CauseTest, MinimisingKeepsToOneReport) {
  const run::Result extra = ResultOf(ExtraRow(0, 1, "a", ""));
  EXPECT_TRUE(SameReport(extra, ResultOf(ExtraRow(7, 2, "b", ""))));
  run::Result another = extra;
  another.mutable_violations(0)->set_summary("snapshot 1 of tablet 0 on node 1 is not the state at its op id");
  EXPECT_FALSE(SameReport(extra, another));
}

TEST(CauseTest, FormsHaveNoNamesNumbersOrPaths) {
  EXPECT_EQ(FormOf("tablet 3, node 2 (incarnation 14): voters 1 2 3"),
            FormOf("the master, node 1 (incarnation 2): voters 4"));
  EXPECT_EQ(FormOf("DATA_LOSS: /a/b-1/c: no metadata file"), "DATA_LOSS: /: no metadata file");
}

run::Result CodedResult(const check::Violation& violation) {
  run::Result result;
  result.set_verdict(run::Result::FAIL);
  *result.add_violations() = run::ToRecord(violation);
  return result;
}

std::string CodedId(const check::Violation& violation) { return IdOf(campaign::MarkOf(CodedResult(violation))); }

void Reword(run::Result* result) {
  run::Violation* const violation = result->mutable_violations(0);
  violation->set_summary("quite another sentence");
  violation->clear_evidence();
  violation->add_evidence("DATA_LOSS: key \"z\": expected \"other words\", found nothing");
}

check::Violation LostThing(const std::string& kind, const std::string& name, int count) {
  return {"namespaces.restore-differs",
          {{"kind", kind}, {"change", "missing"}, {"count", count}, {"difference_count", 1}},
          {},
          {{kind, name, "\"1\"", std::nullopt}}};
}

TEST(CauseTest, OnlyTheCodeAndTheIdentifyingFactsMakeAnId) {
  EXPECT_EQ(CodedId({"watches.gap", {{"node", 1}}}), CodedId({"watches.gap", {{"node", 3}}}));
  EXPECT_NE(CodedId({"watches.gap", {{"node", 1}}}), CodedId({"watches.duplicate", {{"node", 1}}}));
  EXPECT_EQ(CodedId(LostThing("table", "\"a\"", 2)), CodedId(LostThing("table", "\"b\"", 70)));
  EXPECT_NE(CodedId(LostThing("table", "\"a\"", 2)), CodedId(LostThing("index", "\"a\"", 2)));
  EXPECT_EQ(CodedId({"node.server-ended", {{"node", 1}, {"signal", 6}}}),
            CodedId({"node.server-ended", {{"signal", 6}, {"node", 2}}}));
  EXPECT_NE(CodedId({"node.server-ended", {{"signal", 6}}}), CodedId({"node.server-ended", {{"signal", 11}}}));
}

TEST(CauseTest, AMissingRowAndAnExtraRowHaveTwoIds) {
  const auto id_of = [](const check::Difference& row) { return CodedId({"ledger.rows-differ", {}, {}, {row}}); };
  EXPECT_EQ(id_of({"key", "\"a\"", "\"1\"", std::nullopt}), id_of({"key", "\"b\"", "\"2\"", std::nullopt}));
  EXPECT_NE(id_of({"key", "\"a\"", "\"1\"", std::nullopt}), id_of({"key", "\"a\"", std::nullopt, "\"1\""}));
}

TEST(CauseTest, TwoCodesWithOneSymptomAreTwoReports) {
  run::Result rows = CodedResult({"ledger.rows-differ", {}, {}, {{"key", "\"a\"", "\"1\"", std::nullopt}}});
  run::Result other = rows;
  other.mutable_violations(0)->set_code("ledger.snapshot-differs");
  ASSERT_NE(rows.violations(0).symptom(), "");
  EXPECT_TRUE(SameReport(rows, rows));
  EXPECT_FALSE(SameReport(rows, other));
}

TEST(CauseTest, APlanThatLacksTheStepsOfACauseIsNotCountedUnderIt) {
  const CauseMark cause = MarkOf(ExtraRow(0, 1, "a", std::string(kCreate) + kRestore));
  for (const bool restores : {false, true}) {
    CauseMark found = MarkOf(ExtraRow(0, 1, "a", std::string(kCreate) + kCrash + (restores ? kRestore : "")));
    found.set_is_minimal(false);
    EXPECT_EQ(MayBeOf(found, cause), restores);
    EXPECT_EQ(SameCause(found, cause), restores);
  }
}

TEST(CauseTest, TheExplanationsOfOneFailedCheckAreOneCause) {
  EXPECT_EQ(CodedId({"linearizability.row-missing", {}}), CodedId({"linearizability.no-order", {}}));
}

TEST(CauseTest, AnotherSummaryAndEvidenceChangeTheIdOfNoCode) {
  for (const check::Code& code : check::AllCodes()) {
    run::Result result = CodedResult({code.name, {{"node", 1}, {"kind", "table"}}, {"some evidence"}});
    const CauseMark before = campaign::MarkOf(result);
    Reword(&result);
    const CauseMark after = campaign::MarkOf(result);
    EXPECT_EQ(IdOf(after), IdOf(before)) << code.name;
    EXPECT_EQ(IdOf(after.released()), IdOf(before.released())) << code.name;
  }
}

TEST(CauseTest, AKnownDefectIsMatchedByFactsAndNeverByWords) {
  Finding finding;
  finding.minimal.set_system("valkey");
  finding.minimal.mutable_plan()->add_steps()->mutable_workload();
  finding.result = CodedResult(LostThing("consumers", "\"stream1\"", 5));
  const std::string id = IdOf(MarksOf(finding).front());
  Reword(&finding.result);
  EXPECT_EQ(ResembledNames(finding), std::vector<std::string>{"valkey-idle-consumer"});
  EXPECT_EQ(IdOf(MarksOf(finding).front()), id);

  const std::string summary = LostThing("consumers", "\"stream1\"", 5).summary;
  finding.result = CodedResult(LostThing("list", "\"list1\"", 5));
  finding.result.mutable_violations(0)->set_summary(summary);
  EXPECT_TRUE(ResembledNames(finding).empty());
}

TEST(CauseTest, AReportOfARenamedCheckerIsTheOneThatTheReleaseStored) {
  const run::Result space = ResultOf(
      {"content", "", "the restore does not bring back what was there at the backup: table \"t\" is missing", {}, ""});
  EXPECT_TRUE(SameReport(space, CodedResult(LostThing("table", "\"t\"", 3))));
  const run::Result lease =
      ResultOf({"contents", "I2", "the lease 7 is missing after a restore of snapshot 1", {}, ""});
  EXPECT_TRUE(
      SameReport(lease, CodedResult({"resources.missing", {{"kind", "lease"}, {"name", "7"}, {"snapshot", 1}}})));
  EXPECT_FALSE(SameReport(lease, CodedResult(LostThing("table", "\"t\"", 3))));
}

}  // namespace
}  // namespace holdfast::campaign
