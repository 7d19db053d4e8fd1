#include "harness/driver/reproducer/script_snapshots.h"

#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"

namespace holdfast::driver {

absl::Status ScriptSnapshots::AddSnapshotStep(const plan::SnapshotOperation& operation) {
  if (operation.has_create()) return Save(operation.create().snapshot());
  if (operation.has_restore()) {
    return Restore(operation.restore().snapshot(), operation.restore().truncated_permille());
  }
  Request request;
  request.mutable_delete_snapshot()->set_path(PathOf(operation.delete_().snapshot()));
  saved_.erase(operation.delete_().snapshot());
  return clients_.AddRequest(request);
}

absl::Status ScriptSnapshots::RestoreTheRest() {
  const std::map<uint32_t, bool> saved = saved_;
  for (const auto& [snapshot, has_rows] : saved) {
    if (!has_rows || restored_.contains(snapshot)) continue;
    script_.Title(absl::StrCat("Snapshot ", snapshot, " is restored."));
    absl::Status restored = Restore(snapshot);
    if (!restored.ok()) return restored;
  }
  return absl::OkStatus();
}

std::string ScriptSnapshots::PathOf(uint32_t snapshot) const {
  return absl::StrCat(defect_.directory, "/snapshot-", snapshot);
}

absl::Status ScriptSnapshots::Save(uint32_t snapshot) {
  const uint32_t node = nodes_.NodeForRequests();
  Request request;
  request.mutable_snapshot()->set_node(node);
  request.mutable_snapshot()->set_path(PathOf(snapshot));
  const std::optional<ScriptLines> lines = script_.LinesFor(request, node);
  if (!lines) return absl::UnimplementedError("the driver has no command for a snapshot");
  // While a load runs, nobody knows which of its rows the snapshot has.
  if (!clients_.is_loading()) script_.Line(absl::StrCat("rows_", node, " >\"$dir/rows-", snapshot, "\""));
  if (readers_.shows_things()) script_.Line(absl::StrCat("things >\"$dir/things-", snapshot, "\""));
  const std::string save = absl::StrCat(absl::StrJoin(lines->lines(), " >/dev/null 2>&1; "), " >/dev/null 2>&1");
  script_.Line(
      clients_.is_loading() && defect_.repeats_snapshots
          ? absl::StrCat("while kill -0 \"$load\" 2>/dev/null; do rm -rf ", PathOf(snapshot), "; ", save, "; done")
          : save);
  saved_[snapshot] = !clients_.is_loading();
  return absl::OkStatus();
}

std::optional<std::string> ScriptSnapshots::RestoreCommand(const std::string& path, bool online) {
  std::vector<std::string> commands;
  for (const Place& place : nodes_.places()) {
    Request request;
    request.mutable_restore()->set_path(path);
    request.mutable_restore()->set_online(online);
    if (!online) {
      request.mutable_restore()->set_n(place.n());
      for (const Place& other : nodes_.places()) *request.mutable_restore()->add_cluster() = other;
    }
    const std::optional<ScriptLines> lines = script_.LinesFor(request);
    if (!lines) return std::nullopt;
    for (const std::string& line : lines->lines()) {
      if (line == "true" && !commands.empty()) continue;
      // The error of a tool tells the defects of a recorded story apart.
      commands.push_back(defect_.is_recorded ? line : absl::StrCat(line, " >/dev/null 2>&1"));
    }
    if (online) break;
  }
  return absl::StrJoin(commands, " &&\n  ");
}

absl::Status ScriptSnapshots::AddRestoreCommands(uint32_t snapshot, uint32_t truncated_permille, bool online) {
  const std::string path = PathOf(snapshot);
  const std::optional<std::string> restore = RestoreCommand(path, online);
  if (!restore) return absl::UnimplementedError("the driver has no command for a restore");
  const std::string empties =
      online ? "" : absl::StrCat("for n in ", nodes_.Nodes(), "; do find \"$dir/n$n\" -mindepth 1 -delete; done\n");
  script_.Append(empties);
  if (truncated_permille > 0) {
    const std::string part = path + ".truncated";
    script_.Line(
        absl::StrCat("head -c $(($(stat -c %s ", path, ") * ", truncated_permille, " / 1000)) ", path, " >", part));
    script_.Line(absl::StrCat("if ", *RestoreCommand(part, online),
                              "\nthen\n  echo 'A truncated snapshot was restored.'\nelse"));
    script_.Append(empties);
  }
  script_.Line(absl::StrCat("{ ", *restore, "; } || exit 125", truncated_permille > 0 ? "\nfi" : ""));
  return absl::OkStatus();
}

absl::Status ScriptSnapshots::EndRestoreOnline(uint32_t snapshot) {
  if (!script_.system().description().restore_ends_online()) return absl::OkStatus();
  const std::optional<std::string> restore = RestoreCommand(PathOf(snapshot), /*online=*/true);
  if (!restore) return absl::UnimplementedError("the driver has no command for a restore");
  script_.Line(absl::StrCat("{ ", *restore, "; } || defect 'The snapshot can not be restored.'"));
  return absl::OkStatus();
}

absl::Status ScriptSnapshots::Restore(uint32_t snapshot, uint32_t truncated_permille) {
  if (defect_.compares_consumers) {
    return absl::UnimplementedError("after a restore, a script can't tell new messages from old ones");
  }
  const auto saved = saved_.find(snapshot);
  if (saved == saved_.end()) return absl::OkStatus();
  clients_.WaitForLoad();
  clients_.EndOwnCommands();
  const bool online = !script_.system().description().restore_offline();
  readers_.CompareWatches();
  if (!online) nodes_.StopAll();
  if (absl::Status added = AddRestoreCommands(snapshot, truncated_permille, online); !added.ok()) return added;
  if (!online) {
    for (const Place& place : nodes_.places()) {
      absl::Status defined = nodes_.DefineServer(place.n(), /*restored=*/true);
      if (!defined.ok()) return defined;
    }
    if (defect_.takes_power) script_.Line("sync -f \"${disks[@]}\"");  // Restored files are no promise of the system.
    nodes_.StartAll(/*prepares=*/false);
    readers_.BeginReading();
    if (absl::Status ended = EndRestoreOnline(snapshot); !ended.ok()) return ended;
  }
  restored_.insert(snapshot);
  if (readers_.shows_things()) {
    script_.Line(absl::StrCat("equal 'cat \"$dir/things-", snapshot,
                              "\"' things 'After the restore something else exists than at the snapshot.'"));
  }
  if (saved->second) {
    script_.Line(absl::StrCat("equal 'cat \"$dir/rows-", snapshot,
                              "\"' rows_1 'After the restore there are other rows than at the snapshot.'"));
  }
  return absl::OkStatus();
}

}  // namespace holdfast::driver
