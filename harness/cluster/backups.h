// Facet of a cluster: snapshots that leave it and return, by the system's export and import and an operator's hands.
//
// An export is a file that describes the snapshot, and the files of each tablet. An import makes it a snapshot of this
// cluster again, possibly of other tables; then the files have to be placed at every replica. Nothing is verified when
// files are placed: the system must detect what is wrong with them.

#ifndef HARNESS_CLUSTER_BACKUPS_H_
#define HARNESS_CLUSTER_BACKUPS_H_

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "harness/check/inspection.h"
#include "harness/cluster/catalogue.h"

namespace holdfast {

using DirectoryFiles = std::map<std::string, std::string>;  // name -> bytes

// The end of the name under which an inspection shows files that PlaceSnapshot has not put in place completely. They go
// with the next placing, or with the next start of the node.
inline constexpr const char* kPlacingSuffix = ".placing.tmp";

class Backups {
 public:
  virtual ~Backups() = default;

  struct Part {
    uint32_t object = 0;
    DirectoryFiles files = {};
    check::Rows rows = {};          // the rows that the files hold
    uint32_t objects_in_files = 1;  // The files also hold the other objects of its tablet; see splits.h.
  };
  struct Export {
    std::vector<uint32_t> tables = {};
    std::string file = {};         // the description
    std::vector<Part> parts = {};  // by table, then tablet
  };
  // Copies a complete snapshot of these tables off the disks. NotFound: no replica has a part of it at hand.
  virtual absl::StatusOr<Export> ExportSnapshot(uint32_t snapshot, const std::vector<uint32_t>& tables) = 0;

  struct Import {
    std::string file = {};
    uint32_t snapshot = 0;              // the number of the new snapshot
    std::vector<uint32_t> tables = {};  // one for each exported table, in the order of the export
    uint32_t session = 0;
    int64_t deadline_us = 0;
    uint64_t identity = 0;
  };
  // For each tablet of the tables, the exported tablet whose part it gets. An error: the tool refuses the import and
  // asks no node.
  virtual absl::StatusOr<std::map<uint32_t, uint32_t>> SourcesOf(const Import& import) const = 0;
  // REQUIRES: SourcesOf succeeded.
  virtual void ImportSnapshot(const Import& import, CatalogueDone done) = 0;

  // Returns the nodes that hold a replica of the object now.
  virtual std::vector<uint32_t> NodesOf(uint32_t object) const = 0;
  struct SnapshotPlace {
    uint32_t node = 1;
    uint32_t object = 0;
    uint32_t snapshot = 0;
  };
  // Replaces the files of the snapshot at one replica. The result is durable, and never half of it. FailedPrecondition:
  // the node is down, and its disk is not at hand.
  virtual absl::Status PlaceSnapshot(const SnapshotPlace& place, const DirectoryFiles& files) = 0;
};

}  // namespace holdfast

#endif  // HARNESS_CLUSTER_BACKUPS_H_
