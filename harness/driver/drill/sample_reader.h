// Asks a driver what its database holds, and how two groups of objects differ.
//
// Thread rule: that of DriverChannel.

#ifndef HARNESS_DRIVER_DRILL_SAMPLE_READER_H_
#define HARNESS_DRIVER_DRILL_SAMPLE_READER_H_

#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "harness/check/backups/database_state.h"
#include "harness/driver/host/driver_channel.h"

namespace holdfast::driver {

// Returns a request with the deadline of the calls about the sample database.
Request SampleRequest();
Request NativeRequest(uint32_t seed);

check::ObjectWrites WritesOf(const Objects& objects);

// Returns ObjectId::Whole of all objects.
std::set<std::string> WholesOf(const check::DatabaseState& state);

class SampleReader {
 public:
  explicit SampleReader(DriverChannel* channel) : channel_(channel) {}

  // DataLoss: the server refuses to show what it holds.
  absl::StatusOr<check::DatabaseState> Survey();
  // As DrillSite::Contrast.
  absl::StatusOr<std::vector<check::ObjectDifference>> Contrast(const check::ObjectDifference& group);
  // Returns what the surveys have left out, a sentence each.
  const std::set<std::string>& notes() const { return notes_; }

 private:
  DriverChannel* const channel_;
  // by the expected and the seen fingerprint
  std::map<std::pair<std::string, std::string>, std::vector<check::ObjectDifference>> contrasts_;
  std::set<std::string> notes_;
};

}  // namespace holdfast::driver

#endif  // HARNESS_DRIVER_DRILL_SAMPLE_READER_H_
