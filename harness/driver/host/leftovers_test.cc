// Nothing is left of a run with an external system: no process, no port, no directory, also when Holdfast is killed.
//
// Holdfast is played by a child of the test.

#include <gtest/gtest.h>
#include <netinet/in.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <chrono>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <sstream>
#include <string>
#include <thread>

#include "harness/driver/host/live_system.h"

namespace holdfast::driver {
namespace {

namespace fs = std::filesystem;
constexpr auto kPatience = std::chrono::minutes(2);

// Exact, as opposed to a look for the mark: whoever has the directory in its environment or its arguments.
size_t ProcessesOf(const std::string& directory) {
  size_t count = 0;
  for (const fs::directory_entry& entry : fs::directory_iterator("/proc")) {
    for (const char* name : {"environ", "cmdline"}) {
      // Reading fails if the process ends meanwhile. A stream's iterator would throw then.
      std::ostringstream text;
      text << std::ifstream(entry.path() / name).rdbuf();
      if (text.view().find(directory) == std::string::npos) continue;
      ++count;
      break;
    }
  }
  return count;
}

bool HasMounts(const std::string& directory) {
  std::ifstream file("/proc/self/mounts");
  const std::string text((std::istreambuf_iterator<char>(file)), std::istreambuf_iterator<char>());
  return text.find(directory) != std::string::npos;
}

bool IsFree(uint16_t port) {
  const int file = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_port = htons(port);
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  const int share = 1;  // Connections that were closed properly may still wait for late packets.
  setsockopt(file, SOL_SOCKET, SO_REUSEADDR, &share, sizeof share);
  const bool is_free =
      bind(file, reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0 && listen(file, 1) == 0;
  close(file);
  return is_free;
}

struct Run {
  bool own_network;
  bool killed;
};

class LeftoversTest : public ::testing::TestWithParam<Run> {};

TEST_P(LeftoversTest, NothingIsLeft) {
  if (GetParam().own_network) {
    const absl::Status possible = PrivateNetwork::Create(1).status();
    if (!possible.ok()) GTEST_SKIP() << possible;
  }
  // Other tests take ports below 30,000, and outgoing connections those from 32,768 on.
  const auto port = static_cast<uint16_t>(30'000 + getpid() % 2'000);
  int ready[2], go[2];
  ASSERT_EQ(pipe(ready), 0);
  ASSERT_EQ(pipe(go), 0);
  const pid_t holdfast = fork();
  if (holdfast == 0) {
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    LiveSystem::Options options;
    // This driver also starts a process that leaves its session.
    options.program = HOLDFAST_TEST_DATA "/example/wrong_driver.py";
    options.arguments = {"LeavesHelpers"};
    options.guard_binary = HOLDFAST_GUARD_BINARY;
    options.disk_binary = HOLDFAST_DISK_BINARY;
    options.own_network = GetParam().own_network;
    options.first_port = port;
    absl::StatusOr<std::unique_ptr<LiveSystem>> system = LiveSystem::Create(options);
    const absl::Status started = system.ok() ? (*system)->Start() : system.status();
    const std::string line =
        (started.ok() ? (*system)->guard().directory() : "error: " + std::string(started.message())) + "\n";
    char c = 0;
    if (write(ready[1], line.data(), line.size()) < 0 || read(go[0], &c, 1) != 1) _exit(1);
    if (system.ok()) system->reset();
    _exit(0);
  }
  close(ready[1]);  // So the read ends if the child dies.
  std::string directory;
  for (char c = 0; read(ready[0], &c, 1) == 1 && c != '\n';) directory += c;
  ASSERT_TRUE(fs::exists(directory)) << directory;
  const size_t kProcesses = process::MountedDisk::Possible().ok() ? 6 : 5;  // disk, server, driver, three of the helper
  const auto all_started = std::chrono::steady_clock::now() + kPatience;
  size_t seen = 0;  // one that is just becoming another program is not counted for a moment
  while (seen < kProcesses && std::chrono::steady_clock::now() < all_started) seen = ProcessesOf(directory);
  EXPECT_GE(seen, kProcesses);
  EXPECT_EQ(HasMounts(directory), process::MountedDisk::Possible().ok());
  EXPECT_EQ(IsFree(port), GetParam().own_network);
  if (GetParam().killed) {
    kill(holdfast, SIGKILL);
  } else {
    EXPECT_EQ(write(go[1], "g", 1), 1);
  }
  ASSERT_EQ(waitpid(holdfast, nullptr, 0), holdfast);
  // After a normal end everything is gone at once; after SIGKILL the guard needs a moment.
  const auto give_up = std::chrono::steady_clock::now() + (GetParam().killed ? kPatience : std::chrono::minutes(0));
  while ((fs::exists(directory) || ProcessesOf(directory) > 0) && std::chrono::steady_clock::now() < give_up) {
    std::this_thread::yield();
  }
  EXPECT_FALSE(fs::exists(directory));
  EXPECT_FALSE(HasMounts(directory));
  EXPECT_EQ(ProcessesOf(directory), 0u);
  EXPECT_TRUE(IsFree(port));
  for (const int file : {ready[0], go[0], go[1]}) close(file);
}

INSTANTIATE_TEST_SUITE_P(Ends, LeftoversTest,
                         ::testing::Values(Run{true, true}, Run{true, false}, Run{false, true}, Run{false, false}),
                         [](const auto& info) {
                           return std::string(info.param.own_network ? "OwnNetwork" : "Loopback") +
                                  (info.param.killed ? "Killed" : "Ended");
                         });

}  // namespace
}  // namespace holdfast::driver
