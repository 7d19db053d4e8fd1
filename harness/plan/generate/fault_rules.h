// The tables from which the list of faults is made: which fault strikes which operations of a command, and how often.

#ifndef HARNESS_PLAN_GENERATE_FAULT_RULES_H_
#define HARNESS_PLAN_GENERATE_FAULT_RULES_H_

#include <array>
#include <cstdint>

#include "harness/plan/drill_calls.h"
#include "harness/plan/plan.pb.h"

namespace holdfast::plan {

enum Occurrences : uint8_t { kFirst = 1, kMiddle = 2, kLast = 4, kEnds = kFirst | kLast, kAllThree = kEnds | kMiddle };

// A fault, and the operations at which it strikes.
struct FaultRule {
  Drill::Fault fault = Drill::NO_FAULT;
  const char* operation = "";
  Occurrences occurrences = kEnds;
  bool is_once = false;   // It strikes only one kind of these operations.
  bool is_after = false;  // as in Drill::Call
  // Programs often overlook this error, and each kind of file may have its own code for it.
  bool is_often_overlooked = false;
  bool kills_all = false;   // as in Drill::Call
  bool stays_full = false;  // as in Drill::Call
  bool is_brief = false;    // as in Drill::Call
};

// The mistakes that are most common come first. A request that comes first or last has no data behind it, so requests
// are also struck in the middle.
inline constexpr std::array kWriterRules = {
    FaultRule{Drill::KILL, kRequestCall, kMiddle},
    FaultRule{.fault = Drill::LAST_WRITE, .operation = "append", .occurrences = kLast, .is_often_overlooked = true},
    FaultRule{Drill::FULL_DISK, kAnyWriteCall, kFirst},
    FaultRule{Drill::CUT, kRequestCall, kAllThree},
    FaultRule{Drill::KILL, kAnyWriteCall},
    FaultRule{Drill::KILL, kPipeCall, kMiddle},
    FaultRule{Drill::FULL_DISK, kAppendElsewhereCall},
    FaultRule{.fault = Drill::IO_ERROR, .operation = kAnyWriteCall, .is_often_overlooked = true},
    FaultRule{Drill::CRASH, kRequestCall, kMiddle},
    FaultRule{Drill::CRASH, kOpenDataCall, kAllThree},
    FaultRule{Drill::KILL, kOpenDataCall, kMiddle},
    FaultRule{.fault = Drill::IO_ERROR, .operation = "close", .is_often_overlooked = true},
    FaultRule{Drill::IO_ERROR, "sync"},
    FaultRule{Drill::IO_ERROR, "rename"},
    FaultRule{.fault = Drill::KILL, .operation = kAnyWriteCall, .occurrences = kMiddle, .kills_all = true},
    FaultRule{.fault = Drill::FULL_DISK, .operation = kAnyWriteCall, .occurrences = kFirst, .stays_full = true},
    FaultRule{Drill::KILL, "rename", kFirst},
    FaultRule{.fault = Drill::KILL, .operation = "rename", .occurrences = kLast, .is_after = true},
    FaultRule{.fault = Drill::KILL, .operation = "unlink", .is_after = true},
    FaultRule{.fault = Drill::KILL, .operation = "link", .is_after = true},
    FaultRule{.fault = Drill::POWER, .operation = "rename", .is_after = true},
    FaultRule{.fault = Drill::POWER, .operation = "unlink", .occurrences = kLast, .is_after = true},
    FaultRule{Drill::POWER, "sync", kLast},
    FaultRule{.fault = Drill::POWER, .operation = kAnyWriteCall, .occurrences = kLast, .is_once = true},
    FaultRule{Drill::IO_ERROR, "create"},
    FaultRule{Drill::IO_ERROR, "open"},
    FaultRule{Drill::IO_ERROR, "read"},
    FaultRule{Drill::IO_ERROR, "unlink"},
    FaultRule{Drill::IO_ERROR, "link"},
    FaultRule{Drill::IO_ERROR, "truncate"},
    FaultRule{Drill::IO_ERROR, "mkdir"},
    FaultRule{Drill::IO_ERROR, "rmdir"},
    FaultRule{Drill::IO_ERROR, "sync-directory"},
    FaultRule{Drill::PAUSE, kRequestCall, kMiddle, /*is_once=*/true},
    FaultRule{Drill::PAUSE, kOpenDataCall, kMiddle, /*is_once=*/true},
    FaultRule{Drill::PAUSE, kReadDataCall, kMiddle},
    // A script that checks its copy may refuse what a long pause has torn, and accept what a brief one has.
    FaultRule{.fault = Drill::PAUSE, .operation = kReadDataCall, .occurrences = kMiddle, .is_brief = true},
    FaultRule{Drill::PAUSE, kAnyWriteCall, kFirst, /*is_once=*/true},
    FaultRule{Drill::CHANGES, kAnyWriteCall, kMiddle, /*is_once=*/true},
    FaultRule{Drill::CHANGES, kRequestCall, Occurrences(kMiddle | kLast)},
    FaultRule{Drill::CHANGES, kOpenDataCall, kAllThree},
    FaultRule{Drill::TWICE, kAnyWriteCall, kEnds, /*is_once=*/true},
    // A command stands still after the operation, and the first write of a small file is also its last.
    FaultRule{Drill::TWICE, "create", kLast},
    FaultRule{Drill::EXPIRY, kAnyWriteCall, kEnds, /*is_once=*/true},
};
inline constexpr std::array kRestoreRules = {
    FaultRule{.fault = Drill::IO_ERROR,
              .operation = "read",
              .occurrences = Occurrences(kMiddle | kLast),
              .is_often_overlooked = true},
    FaultRule{Drill::CUT, kRequestCall, kAllThree},
    FaultRule{Drill::KILL, kPipeCall, kMiddle},
    FaultRule{Drill::FULL_DISK, kAppendElsewhereCall},
    FaultRule{Drill::IO_ERROR, "open"},
    FaultRule{Drill::KILL, kRequestCall, kMiddle},
    FaultRule{Drill::KILL, kAppendElsewhereCall, kMiddle},
    FaultRule{Drill::EXPIRY, "open", kEnds, /*is_once=*/true},
};

}  // namespace holdfast::plan

#endif  // HARNESS_PLAN_GENERATE_FAULT_RULES_H_
