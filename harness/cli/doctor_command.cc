// `holdfast doctor`: what this machine can test for this user, what it can't, and the command that would change that.
//
// It tries each ability in the way that a run uses it, and leaves nothing behind. Only the advice is a guess, from the
// settings that are known to stand in the way.

#include <fcntl.h>
#include <linux/capability.h>
#include <unistd.h>

#include <cerrno>
#include <filesystem>
#include <fstream>
#include <memory>
#include <string>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_split.h"
#include "harness/cli/commands.h"
#include "harness/cli/exit_code.h"
#include "harness/cli/system_options.h"
#include "harness/cli/systems_command.h"
#include "harness/driver/host/live_system.h"
#include "harness/driver/host/private_network.h"
#include "harness/driver/host/programs.h"
#include "harness/driver/host/run_guard.h"
#include "harness/driver/sandbox/sandbox.h"
#include "harness/driver/sandbox/user_command.h"
#include "harness/process/mounted_disk.h"
#include "harness/process/user_namespace.h"

namespace holdfast::cli {
namespace {

// Says why something can't be tested, and what would change that.
struct Obstacle {
  std::string reason;
  std::string remedy;  // empty: none is known
};

void PrintAble(const std::string& subject, const std::string& detail = "") {
  absl::PrintF("yes  %s%s%s\n", subject, detail.empty() ? "" : " ", detail);
}

void PrintUnable(const std::string& subject, const Obstacle& obstacle) {
  absl::PrintF("no   %s: %s\n", subject, obstacle.reason);
  if (!obstacle.remedy.empty()) absl::PrintF("     fix: %s\n", obstacle.remedy);
}

std::string AsRoot(const std::string& command) { return geteuid() == 0 ? command : "sudo " + command; }

std::string KernelSetting(const std::string& path) {
  std::string value;
  std::ifstream("/proc/sys/" + path) >> value;
  return value;
}

// Returns the command that gives this user namespaces, after `entered` has said that there are none.
std::string NamespaceRemedy(const absl::Status& entered) {
  if (absl::IsFailedPrecondition(entered)) return absl::StrCat("unset ", process::kNoUserNamespace);
  if (geteuid() != 0) {
    if (KernelSetting("kernel/apparmor_restrict_unprivileged_userns") == "1") {
      return "sudo sysctl kernel.apparmor_restrict_unprivileged_userns=0";
    }
    if (KernelSetting("kernel/unprivileged_userns_clone") == "0") {
      return "sudo sysctl kernel.unprivileged_userns_clone=1";
    }
    if (KernelSetting("user/max_user_namespaces") == "0") return "sudo sysctl user.max_user_namespaces=10000";
  }
  const bool is_container = access("/.dockerenv", F_OK) == 0 || access("/run/.containerenv", F_OK) == 0;
  return geteuid() == 0 || is_container ? "start the container with --privileged --init" : "run holdfast with sudo";
}

std::string NetworkRemedy() {
  if (!driver::FindProgram("ip").ok() || !driver::FindProgram("nft").ok()) {
    return AsRoot("apt-get install iproute2 nftables");
  }
  return AsRoot("modprobe -a bridge veth nf_tables");
}

std::string DiskRemedy() {
  const int device = open("/dev/fuse", O_RDWR | O_CLOEXEC);
  if (device >= 0) {
    close(device);
    return "";
  }
  if (errno == EPERM) return "start the container with --device=/dev/fuse";
  return AsRoot(errno == EACCES ? "chmod 666 /dev/fuse" : "modprobe fuse");
}

absl::Status TryDisk(const driver::RunGuard& guard) {
  const std::string directory = guard.directory() + "/disk";
  std::error_code error;
  std::filesystem::create_directory(directory, error);
  const auto disk = process::MountedDisk::Mount(
      directory, {.disk_binary = driver::ProgramBeside("holdfast-disk"), .mark = guard.mark()});
  return disk.ok() ? (*disk)->LosePower(0) : disk.status();
}

absl::Status TryCommandInSandbox(const driver::RunGuard& guard) {
  const auto sandbox = driver::Sandbox::Enter(guard.directory(), {});
  if (!sandbox.ok()) return sandbox.status();
  const auto command =
      driver::UserCommand::Start({.command = "true", .environment = {}, .output_file = "", .is_apart = true});
  if (!command.ok()) return command.status();
  while (!(*command)->end()) (*command)->Await(-1);
  return (*command)->health();
}

void ExamineAbilities(const absl::Status& entered, const driver::RunGuard& guard) {
  const auto report = [&entered](const std::string& subject, const absl::Status& tried, const std::string& remedy) {
    if (tried.ok()) return PrintAble(subject);
    const std::string reason((entered.ok() ? tried : entered).message());
    PrintUnable(subject, {reason, process::HasCapability(CAP_SYS_ADMIN) ? remedy : NamespaceRemedy(entered)});
  };
  const absl::Status sandbox = process::TryInChildProcess([&guard] { return TryCommandInSandbox(guard); });
  report("backup scripts in a sandbox", sandbox, "give --no-sandbox, on a machine without a database to lose");
  report("partitions of real servers", driver::PrivateNetwork::Create(1).status(), NetworkRemedy());
  report("power loss and disk faults", TryDisk(guard), DiskRemedy());
}

void ExamineStage() {
  for (const auto& [need, subject] : {std::pair("tracer", "holdfast try"), {"s3", "scripts that upload to S3"}}) {
    const absl::Status found = driver::AskStageProgram({"check", need}, "").status();
    const std::vector<std::string> parts = absl::StrSplit(found.message(), absl::MaxSplits("; run: ", 1));
    found.ok() ? PrintAble(subject) : PrintUnable(subject, {parts.front(), parts.size() > 1 ? parts.back() : ""});
  }
}

void ExamineDatabase(const std::string& name) {
  const absl::StatusOr<std::string> program = DriverProgram(name);
  const absl::StatusOr<driver::Description> description =
      program.ok() ? driver::DescribeSystem(*program, {}) : program.status();
  if (!description.ok()) {
    const std::string remedy = driver::FindProgram("python3").ok() ? "" : AsRoot("apt-get install python3");
    return PrintUnable(name, {std::string(description.status().message()), remedy});
  }
  if (!driver::IsMissing(*description)) return PrintAble(name, description->version());
  const std::string advice = driver::InstallAdvice(*description);
  PrintUnable(name, {"it is not installed", description->missing_packages().empty() ? advice : AsRoot(advice)});
}

int Examine(const std::string& programs) {
  if (!programs.empty()) {
    const absl::Status used = driver::UseProgramsOf(programs).status();
    if (!used.ok()) return Refuse(absl::StrCat("--programs ", used.message()));
  }
  const absl::Status entered = process::EnterUserNamespaceIfWanted();
  PrintAble("the in-tree cluster in the simulator, and recorded histories");
  if (const auto guard = driver::RunGuard::Start({}); guard.ok()) {
    ExamineAbilities(entered, **guard);
  } else {
    PrintUnable("real servers", {std::string(guard.status().message()), "export TMPDIR=/var/tmp"});
  }
  ExamineStage();
  for (const std::string& name : KnownSystems()) ExamineDatabase(name);
  return kExitPass;
}

}  // namespace

void AddDoctorCommand(CLI::App& app, int* exit_code) {
  CLI::App* doctor = app.add_subcommand("doctor", "Say what this machine can test, and how to get the rest");
  const auto programs = std::make_shared<std::string>();
  AddProgramsOption(doctor, programs.get());
  doctor->callback([programs, exit_code] { *exit_code = Examine(*programs); });
}

}  // namespace holdfast::cli
