// Small parts that the parts of a trial share: requests, and texts for reports.

#ifndef HARNESS_DRIVER_CONFORMANCE_TRIAL_REQUESTS_H_
#define HARNESS_DRIVER_CONFORMANCE_TRIAL_REQUESTS_H_

#include <chrono>
#include <cstdint>
#include <string>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "harness/driver/driver.pb.h"

namespace holdfast::driver {

inline constexpr uint32_t kTrialSessions = 4;
// A wait ends after this time only so that a trial does not hang. A slow machine must not make a driver wrong.
inline constexpr uint32_t kTrialPatienceMs = 60'000;

inline Request WithPatience(Request request) {
  request.set_deadline_ms(kTrialPatienceMs);
  return request;
}

inline int64_t TrialMs() {
  return std::chrono::duration_cast<std::chrono::milliseconds>(std::chrono::steady_clock::now().time_since_epoch())
      .count();
}

inline Op MakeOp(Op::Kind kind, const std::string& key, const std::string& value = "") {
  Op op;
  op.set_op(kind);
  op.set_key(key);
  op.set_value(value);
  return op;
}

inline Op MakeRange(Op::Kind kind, const std::string& key, const std::string& to_key) {
  Op op = MakeOp(kind, key);
  op.set_to_key(to_key);
  return op;
}

inline std::string Quoted(const std::string& text) { return absl::StrCat("\"", text.substr(0, 60), "\""); }

inline std::string RowText(const google::protobuf::RepeatedPtrField<Row>& rows) {
  if (rows.empty()) return "no row";
  return absl::StrJoin(rows, ", ", [](std::string* out, const Row& row) {
    absl::StrAppend(out, Quoted(row.key()), " = ", Quoted(row.value()));
  });
}

}  // namespace holdfast::driver

#endif  // HARNESS_DRIVER_CONFORMANCE_TRIAL_REQUESTS_H_
