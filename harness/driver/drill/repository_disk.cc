#include "harness/driver/drill/repository_disk.h"

#include <linux/seccomp.h>
#include <poll.h>
#include <sys/ioctl.h>
#include <sys/mount.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include <filesystem>
#include <system_error>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "harness/driver/host/programs.h"
#include "harness/driver/sandbox/answered_calls.h"
#include "harness/driver/sandbox/call_listener.h"
#include "harness/history/utf8.h"
#include "harness/plan/drill_calls.h"
#include "harness/process/disk/path_shape.h"
#include "harness/process/errno_status.h"

namespace holdfast::driver {
namespace {

bool MakeFolderForAll(const std::string& path) { return mkdir(path.c_str(), 0) == 0 && chmod(path.c_str(), 0777) == 0; }

std::string NameOfPlace(size_t place) { return absl::StrCat("place-", place); }

std::string FolderOfPlace(const std::string& directory, size_t place) { return directory + "/" + NameOfPlace(place); }

std::string WorkingDirectory() {
  std::error_code error;
  return std::filesystem::current_path(error);
}

}  // namespace

RepositoryDisk::RepositoryDisk(std::string directory, process::disk::Model model, std::vector<std::string> places)
    : directory_(std::move(directory)), model_(model), places_(std::move(places)), here_(WorkingDirectory()) {}

absl::StatusOr<std::unique_ptr<RepositoryDisk>> RepositoryDisk::Open(LiveSystem* system,
                                                                     std::optional<process::disk::Model> model,
                                                                     std::vector<std::string> places) {
  std::unique_ptr<RepositoryDisk> self(new RepositoryDisk(
      system->guard().directory() + "/repository", model.value_or(process::disk::Model::kExt4), std::move(places)));
  const std::string& directory = self->directory_;
  if (!MakeFolderForAll(directory)) return process::ErrnoStatus(directory);
  if (!model) {
    self->why_plain_ = "the repository lies on a plain disk";
    return self;
  }
  if (absl::Status copied = self->CopyPlaces(system->guard().directory() + "/places"); !copied.ok()) return copied;
  // This process makes the folders of backups. If a trap held it there, nobody would release it.
  auto disk = process::MountedDisk::Mount(directory, {.disk_binary = ProgramBeside("holdfast-disk"),
                                                      .model = *model,
                                                      .mark = system->guard().mark(),
                                                      .spared = {getpid()},
                                                      .counts_calls = true});
  if (!disk.ok()) {
    self->why_plain_ = absl::StrCat("the repository lies on a plain disk: ", disk.status().message());
    std::error_code error;
    for (size_t i = 0; i < self->copies_.size(); ++i) std::filesystem::remove_all(FolderOfPlace(directory, i), error);
    self->copies_.clear();
    return self;
  }
  self->disk_ = *std::move(disk);
  if (absl::Status shown = self->ShowPlaces(); !shown.ok()) return shown;
  if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, self->listeners_.data()) != 0) {
    return process::ErrnoStatus("socketpair");
  }
  system->nodes().SetInChild([socket = self->listeners_[1]] { ExposeCalls(ExposedCalls::kSyncs, socket); });
  self->relay_ = std::thread([disk = self.get()] { disk->RelaySyncs(); });
  return self;
}

RepositoryDisk::~RepositoryDisk() {
  if (disk_ != nullptr) HidePlaces();
  if (!relay_.joinable()) return;
  shutdown(listeners_[1], SHUT_RDWR);
  relay_.join();
  for (const int end : listeners_) close(end);
}

std::vector<std::string> RepositoryDisk::Folders() const {
  std::vector<std::string> folders = places_;
  folders.insert(folders.begin(), directory_);
  return folders;
}

std::string RepositoryDisk::UsersPath(const std::string& path) const {
  for (size_t i = 0; i < places_.size(); ++i) {
    const std::string folder = NameOfPlace(i);
    if (path == folder || path.starts_with(folder + "/")) return places_[i] + path.substr(folder.size());
  }
  return path;
}

absl::Status RepositoryDisk::CopyPlaces(const std::string& store) {
  for (size_t i = 0; i < places_.size(); ++i) {
    const std::filesystem::path place = places_[i];
    std::error_code error;
    std::filesystem::create_directories(place, error);
    const auto copy = FolderCopy::Take(place, absl::StrCat(store, "/", i), [place](const std::filesystem::path& path) {
      return IsOfHoldfast(place / path);
    });
    if (!copy.ok()) return copy.status();
    const std::string folder = FolderOfPlace(directory_, i);
    if (!MakeFolderForAll(folder)) return process::ErrnoStatus(folder);
    if (absl::Status put = copy->PutBack(folder, folder); !put.ok()) return put;
    for (const std::string& path : copy->IntactFiles(folder))
      unwritten_.insert(process::disk::ShapeOf(absl::StrCat(NameOfPlace(i), "/", path)));
    copies_.push_back(*copy);
  }
  return absl::OkStatus();
}

void RepositoryDisk::HidePlaces() const {
  for (const std::string& place : places_) umount2(place.c_str(), MNT_DETACH);
}

absl::Status RepositoryDisk::ShowPlaces() const {
  for (size_t i = 0; i < places_.size(); ++i) {
    if (absl::Status unlisted = disk_->Unlist(NameOfPlace(i)); !unlisted.ok()) return unlisted;
    if (mount(FolderOfPlace(directory_, i).c_str(), places_[i].c_str(), nullptr, MS_BIND, nullptr) != 0) {
      return process::ErrnoStatus(places_[i]);
    }
  }
  return places_.empty() || chdir(here_.c_str()) == 0 ? absl::OkStatus() : process::ErrnoStatus(here_);
}

void RepositoryDisk::RelaySyncs() const {
  std::vector<pollfd> files = {{listeners_[0], POLLIN, 0}};  // and then a listener for each server that lives
  for (bool is_open = true; is_open;) {
    if (poll(files.data(), files.size(), -1) <= 0) continue;
    for (size_t i = files.size() - 1; i > 0; --i) {
      seccomp_notif call{};
      if ((files[i].revents & POLLIN) != 0 && ioctl(files[i].fd, SECCOMP_IOCTL_NOTIF_RECV, &call) == 0) {
        seccomp_notif_resp answer{};
        answer.id = call.id;
        answer.error = -AnswerWholeSync(call, Folders());
        ioctl(files[i].fd, SECCOMP_IOCTL_NOTIF_SEND, &answer);
      } else if ((files[i].revents & POLLHUP) != 0) {
        close(files[i].fd);
        files.erase(files.begin() + static_cast<std::ptrdiff_t>(i));
      }
    }
    if (files[0].revents == 0) continue;
    const int listener = ReceiveListener(listeners_[0]);
    is_open = listener >= 0;
    if (is_open) files.push_back({listener, POLLIN, 0});
  }
  for (size_t i = 1; i < files.size(); ++i) close(files[i].fd);
}

absl::StatusOr<std::vector<plan::Drill::Call>> RepositoryDisk::TakeCalls() const {
  std::vector<plan::Drill::Call> calls;
  if (disk_ == nullptr) return calls;
  const absl::StatusOr<std::vector<process::CallCount>> counts = disk_->TakeCounts();
  if (!counts.ok()) return counts.status();
  for (const auto& [kind, count] : *counts) {
    // A plan is text, and so can't name other files.
    if (history::ReadableText(kind.program + kind.shape) != kind.program + kind.shape) continue;
    plan::Drill::Call& call = calls.emplace_back();
    call.set_program(kind.program);
    call.set_operation(std::string(faults::DiskOperationName(kind.operation)));
    call.set_shape(kind.shape);
    call.set_is_short(kind.is_short);
    call.set_nth(count);
    if (plan::CanStrikeAt(plan::Drill::KILL, call)) unwritten_.erase(kind.shape);
    if (unwritten_.contains(kind.shape)) calls.pop_back();
  }
  return calls;
}

absl::Status RepositoryDisk::Pack(const std::string& archive) const {
  constexpr int64_t kPackMsMax = 60'000;
  std::string left_out;  // The user's own files may hold secrets.
  std::vector<std::string> arguments = {"-c",         "-I", "gzip -1",    "-f", archive,    "--no-wildcards",
                                        "--anchored", "-X", "/dev/stdin", "-C", directory_, "."};
  for (size_t i = 0; i < copies_.size(); ++i) {
    arguments.push_back(FolderOfPlace(".", i));
    for (const std::string& path : copies_[i].IntactFiles(FolderOfPlace(real_path(), i))) {
      if (!absl::StrContains(path, '\n')) absl::StrAppend(&left_out, FolderOfPlace(".", i), "/", path, "\n");
    }
  }
  return RunProgramWell({.binary = "tar", .arguments = arguments, .log_file = ""}, left_out, kPackMsMax);
}

absl::Status RepositoryDisk::LosePower(uint64_t salt) const {
  HidePlaces();
  const absl::Status lost = disk_->LosePower(salt);
  return lost.ok() ? ShowPlaces() : lost;
}

absl::Status RepositoryDisk::NotePaths() const {
  HidePlaces();
  const absl::Status mounted = disk_->NotePaths();
  return mounted.ok() ? ShowPlaces() : mounted;
}

}  // namespace holdfast::driver
