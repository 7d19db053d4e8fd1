// Steps that export and import snapshots, as an operator does it with the system's tools and by hand.
//
// The operator copies the directories of a snapshot into a store of backups, imports the snapshot by the file of its
// export, and places the directories at every replica when the import is accepted. The operator verifies nothing: the
// cluster has to. What can't be placed then, and what was damaged, the epilogue places again at the end.
//
// An import must be accepted if, and only if, it fits. A restore of it must be accepted if, and only if, every
// directory is in its place and sound, or the tablets have adopted their parts already. One thread.

#ifndef HARNESS_RUN_STEPS_IMPORT_STEPS_H_
#define HARNESS_RUN_STEPS_IMPORT_STEPS_H_

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "harness/cluster/catalogue.h"
#include "harness/cluster/splits.h"
#include "harness/plan/plan.pb.h"
#include "harness/run/run_context.h"
#include "harness/run/steps/backup_store.h"

namespace holdfast::run {

class ImportSteps {
 public:
  // The context outlives this object.
  explicit ImportSteps(RunContext* run) : run_(run) {}

  // Exports a snapshot, imports one, or damages an export. REQUIRES: the step does one of these.
  void Execute(const plan::Step& step, uint32_t number);
  // Returns whether the step restores or deletes an import that still waits for its probe. No operator could ask for
  // that, since the import makes up the snapshot's id.
  bool NamesAwaitedImport(const plan::Step& step) const;
  // A restore of the snapshot was answered, imported or not.
  void OnRestored(uint32_t snapshot, RunRecorder::Position position, const CatalogueResult& result);

  bool IsImport(uint32_t snapshot) const { return imports_.contains(snapshot); }
  // Returns the imports of which no restore was accepted yet.
  std::vector<uint32_t> NeverRestored() const;
  // Returns whether every directory of the snapshot is known to be in its place and sound. True for snapshots that were
  // not imported.
  bool IsInPlace(uint32_t snapshot) const;
  // Places the directories of the export as it was made, unless its file is damaged or the import was restored.
  void PlaceSound(uint32_t snapshot);

 private:
  struct ImportedSnapshot {
    uint32_t number = 0;                                // of the export
    std::map<uint32_t, uint32_t> sources;               // by tablet: the one that its part comes from
    std::map<uint32_t, std::vector<uint32_t>> nodes;    // by tablet. Groups do not change until the import is restored.
    std::optional<std::pair<uint32_t, uint32_t>> slow;  // (tablet, node) to which the copy is still under way
    std::set<std::pair<uint32_t, uint32_t>> sound;      // (tablet, node) where the right directory was placed, whole
    // The same, but a death of the node cut the placing short: it may be there or not.
    std::set<std::pair<uint32_t, uint32_t>> perhaps;
    bool was_restored = false;      // a restore was accepted, so the tablets have adopted it
    bool was_placed_first = false;  // Everything was in its place before anybody asked for a restore.
  };

  void Export(const plan::Step& step, uint32_t number);
  void CopyOut(const plan::TableOperation::Export& wanted);
  void Import(const plan::Step& step, uint32_t number);
  // Returns whether the tables can hold what the export contains, by the shape of the plan.
  bool Fits(const plan::TableOperation::Import& wanted) const;
  ObjectRange ObjectsWith(uint32_t object) const;
  void OnImported(const plan::TableOperation::Import& wanted, uint64_t salt);
  void Place(uint32_t snapshot, const Backups::Export& from);
  // Returns whether each directory of the import is placed. `perhaps` counts those that may be there or not.
  bool IsPlaced(const ImportedSnapshot& imported, bool perhaps) const;

  RunContext* const run_;
  BackupStore backups_;
  std::map<uint32_t, ImportedSnapshot> imports_;  // by the snapshot that each became
};

}  // namespace holdfast::run

#endif  // HARNESS_RUN_STEPS_IMPORT_STEPS_H_
