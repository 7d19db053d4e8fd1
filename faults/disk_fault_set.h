// The faults that are armed on one disk, and what each of its operations meets: the same counting for a simulated disk
// and for a real one.
//
// Every armed fault counts the operations that match it, whichever fault strikes in the end. Of those whose turn it is,
// the one armed first strikes. A fault that has struck as often as it may is gone. Thread rule: the owner locks.

#ifndef FAULTS_DISK_FAULT_SET_H_
#define FAULTS_DISK_FAULT_SET_H_

#include <array>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string_view>
#include <utility>

#include "faults/disk_fault.h"

namespace holdfast::faults {

class DiskFaultSet {
 public:
  struct Operation {
    DiskOperation kind;
    std::string_view path;
    std::string_view target;  // the new name, of renames and links: either name may be of the fault's class
    bool needs_room = true;   // false: it only uses blocks that the file has, so that a full disk does not matter
    bool has_data = true;     // false: it only reserves room, so that nothing can be cut short, lost or misdirected

    // Returns 16 bits that stand for the kind of the operation and the class of its path.
    uint64_t Shape() const { return static_cast<uint64_t>(kind) << 8 | static_cast<uint64_t>(PathClassOf(path)); }
  };
  struct Strike {
    uint64_t fault;  // as Arm named it
    DiskEffect effect;
    PathClass path_class;  // of the fault
    uint64_t latency_us;
  };

  // Returns whether a fault on this class strikes the path.
  using Classes = std::function<bool(PathClass, std::string_view path)>;

  DiskFaultSet() = default;
  explicit DiskFaultSet(Classes includes) : includes_(std::move(includes)) {}

  // REQUIRES: `fault` validates. The id names it to Disarm.
  uint64_t Arm(const DiskFault& fault);
  // A fault that is gone already is none of its business.
  void Disarm(uint64_t id) { armed_.erase(id); }
  void Clear() { armed_.clear(); }
  bool empty() const { return armed_.empty(); }

  // Counts an operation that is about to happen, and tells what is to happen instead.
  std::optional<Strike> OnOperation(const Operation& operation);

  // The place of an operation stands for the code that makes it. It follows from the last landmark, such as a probe,
  // and from the kinds of the last few operations since then and of their files.
  void PassLandmark(uint64_t landmark) { way_ = {.landmark = landmark}; }

  uint64_t struck(DiskEffect effect) const { return struck_[static_cast<size_t>(effect)]; }
  uint64_t struck() const;

 private:
  struct Armed {
    DiskFault fault;
    uint64_t matches = 0;
    std::set<uint64_t> struck_places = {};
  };
  struct Way {
    uint64_t landmark = 0;
    uint64_t kinds = 0;  // The lowest 16 bits are the newest kind. Equal ones in a row count once.
    uint64_t repeats = 0;
  };
  uint64_t NextPlace(const Operation& operation);
  bool Matches(const DiskFault& fault, const Operation& operation) const;

  Classes includes_ = Includes;
  std::map<uint64_t, Armed> armed_;
  uint64_t last_id_ = 0;
  Way way_;
  std::array<uint64_t, kDiskEffectCount> struck_{};
};

}  // namespace holdfast::faults

#endif  // FAULTS_DISK_FAULT_SET_H_
