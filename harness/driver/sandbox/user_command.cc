#include "harness/driver/sandbox/user_command.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <system_error>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "harness/driver/host/programs.h"
#include "harness/history/utf8.h"
#include "harness/process/errno_status.h"

namespace holdfast::driver {
namespace {

namespace fs = std::filesystem;

constexpr size_t kPacketWordsMax = 5;

constexpr char kStandIn[] = R"SH(#!/bin/bash
name=${0##*/} user=root script=()
case $name in
  chown | chgrp) exit 0 ;;
  sudo) options=$(getopt -n sudo -o +u:g:p:AbEHiknPSs -l user:,group:,preserve-env::,login,set-home,non-interactive -- "$@") ;;
  *) options=$(getopt -n "$name" -o u:g:c:s:lmp -l user:,group:,command:,shell:,login,preserve-environment -- "$@") ;;
esac || exit 1
eval "set -- $options"
while [ "$1" != -- ]; do
  case $name$1 in
    *-u | *--user) user=$2; shift ;;
    *-c | *--command) script=(bash -c "$2"); shift ;;
    *-g | *--group | sudo-p | su-s | runuser-s | *--shell | *--preserve-env) shift ;;
  esac
  shift
done
shift
[ "$name" = sudo ] || [ "$user" != root ] || set -- "${script[@]:-bash}"
[ "$(id -u)" = 0 ] || exec env "${@:-bash}"
exec setpriv --reuid="$user" --regid="$(id -g "$user")" --init-groups \
  env HOME="$(getent passwd "$user" | cut -d: -f6)" USER="$user" LOGNAME="$user" "${@:-bash}"
)SH";

// Returns the first words of the command, as far as they can be told without a shell.
std::vector<std::string> PlainWords(const std::string& command) {
  std::vector<std::string> words(1);
  char quote = 0;
  for (size_t i = 0; i < command.size(); ++i) {
    const char c = command[i];
    if (c == quote || (quote == 0 && (c == '\'' || c == '"'))) {
      quote = quote == 0 ? c : '\0';
    } else if (quote != '\'' && absl::StrContains(quote == 0 ? "$`=~(*?[{" : "$`", c)) {
      words.pop_back();
      break;
    } else if (quote == 0 && absl::StrContains("\n;|&<>", c)) {
      break;
    } else if (quote == 0 && (c == ' ' || c == '\t')) {
      if (!words.back().empty()) words.emplace_back();
    } else {
      words.back() += c == '\\' && quote == 0 && i + 1 < command.size() ? command[++i] : c;
    }
  }
  return words;
}

// People leave out the quotes around a path with blanks. Returns the command with them.
std::string WithQuotedPath(const std::string& command) {
  std::error_code error;
  const size_t blank = command.find(' ');
  if (blank == std::string::npos || fs::is_regular_file(command.substr(0, blank), error)) return command;
  for (size_t end = command.size(); end != std::string::npos && end > blank; end = command.rfind(' ', end - 1)) {
    const std::string path = command.substr(0, end);
    if (!absl::StrContains(path, '/') || !fs::is_regular_file(path, error)) continue;
    return QuotedForShell(path) + command.substr(end);
  }
  return command;
}

// Returns why a shell would misread the script; empty if it would not.
std::string FlawOfScript(const std::string& path, bool is_for_shell) {
  std::string head(4096, '\0');
  head.resize(static_cast<size_t>(std::ifstream(path, std::ios::binary).read(head.data(), 4096).gcount()));
  if (head.starts_with("\xef\xbb\xbf") || head.starts_with("\xff\xfe") || head.starts_with("\xfe\xff")) {
    return ":1: the file begins with a byte order mark; save it as UTF-8 without one";
  }
  const size_t end = head.find("\r\n");
  if (end == std::string::npos || absl::StrContains(head, '\0')) return "";
  const auto line = 1 + std::count(head.begin(), head.begin() + static_cast<std::ptrdiff_t>(end), '\n');
  const bool is_shell = is_for_shell || !head.starts_with("#!") || head.find("sh") < head.find('\n');
  if (line > 1 && !is_shell) return "";
  return absl::StrCat(":", line, ": the line ends with CRLF, which a shell misreads; dos2unix corrects the file");
}

// Returns why the program of the script's first line can't be run; empty if it can, or if there is no such line.
std::string FlawOfInterpreter(const std::string& path) {
  std::array<char, 256> line{};
  std::ifstream(path, std::ios::binary).get(line.data(), line.size());
  if (!absl::StartsWith(line.data(), "#!")) return "";
  const std::vector<std::string> words = absl::StrSplit(line.data() + 2, absl::ByAnyChar(" \t"), absl::SkipEmpty());
  if (words.empty()) return "";
  absl::Status found = FindProgram(fs::absolute(words[0])).status();
  const size_t program = words.size() > 2 && words[1] == "-S" ? 2 : 1;
  // Other options of env, and variables, may change where it searches.
  const bool is_searched = fs::path(words[0]).filename() == "env" && program < words.size() &&
                           !words[program].starts_with('-') &&
                           words[program].find_first_of("=$'\"") == std::string::npos;
  if (found.ok() && is_searched) found = FindProgram(words[program]).status();
  return found.ok() ? "" : absl::StrCat(":1: its interpreter ", found.message());
}

}  // namespace

absl::Status CheckUserCommand(const std::string& flag, const std::string& command, bool knows_path) {
  const std::vector<std::string> words = PlainWords(WithQuotedPath(command));
  if (words.empty()) return absl::OkStatus();
  const std::string name = fs::path(words[0]).filename();
  const bool is_shell = name == "bash" || name == "sh" || name == "dash" || name == "zsh";
  std::string script = words[0];
  std::error_code error;
  if (is_shell) {
    if (words.size() < 2 || words[1].empty() || words[1].starts_with('-')) return absl::OkStatus();
    script = words[1];
    if (!fs::exists(script, error) && !FindProgram(script).ok()) {
      return absl::InvalidArgumentError(absl::StrCat(flag, " ", script, ": there is no such file"));
    }
  } else if (!absl::StrContains(script, '/')) {
    if (FindProgram(script).ok() || !fs::is_regular_file(script, error)) return absl::OkStatus();
    return absl::InvalidArgumentError(absl::StrCat(flag, " ", script, ": it is not in PATH; write ./", script));
  } else if (const absl::Status found = FindProgram(script).status(); !found.ok()) {
    return absl::InvalidArgumentError(absl::StrCat(flag, " ", found.message()));
  }
  std::string flaw = FlawOfScript(script, is_shell);
  if (flaw.empty() && !is_shell && knows_path) flaw = FlawOfInterpreter(script);
  return flaw.empty() ? absl::OkStatus() : absl::InvalidArgumentError(absl::StrCat(flag, " ", script, flaw));
}

std::string QuotedForShell(const std::string& text) {
  return absl::StrCat("'", absl::StrReplaceAll(text, {{"'", "'\\''"}}), "'");
}

absl::Status WriteStandIns(const std::string& folder) {
  std::vector<std::string> names = {"sudo"};
  if (geteuid() != 0) names.insert(names.end(), {"su", "runuser", "chown", "chgrp"});
  std::error_code error;
  fs::create_directory(folder, error);
  fs::permissions(folder, fs::perms(0755), error);
  for (const std::string& name : names) {
    const fs::path path = fs::path(folder) / name;
    std::ofstream(path) << kStandIn;
    fs::permissions(path, fs::perms(0755), error);
    if (error) return absl::UnavailableError(absl::StrCat(path.string(), ": ", error.message()));
  }
  return absl::OkStatus();
}

absl::StatusOr<std::unique_ptr<UserCommand>> UserCommand::Start(const Options& options) {
  CommandWatch::Options watch = options.watch.value_or(CommandWatch::Options());
  watch.disk = options.disk;
  watch.mounts = options.mounts;
  process::NodeProcess::Options launch;
  launch.binary = ProgramBeside("holdfast-command");
  if (launch.binary.empty()) return absl::NotFoundError("the program holdfast-command is not beside this one");
  const absl::StatusOr<std::string> env = FindProgram("env");
  if (!env.ok()) return env.status();
  if (options.space) {
    launch.processes = options.space->file();
    launch.network = options.network;
  }
  launch.arguments = {
      options.network == launch.network ? "-" : absl::StrCat("/proc/", getpid(), "/fd/", options.network),
      options.space      ? "2"
      : options.is_apart ? "1"
                         : "0",
      options.watch ? "1" : "0", watch.Text(), *env};
  for (const std::string& variable : options.environment) {
    if (variable.find('=') + 1 == variable.size()) {
      launch.arguments.push_back("--unset=" + variable.substr(0, variable.size() - 1));
    } else {
      launch.environment.push_back(variable);
    }
  }
  if (!options.mark.empty()) launch.arguments.push_back(options.mark);
  launch.arguments.insert(launch.arguments.end(), {"bash", "-c", WithQuotedPath(options.command)});
  launch.log_file = options.output_file;
  std::array<int, 2> ends{};
  if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends.data()) != 0)
    return process::ErrnoStatus("socketpair");
  launch.input = ends[1];
  if (!options.answer_file.empty()) launch.output = open(options.answer_file.c_str(), O_WRONLY | O_APPEND | O_CLOEXEC);
  absl::StatusOr<std::unique_ptr<process::NodeProcess>> process = process::NodeProcess::Start(launch);
  close(ends[1]);
  if (launch.output >= 0) close(launch.output);
  if (process.ok()) return std::unique_ptr<UserCommand>(new UserCommand(options.space, *std::move(process), ends[0]));
  close(ends[0]);
  return process.status();
}

UserCommand::UserCommand(std::shared_ptr<process::ProcessSpace> space, std::unique_ptr<process::NodeProcess> process,
                         int line)
    : space_(std::move(space)), process_(std::move(process)), line_(line) {}

UserCommand::~UserCommand() { close(line_); }

UserCommand::Request UserCommand::Await(int timeout_ms) {
  pollfd line{.fd = line_, .events = POLLIN, .revents = 0};
  while (!end_ && poll(&line, 1, timeout_ms) > 0) {
    std::string packet(1024, '\0');
    const ssize_t size = recv(line_, packet.data(), packet.size(), 0);
    if (size <= 0) {
      process_->WaitForEnd(-1);
      end_ = process_->Poll();
      break;
    }
    packet.resize(static_cast<size_t>(size));
    if (const Request request = Take(packet); request != Request::kNone) return request;
  }
  return Request::kNone;
}

UserCommand::Request UserCommand::Take(const std::string& packet) {
  std::vector<std::string> words = absl::StrSplit(packet, '\0');
  words.resize(kPacketWordsMax);
  const auto number = [&words](size_t position) { return std::strtoull(words[position].c_str(), nullptr, 10); };
  const std::string& what = words[0];
  if (what == "struck") strike_ = {history::ReadableText(words[1]), history::ReadableText(words[2]), number(3)};
  if (what == "broken") health_ = absl::UnavailableError("a command can't be started: " + words[1]);
  // A plan is text, and so can't name other programs.
  if (what == "kind" && history::ReadableText(words[1]) == words[1]) {
    plan::Drill::Call& kind = counting_.kinds.emplace_back();
    kind.set_program(words[1]);
    kind.set_operation(words[2]);
    kind.set_shape(words[3]);
    kind.set_nth(number(4));
  }
  if (what == "exited") counting_.statuses[history::ReadableText(words[1])] = number(2);
  if (what == "moved") counting_.moves.emplace_back(words[1], words[2]);
  if (what == "counted")
    counts_ = {number(1), number(2), number(3), counting_.kinds, counting_.statuses, counting_.moves};
  return what == "hold" ? Request::kHold : what == "strike" ? Request::kStrike : Request::kNone;
}

void UserCommand::Release(bool is_done) const { send(line_, is_done ? "1" : "0", 1, MSG_NOSIGNAL); }

uint64_t UserCommand::ElapsedMs() const {
  return static_cast<uint64_t>((std::chrono::steady_clock::now() - begun_) / std::chrono::milliseconds(1));
}

}  // namespace holdfast::driver
