// The sample database on which a user's backup commands are tested: what it holds, how it changes, and how it is read.
//
// A lease is compared by its time to live in whole days, since a restore may grant it anew. Keys with a lease of less
// than a day are left out. Thread rule: any thread.

#ifndef HARNESS_DRIVER_SYSTEMS_ETCD_ETCD_SAMPLE_H_
#define HARNESS_DRIVER_SYSTEMS_ETCD_ETCD_SAMPLE_H_

#include <cstdint>
#include <map>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "harness/driver/sdk/serve.h"
#include "harness/driver/systems/etcd/etcd_connection.h"

namespace holdfast::driver::etcd {

void DescribeSample(Description* description);

// Tells whether a key's lease is the one that it had. A restore may grant it anew, for the time that was left of it.
// It outlives the servers, and any thread may call it.
class LeaseTerms {
 public:
  // Returns the seconds for which the key's lease was granted when it was seen first, if these may be their rest.
  int64_t Original(const std::string& key, int64_t granted_s);

 private:
  const Driver::Clock::time_point began_ = Driver::Clock::now();
  std::mutex mutex_;
  std::map<std::string, int64_t> first_;
};

// Answers one call through the member at `address`.
class SampleCall {
 public:
  SampleCall(const std::string& address, Covers covers, Driver::Clock::time_point deadline, Answer* answer)
      : address_(address), connection_(address), covers_(covers), deadline_(deadline), answer_(answer) {}

  void Populate();
  void Commit(uint32_t number);
  void Change(uint32_t seed);
  void Survey(LeaseTerms* terms);

 private:
  // These return false after they have set the outcome of a failure.
  bool Send(const etcdserverpb::TxnRequest& request);
  bool SurveyKey(const etcdserverpb::KeyValue& row, LeaseTerms* terms);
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
