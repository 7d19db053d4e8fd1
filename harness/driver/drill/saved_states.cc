#include "harness/driver/drill/saved_states.h"

#include <filesystem>
#include <utility>

#include "absl/strings/str_cat.h"

namespace holdfast::driver {

SavedStates::SavedStates(LiveSystem* system, const RepositoryDisk* repository, const std::set<std::string>* own_names,
                         std::string suffix)
    : system_(system), repository_(repository), own_names_(own_names), suffix_(std::move(suffix)) {}

absl::StatusOr<uint32_t> SavedStates::Save() {
  const std::string& work_directory = system_->guard().directory();
  const std::string store = work_directory + "/saved/";
  std::vector<FolderCopy> servers;
  for (const Place& place : system_->nodes().places()) {
    auto server = FolderCopy::Take(place.dir() + suffix_, absl::StrCat(store, "node-", place.n()), nullptr);
    if (!server.ok()) return server.status();
    servers.push_back(*std::move(server));
  }
  auto repository = FolderCopy::Take(repository_->real_path(), store + "repository", nullptr);
  if (!repository.ok()) return repository.status();
  auto own = FolderCopy::Take(work_directory, store + "own", [names = own_names_](const std::filesystem::path& path) {
    return !names->contains(*path.begin());
  });
  if (!own.ok()) return own.status();
  auto machine = FileCheckpoint::Take(system_->sandbox()->view(), absl::StrCat(store, "machine-", states_.size()));
  if (!machine.ok()) return machine.status();
  states_.push_back({std::move(servers), *std::move(repository), *std::move(own), *std::move(machine)});
  return static_cast<uint32_t>(states_.size() - 1);
}

absl::Status SavedStates::Return(uint32_t state) const {
  const State& saved = states_.at(state);
  absl::Status status = saved.machine.RollBack();
  for (const Place& place : system_->nodes().places()) {
    status.Update(saved.servers[place.n() - 1].PutBack(place.dir() + suffix_, place.dir() + suffix_));
  }
  status.Update(saved.work_directory.PutBack(system_->guard().directory(), system_->guard().directory()));
  status.Update(saved.repository.PutBack(repository_->real_path(), repository_->directory()));
  if (repository_->disk() != nullptr) status.Update(repository_->disk()->Sync());
  return status;
}

std::vector<check::FileChange> SavedStates::Changes(uint32_t state) const {
  const State& saved = states_.at(state);
  std::vector<check::FileChange> changes = saved.repository.Changes(repository_->real_path());
  for (check::FileChange& change : saved.work_directory.Changes(system_->guard().directory())) {
    change.path.insert(0, "/");
    changes.push_back(std::move(change));
  }
  for (const std::filesystem::path& path : saved.machine.Changes()) {
    changes.push_back(ChangeOf(check::FileChange::Kind::kChanged, path, path));
  }
  return changes;
}

}  // namespace holdfast::driver
