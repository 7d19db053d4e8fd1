#include "harness/campaign/output/junit.h"

#include <algorithm>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "harness/campaign/output/script_verdict.h"
#include "harness/history/utf8.h"

namespace holdfast::campaign {
namespace {

// Any bytes as text for an attribute or an element. XML has no form for bytes that are not UTF-8, for most control
// characters, and for U+FFFE and U+FFFF.
std::string Escaped(const std::string& text) {
  return absl::StrReplaceAll(history::ReadableText(text), {{"&", "&amp;"},
                                                           {"<", "&lt;"},
                                                           {">", "&gt;"},
                                                           {"\"", "&quot;"},
                                                           {"\n", "&#10;"},
                                                           {"\t", "&#9;"},
                                                           {"\xEF\xBF\xBE", "\\ufffe"},
                                                           {"\xEF\xBF\xBF", "\\uffff"}});
}

// A test case. `outcome` names its element: "failure", "error" or "skipped"; a test that passed has none.
struct Test {
  std::string name;
  std::string outcome = {};
  std::string message = {};
  std::string type = {};
  std::string details = {};
  double seconds = 0;
};

struct Suite {
  std::string name;
  std::vector<Test> tests = {};
};

// Returns the sums that a list of tests has as attributes.
std::string Attributes(const std::vector<Test>& tests) {
  const auto count = [&](std::string_view outcome) { return std::ranges::count(tests, outcome, &Test::outcome); };
  double seconds = 0;
  for (const Test& test : tests) seconds += test.seconds;
  return absl::StrFormat("tests=\"%d\" failures=\"%d\" errors=\"%d\" skipped=\"%d\" time=\"%.3f\"", tests.size(),
                         count("failure"), count("error"), count("skipped"), seconds);
}

Test TestOf(const Cause& cause) {
  Test test{.name = cause.id(), .message = cause.headline(), .type = cause.judge()};
  if (cause.state() == Cause::GONE) return test;
  if (cause.state() == Cause::KNOWN) {
    test.outcome = "skipped";
    test.type.clear();
    test.message = absl::StrCat("known until ", cause.expires(), ": ", cause.reason(), " ", cause.link());
    return test;
  }
  test.outcome = "failure";
  test.details = absl::StrCat(cause.state() == Cause::NEW ? "New. " : "Still there. ", "Seen in ", cause.times_seen(),
                              " plans.", cause.code().empty() ? "" : "\nCode: " + cause.code(),
                              "\n\nMinimal steps:\n  ", absl::StrJoin(cause.steps(), "\n  "), "\n\nEvidence:\n  ",
                              absl::StrJoin(cause.evidence(), "\n  "), "\n\nReplay it: ", cause.replay(), "\n");
  return test;
}

std::string Xml(const Test& test, const std::string& suite) {
  const std::string head = absl::StrFormat("    <testcase classname=\"%s\" name=\"%s\" time=\"%.3f\"", Escaped(suite),
                                           Escaped(test.name), test.seconds);
  if (test.outcome.empty()) return head + "/>\n";
  return absl::StrCat(head, "><", test.outcome, " message=\"", Escaped(test.message), "\"",
                      test.type.empty() ? "" : absl::StrCat(" type=\"", Escaped(test.type), "\""), ">",
                      Escaped(test.details), "</", test.outcome, "></testcase>\n");
}

Suite SuiteOfScript(const ScriptVerdict& verdict) {
  Suite suite{"script"};
  for (const ScriptVerdict::Mistake& mistake : verdict.mistakes()) {
    suite.tests.push_back({.name = PlaceOfMistake(mistake) + " " + mistake.title(),
                           .outcome = "failure",
                           .message = mistake.cost(),
                           .type = mistake.code(),
                           .details = mistake.remedy()});
  }
  if (suite.tests.empty()) {
    suite.tests.push_back(
        {.name = "list of faults", .outcome = verdict.is_finished() ? "" : "error", .message = verdict.headline()});
  }
  return suite;
}

std::vector<Suite> SuitesOf(const Campaign& campaign) {
  if (campaign.has_script()) return {SuiteOfScript(campaign.script())};
  std::vector<Suite> suites;
  if (campaign.has_canary()) {
    const Canary& canary = campaign.canary();
    suites.push_back({"canary",
                      {{.name = "finds the planted bug",
                        .outcome = canary.found() ? "" : "error",
                        .message = canary.explanation(),
                        .type = "canary",
                        .seconds = canary.seconds()}}});
  }
  if (campaign.verdict() == Campaign::INCONCLUSIVE) {
    suites.push_back({"campaign", {{.name = "shows enough", .outcome = "error", .message = campaign.headline()}}});
  }
  for (const Profile& profile : campaign.profiles()) {
    Test plans{.name = "random plans", .seconds = profile.seconds()};
    if (profile.passed() == 0 && profile.failed() == 0) {
      plans.outcome = "skipped";
      plans.message = "no plan of this profile was judged";
    }
    suites.push_back({profile.name(), {plans}});
  }
  Suite earlier{"earlier campaigns"};
  for (const Cause& cause : campaign.causes()) {
    const std::string profile = cause.profiles().empty() ? "" : cause.profiles(0);
    const auto suite = std::ranges::find(suites, profile, &Suite::name);
    (suite == suites.end() ? earlier : *suite).tests.push_back(TestOf(cause));
  }
  if (!earlier.tests.empty()) suites.push_back(std::move(earlier));
  return suites;
}

}  // namespace

std::string JunitXml(const Campaign& campaign) {
  std::vector<Test> all;
  std::string body;
  // JUnit wants the time of day without a zone.
  const std::string started = campaign.started().substr(0, campaign.started().find('Z'));
  for (const Suite& suite : SuitesOf(campaign)) {
    const std::string name = "holdfast." + suite.name;
    absl::StrAppend(&body, "  <testsuite name=\"", Escaped(name), "\" ", Attributes(suite.tests), " timestamp=\"",
                    Escaped(started), "\" hostname=\"", Escaped(campaign.machine()), "\">\n");
    for (const Test& test : suite.tests) body += Xml(test, name);
    body += "  </testsuite>\n";
    all.insert(all.end(), suite.tests.begin(), suite.tests.end());
  }
  return absl::StrCat("<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n<testsuites name=\"holdfast\" ", Attributes(all),
                      ">\n", body, "</testsuites>\n");
}

}  // namespace holdfast::campaign
