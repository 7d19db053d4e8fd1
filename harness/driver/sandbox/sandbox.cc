#include "harness/driver/sandbox/sandbox.h"

#include <net/if.h>
#include <sched.h>
#include <sys/ioctl.h>
#include <sys/mount.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <unistd.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <set>
#include <string_view>
#include <system_error>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "harness/history/utf8.h"
#include "harness/process/errno_status.h"
#include "harness/process/user_namespace.h"

namespace holdfast::driver {
namespace {

namespace fs = std::filesystem;
using process::ErrnoStatus;

// A program that has failed for lack of room may remove its file at once, so the sandbox counts as full a little
// earlier.
constexpr uint64_t kFreeSharesOfRoom = 16;

// Returns the paths of the sockets in this process's network namespace.
std::set<std::string> SocketPaths() {
  std::set<std::string> paths;
  std::ifstream table("/proc/self/net/unix");
  for (std::string line; std::getline(table, line);) {
    if (const size_t path = line.find(" /"); path != std::string::npos) paths.insert(line.substr(path + 1));
  }
  return paths;
}

// The table of sockets lacks the folders of relative paths, and the sockets of other networks.
void AddSockets(const std::string& folder, const FolderListing& listing, std::set<std::string>* paths) {
  for (const auto& [path, file] : listing.files) {
    if (S_ISSOCK(file.mode)) paths->insert(fs::path(folder) / path);
  }
}

// A socket can't be reached through an overlay, but it can in the folders that have none.
absl::Status CoverSockets(const std::set<std::string>& paths) {
  for (const std::string& path : paths) {
    std::error_code error;
    const bool is_open = fs::is_socket(path, error) && mount("/dev/null", path.c_str(), nullptr, MS_BIND, nullptr) != 0;
    if (is_open && errno != ENOENT) return ErrnoStatus("covering the socket " + path);
  }
  return absl::OkStatus();
}

absl::Status BringUpLoopback() {
  const int handle = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
  ifreq request{};
  std::string_view("lo").copy(request.ifr_name, IFNAMSIZ);
  request.ifr_flags = IFF_UP | IFF_RUNNING;
  absl::Status status = ioctl(handle, SIOCSIFFLAGS, &request) == 0 ? absl::OkStatus() : ErrnoStatus("loopback");
  close(handle);
  return status;
}

ViewOptions ViewOf(const std::string& work_directory, const SandboxOptions& options) {
  ViewOptions view{work_directory + "/sandbox", options.writable, options.repositories, options.opened, geteuid() == 0};
  std::error_code error;
  if (!options.cache.empty()) view.written.push_back(fs::canonical(options.cache, error));
  view.written.push_back(fs::canonical(work_directory, error));
#ifdef __SANITIZE_ADDRESS__
  // The reports of processes in the sandbox have to reach cmake/sanitizers/fail_on_reports.sh.
  if (const char* reports = std::getenv("HOLDFAST_SANITIZER_REPORTS")) view.written.emplace_back(reports);
#endif
  return view;
}

absl::Status SandboxIsFull() {
  return absl::ResourceExhaustedError(absl::StrCat(
      "your commands have filled the sandbox, which keeps less than ", kViewGiBMax, " GiB and ", kViewFilesMax / 1000,
      ",000 files in memory; write to $HOLDFAST_BACKUP, or name an empty folder with --writable"));
}

}  // namespace

absl::StatusOr<std::unique_ptr<Sandbox>> Sandbox::Enter(const std::string& work_directory,
                                                        const SandboxOptions& options) {
  std::set<std::string> sockets = SocketPaths();
  if (absl::Status entered = process::EnterUserNamespace(); !entered.ok()) return entered;
  if (unshare(CLONE_NEWNS | CLONE_NEWNET | CLONE_NEWIPC | CLONE_NEWUTS) != 0) return ErrnoStatus("new namespaces");
  const mode_t mask = umask(022);
  absl::StatusOr<EnteredView> view = EnterFileView(ViewOf(work_directory, options));
  umask(mask);
  if (!view.ok()) return view.status();
  std::unique_ptr<Sandbox> sandbox(new Sandbox(*std::move(view)));
  for (const std::string& folder : options.writable) AddSockets(folder, ListFolder(folder), &sockets);
  if (sandbox->view_.changes_here.empty()) AddSockets(".", ListFolder("."), &sockets);
  absl::Status status = CoverSockets(sockets);
  status.Update(BringUpLoopback());
  if (!status.ok()) return status;
  for (const std::string& folder : options.writable) sandbox->writable_[folder] = ListFolder(folder);
  absl::StatusOr<std::unique_ptr<process::ProcessSpace>> servers =
      process::ProcessSpace::Create(process::ProcessIds::kOfServers);
  if (!servers.ok()) return servers.status();
  sandbox->servers_ = *std::move(servers);
  return sandbox;
}

Sandbox::~Sandbox() {
  for (const EnteredView::Layer& layer : view_.layers) close(layer.lower);
  close(view_.memory);
}

absl::StatusOr<std::shared_ptr<process::ProcessSpace>> Sandbox::SpaceOfCommands() {
  if (std::shared_ptr<process::ProcessSpace> in_use = commands_.lock()) return in_use;
  absl::StatusOr<std::shared_ptr<process::ProcessSpace>> space =
      process::ProcessSpace::Create(process::ProcessIds::kOfCommands);
  if (space.ok()) commands_ = *space;
  return space;
}

absl::Status Sandbox::Room() const {
  struct statfs room {};
  if (fstatfs(view_.memory, &room) != 0 ||
      (room.f_bavail > room.f_blocks / kFreeSharesOfRoom && room.f_ffree > room.f_files / kFreeSharesOfRoom)) {
    return absl::OkStatus();
  }
  return SandboxIsFull();
}

absl::Status Sandbox::LimitIn(const std::string& line) {
  const std::string lower = absl::AsciiStrToLower(line);
  // An allocation that is refused whole takes no room.
  if (absl::StrContains(lower, "fallocate") && absl::StrContains(lower, "no space left")) return SandboxIsFull();
  if (geteuid() == 0) return absl::OkStatus();
  const bool is_foreign = absl::StrContains(lower, "value too large for defined data type");
  if (!is_foreign && !absl::StrContains(lower, "invalid cross-device link")) return absl::OkStatus();
  return absl::ResourceExhaustedError(absl::StrCat(
      "without root, the sandbox lets no command ",
      is_foreign ? "change what belongs to another user or group" : "rename a folder that was there before",
      "; work in an empty folder, or name the folder with --writable, so that it is really changed. A command failed "
      "with: ",
      line));
}

std::vector<std::string> Sandbox::Changes() const {
  std::vector<std::string> sentences;
  if (!view_.changes_here.empty()) {
    const std::string text =
        ChangesText(ListFolder(absl::StrCat("/proc/self/fd/", view_.memory, "/", view_.changes_here)));
    if (!text.empty()) {
      sentences.push_back("in the working directory, your commands " + text + "; the sandbox has undone that");
    }
  }
  for (const auto& [folder, before] : writable_) {
    const std::string text = ChangesText(before, ListFolder(folder));
    if (text.empty()) continue;
    sentences.push_back(
        absl::StrCat("in ", history::ReadableText(folder), ", which is really written, your commands ", text));
  }
  return sentences;
}

}  // namespace holdfast::driver
