// The list of faults for a backup procedure: every fault at every place where it can do harm.
//
// The *history* is a short plan without faults. Runs of it count the operations of each step, which give the *places*:
// each kind of operation of each program on each kind of file or connection, at its first and its last occurrence. An
// entry repeats the history up to one step, and adds one fault to that step. A further backup shows what the fault
// has left behind: it follows each fault of a pair, and the first of each sort in the far longer list of a recipe.
// On a stage it follows each kill, and the first of each other fault.
// Other entries bring about situations that have no place, such as a failover.
//
// A place that another step had gets no further entries, but each action still meets each fault at each operation once.
// A further set of choices mostly runs the same code on files of other names. So it meets each fault once in each
// action, once at each operation that has new places, and at each new program. Its other new places get only the errors
// that are often overlooked.
//
// A recipe may compress, copy or remove older backups only once it has several. So with the first set of choices its
// history ends with *late* backups and their restores. These get entries only for new places, unless the backups take
// turns among names. A late backup that has a new place also gets a power loss after it, and its new programs get the
// faults that otherwise strike only once. One more entry makes the third to the twelfth backup under load, or more to
// outlast `keeps`. A history with an expiry has four backups more, which never run under load.
//
// The list depends neither on a seed nor on the order in which operations were counted. Pure functions.

#ifndef HARNESS_PLAN_GENERATE_FAULT_LIST_H_
#define HARNESS_PLAN_GENERATE_FAULT_LIST_H_

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "harness/plan/capabilities.h"
#include "harness/plan/fault_list.pb.h"
#include "harness/plan/plan.pb.h"

namespace holdfast::plan {

// A plan on a stage may have this setting. It names, with commas between them, the kinds of objects that the backup
// loses even without a fault. They are not compared, so that one mistake does not hide all others.
inline constexpr char kLostKindsSetting[] = "lost_kinds";
// On a stage, a struck backup with this salt counts as failed whatever the script says. So a script that hides its
// failures still shows what failed nights do to its older backups.
inline constexpr uint64_t kFailedNightSalt = 0xfa11ed;

// A run of a part of the history gives these counts.
struct CountedHistory {
  // The operations of each step that was carried out without a finding, by its index. `nth` is their count.
  std::map<uint32_t, std::vector<Drill::Call>> calls;
  std::set<Drill::Fault> possible;  // on this machine and with these flags. NO_FAULT stands for forks of the history.
  bool keeps_only_newest = false;   // A pair keeps its backups in a place of its own, and may rotate them there.
  bool takes_turns = false;         // among several names, so that a late backup replaces an older one
  uint32_t failed_nights = 0;       // Not 0: each backup is a night, and one entry lets so many fail in a row.
};

enum class ChoiceSet : uint8_t { kFirst, kFurther };

class FaultList {
 public:
  // Each place is tried at so many `samples` of its occurrences, if that is more than its first and its last one.
  FaultList(const BackupProcedure& procedure, uint32_t samples, ChoiceSet set);

  // Returns the entries with which each set of choices begins. One of them counts.
  std::vector<ListEntry> FirstEntries() const;
  // Returns the entries that follow from the run of one that counts. One of them may count again. `places` has those
  // that have their entries already, and gets the new ones.
  std::vector<ListEntry> EntriesAfter(const ListEntry& counting, const CountedHistory& counted,
                                      std::set<std::string>* places) const;

  // Adds the steps of the entry to a plan that has none.
  void AddSteps(const ListEntry& entry, Plan* plan) const;

 private:
  ListEntry Counting(uint32_t first, uint32_t end) const;
  std::vector<ListEntry> Faults(const CountedHistory& counted, std::set<std::string>* places) const;
  std::vector<ListEntry> Situations(const std::set<Drill::Fault>& possible) const;
  // Returns the entries for mistakes that only several backups in a row, good or failed, bring out.
  std::vector<ListEntry> Series(const CountedHistory& counted) const;

  const BackupProcedure procedure_;
  const uint32_t samples_;
  const ChoiceSet set_;
  std::vector<Step> history_;
  uint32_t first_part_ = 0;  // These steps are counted by themselves, so that faults can begin early.
  uint32_t late_part_ = 0;   // The late backups of a recipe begin here.
};

// Returns sets of choices in which each value of each choice occurs. Those that are pinned have their value in all.
// There is at least one set.
std::vector<std::vector<Setting>> ChoiceSets(const std::vector<ServerSetting>& choices,
                                             const std::vector<Setting>& pinned);

// Returns words such as "step 2: BACKUP KILL at pg_dump request 1, 50 %", which name the entry in its set of choices.
std::string EntryText(const ListEntry& entry);

}  // namespace holdfast::plan

#endif  // HARNESS_PLAN_GENERATE_FAULT_LIST_H_
