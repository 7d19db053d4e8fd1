// Chooses the ranges in which all keys are read, a page at a time.
//
// For a page, etcd walks over all keys of the range that was asked for. If each range went to the last key, the time
// would grow with the square of the number of keys. So a range is made about as wide as the last page was, and wider
// while it has less than a page.

#ifndef HARNESS_DRIVER_SYSTEMS_ETCD_ETCD_KEY_PAGES_H_
#define HARNESS_DRIVER_SYSTEMS_ETCD_ETCD_KEY_PAGES_H_

#include <cstddef>
#include <cstdint>
#include <string>

#include "harness/driver/systems/etcd/etcd_rpc.pb.h"

namespace holdfast::driver::etcd {

class KeyPages {
 public:
  // REQUIRES: keys_per_page >= 2.
  explicit KeyPages(int64_t keys_per_page);

  const etcdserverpb::RangeRequest& request() const { return request_; }
  // Takes the response to request(). Returns false if that was the last page.
  bool Advance(const etcdserverpb::RangeResponse& page);

 private:
  std::string EndOfRange();

  etcdserverpb::RangeRequest request_;
  // A range ends `width_` values after its beginning, in the byte at `depth_`. Invariant: its beginning has such a
  // byte.
  size_t depth_ = 0;
  int width_ = 1;
};

}  // namespace holdfast::driver::etcd

#endif  // HARNESS_DRIVER_SYSTEMS_ETCD_ETCD_KEY_PAGES_H_
