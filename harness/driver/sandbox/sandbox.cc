#include "harness/driver/sandbox/sandbox.h"

#include <fcntl.h>
#include <mntent.h>
#include <net/if.h>
#include <sched.h>
#include <sys/ioctl.h>
#include <sys/mount.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <set>
#include <string_view>
#include <system_error>
#include <utility>

#include "absl/strings/str_cat.h"
#include "harness/process/errno_status.h"
#include "harness/process/user_namespace.h"

namespace holdfast::driver {
namespace {

namespace fs = std::filesystem;
using process::ErrnoStatus;

// The sandbox has its own versions of these.
constexpr std::array kReplacedFolders = {"/proc", "/sys", "/dev", "/run"};
// Scripts expect to write to these, as users whom an administrator has given the right.
constexpr std::array kOpenFolders = {"/var/backups", "/var/log", "/var/tmp", "/run/lock", "/dev/shm"};

bool IsAtOrBelow(std::string_view path, std::string_view folder) {
  return folder == "/" || (path.starts_with(folder) && (path.size() == folder.size() || path[folder.size()] == '/'));
}

absl::Status Mount(const std::string& source, const std::string& target, const char* type, unsigned long flags,
                   const std::string& options = "") {
  if (mount(source.c_str(), target.c_str(), type, flags, options.c_str()) == 0) return absl::OkStatus();
  return ErrnoStatus(absl::StrCat("mounting ", source));
}

// Shows a file or a folder at `target` too, which is made if it is not there.
absl::Status Bind(const std::string& source, const std::string& target) {
  std::error_code error;
  if (fs::is_directory(source, error)) {
    fs::create_directories(target, error);
  } else if (!fs::exists(target, error)) {
    std::ofstream{target}.flush();
  }
  return Mount(source, target, nullptr, MS_BIND | MS_REC);
}

// Shows it for reading only, or not at all.
void BindForReading(const std::string& source, const std::string& target) {
  if (!Bind(source, target).ok()) return;
  mount_attr attributes{};
  attributes.attr_set = MOUNT_ATTR_RDONLY | MOUNT_ATTR_NODEV;
  if (mount_setattr(AT_FDCWD, target.c_str(), AT_RECURSIVE, &attributes, sizeof attributes) != 0) {
    umount2(target.c_str(), MNT_DETACH);
  }
}

// Returns the mount points of the machine that hold its files. The disks of other runs may hang on purpose.
std::set<std::string> MountPoints() {
  std::set<std::string> points;
  FILE* const mounts = setmntent("/proc/self/mounts", "r");
  if (mounts == nullptr) return points;
  while (const mntent* mount = getmntent(mounts)) {
    const auto is_replaced = [mount](const char* folder) { return IsAtOrBelow(mount->mnt_dir, folder); };
    const std::string_view type = mount->mnt_type;
    if (type == "autofs" || std::string_view(mount->mnt_fsname) == "holdfast-disk" ||
        std::ranges::any_of(kReplacedFolders, is_replaced))
      continue;
    points.insert(mount->mnt_dir);
  }
  endmntent(mounts);
  return points;
}

// Returns the paths of the sockets in this process's network namespace.
std::set<std::string> SocketPaths() {
  std::set<std::string> paths;
  std::ifstream table("/proc/self/net/unix");
  for (std::string line; std::getline(table, line);) {
    if (const size_t path = line.find(" /"); path != std::string::npos) paths.insert(line.substr(path + 1));
  }
  return paths;
}

// Builds the view of the machine's files below `root` of the working directory, with the layers beside it.
class FileView {
 public:
  // `opened`: folders that belong to this user in the view, if it is not root.
  FileView(std::set<std::string> mount_points, std::vector<std::string> opened, bool is_root)
      : mount_points_(std::move(mount_points)), opened_(std::move(opened)), is_root_(is_root) {}

  // Shows what is at `path`, with all mounts below it. What can't be shown harmlessly is left out.
  void Show(const std::string& path) {
    struct stat info {};
    if (lstat(path.c_str(), &info) != 0) return;
    const std::string target = "root" + path;
    std::error_code error;
    if (S_ISLNK(info.st_mode)) fs::copy_symlink(path, target, error);
    if (S_ISREG(info.st_mode)) BindForReading(path, target);
    if (!S_ISDIR(info.st_mode)) return;
    fs::create_directory(target, error);
    if (std::ranges::find(kReplacedFolders, path) != kReplacedFolders.end()) return;
    const std::vector<std::string> below = NearestMountsBelow(path);
    if (Overlay(path, info)) {
      for (const std::string& point : below) Show(point);
    } else if (errno == EINVAL && !is_root_ && MayHideMounts(path)) {
      // An overlay would reveal what those mounts cover, which only root may see.
      chmod(target.c_str(), info.st_mode | S_IRWXU);
      for (fs::directory_iterator it(path, error); !error && it != fs::directory_iterator(); it.increment(error)) {
        Show(it->path());
      }
    } else {
      BindForReading(path, target);
    }
  }

  bool has_overlays() const { return overlays_ > 0; }

 private:
  std::vector<std::string> NearestMountsBelow(const std::string& folder) const {
    std::vector<std::string> nearest;
    for (const std::string& point : mount_points_) {
      const auto covers = [&point](const std::string& other) { return IsAtOrBelow(point, other); };
      if (point != folder && IsAtOrBelow(point, folder) && std::ranges::none_of(nearest, covers)) {
        nearest.push_back(point);
      }
    }
    return nearest;
  }

  // A bind mount without MS_REC is refused for the same reason as an overlay.
  static bool MayHideMounts(const std::string& folder) {
    const int tree = open_tree(AT_FDCWD, folder.c_str(), OPEN_TREE_CLONE | OPEN_TREE_CLOEXEC);
    if (tree >= 0) close(tree);
    return tree < 0;
  }

  // Returns false with errno set if the kernel refuses.
  bool Overlay(const std::string& folder, const struct stat& info) {
    const std::string upper = absl::StrCat("upper-", ++layers_);
    const std::string work = absl::StrCat("work-", layers_);
    std::error_code error;
    fs::create_directory(upper, error);
    fs::create_directory(work, error);
    if (is_root_ && chown(upper.c_str(), info.st_uid, info.st_gid) != 0) return false;
    chmod(upper.c_str(), info.st_mode);
    for (const std::string& opened : opened_) {
      if (!is_root_ && IsAtOrBelow(opened, folder))
        fs::create_directories(upper + "/" + opened.substr(folder.size()), error);
    }
    // Commas and colons in a path would be taken for a part of the options.
    const int lower = open(folder.c_str(), O_PATH | O_CLOEXEC);
    const std::string options = absl::StrCat("lowerdir=/proc/self/fd/", lower, ",upperdir=", upper, ",workdir=", work,
                                             is_root_ ? "" : ",userxattr");
    const bool is_mounted = mount("overlay", ("root" + folder).c_str(), "overlay", MS_NODEV, options.c_str()) == 0;
    const int reason = errno;
    close(lower);
    errno = reason;
    overlays_ += is_mounted ? 1 : 0;
    return is_mounted;
  }

  const std::set<std::string> mount_points_;
  const std::vector<std::string> opened_;
  const bool is_root_;
  int layers_ = 0;
  int overlays_ = 0;
};

absl::Status BringUpLoopback() {
  const int handle = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
  ifreq request{};
  std::string_view("lo").copy(request.ifr_name, IFNAMSIZ);
  request.ifr_flags = IFF_UP | IFF_RUNNING;
  absl::Status status = ioctl(handle, SIOCSIFFLAGS, &request) == 0 ? absl::OkStatus() : ErrnoStatus("loopback");
  close(handle);
  return status;
}

absl::Status MakeReplacedFolders() {
  absl::Status status = Bind("/proc", "root/proc");
  BindForReading("/sys", "root/sys");
  status.Update(Mount("tmpfs", "root/run", "tmpfs", MS_NODEV, "mode=755"));
  status.Update(Mount("tmpfs", "root/dev", "tmpfs", 0, "mode=755"));
  std::error_code error;
  for (const std::string device : {"null", "zero", "full", "random", "urandom", "fuse"}) {
    if (fs::exists("/dev/" + device, error)) status.Update(Bind("/dev/" + device, "root/dev/" + device));
  }
  for (const auto& [name, file] : {std::pair("fd", ""), {"stdin", "/0"}, {"stdout", "/1"}, {"stderr", "/2"}}) {
    fs::create_symlink(absl::StrCat("/proc/self/fd", file), absl::StrCat("root/dev/", name), error);
  }
  return status;
}

// REQUIRES: this process is inside already, so that no link leads to a folder of the machine.
absl::Status OpenFolders(const std::vector<std::string>& repositories, const std::vector<std::string>& written) {
  std::error_code error;
  for (const char* name : kOpenFolders) {
    const std::string folder = fs::weakly_canonical(name, error);
    if (std::ranges::any_of(written, [&](const std::string& real) { return IsAtOrBelow(folder, real); })) continue;
    fs::create_directories(folder, error);
    chmod(folder.c_str(), 0777);
  }
  for (const std::string& folder : repositories) {
    fs::create_directories(folder, error);
    if (mount("tmpfs", folder.c_str(), "tmpfs", MS_NODEV, "mode=777") != 0) return ErrnoStatus(folder);
  }
  return absl::OkStatus();
}

absl::Status EnterFileView(const std::string& work_directory, const SandboxOptions& options, bool is_root) {
  std::error_code error;
  const std::string home = fs::current_path(error);
  std::vector<std::string> written = options.writable;
  if (!error && !IsTooWideToWrite(home)) written.push_back(home);
  written.push_back(fs::canonical(work_directory, error));
#ifdef __SANITIZE_ADDRESS__
  // The reports of processes in the sandbox have to reach cmake/sanitizers/fail_on_reports.sh.
  if (const char* reports = std::getenv("HOLDFAST_SANITIZER_REPORTS")) written.emplace_back(reports);
#endif
  std::vector<std::string> opened(kOpenFolders.begin(), kOpenFolders.end());
  opened.insert(opened.end(), options.repositories.begin(), options.repositories.end());
  FileView view(MountPoints(), opened, is_root);

  const std::string stage = work_directory + "/sandbox";
  fs::create_directory(stage, error);
  absl::Status status = Mount("none", "/", nullptr, MS_REC | MS_PRIVATE);
  if (status.ok()) status = Mount("tmpfs", stage, "tmpfs", 0, "mode=755");
  if (status.ok() && (chdir(stage.c_str()) != 0 || mkdir("root", 0755) != 0)) status = ErrnoStatus(stage);
  if (status.ok()) status = Mount("tmpfs", "root", "tmpfs", 0, "mode=755");
  if (!status.ok()) return status;
  view.Show("/");
  if (!view.has_overlays()) return absl::UnavailableError("this kernel or this user can't mount an overlay");
  // The view must not appear once more inside the work directory.
  status = Mount("none", stage, nullptr, MS_UNBINDABLE);
  status.Update(MakeReplacedFolders());
  for (const std::string& folder : written) status.Update(Bind(folder, "root" + folder));
  if (!status.ok()) return status;
  if (chdir("root") != 0 || syscall(SYS_pivot_root, ".", ".") != 0 || umount2(".", MNT_DETACH) != 0) {
    return ErrnoStatus("changing the root");
  }
  status = OpenFolders(options.repositories, written);
  if (status.ok() && chdir(home.c_str()) != 0) status = ErrnoStatus(home);
  return status;
}

}  // namespace

absl::Status EnterSandbox(const std::string& work_directory, const SandboxOptions& options) {
  const std::set<std::string> sockets = SocketPaths();
  const bool is_root = geteuid() == 0;
  absl::Status status = process::EnterUserNamespace();
  if (!status.ok()) return status;
  if (unshare(CLONE_NEWNS | CLONE_NEWNET | CLONE_NEWIPC | CLONE_NEWUTS) != 0) return ErrnoStatus("new namespaces");
  const mode_t mask = umask(022);
  status = EnterFileView(work_directory, options, is_root);
  umask(mask);
  if (!status.ok()) return status;
  // A socket can't be reached through an overlay, but it can in the folders that are really written.
  std::error_code error;
  for (const std::string& path : sockets) {
    if (fs::is_socket(path, error)) status.Update(Bind("/dev/null", path));
  }
  return status.ok() ? BringUpLoopback() : status;
}

bool IsTooWideToWrite(const std::string& folder) {
  const char* const home = std::getenv("HOME");
  std::error_code error;
  return fs::path(folder).parent_path() == "/" || (home != nullptr && fs::equivalent(folder, home, error));
}

}  // namespace holdfast::driver
