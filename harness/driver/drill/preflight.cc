#include "harness/driver/drill/preflight.h"

#include <fcntl.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <csignal>
#include <functional>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "harness/driver/drill/driver_drill_site.h"
#include "harness/process/errno_status.h"

namespace holdfast::driver {
namespace {

// Returns the message of the error that the work has in a child process, as InvalidArgument.
absl::Status InChildProcess(const std::function<absl::Status()>& work) {
  std::array<int, 2> ends{};
  if (pipe2(ends.data(), O_CLOEXEC) != 0) return process::ErrnoStatus("pipe");
  const pid_t child = fork();
  if (child == 0) {
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    const std::string message(work().message());
    _exit(write(ends[1], message.data(), message.size()) < 0 ? 1 : 0);
  }
  close(ends[1]);
  std::string message(1 << 12, '\0');
  int ending = 0;
  const bool has_ended = child > 0 && waitpid(child, &ending, 0) == child && ending == 0;
  message.resize(has_ended ? static_cast<size_t>(std::max<ssize_t>(0, read(ends[0], message.data(), message.size())))
                           : 0);
  close(ends[0]);
  if (!has_ended) return absl::CancelledError("the trial of the commands was interrupted");
  return message.empty() ? absl::OkStatus() : absl::InvalidArgumentError(message);
}

absl::Status TrySandbox(const LiveSystem::Options& options, const Description& description) {
  const auto guard = RunGuard::Start({.parent = options.work_parent, .guard_binary = options.guard_binary});
  if (!guard.ok()) return absl::UnavailableError(absl::StrCat("--work-dir: ", guard.status().message()));
  const auto sandbox = Sandbox::Enter((*guard)->directory(), *options.backup.sandbox);
  absl::Status status = sandbox.status();
  if (status.ok()) {
    const auto command =
        UserCommand::Start({.command = "true", .environment = {}, .output_file = "", .is_apart = true});
    while (command.ok() && !(*command)->end()) (*command)->Await(-1);
    status = command.ok() ? (*command)->health() : command.status();
  }
  if (!status.ok()) {
    return absl::UnavailableError(absl::StrCat(
        "--save: no sandbox can be made here (", status.message(),
        "); --no-sandbox runs your commands without one, so that they can reach and change all that you can"));
  }
  status = CheckCommands(options.backup, description);
  if (status.ok()) return status;
  return absl::NotFoundError(
      absl::StrCat(status.message(), " in the sandbox, where /run, /dev and repositories are empty"));
}

absl::Status TryLoad(const LiveSystem::Options& options) {
  absl::StatusOr<std::unique_ptr<LiveSystem>> system = LiveSystem::Create(options);
  if (!system.ok()) return system.status();
  const SharedFolders folders;
  DriverDrillSite::Options site{.commands = options.backup};
  const Recipe recipe = options.backup.recipe.value_or(Recipe());
  for (const RecipeOptions::Choice& choice : recipe.options.choices()) {
    site.choices.push_back(absl::StrCat(choice.name(), "=", choice.values(0)));
  }
  return DriverDrillSite(*std::move(system), site, &folders).Open();
}

}  // namespace

absl::Status Preflight(const LiveSystem::Options& options, const Description& description) {
  absl::Status status;
  if (options.backup.is_sandboxed()) status = InChildProcess([&] { return TrySandbox(options, description); });
  const bool has_setup = options.backup.recipe && options.backup.recipe->Has("setup");
  if (status.ok() && (has_setup || !options.backup.load.empty()))
    status = InChildProcess([&] { return TryLoad(options); });
  return status;
}

}  // namespace holdfast::driver
