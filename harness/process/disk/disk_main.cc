// holdfast-disk: the disk of one node, which can fail and lose what was not synced.
//
// Usage: holdfast-disk ext4|simulator DIRECTORY. It mirrors the directory in its own place (mirror.h) until its
// standard input ends. Each line there is a command with a number N and perhaps a text. It is answered on standard
// output by a line with a number, or "failed".
//   sync 0            everything that was written is durable
//   hold-syncs 0      the power is about to go, if possible during a sync
//   fail-syncs 0      the processes whose syncs are held have been killed
//   lose-power N      no process uses the directory any more; N chooses what is lost
//   class N PATTERN   these paths are of the PathClass N
//   spare N           no fault strikes this process
//   arm 0 FAULT       answers with the id of the fault
//   disarm N          the fault with this id ends
//   log-latency N     a sync of the log takes so many microseconds
//   rot N ROT         answers with the number of bits that N chose
//   struck N          answers with the number of operations that the DiskEffect N has struck
// The first line of output says whether the directory is mounted. What was removed but may come back lies in
// DIRECTORY.removed, which vanishes at the end.

#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#include <csignal>
#include <cstdio>
#include <exception>
#include <filesystem>
#include <functional>
#include <iostream>
#include <map>
#include <optional>
#include <sstream>
#include <string>

#include "harness/process/disk/mirror.h"

namespace holdfast::process::disk {
namespace {

using Outcome = std::optional<uint64_t>;

void Reply(Outcome outcome) { std::cout << (outcome ? std::to_string(*outcome) : "failed") << std::endl; }

Outcome Arm(const std::string& text, Mirror* mirror) {
  const auto fault = faults::ParseDiskFault(text);
  if (!fault.ok()) return std::nullopt;
  if (fault->operation == faults::DiskOperation::kRead) mirror->DropCache();
  return mirror->armed().Arm(*fault);
}

// The bytes of a failed write stay in the kernel's cache for a moment, but not beyond the end of the fault.
void Disarm(uint64_t id, Mirror* mirror) {
  using enum faults::DiskEffect;
  ArmedFaults& armed = mirror->armed();
  armed.Disarm(id);
  if (armed.struck(kIoError) + armed.struck(kNoSpace) + armed.struck(kShort) > 0) mirror->DropCache();
}

Outcome Rot(const std::string& text, uint64_t salt, Mirror* mirror) {
  const auto rot = faults::ParseDiskRot(text);
  if (!rot.ok()) return std::nullopt;
  const uint64_t flipped = mirror->armed().Rot(*rot, salt);
  mirror->DropCache();
  return flipped;
}

Outcome CarryOut(const std::string& line, Mirror* mirror) {
  std::istringstream words(line);
  std::string command, text;
  uint64_t number = 0;
  std::getline(words >> command >> number >> std::ws, text);
  if (command == "arm") return Arm(text, mirror);
  if (command == "rot") return Rot(text, number, mirror);
  if (command == "lose-power") return mirror->LosePower(number) ? Outcome(0) : std::nullopt;
  if (command == "struck" && number < faults::kDiskEffectCount) {
    return mirror->armed().struck(static_cast<faults::DiskEffect>(number));
  }
  const std::map<std::string, std::function<void()>> without_result = {
      {"sync", [&] { mirror->SyncAll(); }},
      {"hold-syncs", [&] { mirror->HoldSyncs(); }},
      {"fail-syncs", [&] { mirror->FailHeldSyncs(); }},
      {"class", [&] { mirror->armed().AddPattern(static_cast<faults::PathClass>(number), text); }},
      {"spare", [&] { mirror->armed().Spare(static_cast<pid_t>(number)); }},
      {"disarm", [&] { Disarm(number, mirror); }},
      {"log-latency", [&] { mirror->armed().SetLogLatency(number); }},
  };
  if (!without_result.contains(command)) return std::nullopt;
  without_result.at(command)();
  return 0;
}

void Serve(const std::string& model, const std::string& directory, const std::string& removed) {
  Mirror mirror(model == "ext4" ? Model::kExt4 : Model::kSimulator, directory, removed);
  if (!mirror.Mount()) return Reply(std::nullopt);
  Reply(0);
  for (std::string line; std::getline(std::cin, line);) Reply(CarryOut(line, &mirror));
}

}  // namespace
}  // namespace holdfast::process::disk

int main(int argc, char** argv) {
  if (argc != 3) {
    std::fprintf(stderr, "usage: holdfast-disk ext4|simulator DIRECTORY\nHoldfast starts this program itself.\n");
    return 2;
  }
  // Ctrl-C reaches it too, but servers still use the directory then.
  for (const int signal : {SIGINT, SIGTERM, SIGHUP, SIGPIPE}) std::signal(signal, SIG_IGN);
  // If the parent is killed, the input ends, and there is time to unmount.
  prctl(PR_SET_PDEATHSIG, 0);
  umask(0);  // The kernel has applied the caller's.
  rlimit files{};
  getrlimit(RLIMIT_NOFILE, &files);
  files.rlim_cur = files.rlim_max;
  setrlimit(RLIMIT_NOFILE, &files);
  try {
    const std::string directory = std::filesystem::canonical(argv[2]).string();
    const std::string removed = directory + ".removed";
    std::filesystem::remove_all(removed);
    std::filesystem::create_directory(removed);
    std::filesystem::permissions(removed, std::filesystem::perms::owner_all);
    holdfast::process::disk::Serve(argv[1], directory, removed);
    std::filesystem::remove_all(removed);
    return 0;
  } catch (const std::exception& error) {
    std::fprintf(stderr, "holdfast-disk: %s\n", error.what());
    return 1;
  }
}
