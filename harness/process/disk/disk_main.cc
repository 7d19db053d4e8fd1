// holdfast-disk: the disk of one node, which can fail and lose what was not synced.
//
// Usage: holdfast-disk ext4|xfs|simulator DIRECTORY. It mirrors the directory in its own place (mirror.h) until its
// standard input ends. Each line there is a command with a number N and perhaps a text. It is answered on standard
// output by a line with a number and perhaps a text, or "failed".
//   sync 0            everything that was written is durable
//   hold-syncs 0      the power is about to go, if possible during a sync
//   fail-syncs 0      the processes whose syncs are held have been killed
//   lose-power N      no process uses the directory any more; N chooses what is lost
//   class N PATTERN   these paths are of the PathClass N
//   spare N           no fault strikes this process
//   unlist 0 NAME     listings of the directory leave out this name
//   arm 0 FAULT       answers with the id of the fault
//   disarm N          the fault with this id ends
//   log-latency N     a sync of the log takes so many microseconds
//   rot N ROT         answers with the number of bits that N chose
//   struck N          answers with the number of operations that the DiskEffect N has struck
//   count 0           operations are counted from now on
//   take-counts 0     answers with 0 and the counts (call_text.h)
//   trap N KIND       the Nth such operation is to be held; answers with 1, or with 0 if that is not possible now
//   held 0            answers with 0 and the held call, if there is one
//   release N         the held call meets the CallFate N; answers like trap
//   heal 0            the trap and what it did end
//   freeze 0          changes and syncs wait
//   note-paths 0      no process uses the directory; what is looked up and listed is noted from now on
//   take-paths 0      answers with 0 and those paths
// The first line of output says whether the directory is mounted. What was removed but may come back lies in
// DIRECTORY.removed, which vanishes at the end.

#include <stdio_ext.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <csignal>
#include <cstdio>
#include <cwchar>
#include <exception>
#include <filesystem>
#include <functional>
#include <iostream>
#include <map>
#include <optional>
#include <sstream>
#include <string>

#include "harness/process/disk/call_text.h"
#include "harness/process/disk/mirror.h"

namespace holdfast::process::disk {
namespace {

using Outcome = std::optional<uint64_t>;

void Reply(Outcome outcome, const std::string& details = "") {
  std::cout << (outcome ? std::to_string(*outcome) + " " + details : "failed") << std::endl;
}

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

Outcome SetTrap(const std::string& text, uint64_t nth, Mirror* mirror) {
  std::istringstream words(text);
  CallKind kind;
  return words >> kind ? Outcome(mirror->SetTrap(kind, nth)) : std::nullopt;
}

void PrintCounts(Mirror* mirror, std::ostream& details) {
  for (const CallCount& count : mirror->gate().TakeCounts()) details << count;
}

void PrintHeld(Mirror* mirror, std::ostream& details) {
  if (const std::optional<HeldCall> held = mirror->gate().Held()) details << *held;
}

// `details` takes the text of the answer.
Outcome CarryOut(const std::string& line, Mirror* mirror, std::ostream& details) {
  std::istringstream words(line);
  std::string command, text;
  uint64_t number = 0;
  std::getline(words >> command >> number >> std::ws, text);
  if (command == "arm") return Arm(text, mirror);
  if (command == "rot") return Rot(text, number, mirror);
  if (command == "trap") return SetTrap(text, number, mirror);
  if (command == "release") return mirror->Release(static_cast<CallFate>(number));
  if (command == "lose-power") return mirror->LosePower(number) ? Outcome(0) : std::nullopt;
  if (command == "note-paths") return mirror->NotePaths() ? Outcome(0) : std::nullopt;
  if (command == "struck" && number < faults::kDiskEffectCount) {
    return mirror->armed().struck(static_cast<faults::DiskEffect>(number));
  }
  const std::map<std::string, std::function<void()>> without_result = {
      {"sync", [&] { mirror->SyncAll(); }},
      {"hold-syncs", [&] { mirror->HoldSyncs(); }},
      {"fail-syncs", [&] { mirror->FailHeldSyncs(); }},
      {"class", [&] { mirror->armed().AddPattern(static_cast<faults::PathClass>(number), text); }},
      {"spare", [&] { mirror->armed().Spare(static_cast<pid_t>(number)); }},
      {"unlist", [&] { mirror->Unlist(text); }},
      {"disarm", [&] { Disarm(number, mirror); }},
      {"log-latency", [&] { mirror->armed().SetLogLatency(number); }},
      {"count", [&] { mirror->gate().StartCounting(); }},
      {"take-counts", [&] { PrintCounts(mirror, details); }},
      {"held", [&] { PrintHeld(mirror, details); }},
      {"take-paths", [&] { details << mirror->TakePaths(); }},
      {"heal", [&] { mirror->Heal(); }},
      {"freeze", [&] { mirror->gate().Freeze(); }},
  };
  if (!without_result.contains(command)) return std::nullopt;
  without_result.at(command)();
  return 0;
}

void Serve(Model model, const std::string& directory, const std::string& removed) {
  Mirror mirror(model, directory, removed);
  if (!mirror.Mount()) return Reply(std::nullopt);
  Reply(0);
  for (std::string line; std::getline(std::cin, line);) {
    std::ostringstream details;
    const Outcome outcome = CarryOut(line, &mirror, details);
    Reply(outcome, details.str());
  }
}

}  // namespace
}  // namespace holdfast::process::disk

int main(int argc, char** argv) {
  using holdfast::process::disk::kModelNames;
  const auto* const name = std::ranges::find(kModelNames, std::string_view(argc == 3 ? argv[1] : ""));
  if (name == std::end(kModelNames)) {
    std::fprintf(stderr, "usage: holdfast-disk ext4|xfs|simulator DIRECTORY\nHoldfast starts this program itself.\n");
    return 2;
  }
  // Ctrl-C reaches it too, but servers still use the directory then.
  for (const int signal : {SIGINT, SIGTERM, SIGHUP, SIGPIPE}) std::signal(signal, SIG_IGN);
  // libfuse cancels its threads at an unmount, also in the middle of a message. That must not leave a lock behind.
  std::fwide(stderr, -1);
  __fsetlocking(stderr, FSETLOCKING_BYCALLER);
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
    holdfast::process::disk::Serve(static_cast<holdfast::process::disk::Model>(name - kModelNames), directory, removed);
    std::filesystem::remove_all(removed);
    return 0;
  } catch (const std::exception& error) {
    std::fprintf(stderr, "holdfast-disk: %s\n", error.what());
    return 1;
  }
}
