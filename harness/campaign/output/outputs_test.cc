// Properties: campaign.json and junit.xml are read by parsers of other people and say the same as the campaign; the
// summary for a chat has at most ten lines; a result that is damaged, foreign or newer is refused.

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <string>

#include "harness/campaign/campaign_json.h"
#include "harness/campaign/campaign_result.h"
#include "harness/campaign/output/junit.h"
#include "harness/campaign/output/markdown.h"
#include "harness/campaign/output/summary_text.h"

namespace holdfast::campaign {
namespace {

namespace fs = std::filesystem;
using ::testing::HasSubstr;

Cause* AddTo(Campaign* campaign, const std::string& id, Cause::State state, const std::vector<std::string>& profiles) {
  Cause* cause = campaign->add_causes();
  cause->set_id(id);
  cause->set_state(state);
  // Bytes of keys are in reports, and XML and Markdown have signs of their own.
  cause->set_headline("ledger: key \"<a>&]]>\" | *b* is gone\n");
  cause->set_judge("ledger");
  cause->set_times_seen(3);
  cause->add_steps("client 0: create snapshot 1 of table 0");
  cause->add_evidence(std::string("control \x01 and \x1b[0m"));
  *cause->mutable_profiles() = {profiles.begin(), profiles.end()};
  return cause;
}

Campaign SomeCampaign() {
  Campaign campaign;
  campaign.set_format(kCampaignFormat);
  campaign.set_schema_version(kSchemaVersion);
  campaign.set_verdict(Campaign::FINDINGS);
  campaign.set_started("2026-12-17T22:15:00Z");
  campaign.set_plans(1'234'567);
  campaign.add_parts()->set_seed(uint64_t{1} << 63);
  for (const char* name : {"default", "disk"}) {
    Profile* profile = campaign.add_profiles();
    profile->set_name(name);
    profile->set_plans(10);
    profile->set_passed(7);
    profile->set_failed(3);
  }
  AddTo(&campaign, "ledger-1", Cause::NEW, {"default", "disk"});
  AddTo(&campaign, "ledger-2", Cause::STILL_THERE, {});
  AddTo(&campaign, "ledger-3", Cause::KNOWN, {"disk"})->set_expires("2027-01-31");
  AddTo(&campaign, "ledger-4", Cause::GONE, {});
  campaign.mutable_canary()->set_found(true);
  campaign.set_headline(Headline(campaign));
  return campaign;
}

// A campaign that has `text` wherever a user, a server or a machine can put text.
Campaign CampaignThatSays(const std::string& text) {
  Campaign campaign;
  campaign.set_headline(text);
  campaign.set_machine(text);
  campaign.mutable_build()->set_commit(text);
  campaign.mutable_canary()->set_explanation(text);
  campaign.add_notes(text);
  campaign.add_profiles()->set_name(text);
  for (const Cause::State state : {Cause::NEW, Cause::KNOWN}) {
    Cause* cause = AddTo(&campaign, text, state, {text});
    cause->set_headline(text);
    cause->set_reason(text);
    cause->set_link(state == Cause::KNOWN ? "https://example.org/" + text : text);
    cause->set_replay(text);
    cause->add_steps(text);
    cause->add_evidence(text);
  }
  return campaign;
}

TEST(CampaignResultTest, PlansWithoutAnyCompleteSnapshotShowTooLittle) {
  StoredCampaign state;
  state.set_ended(true);
  state.mutable_tally()->add_profiles()->set_passed(10);
  run::Counters* counters = state.mutable_tally()->mutable_counters();
  counters->set_snapshots_failed(7);
  Campaign campaign = ResultOf(state, {});
  EXPECT_EQ(campaign.verdict(), Campaign::INCONCLUSIVE);
  EXPECT_THAT(campaign.headline(), HasSubstr("none of 7 snapshots was completed"));
  counters->set_snapshots_complete(1);
  campaign = ResultOf(state, {});
  EXPECT_EQ(campaign.verdict(), Campaign::PASS) << campaign.headline();
}

TEST(OutputsTest, ParsersOfOtherPeopleReadJsonAndJunit) {
  std::string folder = (fs::temp_directory_path() / "outputs_test-XXXXXX").string();
  ASSERT_NE(mkdtemp(folder.data()), nullptr);
  const Campaign campaign = SomeCampaign();
  std::ofstream(folder + "/campaign.json") << *CampaignJson(campaign);
  std::ofstream(folder + "/junit.xml") << JunitXml(campaign);
  std::ofstream(folder + "/read.py") << R"(
import json, sys
import xml.etree.ElementTree as xml
campaign = json.load(open(sys.argv[1] + "/campaign.json"))
assert campaign["format"] == "holdfast-campaign" and campaign["schema_version"] == 1
assert campaign["plans"] == 1234567 and campaign["parts"][0]["seed"] == str(1 << 63)
assert [cause["state"] for cause in campaign["causes"]] == ["NEW", "STILL_THERE", "KNOWN", "GONE"]
assert campaign["causes"][0]["link"] == "", "every field is present"
suites = xml.parse(sys.argv[1] + "/junit.xml").getroot()
names = [suite.get("name") for suite in suites]
assert names == ["holdfast.canary", "holdfast.default", "holdfast.disk", "holdfast.earlier campaigns"], names
failures = [case.get("name") for case in suites.iter("testcase") if case.find("failure") is not None]
assert failures == ["ledger-1", "ledger-2"], failures
assert len(list(suites.iter("skipped"))) == 1 and suites.get("failures") == "2"
assert int(suites.get("tests")) == len(list(suites.iter("testcase")))
)";
  EXPECT_EQ(std::system(("python3 " + folder + "/read.py " + folder).c_str()), 0);
  fs::remove_all(folder);
}

TEST(OutputsTest, JunitIsValidXmlForAnyBytes) {
  std::string text = "caf\xE9 caf\xC3\xA9 \xEF\xBF\xBF \xEF\xBF\xBE \xED\xA0\x80 \xC0\x80 \xF4\x90\x80\x80 ]]>";
  for (int first = 0; first < 256; ++first) {
    for (int second = 0; second < 256; ++second) text += {static_cast<char>(first), static_cast<char>(second)};
  }
  std::string folder = (fs::temp_directory_path() / "outputs_test-XXXXXX").string();
  ASSERT_NE(mkdtemp(folder.data()), nullptr);
  std::ofstream(folder + "/junit.xml") << JunitXml(CampaignThatSays(text));
  std::ofstream(folder + "/read.py") << R"(
import sys
import xml.etree.ElementTree as xml
message = xml.parse(sys.argv[1] + "/junit.xml").find(".//failure").get("message")
assert message.startswith("caf\\xe9 caf\u00e9 \\uffff "), message[:30]
)";
  EXPECT_EQ(std::system(("python3 " + folder + "/read.py " + folder).c_str()), 0);
  fs::remove_all(folder);
}

TEST(OutputsTest, TheJunitOfAnInconclusiveCampaignIsNotGreen) {
  Campaign campaign;
  campaign.set_verdict(Campaign::PASS);
  EXPECT_THAT(JunitXml(campaign), HasSubstr("errors=\"0\""));
  campaign.set_verdict(Campaign::INCONCLUSIVE);
  EXPECT_THAT(JunitXml(campaign), HasSubstr("errors=\"1\""));
}

TEST(OutputsTest, TextInTheSummaryStaysText) {
  std::string summary = MarkdownSummary(CampaignThatSays("x) <img src=y> [a](b) | `\r\n```\n# h &lt; caf\xE9"));
  EXPECT_THAT(summary,
              HasSubstr("[link](https://example.org/x%29%20%3Cimg%20src=y%3E%20%5Ba%5D%28b%29%20%7C%20%60%0D"));
  EXPECT_THAT(summary, ::testing::Not(HasSubstr("\xE9")));
  // The steps stand as they are, between fences that they can't end.
  const size_t begin = summary.find("\n````\n");
  const size_t end = summary.rfind("\n````\n");
  ASSERT_LT(begin, end);
  summary.erase(begin, end - begin);
  for (const char* markup : {"<img", " [a]", "\r", "\n```\n", "\n# h", "&lt;", "[link](x"}) {
    EXPECT_THAT(summary, ::testing::Not(HasSubstr(markup)));
  }
  EXPECT_EQ(std::ranges::count(summary, '|'), 4 * 6) << "the head, its rule and two rows, each with five cells";
}

TEST(OutputsTest, OnlyAddressesOfTheWebBecomeLinks) {
  EXPECT_EQ(MarkdownLink("link", "https://example.org/a?b=1&c=%20#d"), "[link](https://example.org/a?b=1&amp;c=%20#d)");
  EXPECT_EQ(MarkdownLink("link", "javascript:alert(1)"), "`javascript:alert(1)`");
}

TEST(OutputsTest, TheJsonIsReadBack) {
  const Campaign campaign = SomeCampaign();
  const auto read = ParseCampaignJson(*CampaignJson(campaign), "campaign.json");
  ASSERT_TRUE(read.ok()) << read.status();
  EXPECT_EQ(read->SerializeAsString(), campaign.SerializeAsString());
}

TEST(OutputsTest, ADamagedForeignOrNewerResultIsRefusedInOneLine) {
  const std::string json = *CampaignJson(SomeCampaign());
  const auto error = [](const std::string& text) {
    const std::string message(ParseCampaignJson(text, "DIR/campaign.json").status().message());
    EXPECT_EQ(std::ranges::count(message, '\n'), 0) << message;
    return message;
  };
  EXPECT_THAT(error(json.substr(0, json.size() / 2)), HasSubstr("DIR/campaign.json: damaged"));
  EXPECT_THAT(error("{\"name\": \"package\"}"), HasSubstr("not the result of a campaign"));
  EXPECT_THAT(error("[]"), HasSubstr("not the result of a campaign"));
  EXPECT_THAT(error(R"({"format": "holdfast-campaign", "schema_version": 2, "verdict": "STRANGE"})"),
              HasSubstr("newer version of Holdfast (schema_version 2; this one reads 1)"));
  EXPECT_THAT(error(R"({"format": "holdfast-campaign", "schema_version": 1, "plans": "many"})"), HasSubstr("damaged"));
}

TEST(OutputsTest, AChatGetsAtMostTenLines) {
  Campaign campaign = SomeCampaign();
  EXPECT_THAT(ChatText(campaign, "DIR"), HasSubstr("2 causes of failure in 1,234,567 plans: 1 new, 1 still there"));
  for (int i = 0; i < 100; ++i) AddTo(&campaign, "ledger-" + std::to_string(10 + i), Cause::NEW, {});
  campaign.set_interrupted("it was told to stop");
  const std::string text = ChatText(campaign, "DIR");
  EXPECT_LE(std::ranges::count(text, '\n'), 10) << text;
}

TEST(OutputsTest, AVoidCampaignSaysWhy) {
  Campaign campaign = SomeCampaign();
  campaign.set_verdict(Campaign::VOID);
  campaign.mutable_canary()->set_found(false);
  campaign.mutable_canary()->set_explanation("the canary was not found.");
  EXPECT_THAT(Headline(campaign), HasSubstr("Void, this campaign proves nothing: the canary was not found."));
  EXPECT_THAT(JunitXml(campaign), HasSubstr("<error message=\"the canary was not found.\""));
}

}  // namespace
}  // namespace holdfast::campaign
