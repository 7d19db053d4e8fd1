#include "harness/campaign/output/script_verdict.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>

namespace holdfast::campaign {
namespace {

ScriptVerdict VerdictWithMistakes(int count) {
  ScriptVerdict verdict;
  for (int line = 1; line <= count; ++line) {
    ScriptVerdict::Mistake* const mistake = verdict.add_mistakes();
    mistake->set_file("a,b.sh");
    mistake->set_line(line);
    mistake->set_title("Wrong: all.");
    mistake->set_cost("100 % is lost.");
    mistake->set_remedy("Mend it.");
  }
  for (int i = 0; i < 6; ++i) verdict.add_notes("A note.");
  return verdict;
}

TEST(ScriptVerdictTest, ItStaysShortAndNamesAsManyMistakesAsFit) {
  for (int count = 1; count < 40; ++count) {
    const std::string text = ScriptVerdictText(VerdictWithMistakes(count), /*has_colours=*/false);
    EXPECT_LE(std::ranges::count(text, '\n'), 29) << text;
    EXPECT_THAT(text, ::testing::HasSubstr(count <= 21 ? ".sh:" + std::to_string(count) + " " : " more.\n"));
  }
}

TEST(ScriptVerdictTest, TheUsersTextStaysTextInAnAnnotation) {
  EXPECT_EQ(GithubAnnotations(VerdictWithMistakes(1)),
            "::error file=a%2Cb.sh,line=1,title=Wrong%3A all.::100 %25 is lost.%0AMend it.\n");
}

}  // namespace
}  // namespace holdfast::campaign
