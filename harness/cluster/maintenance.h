// Facet of a cluster: work that an operator does at any time without a change of data. All of it is best effort: a
// request may be lost or refused without notice, and never causes a finding by itself.

#ifndef HARNESS_CLUSTER_MAINTENANCE_H_
#define HARNESS_CLUSTER_MAINTENANCE_H_

#include <cstdint>

namespace holdfast {

class Maintenance {
 public:
  virtual ~Maintenance() = default;

  enum class MaintenanceKind : uint8_t {
    kFlush,       // memory is written to table files
    kCompact,     // files are merged, or old revisions are removed
    kDefragment,  // free space inside files is returned
  };
  // Does nothing where the system does not have this kind (Capabilities::maintenance).
  virtual void Maintain(uint32_t node, uint32_t object, MaintenanceKind kind) = 0;
  // Asks `from`, which leads the object's group, to hand over to `to`, or to step down if that is 0.
  // check::kMasterObject: the group of the master.
  virtual void MoveLeader(uint32_t object, uint32_t from, uint32_t to) = 0;
};

}  // namespace holdfast

#endif  // HARNESS_CLUSTER_MAINTENANCE_H_
