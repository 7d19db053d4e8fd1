// A system under test: what it can do, as data, and clusters of it for runs of plans.
//
// This is the only connection between the harness and a system. harness/cli composes them; no other part of the harness
// knows a system by name.

#ifndef HARNESS_CLUSTER_SYSTEM_H_
#define HARNESS_CLUSTER_SYSTEM_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "harness/cluster/cluster.h"
#include "harness/plan/capabilities.h"
#include "harness/plan/plan.pb.h"

namespace holdfast {

class DrillSite;

// A finding that is to be shown without Holdfast.
struct DefectToShow {
  const plan::Plan& plan;  // the smallest one that is known
  std::string judge;       // the name of the judge that has found it
  std::string headline;
  bool lost_power = false;                      // a node did in the run that failed
  std::function<bool()> should_stop = nullptr;  // asked several times a second; may be empty
  const check::Violation* violation = nullptr;  // Together with the folder of Cluster::KeepEvidence, if there is one.
  std::string evidence = {};
  int64_t search_ms = INT32_MAX;  // the time for finding a script that shows the defect
  int64_t reduce_ms = 0;          // and then for making it shorter
};

// A script for the shell, and how many of its runs have shown the defect.
struct ShownDefect {
  std::string script;
  uint32_t runs = 0;
  uint32_t shown = 0;
  bool on_ext4 = false;             // its nodes lose their power on a real file system
  std::string report = {};          // a draft for the system's maintainers, in Markdown
  std::string needed_command = {};  // the name of the native command without which the script passes; may be empty
};

// This is the result of restoring the backup that a finding has kept.
struct RestoredEvidence {
  std::optional<check::Violation> violation;  // nullopt: the restore is right now
  bool is_same_version = false;               // The programs are those that made the backup.
  bool is_compared = false;                   // The finding has kept the content that was expected.
};

class System {
 public:
  virtual ~System() = default;

  virtual const plan::Capabilities& capabilities() const = 0;

  // Makes the cluster of one run; nothing runs before Cluster::Start. REQUIRES: the plan validates against the
  // capabilities; plan and observer outlive the cluster. InvalidArgument: this system can't run the plan.
  virtual absl::StatusOr<std::unique_ptr<Cluster>> MakeCluster(const plan::Plan& plan, ClusterObserver* observer) = 0;

  // Makes what a plan of Drill steps runs on, in place of a cluster. Unimplemented unless the system has kDrills.
  virtual absl::StatusOr<std::shared_ptr<DrillSite>> MakeDrillSite(const plan::Plan& /*plan*/) {
    return absl::UnimplementedError("a drill needs --system, --save and --restore");
  }

  // Returns a script that has shown the defect. Unimplemented: this system has no such scripts, or none for this plan.
  // NotFound: the script was run, and showed nothing. May take minutes.
  virtual absl::StatusOr<ShownDefect> ShowDefect(const DefectToShow& /*defect*/) {
    return absl::UnimplementedError("only systems behind a driver have such scripts");
  }

  // Restores the backup in a folder of Cluster::KeepEvidence, and compares it with the content that is expected there.
  // NotFound: the folder has no backup, or nothing to compare it with.
  virtual absl::StatusOr<RestoredEvidence> RestoreEvidence(const plan::Plan& /*plan*/, const std::string& /*folder*/) {
    return absl::NotFoundError("this system keeps no backups");
  }
};

}  // namespace holdfast

#endif  // HARNESS_CLUSTER_SYSTEM_H_
