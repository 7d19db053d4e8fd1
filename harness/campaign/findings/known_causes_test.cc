// Properties: a known cause counts until its last day; an entry that is not complete is refused with its line.

#include "harness/campaign/findings/known_causes.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "absl/strings/str_replace.h"

namespace holdfast::campaign {
namespace {

using ::testing::HasSubstr;

std::string Entry(const std::string& cause, const std::string& expires) {
  return "known {\n  cause: \"" + cause +
         "\"\n  reason: \"In review.\"\n  link: \"https://example.org/7\"\n  expires: \"" + expires + "\"\n}\n";
}

TEST(KnownCausesTest, AnEntryCountsUntilItsLastDay) {
  const auto known = KnownCauses::Parse("# accepted for now\n" + Entry("ledger-i1-0a", "2027-01-31"), "known");
  ASSERT_TRUE(known.ok()) << known.status();
  const KnownCause* entry = known->Find({"other", "ledger-i1-0a"});
  ASSERT_NE(entry, nullptr);
  EXPECT_FALSE(KnownCauses::IsExpired(*entry, "2027-01-31"));
  EXPECT_TRUE(KnownCauses::IsExpired(*entry, "2027-02-01"));
  EXPECT_EQ(known->Find({"other"}), nullptr);
}

TEST(KnownCausesTest, EveryKindOfLineEndIsRead) {
  for (const char* end : {"\r\n", "\r"}) {
    const std::string text = "\xEF\xBB\xBF# accepted for now\n" + Entry("a", "2027-01-31");
    const auto known = KnownCauses::Parse(absl::StrReplaceAll(text, {{"\n", end}}), "known");
    ASSERT_TRUE(known.ok()) << known.status();
    EXPECT_NE(known->Find({"a"}), nullptr);
  }
}

TEST(KnownCausesTest, WhatIsWrongIsNamedWithItsLine) {
  const auto error = [](const std::string& text) {
    return std::string(KnownCauses::Parse(text, "known").status().message());
  };
  EXPECT_THAT(error("known {\n cause: 3 }"), HasSubstr("known:2:"));
  EXPECT_THAT(error("\nknown { cause: \"a\" }"), HasSubstr("known:2:1: a: `reason` is missing"));
  EXPECT_THAT(error(Entry("a", "next week")), HasSubstr("not a day such as 2027-01-31"));
  EXPECT_THAT(error(Entry("a", "2027-02-30")), HasSubstr("not a day"));
  EXPECT_THAT(error(Entry("a", "2027-01-31") + Entry("a", "2027-01-31")), HasSubstr("known:7:1: a: is named twice"));
}

}  // namespace
}  // namespace holdfast::campaign
