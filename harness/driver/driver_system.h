// A system behind a driver: its abilities as data, and a fresh cluster for each run.

#ifndef HARNESS_DRIVER_DRIVER_SYSTEM_H_
#define HARNESS_DRIVER_DRIVER_SYSTEM_H_

#include <map>
#include <memory>
#include <string>

#include "harness/cluster/system.h"
#include "harness/driver/drill/driver_drill_site.h"
#include "harness/driver/drill/shared_folders.h"
#include "harness/driver/host/live_system.h"
#include "harness/plan/generate/drill_plans.h"

namespace holdfast::driver {

// What this machine and this user allow.
struct Machine {
  bool has_network = false;  // links can be cut
  bool has_disks = false;    // nodes can lose their power
};
// Returns what a plan can ask of the system.
plan::Capabilities CapabilitiesOf(const Description& description, const Machine& machine);

class DriverSystem final : public System {
 public:
  struct Options {
    LiveSystem::Options live;                             // `nodes` comes from each plan
    int64_t speed = 1;                                    // how many times faster than real time the plans' gaps pass
    plan::DrillFaults faults = plan::DrillFaults::kNone;  // that a campaign lets strike a user's commands
    std::map<std::string, std::string> settings =
        {};  // All plans are expected to have these, and --load runs with them.
  };
  // Asks the driver what it can do. Errors are those of LiveSystem::Create; NotFound also if packages are missing.
  static absl::StatusOr<std::unique_ptr<DriverSystem>> Open(const Options& options);

  const plan::Capabilities& capabilities() const override { return capabilities_; }
  absl::StatusOr<std::unique_ptr<Cluster>> MakeCluster(const plan::Plan& plan, ClusterObserver* observer) override;
  absl::StatusOr<std::shared_ptr<DrillSite>> MakeDrillSite(const plan::Plan& plan) override;
  absl::StatusOr<ShownDefect> ShowDefect(const DefectToShow& defect) override;
  absl::StatusOr<RestoredEvidence> RestoreEvidence(const plan::Plan& plan, const std::string& folder) override;

 private:
  DriverSystem(Options options, plan::Capabilities capabilities, std::unique_ptr<RunGuard> shared,
               DriverDrillSite::Preparation preparation)
      : options_(std::move(options)),
        capabilities_(std::move(capabilities)),
        shared_(std::move(shared)),
        preparation_(std::move(preparation)) {}

  LiveSystem::Options LiveOptionsOf(const plan::Plan& plan) const;

  const Options options_;
  const plan::Capabilities capabilities_;
  // Its directory is the cache of all runs, and takes their evidence. A user's commands, whose sandbox would hide it,
  // have no cache, but the image of --load. May be null.
  const std::unique_ptr<RunGuard> shared_;
  const DriverDrillSite::Preparation preparation_;
  const SharedFolders folders_;
};

}  // namespace holdfast::driver

#endif  // HARNESS_DRIVER_DRIVER_SYSTEM_H_
