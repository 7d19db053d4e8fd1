// Compares any number of keys in constant memory; see `is_group` and `contrast` in driver.proto.
//
// A survey writes all keys with their values to one file, and with the terms of their leases to another. One file is
// kept for each fingerprint, so that the keys that differ can be found when the server that had them is gone. A restore
// may grant a lease anew, for the time that was left of it. A key whose lease may end during a plan may be there or
// not.
//
// Thread rule: one call at a time.

#ifndef HARNESS_DRIVER_SYSTEMS_ETCD_ETCD_KEY_GROUPS_H_
#define HARNESS_DRIVER_SYSTEMS_ETCD_ETCD_KEY_GROUPS_H_

#include <cstdint>
#include <filesystem>
#include <fstream>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "harness/driver/sdk/serve.h"

namespace holdfast::driver::etcd {

// The names of keys and the texts of their values, as reports show them.
std::string KeyName(const std::string& key);
std::string ValueText(const std::string& value);

// A lease of at most so long may end during a plan.
inline constexpr int64_t kShortLeaseS = 600;

class KeyGroups {
 public:
  struct Member {
    std::string key;
    std::string value;
    int64_t term_s = 0;  // for which its lease was granted; 0: it has none
  };

  class Writer {
   public:
    // `kind` is "key" or "lease".
    Writer(const KeyGroups& groups, std::string kind);

    // REQUIRES: the key is greater than all before it.
    void Add(const Member& member);
    // Adds the object of the group, unless it is empty.
    absl::Status Finish(Objects* objects);

   private:
    const std::string kind_;
    const std::filesystem::path draft_;
    std::ofstream file_;
    uint64_t count_ = 0;
    uint64_t hash_ = 0;
  };

  // Keeps its files in `folder`, which it makes.
  explicit KeyGroups(std::filesystem::path folder) : folder_(std::move(folder)) {}

  absl::StatusOr<Contrasted> Compare(const Contrast& call) const;

 private:
  // A null pointer stands for a member that is not there.
  bool MeanTheSame(bool is_lease, const Member* expected, const Member* seen) const;

  const std::filesystem::path folder_;
  const Driver::Clock::time_point began_ = Driver::Clock::now();
};

}  // namespace holdfast::driver::etcd

#endif  // HARNESS_DRIVER_SYSTEMS_ETCD_ETCD_KEY_GROUPS_H_
