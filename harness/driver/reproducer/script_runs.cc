#include "harness/driver/reproducer/script_runs.h"

#include <sched.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <fstream>
#include <utility>

#include "absl/strings/str_replace.h"
#include "harness/driver/host/programs.h"

namespace holdfast::driver {
namespace {

constexpr std::chrono::seconds kScriptTimeMax{300};
constexpr std::streamsize kOutputBytesMax = 1 << 20;

size_t ScriptsAtOnce() {
  constexpr long kMost = 8;
  // Without networks of their own, the scripts would need the same ports.
  return PrivateNetwork::Create(0).ok() ? static_cast<size_t>(std::clamp(sysconf(_SC_NPROCESSORS_ONLN), 1L, kMost)) : 1;
}

std::string BeginningOf(const std::string& path) {
  std::string text(kOutputBytesMax, '\0');
  std::ifstream file(path);
  file.read(text.data(), kOutputBytesMax);
  text.resize(static_cast<size_t>(file.gcount()));
  return text;
}

}  // namespace

// The order matters: the shell ends before its network, and the guard then ends what is left of its servers.
struct ScriptRuns::Running {
  std::unique_ptr<RunGuard> guard;
  std::unique_ptr<PrivateNetwork> network;
  std::unique_ptr<process::NodeProcess> shell;
};

ScriptRuns::ScriptRuns(LiveSystem::Options options, std::string directory)
    : options_(std::move(options)), directory_(std::move(directory)), at_once_(ScriptsAtOnce()) {}

absl::StatusOr<std::unique_ptr<ScriptRuns::Running>> ScriptRuns::Start(const std::string& script,
                                                                       bool is_control) const {
  auto running = std::make_unique<Running>();
  absl::StatusOr<std::unique_ptr<RunGuard>> guard =
      RunGuard::Start({.parent = options_.work_parent, .guard_binary = options_.guard_binary});
  if (!guard.ok()) return guard.status();
  running->guard = *std::move(guard);
  const std::string& folder = running->guard->directory();
  std::ofstream(folder + "/defect.sh") << absl::StrReplaceAll(script, {{directory_, folder + "/work"}});
  const absl::StatusOr<std::string> bash = FindProgram("bash");
  if (!bash.ok()) return bash.status();
  process::NodeProcess::Options shell{.binary = *bash,
                                      .arguments = {folder + "/defect.sh"},
                                      .log_file = folder + "/output",
                                      .environment = {running->guard->mark(), "CACHE=" + options_.cache},
                                      // Servers that are killed leave their shared memory behind.
                                      .in_child = [] { unshare(CLONE_NEWIPC); }};
  if (is_control) shell.arguments.emplace_back("--control");
  if (absl::StatusOr<std::unique_ptr<PrivateNetwork>> network = PrivateNetwork::Create(0); network.ok()) {
    running->network = *std::move(network);
    shell.network = running->network->NamespaceOf(PrivateNetwork::kClients);
    running->guard->AddNetwork(shell.network);
  }
  absl::StatusOr<std::unique_ptr<process::NodeProcess>> started = process::NodeProcess::Start(shell);
  if (!started.ok()) return started.status();
  running->shell = *std::move(started);
  return running;
}

absl::StatusOr<std::vector<ScriptEnd>> ScriptRuns::Run(const std::vector<std::string>& scripts, bool is_control,
                                                       const std::function<bool()>& should_stop) const {
  constexpr int64_t kLookEveryMs = 100;
  constexpr int64_t kPatienceMs = 5'000;
  std::vector<std::unique_ptr<Running>> all;
  for (const std::string& script : scripts) {
    absl::StatusOr<std::unique_ptr<Running>> running = Start(script, is_control);
    if (!running.ok()) return running.status();
    all.push_back(*std::move(running));
  }
  const auto deadline = std::chrono::steady_clock::now() + kScriptTimeMax;
  std::vector<ScriptEnd> ends;
  for (std::unique_ptr<Running>& running : all) {
    bool has_ended = false;
    do {
      has_ended = running->shell->WaitForEnd(kLookEveryMs);
    } while (!has_ended && !should_stop() && std::chrono::steady_clock::now() < deadline);
    const process::NodeProcess::End end = running->shell->Terminate(kPatienceMs);
    const std::string& folder = running->guard->directory();
    ends.push_back({.status = has_ended && end.signal == 0 ? end.exit_code : -1,
                    .output = absl::StrReplaceAll(BeginningOf(folder + "/output"), {{folder + "/work", directory_}})});
    running.reset();
  }
  return ends;
}

}  // namespace holdfast::driver
