// Facet of a cluster: the events of a run by number, so that a run can be repeated up to any of them and go on
// differently from there. Only a deterministic system can offer this.

#ifndef HARNESS_CLUSTER_MOMENTS_H_
#define HARNESS_CLUSTER_MOMENTS_H_

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

namespace holdfast {

class Moments {
 public:
  virtual ~Moments() = default;

  // Returns how many events have been handled since the end of Cluster::Start.
  virtual uint64_t EventCount() const = 0;
  // Calls `callback` right after the event with this number, counted like EventCount. 0: before the first one.
  virtual void AfterEvent(uint64_t number, std::function<void()> callback) = 0;
  // Returns the times of the cluster with which it has stamped the entries that were applied so far, ascending. Those
  // of writes are left out unless `with_writes`.
  virtual std::vector<int64_t> StampsUs(bool with_writes) const = 0;
  // Two things that a replica or a disk has done one after the other, and where that first happened in this run.
  struct Edge {
    uint32_t id = 0;       // It is the same in every run and every build.
    uint64_t plan_us = 0;  // since the cluster was up
    uint32_t node = 0;
    std::optional<uint32_t> object;  // absent for the master and for a disk
  };
  // Returns each edge that was taken since the cluster was up, in that order.
  virtual const std::vector<Edge>& Edges() const = 0;
  // Messages that are sent from now on take other times than they would have.
  virtual void DrawDelaysAnew(uint64_t salt) = 0;
  // The planted bugs of the plan have no effect from now on. What they have done so far stays.
  virtual void EndPlantedBugs() = 0;
  // Returns what a person wants to know of a node now beside its replicas, such as its files, in lines that begin with
  // two spaces.
  virtual std::string NodeText(uint32_t node) const = 0;
};

}  // namespace holdfast

#endif  // HARNESS_CLUSTER_MOMENTS_H_
