// For tests: the command `holdfast` as a child process, which runs in a directory that goes with the fixture.

#ifndef HARNESS_CLI_TESTING_TEST_COMMAND_H_
#define HARNESS_CLI_TESTING_TEST_COMMAND_H_

#include <fcntl.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <re2/re2.h>
#include <signal.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <functional>
#include <sstream>
#include <string>
#include <thread>
#include <vector>

namespace holdfast::cli {

struct Ended {
  int exit_code = -1;  // -1: by a signal
  std::string out;     // stdout and stderr
};

// With this flag, the speed of the machine does not decide how small the plan of a finding becomes.
inline constexpr const char* kMinimizeToTheEnd = "--minimize-seconds=3600";

// Returns whether the condition comes to hold. Only a machine that is stuck reaches the limit.
inline bool Await(const std::function<bool()>& condition) {
  const auto give_up = std::chrono::steady_clock::now() + std::chrono::minutes(5);
  for (; !condition(); std::this_thread::sleep_for(std::chrono::milliseconds(1))) {
    if (std::chrono::steady_clock::now() >= give_up) return false;
  }
  return true;
}

// The command, running.
class Command {
 public:
  explicit Command(const std::vector<std::string>& arguments, const std::filesystem::path& directory) {
    int out[2];
    EXPECT_EQ(pipe2(out, O_CLOEXEC), 0);
    pid_ = fork();
    if (pid_ == 0) {
      dup2(out[1], STDOUT_FILENO);
      dup2(out[1], STDERR_FILENO);
      std::vector<char*> argv = {const_cast<char*>(HOLDFAST_BINARY)};
      for (const std::string& argument : arguments) argv.push_back(const_cast<char*>(argument.c_str()));
      argv.push_back(nullptr);
      if (chdir(directory.c_str()) == 0) execv(HOLDFAST_BINARY, argv.data());
      _exit(127);
    }
    close(out[1]);
    out_ = out[0];
  }

  // Waits until something has been written that matches.
  void WaitFor(const RE2& pattern) {
    while (!RE2::PartialMatch(ended_.out, pattern) && ReadSome()) {
    }
  }
  void Interrupt() const { kill(pid_, SIGINT); }
  void Kill() const { kill(pid_, SIGKILL); }

  Ended Wait() {
    while (ReadSome()) {
    }
    close(out_);
    int status = 0;
    waitpid(pid_, &status, 0);
    if (WIFEXITED(status)) ended_.exit_code = WEXITSTATUS(status);
    return ended_;
  }

 private:
  bool ReadSome() {
    char buffer[4096];
    const ssize_t count = read(out_, buffer, sizeof buffer);
    if (count > 0) ended_.out.append(buffer, static_cast<size_t>(count));
    return count > 0;
  }

  pid_t pid_;
  int out_;
  Ended ended_;
};

class CommandTest : public ::testing::Test {
 protected:
  CommandTest() {
    std::string path = (std::filesystem::temp_directory_path() / "command_test-XXXXXX").string();
    EXPECT_NE(mkdtemp(path.data()), nullptr);
    directory_ = path;
  }
  ~CommandTest() override { std::filesystem::remove_all(directory_); }

  Ended Run(const std::vector<std::string>& arguments) const { return Command(arguments, directory_).Wait(); }
  std::string Write(const std::string& name, const std::string& text) const {
    std::ofstream(directory_ / name) << text;
    return name;
  }
  static std::string ReadFile(const std::filesystem::path& path) {
    std::ostringstream text;
    text << std::ifstream(path).rdbuf();
    return text.str();
  }
  // Bad input: exit 2, one line that says `reason`, nothing made.
  void ExpectRefused(const std::vector<std::string>& arguments, const std::string& reason) const {
    const auto count = [this] {
      return std::distance(std::filesystem::directory_iterator(directory_), std::filesystem::directory_iterator());
    };
    const auto before = count();
    const Ended ended = Run(arguments);
    EXPECT_EQ(ended.exit_code, 2) << ended.out;
    EXPECT_THAT(ended.out, ::testing::HasSubstr(reason));
    EXPECT_EQ(std::ranges::count(ended.out, '\n'), 1) << ended.out;
    EXPECT_EQ(count(), before) << ended.out;
  }

  std::filesystem::path directory_;
};

inline constexpr const char* kHeader =
    "format_version: 1\nseed: 1\nshape { nodes: 3 replication_factor: 3 tables: 1 tablets_per_table: 1 }\nclients: 1\n";

// A snapshot with a row in it, rows beside it, and weather that TCP does not have. The snapshot has all the time
// that real servers on a busy machine need.
inline constexpr const char* kSnapshotSteps = R"(
options { snapshot_timeout_us: 480000000 }
steps { salt: 1 client { write { mutations { key: "a" value: "1" } } } }
steps { gap_us: 400000 salt: 2 snapshot { create { snapshot: 1 tables: 0 } } }
steps { gap_us: 1500000 salt: 3 client { write { mutations { key: "b" value: "2" } } } }
steps { gap_us: 1000 salt: 4 fault { weather { loss_permille: 10 heal_after_us: 300000 } } }
steps { gap_us: 400000 salt: 5 fault { crash { target { node: 1 } restart_after_us: 200000 } } }
)";

}  // namespace holdfast::cli

#endif  // HARNESS_CLI_TESTING_TEST_COMMAND_H_
