// Properties of `holdfast check` as scripts see them: exit status and output for histories as people have them.
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/wait.h>

#include <array>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <string>

namespace holdfast::cli {
namespace {

namespace fs = std::filesystem;
using ::testing::HasSubstr;
using ::testing::Not;

struct Checked {
  int exit_code = -1;
  std::string out;  // stdout and stderr
};

class CheckCommandTest : public ::testing::Test {
 protected:
  CheckCommandTest() {
    std::string path = (fs::temp_directory_path() / "check_command_test-XXXXXX").string();
    EXPECT_NE(mkdtemp(path.data()), nullptr);
    directory_ = path;
  }
  ~CheckCommandTest() override { fs::remove_all(directory_); }

  // REQUIRES: the flags need no quotes. `before` stands before the command in the shell.
  Checked Check(const std::string& text, const std::string& flags = "", const std::string& before = "") const {
    const fs::path file = directory_ / "history";
    std::ofstream(file, std::ios::binary) << text;
    const std::string command = before + HOLDFAST_BINARY + " check " + file.string() + " " + flags + " 2>&1";
    Checked checked;
    std::FILE* const pipe = popen(command.c_str(), "r");
    std::array<char, 4096> buffer;
    size_t count = 0;
    while ((count = std::fread(buffer.data(), 1, buffer.size(), pipe)) > 0) checked.out.append(buffer.data(), count);
    const int status = pclose(pipe);
    if (WIFEXITED(status)) checked.exit_code = WEXITSTATUS(status);
    return checked;
  }
  void ExpectCheck(const std::string& text, const std::string& flags, int exit_code, const std::string& said) const {
    const Checked checked = Check(text, flags);
    EXPECT_EQ(checked.exit_code, exit_code) << text << checked.out;
    EXPECT_THAT(checked.out, HasSubstr(said)) << text;
  }

  fs::path directory_;
};

const std::string kWrite = "{:process 0 :type :invoke :f :write :value 5}\n{:process 0 :type :ok :f :write :value 5}\n";

std::string ReadOf(const std::string& value) {
  return "{:process 0 :type :invoke :f :read :value nil}\n{:process 0 :type :ok :f :read :value " + value + "}\n";
}

TEST_F(CheckCommandTest, TheExitStatusIsTheVerdict) {
  ExpectCheck(kWrite + ReadOf("5"), "", 0, ": linearizable");
  ExpectCheck(kWrite + ReadOf("5N"), "", 0, ": linearizable");
  ExpectCheck(kWrite + ReadOf("6"), "", 1, ": not linearizable");
  ExpectCheck(kWrite + ReadOf("\"5\""), "", 1, ": not linearizable");
}

TEST_F(CheckCommandTest, AFileWithoutOperationsIsVacuous) {
  for (const char* text : {"", "\n\n", "; nothing\n", "[]", "{:process :nemesis :type :info :f :start}\n"}) {
    ExpectCheck(text, "", 3, "vacuous");
  }
}

TEST_F(CheckCommandTest, ALastRecordThatWasCutOffIsLeftOutAndTold) {
  ExpectCheck(kWrite + ReadOf("6").substr(0, 80), "", 0, "line 4: the file was cut off here");
  ExpectCheck("{:process 0 :type :invoke :f :write :value 5\n" + kWrite, "", 2, "history:1:1: ");
}

TEST_F(CheckCommandTest, WithoutAModelThatFitsThereIsNoVerdict) {
  const std::string add = "{:process 0 :type :invoke :f :add :value 5}\n{:process 0 :type :ok :f :add :value 5}\n";
  ExpectCheck(add, "", 2, "--model");
  ExpectCheck(add + ReadOf("#{5}"), "", 0, ", set,");
  ExpectCheck(add + ReadOf("5"), "", 0, ", counter,");
  ExpectCheck(add + ReadOf("0"), "", 1, ", counter,");
  ExpectCheck(add + kWrite, "", 2, "no model fits this history");
  ExpectCheck(kWrite, "--model=kv", 2, "model kv has no operation 'write'");
}

TEST_F(CheckCommandTest, AMissingStartIsNamedWithItsFlag) {
  const std::string cas = "{:process 0 :type :invoke :f :cas :value [0 2]}\n{:process 0 :type :ok :f :cas}\n";
  ExpectCheck(ReadOf("0") + cas + ReadOf("2"), "", 1, "--initial=0");
  ExpectCheck(ReadOf("0") + cas + ReadOf("2"), "--initial=0", 0, ": linearizable");
  const Checked hopeless = Check(ReadOf("0") + cas + ReadOf("3"));
  EXPECT_EQ(hopeless.exit_code, 1);
  EXPECT_THAT(hopeless.out, Not(HasSubstr("--initial")));
  // A register or a counter that nobody has written to may be read as nil.
  ExpectCheck(ReadOf("nil") + kWrite + ReadOf("5"), "--initial=0", 0, ": linearizable");
  ExpectCheck(kWrite + ReadOf("nil"), "--initial=0", 1, ": not linearizable");
  ExpectCheck(ReadOf("nil"), "--model=counter", 0, ": linearizable");
}

TEST_F(CheckCommandTest, TheEndOfACompareAndSetMayTellWhatItExpected) {
  const std::string call = "{:process 1 :type :invoke :f :cas :value [nil 9]}\n";
  const auto end = [](const std::string& value) { return "{:process 1 :type :ok :f :cas :value " + value + "}\n"; };
  ExpectCheck(kWrite + call + end("[5 9]"), "", 0, ": linearizable");
  ExpectCheck(kWrite + call + end("[6 9]"), "", 1, ": not linearizable");
  ExpectCheck(kWrite + call + end("[nil 9]"), "", 1, ": not linearizable");
  ExpectCheck(kWrite + call + end("[5 9]") + kWrite + call + ReadOf("9"), "", 0, ": linearizable");
}

TEST_F(CheckCommandTest, LimitsHoldForReading) {
  std::string history;
  for (int i = 0; i < 200'000; ++i) history += kWrite;
  ExpectCheck(history, "--time-limit=0.01", 3, "--time-limit raises it; the file was not read to its end");
  ExpectCheck(history, "--memory-limit=8", 3, "--memory-limit raises it; the file was not read to its end");
}

TEST_F(CheckCommandTest, UnknownNamesTheLimitAndItsFlag) {
  // Increments that may have happened, and a sum that lies among theirs but is none of them.
  std::string history;
  for (int i = 0; i < 40; ++i) {
    history +=
        "{:process " + std::to_string(i) + " :type :invoke :f :add :value " + std::to_string(int64_t{4} << i) + "}\n";
  }
  history += "{:process 98 :type :invoke :f :add :value -1}\n" + ReadOf("1000001");
  // The reader calls under the number of the first process, whose call stays open.
  ExpectCheck(history, "--model=counter --time-limit=0.2", 3,
              "the time limit of 0.2 s was reached; --time-limit raises it");
  ExpectCheck(history, "--model=counter --memory-limit=2", 3, "--memory-limit raises it");
}

// Two transactions, each of which read what the other one then appended to.
const std::string kWriteSkew =
    "{:index 0 :type :invoke :process 0 :value [[:r 1 nil] [:append 2 1]]}\n"
    "{:index 1 :type :invoke :process 1 :value [[:r 2 nil] [:append 1 1]]}\n"
    "{:index 2 :type :ok :process 0 :value [[:r 1 []] [:append 2 1]]}\n"
    "{:index 3 :type :ok :process 1 :value [[:r 2 []] [:append 1 1]]}\n";

TEST_F(CheckCommandTest, TransactionsAreJudgedByTheirLevel) {
  ExpectCheck(kWriteSkew, "", 1, ": not strict-serializable: G2-item");
  ExpectCheck(kWriteSkew, "", 1, "T1 did not see what T2 wrote to 1, and T2 did not see what T1 wrote to 2");
  ExpectCheck(kWriteSkew, "--level=snapshot-isolation", 0, ": snapshot-isolation (2 transactions, list-append");
  ExpectCheck(kWriteSkew, "--json", 1, "\"anomaly\":\"G2-item\"");
  ExpectCheck(kWriteSkew, "--level=perfect", 2, "strict-serializable");
  ExpectCheck(kWriteSkew, "--model=rw-register", 2, "no step ':append'");
  ExpectCheck(kWriteSkew, "--model=cas-register", 2, "history:1:");
  ExpectCheck("", "--model=list-append", 3, "vacuous");
}

// A transaction of a client of its own.
std::string TransactionAt(int call, int end, const std::string& steps) {
  const std::string time = std::to_string(call);
  return "{:process " + time + " :call " + time + " :return " + std::to_string(end) + " :value [" + steps + "]}\n";
}

TEST_F(CheckCommandTest, RegistersMayHoldValuesFromBeforeTheRecording) {
  const std::string skew = TransactionAt(1, 3, "[:r :x 10] [:w :y 21]") + TransactionAt(2, 4, "[:r :y 20] [:w :x 11]");
  ExpectCheck(skew, "", 1, "G2-item");
  ExpectCheck(skew, "--level=snapshot-isolation", 0, "a value that nobody wrote");
  ExpectCheck(skew, "--initial=nil", 1, "which nobody wrote");
  ExpectCheck(TransactionAt(1, 2, "[:r :x 50] [:r :x 60]"), "", 1, "read first 50 and then 60 from");
  ExpectCheck(TransactionAt(1, 2, "[:r :x 50] [:r :x 60]"), "--level=read-committed", 0, "somebody outside");
  const std::string lost = TransactionAt(1, 3, "[:r :x 50] [:w :x 49]") + TransactionAt(2, 4, "[:r :x 50] [:w :x 48]");
  ExpectCheck(lost, "", 1, "lost-update");
  ExpectCheck(lost, "--initial=50", 1, "lost-update");
  // A value that appears only after a write is somebody else's, unless it is known as the start.
  const std::string late = TransactionAt(3, 4, "[:w :x 1]") + TransactionAt(5, 6, "[:r :x 0]");
  ExpectCheck(late, "", 0, "somebody outside");
  ExpectCheck(late, "--initial=0", 1, "G-single-realtime");
  ExpectCheck(TransactionAt(1, 2, "[:r :x 0]") + late, "", 1, "G-single-realtime");
  ExpectCheck(TransactionAt(1, 2, "[:r :y 0]") + late, "", 1, "G-single-realtime");
  // The start may be written again.
  ExpectCheck(TransactionAt(1, 2, "[:r :x 0]") + TransactionAt(3, 4, "[:w :x 0]"), "--initial=0", 0, "tell nothing");
}

TEST_F(CheckCommandTest, AHistoryInWhichNothingCommittedIsVacuous) {
  ExpectCheck("0 :invoke :txn [[:append 1 1]]\n0 :fail :txn [[:append 1 1]]\n1 :invoke :txn [[:r 1 nil]]\n", "", 3,
              "no transaction is known to have committed");
}

TEST_F(CheckCommandTest, WithoutMemoryThereIsNoVerdict) {
#if defined(__SANITIZE_ADDRESS__) || defined(__SANITIZE_THREAD__)
  GTEST_SKIP() << "sanitizers reserve more address space than any limit leaves";
#endif
  // The history never ends, so that no limit is high enough.
  for (const std::string entry : {"0 :invoke :txn [[:append 1 1]]", "0 :invoke :write 1"}) {
    const Checked checked = Check("", "- --memory-limit=100000", "ulimit -v 250000; yes '" + entry + "' | ");
    EXPECT_EQ(checked.exit_code, 3) << checked.out;
    EXPECT_THAT(checked.out, HasSubstr("-: unknown: the system has no more memory"));
  }
}

TEST_F(CheckCommandTest, BanksAndSetsHaveRulesOfTheirOwn) {
  const std::string bank = ReadOf("{0 5, 1 5}") + ReadOf("{0 -1, 1 11}");
  ExpectCheck(bank, "", 1, "negative-value");
  ExpectCheck(bank, "--allow-negative-balances", 0, ": consistent (2 operations, bank");
  ExpectCheck(bank, "--allow-negative-balances --total-amount=9", 1, "wrong-total");
  ExpectCheck(bank, "--level=serializable", 2, "no levels");
  ExpectCheck(ReadOf("[7]"), "--model=set-full", 1, "which nobody added");
}

}  // namespace
}  // namespace holdfast::cli
