#include "harness/check/backups/restore_memory.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"

namespace holdfast::check {
namespace {

constexpr size_t kRestoresOfTargetMax = 64;

std::set<std::string> ChangesSeen(const std::vector<FileChange>& changes, const FilesRead& read) {
  std::set<std::string> seen;
  for (const FileChange& change : changes) {
    const bool is_added = change.kind == FileChange::Kind::kAdded;
    if (is_added && change.is_archived_log) continue;
    const size_t slash = change.path.rfind('/');
    const auto kind = static_cast<int>(change.kind);
    if (change.path.starts_with('/')) {
      seen.insert(absl::StrCat(kind, is_added ? change.shape : change.path, " has ", change.content));
    } else if (read.looked_up.contains(change.path)) {
      seen.insert(absl::StrCat(kind, change.path, " has ", change.content));
    } else if (change.kind != FileChange::Kind::kChanged &&
               read.listed.contains(slash == std::string::npos ? "." : change.path.substr(0, slash))) {
      seen.insert(absl::StrCat(kind, is_added ? change.shape : change.path));
    }
  }
  return seen;
}

}  // namespace

void RestoreMemory::Add(const std::string& target, const std::vector<FileChange>& changes, FilesRead read) {
  std::vector<Restore>& restores = restores_[target];
  if (restores.size() == kRestoresOfTargetMax) restores.pop_back();
  std::set<std::string> seen = ChangesSeen(changes, read);
  restores.push_back({std::move(read), std::move(seen)});
}

bool RestoreMemory::IsKnownToBeRight(const std::string& target, const std::vector<FileChange>& changes) const {
  const auto restores = restores_.find(target);
  return restores != restores_.end() && std::ranges::any_of(restores->second, [&changes](const Restore& one) {
           return ChangesSeen(changes, one.read) == one.seen;
         });
}

}  // namespace holdfast::check
