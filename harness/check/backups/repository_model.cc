#include "harness/check/backups/repository_model.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "absl/strings/str_join.h"
#include "harness/history/utf8.h"

namespace holdfast::check {
namespace {

constexpr size_t kListBytesShown = 1'000;

std::optional<RepositoryModel::Backup> TakeLast(const std::string& name,
                                                std::vector<RepositoryModel::Backup>* backups) {
  const auto last = std::ranges::find(backups->rbegin(), backups->rend(), name, &RepositoryModel::Backup::name);
  if (last == backups->rend()) return std::nullopt;
  RepositoryModel::Backup taken = std::move(*last);
  backups->erase(std::next(last).base());
  return taken;
}

}  // namespace

void RepositoryModel::OnBackup(uint32_t number, uint32_t period, const std::string& name) {
  const bool has_succeeded = !name.empty();
  if (has_succeeded) {
    std::erase_if(backups_, [&name](const Backup& older) { return older.name == name; });
    latest_from_ = period;
    is_latest_known_ = true;
  } else {
    nameless_.insert(period);
  }
  is_abandoned_[period] = false;
  backups_.push_back({.number = number,
                      .period = period,
                      .name = name,
                      .has_succeeded = has_succeeded,
                      .is_promised = has_succeeded,
                      .is_second = has_succeeded && !backups_.empty() && backups_.back().period == period});
}

void RepositoryModel::OnExpiry(uint32_t keep) {
  if (is_abandoned_.empty()) return;
  expiries_.push_back({.keep = keep, .newest = is_abandoned_.rbegin()->first});
  Apply(expiries_.back());
}

// A failed backup may be complete all the same, so it counts until a list has shown otherwise. Of two that were made at
// once, either may be the newer one.
void RepositoryModel::Apply(const Expiry& expiry) {
  const auto end = std::ranges::upper_bound(backups_, expiry.newest, {}, &Backup::period);
  if (end - backups_.begin() <= expiry.keep) return;
  const uint32_t newest_gone = (end - expiry.keep - 1)->period;
  for (Backup& backup : backups_) backup.is_promised = backup.is_promised && backup.period > newest_gone;
}

// The expiries since that period may have counted the backup among those that they keep.
void RepositoryModel::Insert(Backup backup, uint32_t period) {
  backup.period = period;
  backup.is_abandoned = is_abandoned_.at(period);
  backups_.insert(std::ranges::upper_bound(backups_, period, {}, &Backup::period), std::move(backup));
  for (const Expiry& expiry : expiries_) Apply(expiry);
}

void RepositoryModel::NoteNewName(const std::string& name) {
  std::set<uint32_t> candidates(nameless_.begin(), nameless_.end());
  if (const std::optional<Backup> older = TakeLast(name, &unlisted_)) {
    // A later backup may have used the name again, and failed.
    candidates.erase(candidates.begin(), candidates.lower_bound(older->period));
    candidates.insert(older->period);
    Insert({.number = older->number, .name = name, .candidates = candidates}, *candidates.rbegin());
  } else if (const std::optional<Backup> failed = TakeLast("", &backups_)) {
    Insert({.number = failed->number, .name = name, .candidates = candidates}, failed->period);
    if (candidates.size() == 1) OnIdentified(name, failed->period);
  } else if (const std::optional<Backup> late = TakeLast("", &unlisted_)) {
    // It may also be a second name of a backup that has succeeded since the last list, such as its weekly copy.
    for (const Backup& fresh : backups_) {
      if (!fresh.is_offered) candidates.insert(fresh.period);
    }
    Insert({.number = late->number, .name = name, .candidates = candidates}, late->period);
  }
}

void RepositoryModel::OnIdentified(const std::string& name, uint32_t period) {
  std::optional<Backup> backup = TakeLast(name, &backups_);
  if (!backup) return;
  if (const auto failed = nameless_.find(period); failed != nameless_.end()) nameless_.erase(failed);
  backup->candidates.clear();
  Insert(*std::move(backup), period);
}

std::optional<Violation> RepositoryModel::OnList(const std::vector<std::string>& names) {
  for (auto name = names.rbegin(); name != names.rend(); ++name) {
    if (!name->empty() && std::ranges::count(backups_, *name, &Backup::name) == 0) NoteNewName(*name);
  }
  std::optional<Violation> lost;
  for (Backup& backup : backups_) {
    backup.is_offered = !backup.name.empty() && std::ranges::find(names, backup.name) != names.end();
    if (backup.is_offered) continue;
    unlisted_.push_back(backup);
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
  for (auto& [made, is_abandoned] : is_abandoned_) is_abandoned |= made > period;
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
