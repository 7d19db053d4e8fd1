// Facet of a cluster: tablets that split.
//
// Objects never change. They are the narrowest tablets that the plan can reach, and a tablet of the system holds
// several of them until it is split. The system reports entries and replicas for each object, so no judge knows of
// splits.

#ifndef HARNESS_CLUSTER_SPLITS_H_
#define HARNESS_CLUSTER_SPLITS_H_

#include <cstdint>

#include "harness/cluster/catalogue.h"

namespace holdfast {

// The objects from `first` to `first + count - 1`.
struct ObjectRange {
  uint32_t first = 0;
  uint32_t count = 1;

  bool contains(uint32_t object) const { return object - first < count; }
};

class Splits {
 public:
  virtual ~Splits() = default;

  // Returns the objects that lie in one tablet with this one. The answer may be a moment old.
  virtual ObjectRange ObjectsWith(uint32_t object) const = 0;

  struct SplitRequest {
    uint32_t object = 0;
    uint32_t session = 0;
    int64_t deadline_us = 0;
    uint64_t identity = 0;  // as Call::identity
  };
  // Asks for the split of the object's tablet. kOk means that it has begun. REQUIRES: the tablet holds several objects.
  virtual void SplitTablet(const SplitRequest& split, CatalogueDone done) = 0;
};

}  // namespace holdfast

#endif  // HARNESS_CLUSTER_SPLITS_H_
