// Property: in the master's catalogue, each restore and each schedule has its tables to itself, snapshots and restores
// never go back or vanish, and a move adds its replica before it removes the old one, unless it is redirected.
//
// Clients see a state that lasts a few milliseconds only by luck. This watch sees the catalogue after each event that
// has changed it, which may have applied several commands. One thread.

#ifndef HARNESS_SIM_AUDIT_CATALOGUE_WATCH_H_
#define HARNESS_SIM_AUDIT_CATALOGUE_WATCH_H_

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "harness/check/violation/violation.h"
#include "sut/master/catalogue_state.h"

namespace holdfast::sim {

class CatalogueWatch {
 public:
  // Returns the first rule that is broken. REQUIRES: each catalogue is newer than the one before.
  std::optional<check::Violation> Observe(const sut::CatalogueState& catalogue);

 private:
  struct SeenSnapshot {
    sut::proto::SnapshotInfo::State state = {};
    uint64_t created_us = 0;
    uint64_t cut = 0;
    bool awaits_files = false;
  };
  struct SeenGroup {
    uint64_t version = 0;
    std::map<uint64_t, sut::proto::ReplicaInfo::Role> roles;  // by replica
    // The replicas of the last move to another node.
    uint64_t leaver = 0;
    uint64_t successor = 0;
  };

  // These remember the entry, and return what is wrong with its change, or nothing.
  std::string_view Follow(sut::SnapshotId id, const sut::proto::SnapshotInfo& snapshot);
  std::string_view Follow(sut::RestorationId id, const sut::proto::RestorationInfo& restoration);
  std::string_view Follow(const sut::proto::TabletInfo& tablet);

  std::map<sut::SnapshotId, SeenSnapshot> snapshots_;
  std::map<sut::RestorationId, sut::proto::RestorationInfo::State> restorations_;
  std::map<std::string, SeenGroup> groups_;  // by tablet
};

}  // namespace holdfast::sim

#endif  // HARNESS_SIM_AUDIT_CATALOGUE_WATCH_H_
