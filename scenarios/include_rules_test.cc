// Property: the arrows of the map hold. The cluster under test knows nothing of what tests it, and inside it a folder
// knows only the folders below it; checkers know histories and nothing else; and real clocks, sleeps, threads and
// randomness stay behind the seams, where the simulator can take their place.

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <regex>
#include <sstream>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"

namespace holdfast::scenarios {
namespace {

using testing::IsEmpty;
using testing::Not;

// Lower layers first. A folder that is missing here may be included by no other, and is refused itself.
const std::vector<std::string> kClusterLayers = {"base",   "proto",  "raft", "runtime", "storage", "tablet", "master",
                                                 "backup", "client", "cql",  "node",    "server",  "tools"};
const std::vector<std::string> kHarnessLayers = {"history",        "check/linearize", "check",   "plan",
                                                 "plan/shrink",    "plan/generate",   "cluster", "run",
                                                 "campaign/speed", "campaign",        "report",  "report/explain",
                                                 "report/picture", "intree",          "sim",     "process/disk",
                                                 "process",        "driver",          "cli"};
// These know no system under test by name.
const std::vector<std::string> kNeutralFolders = {"history", "check", "plan", "cluster", "run", "campaign", "report"};

// The folder below `root` that a path lies in: "raft" for sut/raft/raft.h; empty if it lies elsewhere.
std::string FolderBelow(const std::string& root, const std::string& path) {
  const std::vector<std::string> parts = absl::StrSplit(path, '/');
  return parts.size() >= 3 && parts[0] == root ? parts[1] : "";
}

// The same, or the folder in it if that is a layer of its own: "plan/shrink".
std::string LayerOf(const std::string& path) {
  const std::vector<std::string> parts = absl::StrSplit(path, '/');
  const std::string folder = FolderBelow("harness", path);
  const std::string inner = parts.size() >= 4 ? absl::StrCat(folder, "/", parts[2]) : folder;
  return std::ranges::find(kHarnessLayers, inner) != kHarnessLayers.end() ? inner : folder;
}

bool IsAtOrBelow(const std::vector<std::string>& layers, const std::string& included, const std::string& from) {
  const auto layer = [&](const std::string& name) { return std::find(layers.begin(), layers.end(), name); };
  return layer(from) != layers.end() && layer(included) <= layer(from);
}

// Also what only tests share.
bool IsTest(const std::string& path) {
  return absl::EndsWith(path, "_test.cc") || absl::StrContains(path, "/testing/");
}

// The harness may use those parts of sut/ that are no part of a cluster: ids as types, randomness and checks.
bool IsNeutral(const std::string& included) {
  return included == "sut/base/ids.h" || included == "sut/base/prng.h" || included == "sut/base/check.h";
}

bool MayInclude(const std::string& from, const std::string& included) {
  if (included == "sut/base/testing/cases.h") return IsTest(from);
  if (absl::StartsWith(from, "sut/")) {
    if (FolderBelow("sut", included).empty()) return false;
    return IsAtOrBelow(kClusterLayers, FolderBelow("sut", included), FolderBelow("sut", from));
  }
  if (absl::StartsWith(from, "harness/check/") || absl::StartsWith(from, "harness/check/linearize/") ||
      absl::StartsWith(from, "harness/history/")) {
    if (FolderBelow("harness", included).empty()) return false;
  }
  if (absl::StartsWith(from, "harness/")) {
    if (absl::StartsWith(included, "scenarios/") || absl::StartsWith(included, "bench/")) return false;
    const std::string folder = FolderBelow("harness", included);
    const std::string own = FolderBelow("harness", from);
    const bool is_neutral = std::find(kNeutralFolders.begin(), kNeutralFolders.end(), own) != kNeutralFolders.end();
    if (is_neutral && absl::StartsWith(included, "sut/") && !IsNeutral(included)) return false;
    // The tests of plans and runs need some system.
    if (IsTest(from) && own != "history" && own != "check") return true;
    return folder.empty() || IsAtOrBelow(kHarnessLayers, LayerOf(included), LayerOf(from));
  }
  // The tables of faults say what is in the cluster; they know no harness.
  if (absl::StartsWith(from, "faults/"))
    return absl::StartsWith(included, "faults/") || absl::StartsWith(included, "sut/");
  return true;
}

bool IsOurs(const std::string& included) {
  const std::string root = included.substr(0, included.find('/'));
  return std::ranges::any_of(std::vector<std::string>{"sut", "harness", "faults", "scenarios", "reports", "bench"},
                             [&](const std::string& ours) { return root == ours; });
}

// Libraries that a folder must do without.
bool MayIncludeLibrary(const std::string& from, const std::string& library) {
  if (absl::StartsWith(from, "sut/raft/") && !absl::EndsWith(from, "_test.cc")) {
    for (const char* world : {"rocksdb/", "thread", "mutex", "condition_variable", "chrono", "fstream", "filesystem"}) {
      if (absl::StartsWith(library, world)) return false;
    }
  }
  const bool is_server = absl::StartsWith(from, "sut/server/") || absl::StartsWith(from, "sut/tools/");
  return is_server || !absl::StartsWith(from, "sut/") || !absl::StartsWith(library, "grpc");
}

// Where real time, threads and randomness are at home.
bool IsBehindTheSeams(const std::string& path) {
  return std::ranges::any_of(std::vector<std::string>{"sut/server/", "sut/tools/", "harness/process/",
                                                      "harness/driver/", "harness/cli/", "harness/campaign/"},
                             [&](const std::string& prefix) { return absl::StartsWith(path, prefix); });
}

// Returns what is wrong with one file, a line each.
std::vector<std::string> Breaches(const std::string& path, const std::string& text) {
  static const std::regex include(R"re(^\s*#include ["<]([^">]+)[">])re");
  static const std::regex real(
      R"re(sleep_for|usleep\(|random_device|(system|steady|high_resolution)_clock::now|std::rand\b|\bgetenv\()re");
  // Tests of stores that real threads share may start some. What asks about a thread starts none.
  static const std::regex thread(R"re(std::j?thread\b(?!::))re");
  std::vector<std::string> breaches;
  const auto breach = [&](size_t line, const std::string& what) {
    breaches.push_back(absl::StrCat(path, ":", line, ": ", what));
  };
  std::istringstream lines(text);
  std::string line;
  for (size_t number = 1; std::getline(lines, line); ++number) {
    std::smatch match;
    if (std::regex_search(line, match, include)) {
      const std::string included = match[1];
      if (!(IsOurs(included) ? MayInclude(path, included) : MayIncludeLibrary(path, included))) {
        breach(number, absl::StrCat("must not include ", included));
      }
    }
    const std::string code = line.substr(0, line.find("//"));
    if (IsBehindTheSeams(path)) continue;
    if (std::regex_search(code, match, real) ||
        (!absl::EndsWith(path, "_test.cc") && std::regex_search(code, match, thread))) {
      breach(number, absl::StrCat(match[0].str(), " outside the seams"));
    }
  }
  return breaches;
}

std::vector<std::string> SourceFiles() {
  std::vector<std::string> files;
  for (const char* root : {"sut", "harness", "faults"}) {
    for (const auto& entry :
         std::filesystem::recursive_directory_iterator(std::filesystem::path(HOLDFAST_SOURCE) / root)) {
      if (entry.path().extension() != ".h" && entry.path().extension() != ".cc") continue;
      files.push_back(std::filesystem::relative(entry.path(), HOLDFAST_SOURCE).string());
    }
  }
  std::sort(files.begin(), files.end());
  return files;
}

TEST(IncludeRules, TheSourceTreeKeepsThem) {
  const std::vector<std::string> files = SourceFiles();
  EXPECT_GT(files.size(), 100u) << "the source tree was not found";
  for (const std::string& file : files) {
    std::ostringstream text;
    text << std::ifstream(std::filesystem::path(HOLDFAST_SOURCE) / file).rdbuf();
    EXPECT_THAT(Breaches(file, text.str()), IsEmpty());
  }
}

TEST(IncludeRules, TheClusterMustNotKnowWhatTestsIt) {
  for (const char* included : {"harness/sim/sim_clock.h", "faults/bug_catalogue.h", "scenarios/scenario_run.h",
                               "reports/report.h", "bench/bench.h"}) {
    EXPECT_THAT(Breaches("sut/node/node.cc", absl::StrCat("#include \"", included, "\"\n")), Not(IsEmpty()))
        << included;
  }
}

TEST(IncludeRules, InsideTheClusterArrowsGoDown) {
  EXPECT_THAT(Breaches("sut/tablet/tablet.h", "#include \"sut/raft/raft.h\"\n"), IsEmpty());
  EXPECT_THAT(Breaches("sut/raft/raft.h", "#include \"sut/tablet/tablet.h\"\n"), Not(IsEmpty()));
  EXPECT_THAT(Breaches("sut/raft/raft.h", "#include \"sut/runtime/clock.h\"\n"), Not(IsEmpty()));
  EXPECT_THAT(Breaches("sut/novel/novel.h", "#include \"sut/base/ids.h\"\n"), Not(IsEmpty()))
      << "a folder that the map does not have";
}

TEST(IncludeRules, CheckersKnowHistoriesAlone) {
  EXPECT_THAT(Breaches("harness/check/replicas/ledger.cc", "#include \"harness/history/history.h\"\n"), IsEmpty());
  for (const char* included : {"sut/base/ids.h", "harness/sim/sim_cluster.h", "harness/plan/plan.pb.h"}) {
    EXPECT_THAT(Breaches("harness/check/replicas/ledger.cc", absl::StrCat("#include \"", included, "\"\n")),
                Not(IsEmpty()))
        << included;
  }
}

TEST(IncludeRules, TheHarnessKnowsNoSystemByName) {
  for (const char* folder : {"plan", "plan/shrink", "plan/generate", "cluster", "run", "campaign/speed", "campaign"}) {
    const std::string from = absl::StrCat("harness/", folder, "/file.cc");
    for (const char* included : {"sut/base/ids.h", "sut/base/prng.h", "sut/base/check.h"}) {
      EXPECT_THAT(Breaches(from, absl::StrCat("#include \"", included, "\"\n")), IsEmpty()) << from << " " << included;
    }
    for (const char* included :
         {"sut/base/probe.h", "sut/base/bugs.h", "sut/proto/service.pb.h", "sut/tablet/partition.h",
          "harness/intree/capabilities.h", "harness/sim/sim_cluster.h", "harness/process/process_cluster.h"}) {
      EXPECT_THAT(Breaches(from, absl::StrCat("#include \"", included, "\"\n")), Not(IsEmpty()))
          << from << " " << included;
    }
  }
  EXPECT_THAT(Breaches("harness/run/some_test.cc", "#include \"harness/sim/simulated_system.h\"\n"), IsEmpty());
  EXPECT_THAT(Breaches("harness/run/some_test.cc", "#include \"sut/base/probe.h\"\n"), Not(IsEmpty()));
  EXPECT_THAT(Breaches("harness/sim/sim_cluster.cc", "#include \"sut/node/node.h\"\n"), IsEmpty());
}

TEST(IncludeRules, RaftTouchesNoWorld) {
  EXPECT_THAT(Breaches("sut/raft/raft.cc", "#include <map>\n"), IsEmpty());
  EXPECT_THAT(Breaches("sut/raft/raft.cc", "#include <rocksdb/db.h>\n"), Not(IsEmpty()));
  EXPECT_THAT(Breaches("sut/node/node.cc", "#include <grpcpp/grpcpp.h>\n"), Not(IsEmpty()));
}

TEST(IncludeRules, TheRealWorldStaysBehindTheSeams) {
  for (const char* code : {"std::this_thread::sleep_for(d);", "std::random_device d;",
                           "Clock::now(); steady_clock::now();", "std::thread t;", "x = getenv(\"HOME\");"}) {
    EXPECT_THAT(Breaches("sut/tablet/tablet.cc", code), Not(IsEmpty())) << code;
    EXPECT_THAT(Breaches("harness/campaign/workers/worker_pool.cc", code), IsEmpty()) << code;
  }
  EXPECT_THAT(Breaches("sut/tablet/tablet.cc", "// no std::thread here\n"), IsEmpty());
}

}  // namespace
}  // namespace holdfast::scenarios
