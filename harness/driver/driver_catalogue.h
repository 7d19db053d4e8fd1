// The catalogue of a cluster behind a driver: this object keeps the list of snapshots and restorations, since the
// system itself knows its snapshots only as files.
//
// A snapshot is saved while clients go on. An offline restore stops everything else: it runs from its first to its last
// step inside RunUntil, and answers when the cluster serves again.

#ifndef HARNESS_DRIVER_DRIVER_CATALOGUE_H_
#define HARNESS_DRIVER_DRIVER_CATALOGUE_H_

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>

#include "harness/cluster/catalogue.h"
#include "harness/driver/driver_loop.h"
#include "harness/driver/driver_positions.h"

namespace holdfast::driver {

class DriverCatalogue final : public Catalogue {
 public:
  struct Hooks {
    // Before a restore, which stops all nodes if it is offline, and after it. If the restore failed, some nodes may
    // still be down.
    std::function<void()> before_restore;
    std::function<void()> after_restore;
    // The node that saves a snapshot if the call names none; 0: none runs.
    std::function<uint32_t(uint64_t salt)> choose_node;
    // Whether more than half of the nodes run, so that a cluster can be restored while it serves.
    std::function<bool()> has_majority;
    // A restore has shown that the system is wrong.
    std::function<void(check::Violation)> report;
  };
  DriverCatalogue(DriverLoop* loop, Hooks hooks) : loop_(loop), hooks_(std::move(hooks)) {}

  void AskCatalogue(CatalogueCall call, CatalogueDone done) override;
  // No snapshot or restore is under way.
  bool IsIdle() const { return under_way_ == 0; }
  // Returns an empty path if there is no such snapshot.
  std::string PathOf(uint32_t snapshot) const {
    return snapshots_.contains(snapshot) ? snapshots_.at(snapshot).path : "";
  }

  // For one snapshot. A node that stands still can hold one up for ever.
  static constexpr uint32_t kSnapshotMsMax = 60'000;
  static constexpr uint32_t kRestoreMsMax = 120'000;

 private:
  struct Snapshot {
    check::CatalogueState state = check::CatalogueState::kCreating;
    std::string path;
    DriverPositions::Epoch epoch = {};  // in which it was taken
    bool has_cut = false;               // the system said which state it holds
    std::string how = {};               // it was made, for people
  };
  struct Restoration {
    check::CatalogueState state = check::CatalogueState::kRestoring;
    uint32_t snapshot = 0;
  };
  void Create(const CatalogueCall& call, const CatalogueDone& done);
  void AwaitUserBackup(uint32_t number, const CatalogueDone& done);
  void EndUserBackup(uint32_t number, const UserBackup::Ending& ending, const CatalogueDone& done);
  void EndCreate(uint32_t number, const Answer& answer, const CatalogueDone& done);
  void Restore(const CatalogueCall& call, const CatalogueDone& done);
  void ReportLoss(uint32_t number, const absl::Status& loss);
  void Delete(const CatalogueCall& call, const CatalogueDone& done);
  CatalogueResult List() const;
  // The revision of the rows just after a restore, before any client can write; 0: unknown.
  int64_t RestoredRevision();

  DriverLoop* const loop_;
  const Hooks hooks_;
  std::map<uint32_t, Snapshot> snapshots_;
  std::map<uint32_t, Restoration> restorations_;
  int under_way_ = 0;
};

}  // namespace holdfast::driver

#endif  // HARNESS_DRIVER_DRIVER_CATALOGUE_H_
