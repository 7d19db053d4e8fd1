// What a client asks of the rows of one object, and what it is told. One form for all: steps of plans become it,
// systems under test get it and answer it, judges see it, and the log of the in-tree cluster is decoded into it.

#ifndef HARNESS_HISTORY_ROW_OPERATION_H_
#define HARNESS_HISTORY_ROW_OPERATION_H_

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "harness/history/operation.h"

namespace holdfast::history {

// `kind` decides which fields count.
struct RowOperation {
  Kind kind = Kind::kGet;
  std::string key = {};
  std::string value = {};  // kPut, kWrite, kAppend
  int64_t delta = 0;       // kIncrement
  // kScan and kDelete: the end of a range that begins with `key`; the end is not part of the range. Empty: a scan reads
  // the whole object, a delete removes one key.
  std::string to_key = {};
  uint32_t lease = 0;  // kPut: the row disappears when this lease ends; 0: it stays
};
inline bool IsRead(const RowOperation& operation) { return OnlyReads(operation.kind); }

// What has to be true of a row when the operations take effect.
struct Condition {
  std::string key;
  std::optional<std::string> value;  // the value of the row; nullopt: there is no row with this key
};

// Why operations ended otherwise than as kOk, as far as it matters to a judge.
enum class Reason : uint8_t {
  kNone,            // nothing, or what any operation may be told
  kTryAgain,        // refused for now
  kWrongType,       // an increment of what is no number
  kTabletGone,      // the table was dropped
  kSessionClosed,   // the client was fenced
  kStale,           // answered before, and forgotten
  kConditionFalse,  // a condition of the operations did not hold
  kKeysApart,       // a split has put the keys of a batch into different tablets
  kNotOfRows        // what only the catalogue's operations are refused for, or a malformed request
};
// "the table is gone"; empty for kNone.
std::string_view ReasonText(Reason reason);

// What one operation of a successful call returned.
struct OperationResult {
  // kGet, kRead: the value; nullopt: there is no row. kIncrement: the new number as decimal text; nullopt: not
  // reported.
  std::optional<std::string> value = {};
  std::vector<std::pair<std::string, std::string>> rows = {};  // kScan: in the order in which the system returned them
};

struct CallResult {
  // kFail only if no attempt of the call can have taken effect, now or later. Everything else that is not a success is
  // kIndeterminate: a time-out, a lost connection, a leader that resigned after it had accepted the call.
  Outcome outcome = Outcome::kIndeterminate;
  Reason reason = Reason::kNone;  // why it is not kOk
  std::string message = {};       // the system's own words, for reports
  // kOk: the log position or revision at which the call took effect, or that a read saw. Only a hint.
  OpId position = {};
  std::vector<OperationResult> results = {};  // kOk: one for each operation, in their order
  // kFail with kConditionFalse: the row of the first condition, if the system told what it was instead.
  std::optional<OperationResult> refused_by = {};
};

}  // namespace holdfast::history

#endif  // HARNESS_HISTORY_ROW_OPERATION_H_
