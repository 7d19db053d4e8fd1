// Properties of the page as text. How it looks and what a browser does with it is in page_test.py.

#include "harness/report/report.h"

#include <gmock/gmock.h>
#include <google/protobuf/message.h>
#include <gtest/gtest.h>
#include <sys/resource.h>
#include <unistd.h>

#include <csignal>
#include <filesystem>
#include <fstream>
#include <sstream>
#include <string>

#include "harness/report/html.h"
#include "harness/report/wording.h"

namespace holdfast::report {
namespace {

namespace fs = std::filesystem;
using campaign::Campaign;
using campaign::Cause;
using google::protobuf::FieldDescriptor;
using google::protobuf::Message;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::Not;

std::string Escaped(std::string_view text, size_t characters_max = Html::kCharactersMax) {
  return Html().Text(text, characters_max).text();
}

// Fills all strings of a message, and of those inside of it, with `text`. Repeated fields get `count` elements.
void Fill(const std::string& text, int count, Message* message) {
  const auto* reflection = message->GetReflection();
  for (int i = 0; i < message->GetDescriptor()->field_count(); ++i) {
    const FieldDescriptor* field = message->GetDescriptor()->field(i);
    const int times = field->is_repeated() ? count : 1;
    for (int k = 0; k < times; ++k) {
      if (field->cpp_type() == FieldDescriptor::CPPTYPE_MESSAGE) {
        Fill(
            text, count,
            field->is_repeated() ? reflection->AddMessage(message, field) : reflection->MutableMessage(message, field));
      } else if (field->cpp_type() == FieldDescriptor::CPPTYPE_STRING) {
        field->is_repeated() ? reflection->AddString(message, field, text)
                             : reflection->SetString(message, field, text);
      } else if (field->cpp_type() == FieldDescriptor::CPPTYPE_UINT32 && !field->is_repeated()) {
        reflection->SetUInt32(message, field, 4'000'000'000u);
      } else if (field->cpp_type() == FieldDescriptor::CPPTYPE_DOUBLE && !field->is_repeated()) {
        reflection->SetDouble(message, field, 1234567.5);
      }
    }
  }
}

// The elements of a page with the names of their attributes: all that is left when text and values are gone.
std::string Skeleton(const std::string& page) {
  std::string skeleton;
  bool in_tag = false;
  bool in_value = false;
  for (const char c : page.substr(0, page.find("<script>"))) {
    if (!in_tag && c == '<') in_tag = true;
    if (in_tag && c == '"') in_value = !in_value;
    if (in_tag && !in_value) skeleton += c;
    if (in_tag && !in_value && c == '>') in_tag = false;
  }
  return skeleton;
}

std::string Repeated(const std::string& text, int times) {
  std::string repeated;
  for (int i = 0; i < times; ++i) repeated += text;
  return repeated;
}

std::string ReadAll(const fs::path& path) {
  std::ostringstream text;
  text << std::ifstream(path, std::ios::binary).rdbuf();
  return text.str();
}

fs::path FreshDirectory(const std::string& name) {
  const fs::path directory =
      fs::path(testing::TempDir()) / ("holdfast-report-" + name + "-" + std::to_string(getpid()));
  fs::remove_all(directory);
  fs::create_directory(directory);
  return directory;
}

TEST(Html, TextIsEscapedAndShowsWhatCantBeSeen) {
  EXPECT_EQ(Escaped("<a href=\"x\">&'</a>"), "&lt;a href=&quot;x&quot;&gt;&amp;&#39;&lt;/a&gt;");
  EXPECT_EQ(Escaped(std::string("\0\n\t\x1b\x7f", 5)), "\\x00\\n\\t\\x1b\\x7f");
  EXPECT_EQ(Escaped("a\u202eb\u200bc\u0085"), "a\\u{202e}b\\u{200b}c\\u{85}");
  EXPECT_EQ(Escaped("grün \xff\xc0\xaf \xed\xa0\x80 日本"), "grün \\xff\\xc0\\xaf \\xed\\xa0\\x80 日本");
}

TEST(Html, LongTextLosesItsMiddleBetweenCharacters) {
  const std::string key = Repeated("ü", 500);
  const std::string text = Escaped("put \"" + key + "\" = \"v17\"", 200);
  EXPECT_THAT(text, testing::StartsWith("put &quot;üü"));
  EXPECT_THAT(text, testing::EndsWith("üü&quot; = &quot;v17&quot;"));
  EXPECT_THAT(text, HasSubstr("ü […314 characters left out…] ü"));
  EXPECT_EQ(Escaped(Repeated("ü", 200), 200), Repeated("ü", 200));
}

TEST(Wording, NumbersAndTimesAreShort) {
  EXPECT_THAT((std::vector<std::string>{WithCommas(0), WithCommas(999), WithCommas(1000), WithCommas(1234567)}),
              ElementsAre("0", "999", "1,000", "1,234,567"));
  EXPECT_THAT((std::vector<std::string>{Rounded(999), Rounded(1499), Rounded(1500), Rounded(999'500), Rounded(~0ull)}),
              ElementsAre("999", "1k", "2k", "1M", "18E"));
  EXPECT_THAT(
      (std::vector<std::string>{DurationText(0), DurationText(0.31), DurationText(0.9999), DurationText(13.31),
                                DurationText(99.7), DurationText(28770), DurationText(29100), DurationText(8e6)}),
      ElementsAre("0 s", "310 ms", "1 s", "13.3 s", "2 min", "8 h", "8 h 5 min", "93 days"));
  EXPECT_EQ(TimeOfDayText("2026-12-06T01:12:09Z"), "6 Dec 2026, 01:12");
  EXPECT_EQ(TimeOfDayText("yesterday"), "yesterday");
}

TEST(Report, NoTextOfACampaignBecomesMarkup) {
  for (const char* hostile :
       {"</script><script>alert(1)</script>", "\"><img src=x onerror=alert(1)>", "' onfocus='alert(1)", "--><!--",
        "]]>", "</style>", "</title>", "</pre></details>", "&lt;b&gt;", "\\\"<", "<"}) {
    Campaign campaign;
    Fill(hostile, 2, &campaign);
    // The words of a command are elements, so the harmless text has as many.
    std::string words = hostile;
    for (char& c : words) c = c == ' ' ? ' ' : 'x';
    Campaign harmless;
    Fill(words, 2, &harmless);
    EXPECT_EQ(Skeleton(RenderReport(campaign)), Skeleton(RenderReport(harmless))) << hostile;
  }
}

TEST(Report, LinksLeadToWebPagesOrIntoTheCampaignsFolder) {
  Campaign campaign;
  for (const char* link :
       {"javascript:alert(1)", "JAVASCRIPT:alert(2)", "data:text/html,x", "file:///etc/passwd", "//evil"}) {
    campaign.add_causes()->set_link(link);
  }
  for (const char* folder : {"/etc", "../../secret", "findings/../../x", ".."})
    campaign.add_causes()->set_folder(folder);
  campaign.add_causes()->set_link("https://example.org/issues/7");
  campaign.add_causes()->set_folder("findings/a b\"c");
  const std::string page = RenderReport(campaign);
  std::vector<std::string> links;
  for (size_t at = 0; (at = page.find("<a ", at)) != std::string::npos; ++at) {
    const size_t begin = page.find("href=\"", at) + 6;
    if (page[begin] != '#') links.push_back(page.substr(begin, page.find('"', begin) - begin));
  }
  EXPECT_THAT(links, ElementsAre("https://example.org/issues/7", "../findings/a%20b%22c/timeline.txt"));
}

TEST(Report, NewCausesComeFirstAndNoneIsLeftOut) {
  Campaign campaign;
  const std::pair<int, const char*> causes[] = {{Cause::GONE, "is gone"},
                                                {Cause::KNOWN, "is known"},
                                                {99, "of a later version"},
                                                {Cause::STILL_THERE, "is still there"},
                                                {Cause::NEW, "is new"}};
  for (const auto& [state, headline] : causes) {
    Cause* cause = campaign.add_causes();
    cause->set_state(static_cast<Cause::State>(state));
    cause->set_headline(headline);
  }
  const std::string page = RenderReport(campaign);
  std::vector<size_t> places;
  for (const char* headline : {"of a later version", "is new", "is still there", "is known", "is gone"}) {
    places.push_back(page.find("<h4>" + std::string(headline)));
  }
  EXPECT_TRUE(std::is_sorted(places.begin(), places.end())) << testing::PrintToString(places);
  EXPECT_NE(places.back(), std::string::npos);
}

TEST(Report, IsSmallWhateverTheCampaignHolds) {
  // Each of these characters takes nine bytes on the page, more than any other.
  const std::string longest_form = Repeated("\U000E0001", 2000);
  Campaign wide;
  Fill(longest_form, 40, &wide);
  EXPECT_LT(RenderReport(wide).size(), kPageBytesMax);

  Campaign many;
  Fill(Repeated("\U000E0001", 90), 1, &many);
  // Its lists, and those inside of its coverage, get 4096 elements.
  for (int i = 0; i < 12; ++i) {
    const Campaign copy = many;
    many.mutable_causes()->MergeFrom(copy.causes());
    many.mutable_earlier()->MergeFrom(copy.earlier());
    many.mutable_profiles()->MergeFrom(copy.profiles());
    many.mutable_recoveries()->MergeFrom(copy.recoveries());
    many.mutable_parts()->MergeFrom(copy.parts());
    many.mutable_notes()->MergeFrom(copy.notes());
    many.mutable_coverage()->MergeFrom(copy.coverage());
  }
  const std::string page = RenderReport(many);
  EXPECT_LT(page.size(), kPageBytesMax);
  EXPECT_THAT(page, HasSubstr("more causes of this kind: see campaign.json"));
}

TEST(Report, APageStaysWholeIfTheNextOneCantBeWritten) {
  const fs::path directory = FreshDirectory("full-disk");
  Campaign campaign;
  campaign.set_headline("The first night");
  ASSERT_TRUE(WriteReport(campaign, directory).ok());
  const std::string first = ReadAll(directory / "report/index.html");
  EXPECT_THAT(first, HasSubstr("The first night"));

  // Files can't grow past this limit, as on a full disk.
  rlimit before;
  ASSERT_EQ(getrlimit(RLIMIT_FSIZE, &before), 0);
  const auto handler = std::signal(SIGXFSZ, SIG_IGN);
  const rlimit small{1000, before.rlim_max};
  ASSERT_EQ(setrlimit(RLIMIT_FSIZE, &small), 0);
  campaign.set_headline("The second night");
  const absl::Status status = WriteReport(campaign, directory);
  ASSERT_EQ(setrlimit(RLIMIT_FSIZE, &before), 0);
  std::signal(SIGXFSZ, handler);

  EXPECT_EQ(status.message(), (directory / "report/index.html.new").string() + ": can't be written: File too large");
  EXPECT_EQ(ReadAll(directory / "report/index.html"), first);
  EXPECT_FALSE(fs::exists(directory / "report/index.html.new"));
  ASSERT_TRUE(WriteReport(campaign, directory).ok());
  EXPECT_THAT(ReadAll(directory / "report/index.html"), HasSubstr("The second night"));
  fs::remove_all(directory);
}

TEST(Report, AFolderThatCantBeMadeIsNamed) {
  const fs::path directory = FreshDirectory("no-folder");
  std::ofstream(directory / "report") << "a file";
  EXPECT_THAT(std::string(WriteReport(Campaign(), directory).message()), HasSubstr((directory / "report").string()));
  EXPECT_THAT(std::string(WriteReport(Campaign(), directory / "missing").message()), HasSubstr("missing/report"));
  fs::remove_all(directory);
}

}  // namespace
}  // namespace holdfast::report
