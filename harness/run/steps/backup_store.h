// The store of backups of a run: what was exported, as an operator keeps it, and what may befall it there.
//
// An export is a file that describes it, and a directory for each tablet. Fault model: a file is cut short or rots; a
// directory is missing, has a file cut short or rotten, is another tablet's, or an older one of the same tablet. What
// was exported in truth is kept beside it, so that it is known at any time whether a part is as it should be.
// In memory. Pure; one thread.

#ifndef HARNESS_RUN_STEPS_BACKUP_STORE_H_
#define HARNESS_RUN_STEPS_BACKUP_STORE_H_

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "harness/cluster/backups.h"
#include "harness/plan/plan.pb.h"

namespace holdfast::run {

class BackupStore {
 public:
  using Part = Backups::Part;
  using Export = Backups::Export;

  void Put(uint32_t number, const Export& exported, uint32_t snapshot) {
    exports_[number] = {exported, exported, snapshot};
  }
  // Returns the export as it is now, damaged or not, or null if there is none of that number.
  const Export* Find(uint32_t number) const;
  // Returns the export as it was made. REQUIRES: Find returns it.
  const Export& Sound(uint32_t number) const { return exports_.at(number).sound; }
  bool FileIsSound(uint32_t number) const;

  // Nothing happens to an export that is not there. `salt` says which bit.
  void Damage(const fault::BackupDamage& damage, uint64_t salt);

 private:
  struct Stored {
    Export sound;
    Export now;
    uint32_t snapshot = 0;
  };
  // The latest export before this one with a part of that tablet; null if there is none. Exports of the same snapshot
  // do not count: their bytes may be another replica's, but they are just as good.
  const Part* OlderPart(uint32_t number, uint32_t object) const;

  std::map<uint32_t, Stored> exports_;
};

}  // namespace holdfast::run

#endif  // HARNESS_RUN_STEPS_BACKUP_STORE_H_
