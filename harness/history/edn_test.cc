// Properties of the EDN reader: it knows every form that Clojure's `pr` writes, and equal values, only these, have
// equal byte strings.
#include "harness/history/edn.h"

#include <array>
#include <optional>
#include <random>
#include <string>
#include <vector>

#include "absl/strings/str_join.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "harness/history/edn_text.h"

namespace holdfast::history {
namespace {

using ::testing::HasSubstr;

struct Parsed {
  std::vector<std::string> texts;
  ParseError error;
  bool cut_off = false;
};

Parsed ReadAll(std::string_view text) {
  TextSource source(TextSource::FromMemory(text), text.size());
  EdnReader reader(&source);
  Parsed parsed;
  EdnValue value;
  while (reader.Next(&value)) parsed.texts.push_back(EdnText(value));
  parsed.error = reader.error();
  parsed.cut_off = reader.cut_off();
  return parsed;
}

// The text of the one value. The braces keep the reader from looking through an outer list.
std::string TextOf(const std::string& value) {
  const Parsed parsed = ReadAll("{:v " + value + "}");
  EXPECT_EQ(parsed.error.message, "") << value;
  if (parsed.texts.size() != 1) return "not one value";
  return parsed.texts[0].substr(4, parsed.texts[0].size() - 5);
}

// A collection within one line takes another way through the reader than one with a line for each item.
TEST(EdnReaderTest, LinesMakeNoDifference) {
  constexpr std::array kPieces = {"[",       "]",     "{",   "}",    "(",   ")",   "0",    "07",   "12",   "-3",
                                  "4N",      ":a",    "::b", ":c/d", ":",   "nil", "nily", "true", "\"\"", "\"[,\"",
                                  "\"\\n\"", ":e\\f", "#{",  "#_",   "1.5", "5:",  "é",    ":é"};
  std::mt19937_64 random(1);
  int valid = 0;
  for (int i = 0; i < 20'000; ++i) {
    std::string in_one_line, in_many_lines;
    for (int entry = 0; entry < 2; ++entry) {
      std::vector<std::string> pieces = {"{", ":v", "["};
      for (uint64_t count = random() % 6; count > 0; --count) pieces.emplace_back(kPieces[random() % kPieces.size()]);
      pieces.insert(pieces.end(), {"]", "}", ""});
      in_one_line += absl::StrJoin(pieces, " ");
      in_many_lines += absl::StrJoin(pieces, "\n");
    }
    const Parsed one = ReadAll(in_one_line), many = ReadAll(in_many_lines);
    ASSERT_EQ(one.texts, many.texts) << in_one_line;
    ASSERT_EQ(one.error.message.empty(), many.error.message.empty()) << in_one_line;
    valid += one.error.message.empty() ? 1 : 0;
  }
  EXPECT_GT(valid, 1000);
}

TEST(EdnReaderTest, EveryFormThatPrWritesIsRead) {
  const std::pair<const char*, const char*> kForms[] = {
      {"nil", "nil"},
      {"true", "true"},
      {"#{3 1 2}", "#{1 2 3}"},
      {"{\"n1\" #{\"n2\" \"n3\"}}", "{\"n1\" #{\"n2\" \"n3\"}}"},
      {"(1 2)", "[1 2]"},
      {"#inst \"2024-01-01T00:00:00.000-00:00\"", "#inst \"2024-01-01T00:00:00.000-00:00\""},
      {"#jepsen.history.Op{:index 0}", "#jepsen.history.Op {:index 0}"},
      {"#object[java.lang.Object 0x1f \"java.lang.Object@1f\"]",
       "#object ['java.lang.Object 31 \"java.lang.Object@1f\"]"},
      {"#<Timeout after 5 s>", "'#<Timeout after 5 s>"},
      {"[1 #_2 3 #_ #_ 4 5]", "[1 3]"},
      {"[1 #_[2 {:a 3}]]", "[1]"},
      {"#:node{:a 1, :_/b 2, :c/d 3}", "{:b 2 :c/d 3 :node/a 1}"},
      {":jepsen.nemesis/start", ":jepsen.nemesis/start"},
      {"^{:line 3} [1]", "[1]"},
      {"^:private ^String x", "'x"},
      {"#'user/f", "'user/f"},
      {"#\"a\\d+\\\"\"", "#regex \"a\\\\d+\\\\\\\"\""},
      {"[\\a \\newline \\u00e9 \\o141 \\space \\( \\\\ \\\"]", "[\\a \\newline \\\xC3\xA9 \\a \\space \\( \\\\ \\\"]"},
      {"\"\\t\\r\\n\\b\\f\\\\\\\"\\101\\u0041\"", "\"\\t\\r\\n\\b\\f\\\\\\\"AA\""},
      {"\"\\ud83d\\ude00\"", "\"\xF0\x9F\x98\x80\""},
  };
  for (const auto& [written, read] : kForms) EXPECT_EQ(TextOf(written), read) << written;
}

TEST(EdnReaderTest, EqualNumbersHaveOneSpelling) {
  for (const char* five : {"5", "+5", "5N", "5M", "5.0M", "50E-1M", "10/2", "0x5", "05", "2r101"}) {
    EXPECT_EQ(TextOf(five), "5") << five;
  }
  EXPECT_EQ(TextOf("-0"), "0");
  EXPECT_EQ(TextOf("6/4"), "3/2");
  EXPECT_EQ(TextOf("5.0"), "5.0");
  EXPECT_EQ(TextOf("1e3"), TextOf("1000.0"));
  EXPECT_EQ(TextOf("1.50M"), TextOf("1.5M"));
  EXPECT_EQ(TextOf("123456789012345678901234567890N"), "123456789012345678901234567890");
  EXPECT_EQ(TextOf("[##NaN ##Inf ##-Inf]"), "[##NaN ##Inf ##-Inf]");
}

TEST(EdnReaderTest, WhatIsNoEdnIsRefusedWithItsPlace) {
  EXPECT_THAT(ReadAll("{:a 5x} {}").error.message, HasSubstr("'5x' is no number"));
  EXPECT_EQ(ReadAll("{:a 1}\n{:a 1 :b} {}").error.line, 2);
  EXPECT_THAT(ReadAll("{:a [1} 2]} {}").error.message, HasSubstr("unexpected '}'"));
  EXPECT_THAT(ReadAll("{:a \"\\q\"} {}").error.message, HasSubstr("unknown escape"));
  EXPECT_THAT(ReadAll("{:a \\nonsense} {}").error.message, HasSubstr("unknown character"));
  for (const char* damaged : {"{:a 5x} {}", "{:a [1} 2]} {}"}) EXPECT_FALSE(ReadAll(damaged).cut_off) << damaged;
}

TEST(EdnReaderTest, AnyCutWithinTheLastValueIsToldFromDamage) {
  const std::string text =
      "{:a 1}\n#t{:b \"x\\u0041\" :c [#{1} ##NaN \\newline #_2 4/2] :d #:n{:e 1} :f ^{:g 1} [2] :h #\"r\"}";
  for (size_t size = 8; size < text.size(); ++size) {
    const Parsed parsed = ReadAll(text.substr(0, size));
    EXPECT_TRUE(parsed.cut_off) << text.substr(0, size) << ": " << parsed.error.message;
    EXPECT_EQ(parsed.texts.size(), 1u);
  }
  EXPECT_FALSE(ReadAll(text).cut_off);
}

TEST(EdnReaderTest, AMissingBracketOrQuoteFurtherUpIsDamage) {
  for (const char* damaged :
       {"{:a 1\n{:a 2}\n{:a 3}\n", "{:a \"x}\n{:a 2}\n", "[{:a 1\n {:a 2}\n {:a 3}", "{:a 1 {:b 2}"}) {
    const Parsed parsed = ReadAll(damaged);
    EXPECT_FALSE(parsed.cut_off) << damaged;
    EXPECT_EQ(parsed.error.line, 1) << damaged << parsed.error.message;
  }
}

TEST(EdnTextTest, ValuesOfDifferentTypesHaveDifferentBytes) {
  const auto bytes = [](const std::string& value) {
    TextSource source(TextSource::FromMemory(value), value.size());
    EdnReader reader(&source);
    EdnValue list;
    EXPECT_TRUE(reader.Next(&list)) << value;
    return BytesOfEdn(list.items.at(0));
  };
  EXPECT_EQ(bytes("{5 1}"), "5");
  EXPECT_EQ(bytes("{\"5\" 1}"), "\"5\"");
  EXPECT_EQ(bytes("{\"\\\"5\\\"\" 1}"), "\"\"5\"\"");
  EXPECT_EQ(bytes("{\"abc\" 1}"), "abc");
  EXPECT_EQ(bytes("{:abc 1}"), ":abc");
  EXPECT_EQ(bytes("{\":abc\" 1}"), "\":abc\"");
  EXPECT_EQ(bytes("{abc 1}"), "'abc");
  EXPECT_EQ(bytes("{\"true\" 1}"), "\"true\"");
  EXPECT_EQ(bytes("{[1 2] 1}"), "[1 2]");
  EXPECT_EQ(bytes("{\"[1 2]\" 1}"), "\"[1 2]\"");
  EXPECT_EQ(bytes("{\"5 \" 1}"), "5 ");
}

TEST(EdnTextTest, EveryByteStringSurvivesAsEdn) {
  for (const std::string& text :
       {std::string("abc"), std::string("5"), std::string("\"5\""), std::string("\"abc\""), std::string("05"),
        std::string(":a"), std::string("#{1}"), std::string("{:a 1}"), std::string("nil"), std::string(),
        std::string("\""), std::string("\x00\xFF\x7F\n", 4), std::string("\xED\xA0\x80"), std::string("\xC3\xA9"),
        std::string("'a"), std::string("5]"), std::string("5;"), std::string("\\a"), std::string("#_ 1")}) {
    std::string written = "{";
    AppendEdnOfBytes(text, &written);
    written += " 1}";
    TextSource source(TextSource::FromMemory(written), written.size());
    EdnReader reader(&source);
    EdnValue map;
    ASSERT_TRUE(reader.Next(&map)) << written << reader.error().message;
    ASSERT_EQ(map.items.size(), 2u) << written;
    EXPECT_EQ(BytesOfEdn(map.items[0]), text) << written;
  }
}

}  // namespace
}  // namespace holdfast::history
