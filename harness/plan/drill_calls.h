// The operations of a user's commands at which faults strike, and how a step chooses one on the repository.
//
// A choice is a function of the step and of the kinds that were counted. It depends little on the other kinds, so that
// a plan strikes the same place when it runs again or has become shorter. Pure functions.

#ifndef HARNESS_PLAN_DRILL_CALLS_H_
#define HARNESS_PLAN_DRILL_CALLS_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "faults/disk_fault.h"
#include "harness/plan/backup_procedure.h"
#include "harness/plan/plan.pb.h"

namespace holdfast::plan {

// These operations are not among those of disk faults; see Drill::Call.
inline constexpr char kAnyWriteCall[] = "any-write";
inline constexpr char kRequestCall[] = "request";
inline constexpr char kOpenDataCall[] = "open-data";
inline constexpr char kReadDataCall[] = "read-data";
inline constexpr char kPipeCall[] = "pipe";
inline constexpr char kAppendElsewhereCall[] = "append-elsewhere";

// Returns nullopt if the call names no operation on the repository, and kAny for any write.
std::optional<faults::DiskOperation> OperationOf(const Drill::Call& call);
// Returns whether it is a system call of a command that does not reach the repository.
bool IsSystemCall(const Drill::Call& call);
// Returns whether the counted kind of operations is one of those that `pattern` stands for.
bool Matches(const Drill::Call& pattern, const Drill::Call& counted);
// Returns how many of the counted operations match the pattern.
uint64_t CountOf(const Drill::Call& pattern, const std::vector<Drill::Call>& counted);
// Returns the number of the operation that lies so far between the first and the last of `count`.
uint64_t NthOf(uint64_t count, uint32_t at_permille);

// Returns the kind of the call, as in "pg_dump append #/dump".
std::string KindText(const Drill::Call& call);

// Returns whether the fault of the backup, archiving or expiry strikes at an operation on the repository.
bool StrikesAtCall(const Drill& drill);
// Returns whether the fault stops the command while something else happens.
bool StandsStill(Drill::Fault fault);
// Returns whether such a fault stops the command before this call. Otherwise the call takes effect first.
bool StandsStillBefore(const Drill::Call& call);
// Returns whether a checkpoint comes between the native commands of the step and its action.
bool BeginsWithCheckpoint(const Step& step);
// Returns whether the procedure promises that its backups withstand the fault. Otherwise the harm is only counted.
bool IsPromised(Drill::Fault fault, const BackupProcedure& procedure);

// Returns whether the fault can strike at such a call.
bool CanStrikeAt(Drill::Fault fault, const Drill::Call& call);

// Returns where the fault strikes, or nullopt if it can strike none of the calls. `counted` has the kinds in the order
// in which they came first, each with its count as `nth`. The ends of a command are favoured, and so are the operations
// that make its work visible or durable.
std::optional<Drill::Call> ChooseCall(const Step& step, Drill::Fault fault, std::vector<Drill::Call> counted);

}  // namespace holdfast::plan

#endif  // HARNESS_PLAN_DRILL_CALLS_H_
