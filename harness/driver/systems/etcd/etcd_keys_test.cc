// The pages in which a survey reads the keys, and the groups in which it compares them. No server runs.

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <unistd.h>

#include <filesystem>
#include <functional>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "harness/driver/systems/etcd/etcd_key_groups.h"
#include "harness/driver/systems/etcd/etcd_key_pages.h"

namespace holdfast::driver::etcd {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

// Reads the keys as from a server, and returns how many keys the server has walked over.
size_t WalkedToRead(const std::set<std::string>& keys) {
  constexpr int kKeysPerPage = 20;
  std::vector<std::string> read;
  size_t walked = 0;
  KeyPages pages(kKeysPerPage);
  etcdserverpb::RangeResponse page;
  do {
    page.Clear();
    const std::string& end = pages.request().range_end();
    const bool is_open = end == std::string(1, '\0');
    EXPECT_TRUE(is_open || pages.request().key() < end);
    for (auto key = keys.lower_bound(pages.request().key()); key != keys.end() && (is_open || *key < end); ++key) {
      ++walked;
      page.set_more(page.kvs_size() == kKeysPerPage);
      if (!page.more()) page.add_kvs()->set_key(read.emplace_back(*key));
    }
  } while (pages.Advance(page));
  EXPECT_TRUE(read == std::vector(keys.begin(), keys.end()));
  return walked;
}

TEST(KeyPagesTest, EveryKeyIsReadOnceInLinearTime) {
  constexpr size_t kKeys = 20'000;
  const std::vector<std::function<std::string(size_t)>> shapes = {
      [](size_t i) { return absl::StrFormat("/registry/pods/%08d", i); },
      [](size_t i) { return absl::StrCat("/", i % 7, "/user-", i, "/name"); },
      [](size_t i) { return absl::StrFormat("%016x", i * 0x9e3779b97f4a7c15); },
      [](size_t i) {
        return std::string{'\xff', static_cast<char>(i * 131), static_cast<char>(i / 256), '\xff'};
      },
      [](size_t i) { return absl::StrCat(i / 50) + std::string(i % 50, '\0'); }};
  for (const auto& shape : shapes) {
    std::set<std::string> keys = {std::string(1, '\0'), "\xff\xff\xff\xff\xff"};
    for (size_t i = 0; i < kKeys; ++i) keys.insert(shape(i));
    EXPECT_LT(WalkedToRead(keys), 15 * kKeys) << KeyName(shape(1));
  }
  EXPECT_EQ(WalkedToRead({}), 0);
}

class KeyGroupsTest : public ::testing::Test {
 protected:
  using Members = std::vector<KeyGroups::Member>;

  ~KeyGroupsTest() override { std::filesystem::remove_all(folder_); }

  std::string FingerprintOf(const std::string& kind, const Members& members) {
    KeyGroups::Writer writer(groups_, kind);
    for (const KeyGroups::Member& member : members) writer.Add(member);
    Objects objects;
    EXPECT_TRUE(writer.Finish(&objects).ok());
    return objects.objects().empty() ? "" : objects.objects(0).fingerprint();
  }

  std::vector<std::string> Differences(const std::string& kind, const Members& expected, const Members& seen) {
    Contrast call;
    call.set_expected(FingerprintOf(kind, expected));
    call.set_seen(FingerprintOf(kind, seen));
    answer_ = groups_.Compare(call).value();
    std::vector<std::string> lines;
    for (const Contrasted::Member& one : answer_.members()) {
      const Objects::Object& object = one.has_expected() ? one.expected() : one.seen();
      lines.push_back(
          absl::StrCat(object.parent(), object.name(), ": ", one.expected().value(), " > ", one.seen().value()));
    }
    return lines;
  }

  const std::string folder_ = absl::StrCat(testing::TempDir(), "/key-groups-", getpid());
  const KeyGroups groups_{folder_};
  Contrasted answer_;
};

TEST_F(KeyGroupsTest, NamesTheKeysThatDiffer) {
  EXPECT_THAT(Differences("key", {{"a", "1"}, {"b", "2"}, {"c", "3"}}, {{"b", "2"}, {"c", "4"}, {"d", ""}}),
              ElementsAre(R"("a": "1" > )", R"("c": "3" > "4")", R"("d":  > "")"));
  EXPECT_NE(FingerprintOf("key", {{"ab", "c"}}), FingerprintOf("key", {{"a", "bc"}}));
  EXPECT_EQ(FingerprintOf("key", {{"a", "b"}}), FingerprintOf("key", {{"a", "b"}}));
}

TEST_F(KeyGroupsTest, CountsWhatItDoesNotList) {
  Members members;
  for (int i = 0; i < 2500; ++i) members.push_back({absl::StrFormat("%04d", i), ""});
  EXPECT_EQ(Differences("key", members, {}).size(), 1000);
  EXPECT_EQ(answer_.members().rbegin()->more(), 1500);
  EXPECT_EQ(answer_.expected(), 2500);
}

TEST_F(KeyGroupsTest, OnlyAKeyWithAShortLeaseMayBeMissing) {
  EXPECT_THAT(Differences("key", {{"long", "", 3600}, {"short", "", 60}}, {}), ElementsAre(R"("long": "" > )"));
  EXPECT_THAT(Differences("key", {{"short", "1", 60}}, {{"short", "2", 60}}), ElementsAre(R"("short": "1" > "2")"));
}

TEST_F(KeyGroupsTest, ALeaseIsKeptOrGrantedAnewForItsRest) {
  EXPECT_THAT(Differences("lease", {{"gone", "", 60}, {"k", "", 86'400}}, {{"k", "", 86'399}}), IsEmpty());
  EXPECT_THAT(Differences("lease", {{"a", "", 86'400}, {"b", "", 60}, {"c", "", 0}, {"d", "", 60}},
                          {{"a", "", 3600}, {"b", "", 0}, {"c", "", 60}, {"d", "", 61}}),
              ElementsAre(R"(key "a": for 86400 s > for 3600 s)", R"(key "b": for 60 s > )", R"(key "c":  > for 60 s)",
                          R"(key "d": for 60 s > for 61 s)"));
}

}  // namespace
}  // namespace holdfast::driver::etcd
