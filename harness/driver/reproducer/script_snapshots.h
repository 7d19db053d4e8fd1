// The snapshots of a defect script. The script keeps the rows at each snapshot in a file, and compares them with those
// after its restore.
//
// The error Unimplemented means that the driver has no command for a snapshot or for a restore.

#ifndef HARNESS_DRIVER_REPRODUCER_SCRIPT_SNAPSHOTS_H_
#define HARNESS_DRIVER_REPRODUCER_SCRIPT_SNAPSHOTS_H_

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "absl/status/status.h"
#include "harness/driver/reproducer/script_clients.h"
#include "harness/driver/reproducer/script_readers.h"

namespace holdfast::driver {

class ScriptSnapshots {
 public:
  ScriptSnapshots(ScriptText* script, ScriptNodes* nodes, ScriptReaders* readers, ScriptClients* clients)
      : script_(*script), nodes_(*nodes), readers_(*readers), clients_(*clients) {}

  absl::Status AddSnapshotStep(const plan::SnapshotOperation& operation);
  // Restores each snapshot whose rows are known and that no step has restored.
  absl::Status RestoreTheRest();

  std::string PathOf(uint32_t snapshot) const;
  // Returns the command that restores a snapshot on all nodes, or nullopt if the driver has none.
  std::optional<std::string> RestoreCommand(const std::string& path, bool online);

 private:
  absl::Status Save(uint32_t snapshot);
  // As in the plan, the whole snapshot is restored only if the system refuses the truncated one.
  absl::Status AddRestoreCommands(uint32_t snapshot, uint32_t truncated_permille, bool online);
  // Adds the part of an offline restore that the running cluster takes.
  absl::Status EndRestoreOnline(uint32_t snapshot);
  absl::Status Restore(uint32_t snapshot, uint32_t truncated_permille = 0);

  ScriptText& script_;
  const DefectScript& defect_ = script_.defect();
  ScriptNodes& nodes_;
  ScriptReaders& readers_;
  ScriptClients& clients_;
  std::map<uint32_t, bool> saved_;  // snapshots, and whether the rows at that moment were kept for a comparison
  std::set<uint32_t> restored_;
};

}  // namespace holdfast::driver

#endif  // HARNESS_DRIVER_REPRODUCER_SCRIPT_SNAPSHOTS_H_
