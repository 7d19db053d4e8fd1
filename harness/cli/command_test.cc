// Properties of the command as scripts see it: help, exit codes, one clear line for bad input, and nothing changed by
// it.

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/wait.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <sstream>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "harness/cli/testing/test_command.h"

namespace holdfast::cli {
namespace {

namespace fs = std::filesystem;
using ::testing::ContainsRegex;
using ::testing::HasSubstr;

TEST_F(CommandTest, EveryCommandHasHelp) {
  for (const std::vector<std::string>& command : std::vector<std::vector<std::string>>{{},
                                                                                       {"run"},
                                                                                       {"compare"},
                                                                                       {"replay"},
                                                                                       {"minimize"},
                                                                                       {"enumerate"},
                                                                                       {"bugs"},
                                                                                       {"bugs", "list"},
                                                                                       {"bugs", "hunt"},
                                                                                       {"plan"},
                                                                                       {"plan", "validate"},
                                                                                       {"plan", "generate"},
                                                                                       {"systems"},
                                                                                       {"systems", "missing"},
                                                                                       {"systems", "test"}}) {
    std::vector<std::string> arguments = command;
    arguments.push_back("--help");
    const Ended ended = Run(arguments);
    EXPECT_EQ(ended.exit_code, 0) << ended.out;
    EXPECT_THAT(ended.out, HasSubstr("--help"));
  }
}

TEST_F(CommandTest, InstalledDriversAreKnownSystems) {
  const Ended ended = Run({"systems"});
  EXPECT_EQ(ended.exit_code, 0) << ended.out;
  EXPECT_THAT(ended.out, ContainsRegex("etcd +([0-9.]+ +ready|- +not installed: apt-get install .*etcd)"));
}

TEST_F(CommandTest, WhatIsNotUnderstoodIsRefused) {
  ExpectRefused({"run", "--plams=3"}, "--plams");
  ExpectRefused({"frobnicate"}, "frobnicate");
  ExpectRefused({}, "subcommand");
  ExpectRefused({"run", "--plans=0"}, "--plans");
  ExpectRefused({"run", "--plans=many"}, "--plans");
  ExpectRefused({"run", "--jobs=0"}, "--jobs");
  ExpectRefused({"systems", "test", "no-such-driver"}, "no-such-driver: there is no such program");
  ExpectRefused({"run", "--system=no-such-system"},
                "--system no-such-system: there is no such program, and no such system");
  ExpectRefused({"run", "--system=/etc/passwd"}, "--system /etc/passwd: the file is not executable");
  ExpectRefused({"run", "--system=etcd", "--programs=/no/such"}, "--programs /no/such: there is no such folder");
  ExpectRefused({"run", "--system=etcd", "--bug=restore-merges-rows"},
                "--bug: bugs can be planted only in the cluster");
  ExpectRefused({"systems", "missing", "no-such-system"}, "no-such-system: there is no such program");
  ExpectRefused({"run", "--duration=soon"}, "--duration soon");
  ExpectRefused({"run", "--profile=weird"}, "known ones are: default");
  ExpectRefused({"run", "--times=3"}, "--plan");
  ExpectRefused({"run", "--cluster=moon"}, "--cluster");
  ExpectRefused({"run", "--cluster=process", "--speed=0"}, "--speed");
  ExpectRefused({"run", "--cluster=process", "--server-binary=no-server"}, "--server-binary no-server");
  ExpectRefused({"run", "--cluster=process", "--work-dir=no-directory"}, "--work-dir");
  ExpectRefused({"run", "--cluster=process", "--work-dir=/proc"}, "--work-dir /proc: ");
  ExpectRefused({"run", "--older=."}, "--cluster=process");
  ExpectRefused({"run", "--cluster=process", "--older=/no/such"}, "--older /no/such/holdfast-sut-server");
  ExpectRefused({"compare", "no-plan"}, "no-plan");
  ExpectRefused({"enumerate", Write("p", kHeader), "--node=4"}, "nodes 1 to 3");
  ExpectRefused({"enumerate", "p", "--kind=flood"}, "--kind");
}

TEST_F(CommandTest, AnUnknownBugListsTheKnownOnes) {
  ExpectRefused({"run", "--bug=no-such-bug"}, "no such bug; known ones are: ");
  ExpectRefused({"plan", "generate", "--bug=no-such-bug"}, "checkpoint-without-flush");
  ExpectRefused({"bugs", "hunt", "no-such-bug"}, "no such bug; known ones are: ");
  ExpectRefused({"bugs", "hunt", "99"}, "99: no such bug; known ones are: ");
}

TEST_F(CommandTest, ABugIsKnownByItsNumberToo) {
  const Ended by_number = Run({"plan", "generate", "--seed=3", "--bug=21"});
  EXPECT_EQ(by_number.exit_code, 0);
  EXPECT_EQ(by_number.out, Run({"plan", "generate", "--seed=3", "--bug=import-pairs-by-position"}).out);
  EXPECT_THAT(by_number.out, HasSubstr("import-pairs-by-position"));
}

TEST_F(CommandTest, AFileThatIsNotThereIsNamed) {
  for (const char* command : {"replay", "minimize", "enumerate"}) ExpectRefused({command, "absent"}, "absent");
  ExpectRefused({"run", "--plan=absent"}, "absent");
  ExpectRefused({"plan", "validate", "absent"}, "absent");
  fs::create_directory(directory_ / "empty");
  ExpectRefused({"replay", "empty"}, "empty/verdict.json");
}

TEST_F(CommandTest, APlanThatMakesNoSenseIsRefusedWithFileLineAndReason) {
  const std::string header = kHeader;
  Write("syntax", header + "steps { gap_us: }\n");
  Write("field", header + "colour: 3\n");
  Write("node", header + "steps { fault { crash { target { node: 7 } } } }\n");
  Write("table", header + "steps { snapshot { create { snapshot: 1 tables: 4 } } }\n");
  Write("restore", header + "steps { inspect { } }\nsteps { snapshot { restore { snapshot: 9 restoration: 1 } } }\n");
  for (const auto& [name, line] : std::vector<std::pair<std::string, std::string>>{
           {"syntax", ":5:"}, {"field", ":5:"}, {"node", ":5:"}, {"table", ":5:"}, {"restore", ":6:"}}) {
    ExpectRefused({"run", "--plan=" + name}, name + line);
    ExpectRefused({"replay", name}, name + line);
    ExpectRefused({"minimize", name}, name + line);
    ExpectRefused({"enumerate", name}, name + line);
    ExpectRefused({"plan", "validate", name}, name + line);
  }
}

TEST_F(CommandTest, AGeneratedPlanIsValidAndTheSameEachTime) {
  const Ended first = Run({"plan", "generate", "--seed=3"});
  EXPECT_EQ(first.exit_code, 0);
  EXPECT_EQ(Run({"plan", "generate", "--seed=3"}).out, first.out);
  EXPECT_NE(Run({"plan", "generate", "--seed=4"}).out, first.out);
  const Ended valid = Run({"plan", "validate", Write("plan", first.out)});
  EXPECT_EQ(valid.exit_code, 0) << valid.out;
}

TEST_F(CommandTest, TheTemplateOfAPlanIsValidRunsAndIsDescribed) {
  const std::string plan = Write("new.plan", Run({"plan", "new"}).out);
  EXPECT_EQ(Run({"plan", "validate", plan}).exit_code, 0);
  EXPECT_EQ(Run({"run", "--strict", "--plan", plan}).exit_code, 0) << "every step has an effect";
  const Ended described = Run({"plan", "describe", plan});
  EXPECT_THAT(described.out, HasSubstr("3 nodes, 1 table with 1 tablet each"));
  EXPECT_THAT(described.out, HasSubstr("create snapshot 1 of table 0"));
}

TEST_F(CommandTest, EveryPlantedBugIsListed) {
  const Ended ended = Run({"bugs", "list"});
  EXPECT_EQ(ended.exit_code, 0);
  for (const char* name : {"checkpoint-without-flush", "vote-not-persisted", "request-table-not-in-snapshot"}) {
    EXPECT_THAT(ended.out, HasSubstr(name));
  }
}

TEST_F(CommandTest, AHuntThatMakesNoSenseIsRefused) {
  ExpectRefused({"bugs", "hunt"}, "--all");
  ExpectRefused({"bugs", "hunt", "restore-merges-rows", "--all"}, "--all");
  ExpectRefused({"bugs", "hunt", "--all", "--budget=soon"}, "--budget soon");
  ExpectRefused({"bugs", "hunt", "--all", "--baseline", "--baseline-budget=soon"}, "--baseline-budget soon");
  ExpectRefused({"bugs", "hunt", "--all", "--json=no/such/folder"}, "--json no/such/folder");
  ExpectRefused({"bugs", "hunt", "--all", "--plans-to=absent"}, "--plans-to absent");
  ExpectRefused({"bugs", "hunt", "--all", "--cluster=process", "--server-binary=absent"}, "--server-binary absent");
}

TEST_F(CommandTest, AHuntWritesItsScoreboardAndTheMinimalPlans) {
  const Ended ended = Run({"bugs", "hunt", "restore-merges-rows", "--budget=5m", "--minimize-seconds=5",
                           "--json=board.json", "--plans-to=."});
  EXPECT_EQ(ended.exit_code, 0) << ended.out;
  EXPECT_THAT(ended.out, HasSubstr("restore-merges-rows"));
  EXPECT_THAT(ended.out, HasSubstr("found 1 of 1"));
  std::stringstream json;
  json << std::ifstream(directory_ / "board.json").rdbuf();
  EXPECT_THAT(json.str(), HasSubstr("\"found\": true"));
  EXPECT_EQ(Run({"plan", "validate", "restore-merges-rows.plan"}).exit_code, 0);
}

TEST_F(CommandTest, AnUnknownProbeListsTheKnownOnes) {
  const std::string plan =
      Write("typo.plan", absl::StrCat(kHeader, "steps { when { probe: \"tablet.begun\" } inspect { } }\n"));
  ExpectRefused({"plan", "validate", plan}, "step 1: unknown probe \"tablet.begun\"; there are: ");
  EXPECT_THAT(Run({"plan", "validate", plan}).out, HasSubstr("tablet.snapshot.begun"));
}

TEST_F(CommandTest, AResultThatNobodyCanReadIsAnErrorAndNoFinding) {
  const auto run = [this](const std::string& output) {
    const std::string line =
        absl::StrCat("cd ", directory_.string(), " && " HOLDFAST_BINARY " run --seed=1 --plans=2 ", output);
    return WEXITSTATUS(std::system(line.c_str()));
  };
  EXPECT_EQ(run("> out 2> err"), 0);
  EXPECT_EQ(run(">&- 2>&-"), 4);
  EXPECT_EQ(run("<&- >&- 2>&-"), 4);
  EXPECT_EQ(run("> /dev/full 2> err"), 4);
  EXPECT_THAT(ReadFile(directory_ / "err"), HasSubstr("can't be written to standard output"));
  EXPECT_FALSE(fs::exists(directory_ / "findings"));
}

TEST_F(CommandTest, APlanOfTheOwnClusterNamesNoSystem) {
  const Ended ended = Run({"plan", "generate", "--seed=1"});
  EXPECT_EQ(ended.exit_code, 0) << ended.out;
  EXPECT_THAT(ended.out, ::testing::Not(HasSubstr("system")));
}

TEST_F(CommandTest, APlanNamesItsSystem) {
  if (!Run({"systems", "missing", "etcd"}).out.empty()) GTEST_SKIP() << "etcd is not installed";
  Write("p", Run({"plan", "generate", "--system=etcd", "--seed=1", "--profile=general"}).out);
  const Ended described = Run({"plan", "describe", "p"});
  EXPECT_EQ(described.exit_code, 0);
  EXPECT_THAT(described.out, HasSubstr("system: etcd\n"));
  EXPECT_EQ(described.out, Run({"plan", "describe", "p", "--system=etcd"}).out);
  EXPECT_EQ(Run({"plan", "validate", "p"}).exit_code, 0);
}

TEST_F(CommandTest, CommandsOfTheOwnClusterRefuseThePlanOfAnotherSystem) {
  Write("p", std::string(kHeader) + "system: 'etcd'\n");
  const std::vector<std::vector<std::string>> commands = {{"explain", "p"},
                                                          {"enumerate", "p"},
                                                          {"compare", "p"},
                                                          {"bugs", "detect", "p"},
                                                          {"run", "--plan=p", "--cluster=sim"}};
  for (const auto& command : commands) ExpectRefused(command, "p:5:1: this plan is for \"etcd\", and this command");
}

TEST_F(CommandTest, APlanStartsNoProgram) {
  fs::permissions(directory_ / Write("program", "#!/bin/sh\ntouch started\n"), fs::perms::owner_all);
  for (const std::string& name :
       {std::string("program"), std::string("./program"), (directory_ / "program").string()}) {
    Write("p", std::string(kHeader) + "system: '" + name + "'\n");
    const std::vector<std::vector<std::string>> commands = {
        {"plan", "describe", "p"}, {"plan", "validate", "p"}, {"replay", "p"}, {"minimize", "p"}, {"run", "--plan=p"}};
    for (const auto& command : commands) ExpectRefused(command, "only --system can name another driver");
  }
  EXPECT_FALSE(fs::exists(directory_ / "started"));
}

}  // namespace
}  // namespace holdfast::cli
