#include "harness/check/backups/repository_model.h"

#include <algorithm>
#include <iterator>

#include "absl/strings/str_join.h"
#include "harness/history/utf8.h"

namespace holdfast::check {
namespace {

constexpr size_t kListBytesShown = 1'000;

}  // namespace

void RepositoryModel::OnBackup(uint32_t number, uint32_t period, const std::string& name) {
  const bool has_succeeded = !name.empty();
  if (has_succeeded) {
    std::erase_if(backups_, [&name](const Backup& older) { return older.name == name; });
    latest_from_ = period;
    is_latest_known_ = true;
  }
  backups_.push_back({.number = number,
                      .period = period,
                      .name = name,
                      .has_succeeded = has_succeeded,
                      .is_promised = has_succeeded,
                      .is_second = has_succeeded && !backups_.empty() && backups_.back().period == period});
}

// A failed backup may be complete all the same, so it counts until a list has shown otherwise. Of two that were made at
// once, either may be the newer one.
void RepositoryModel::OnExpiry(uint32_t keep) {
  if (backups_.size() <= keep) return;
  const uint32_t newest_gone = backups_[backups_.size() - keep - 1].period;
  for (Backup& backup : backups_) backup.is_promised = backup.is_promised && backup.period > newest_gone;
}

void RepositoryModel::NoteNewNames(const std::vector<std::string>& names) {
  // A name that has never been seen can only be that of a failed backup, so it goes first.
  std::vector<std::string> ordered(names.rbegin(), names.rend());
  std::ranges::stable_partition(ordered, [this](const std::string& name) { return !unlisted_.contains(name); });
  for (const std::string& name : ordered) {
    if (std::ranges::find(backups_, name, &Backup::name) != backups_.end()) continue;
    const auto older = unlisted_.find(name);
    const auto failed = std::find_if(backups_.rbegin(), backups_.rend(), [](auto& one) { return one.name.empty(); });
    if (failed != backups_.rend()) {
      failed->name = name;
      if (older != unlisted_.end()) failed->returned_from = older->second.returned_from;
    } else if (older != unlisted_.end()) {
      backups_.insert(std::ranges::upper_bound(backups_, older->second.period, {}, &Backup::period), older->second);
    }
  }
}

std::optional<Violation> RepositoryModel::OnList(const std::vector<std::string>& names) {
  NoteNewNames(names);
  std::optional<Violation> lost;
  for (Backup& backup : backups_) {
    backup.is_offered = !backup.name.empty() && std::ranges::find(names, backup.name) != names.end();
    if (backup.is_offered || backup.name.empty()) continue;
    backup.returned_from = backup.returned_from.value_or(backup.period);
    unlisted_[backup.name] = backup;
    if (!backup.is_promised) continue;
    lost =
        Violation("backup.not-offered", {{"snapshot", backup.number}, {"name", history::ReadableText(backup.name)}},
                  {"the list has " +
                   (names.empty() ? "nothing" : history::ReadableText(absl::StrJoin(names, ", "), kListBytesShown))});
  }
  std::erase_if(backups_, [](const Backup& backup) { return !backup.is_offered; });
  return lost;
}

void RepositoryModel::OnArchived(uint32_t period) {
  if (!has_archive_ || latest_from_ == 0) return;
  latest_from_ = period;
  is_latest_known_ = true;
}

void RepositoryModel::OnFork(uint32_t period) {
  for (Backup& backup : backups_) backup.is_abandoned |= backup.period > period;
  for (auto& [name, backup] : unlisted_) backup.is_abandoned |= backup.period > period;
  std::erase_if(marks_, [period](const Mark& mark) { return mark.period > period; });
  OnUnseenChanges();
}

std::vector<RepositoryModel::Backup> RepositoryModel::Restorable() const {
  std::vector<Backup> restorable;
  std::ranges::copy_if(backups_, std::back_inserter(restorable),
                       [](const Backup& backup) { return backup.is_promised || backup.is_offered; });
  return restorable;
}

std::vector<RepositoryModel::Mark> RepositoryModel::Reachable() const {
  std::vector<Mark> reachable;
  if (is_on_older_timeline_) return reachable;
  std::ranges::copy_if(marks_, std::back_inserter(reachable), [this](const Mark& mark) {
    return std::ranges::any_of(backups_, [&mark](const Backup& base) {
      return base.is_promised && !base.is_abandoned && base.period < mark.period;
    });
  });
  return reachable;
}

std::optional<uint32_t> RepositoryModel::LatestFrom() const {
  return latest_from_ > 0 && is_latest_known_ && !is_on_older_timeline_ ? std::optional(latest_from_) : std::nullopt;
}

bool RepositoryModel::IsNewestAbandoned(uint32_t period) const {
  const auto newest = std::find_if(backups_.rbegin(), backups_.rend(),
                                   [period](const Backup& one) { return one.period <= period && !one.name.empty(); });
  return newest != backups_.rend() && newest->is_abandoned;
}

}  // namespace holdfast::check
