// The sample database on which a user's backup commands are tested: what it holds, how it changes, and how it is read.
//
// The keys that transactions change are listed, and all others are groups of etcd_key_groups.h.
//
// Thread rule: any thread may call it, but only one survey may run at a time.

#ifndef HARNESS_DRIVER_SYSTEMS_ETCD_ETCD_SAMPLE_H_
#define HARNESS_DRIVER_SYSTEMS_ETCD_ETCD_SAMPLE_H_

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "harness/driver/sdk/serve.h"
#include "harness/driver/systems/etcd/etcd_connection.h"
#include "harness/driver/systems/etcd/etcd_key_groups.h"

namespace holdfast::driver::etcd {

void DescribeSample(Description* description);

// Answers one call through the member at `address`.
class SampleCall {
 public:
  SampleCall(const std::string& address, Covers covers, Driver::Clock::time_point deadline, Answer* answer)
      : address_(address), connection_(address), covers_(covers), deadline_(deadline), answer_(answer) {}

  void Populate();
  void Commit(uint32_t number);
  void Change(uint32_t seed);
  void Survey(const KeyGroups& groups);

 private:
  // These return false after they have set the outcome of a failure.
  bool Send(const etcdserverpb::TxnRequest& request);
  bool SurveyKeys(KeyGroups::Writer* keys, KeyGroups::Writer* leases);
  bool ReadTerm(int64_t lease, std::map<int64_t, int64_t>* terms_s);
  bool SurveyAccounts(const std::string& kind);
  absl::StatusOr<std::string> Etcdctl(std::vector<std::string> arguments);

  const std::string address_;
  const Connection connection_;
  const Covers covers_;
  const Driver::Clock::time_point deadline_;
  Answer* const answer_;
};

}  // namespace holdfast::driver::etcd

#endif  // HARNESS_DRIVER_SYSTEMS_ETCD_ETCD_SAMPLE_H_
