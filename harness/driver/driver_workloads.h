// Transactions, counters, own commands and procedures of a cluster behind a driver.
//
// An answer that does not fit its request is the driver's mistake, and says nothing about the system: `health` reports
// it.

#ifndef HARNESS_DRIVER_DRIVER_WORKLOADS_H_
#define HARNESS_DRIVER_DRIVER_WORKLOADS_H_

#include <optional>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "harness/cluster/workloads.h"
#include "harness/driver/driver_loop.h"

namespace holdfast::driver {

// InvalidArgument: it names no level, or one that does not exist.
absl::StatusOr<check::ListsPromise> PromiseOf(const Description::Isolation& isolation);
check::Rows RowsByKey(const Rows& rows);
Request TransactRequest(const Workloads::Transaction& transaction);

class DriverWorkloads final : public Workloads {
 public:
  // The loop outlives this object. REQUIRES: PromiseOf accepts all promises of the driver.
  explicit DriverWorkloads(DriverLoop* loop) : loop_(loop) {}

  std::optional<check::ListsPromise> Isolation() const override;
  void Transact(const Transaction& transaction, Done done) override;
  void Count(uint32_t session, const std::string& key, uint32_t times, Done done) override;
  void SendOwnCommand(uint32_t space, uint32_t seed, const plan::Workload& options, Done done) override;
  void ReadAll(const Part& part, int64_t deadline_us, Done done) override;
  void Operate(const std::string& procedure, uint32_t node, uint32_t seed, Done done) override;
  void Repair(Done done) override;

  const absl::Status& health() const { return health_; }

 private:
  void Ask(const Request& request, uint32_t most_ms, Done done, int64_t deadline_us = INT64_MAX / 2);

  DriverLoop* const loop_;
  absl::Status health_;
};

}  // namespace holdfast::driver

#endif  // HARNESS_DRIVER_DRIVER_WORKLOADS_H_
