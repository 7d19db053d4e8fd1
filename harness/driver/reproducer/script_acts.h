// The recorded acts of a defect script: native commands, backups that are held while commands meet them, restores,
// crashes and procedures.
//
// All nodes run between two acts, and have stored every write before a fault. So the content must be the same after a
// fault or a procedure as before it, and after a restore as at its backup.
//
// The error Unimplemented means that the driver has no command for something that the script can't do without.

#ifndef HARNESS_DRIVER_REPRODUCER_SCRIPT_ACTS_H_
#define HARNESS_DRIVER_REPRODUCER_SCRIPT_ACTS_H_

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "harness/driver/reproducer/script_snapshots.h"

namespace holdfast::driver {

class ScriptActs {
 public:
  ScriptActs(ScriptText* script, ScriptNodes* nodes, ScriptSnapshots* snapshots)
      : script_(*script), nodes_(*nodes), snapshots_(*snapshots) {}

  // Defines content_N and all_stored. REQUIRES: the servers are defined.
  absl::Status DefineReaders();
  // Adds the scene at this position of the story. REQUIRES: each earlier one was added.
  absl::Status Add(size_t position);
  // Compares the nodes with each other.
  void End();

  // As in WrittenScript.
  uint32_t holds() const { return holds_; }

 private:
  void Send(const std::vector<size_t>& positions);
  // Sends the commands that wait, except those at their end that meet a backup, which it returns.
  std::vector<size_t> SendEarlier();
  absl::Status AddBackup(uint32_t snapshot);
  absl::Status AddRestore(uint32_t snapshot);
  void AddDisturbance(const Act& act, bool matters);
  void SaveContent(const std::string& file);
  void Compare(const std::string& file, uint32_t node, const std::string& sentence);

  ScriptText& script_;
  const DefectScript& defect_ = script_.defect();
  const Story& story_ = defect_.story;
  ScriptNodes& nodes_;
  ScriptSnapshots& snapshots_;
  std::vector<size_t> waiting_;  // Commands that follow each other go to one client.
  std::set<uint32_t> saved_;
  uint32_t holds_ = 0;
};

}  // namespace holdfast::driver

#endif  // HARNESS_DRIVER_REPRODUCER_SCRIPT_ACTS_H_
