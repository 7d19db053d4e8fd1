// This file is long because the situations of the list stand beside the functions that make entries of them.

#include "harness/plan/generate/fault_list.h"

#include <algorithm>
#include <array>
#include <initializer_list>
#include <iterator>
#include <span>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "harness/plan/drill_calls.h"
#include "harness/plan/generate/fault_places.h"
#include "harness/plan/generate/fault_rules.h"
#include "sut/base/prng.h"

namespace holdfast::plan {
namespace {

// With these salts a power loss takes all that was not synced, all of its data but no names, or a part of its data.
constexpr uint64_t kLosesAll = 5;
constexpr uint64_t kLosesData = 7;
constexpr uint64_t kLosesSome = 2;

// Tools that alternate between full and incremental backups have begun their second chain by then.
constexpr uint32_t kBackupsBeforeExpiry = 5;
// With those of the history, these are more than scripts usually keep.
constexpr size_t kBackupsForRotation = 10;
// The history of a recipe outlasts a retention of a month.
constexpr uint32_t kKeptBackupsMax = 31;
constexpr uint32_t kRankOfSeries = 3;
constexpr uint32_t kRankOfLoadedSeries = 5;  // It takes as long as ten other entries.
// With the first two backups, these make a week.
constexpr size_t kOtherWeekdays = 5;
constexpr uint32_t kUnreachedPace = 1'000'000;
constexpr uint32_t kNativeCommands = 24;
constexpr uint32_t kNativeCommandsMeanwhile = 16;
// The operations of a program are divided into at most so many kinds.
constexpr size_t kKindsMax = 6;
constexpr size_t kKindsMaxForOverlookedWrites = 16;
constexpr size_t kKindsMaxInNights = 2;
// Each situation has its first forms among these ranks.
constexpr uint32_t kRankMaxOfFurtherSituations = 2;

Step CalmStep(Drill::Action action, Drill::Target target = Drill::NAME) {
  Step step;
  Drill* const drill = step.mutable_drill();
  drill->set_action(action);
  drill->set_target(target);
  drill->set_is_calm(action == Drill::BACKUP || action == Drill::ARCHIVE || action == Drill::EXPIRE);
  if (action == Drill::BACKUP) drill->set_pace(kUnreachedPace);
  if (action == Drill::RESTORE && target == Drill::NAME) step.set_salt(1);  // It chooses the second backup.
  return step;
}

Step PowerLossAfter(Step step, uint64_t salt) {
  step.set_salt(salt);
  step.mutable_drill()->set_fault(Drill::POWER_AFTER);
  return step;
}

Step LoadedBackup(uint32_t pace, Drill::Listing listing, uint32_t changes = 0) {
  Step step;
  step.set_salt(pace);
  step.mutable_drill()->set_pace(pace);
  step.mutable_drill()->set_listing(listing);
  step.mutable_drill()->set_changes(changes);
  return step;
}

// The server runs all through them. What a tool has noted about its log in the first backup is out of date in the
// second.
std::vector<Step> BackupsAroundCheckpoint() {
  std::vector<Step> steps(2, CalmStep(Drill::BACKUP));
  steps[0].mutable_drill()->set_changes(kNativeCommands);
  steps[1].mutable_drill()->set_changes(1);
  steps[1].set_salt(1);
  return steps;
}

ListEntry EntryOf(uint32_t shared_steps, uint32_t rank, const std::vector<Step>& steps) {
  ListEntry entry;
  entry.set_shared_steps(shared_steps);
  entry.set_rank(rank);
  *entry.mutable_steps() = {steps.begin(), steps.end()};
  return entry;
}

// Returns the occurrences as thousandths, the last one first. No two of them name the same operation.
std::vector<uint32_t> PermillesOf(Occurrences occurrences, uint32_t samples, uint64_t count) {
  std::vector<uint32_t> wanted;
  if ((occurrences & kMiddle) != 0) wanted.push_back(500);
  if ((occurrences & kLast) != 0) wanted.push_back(1000);
  if ((occurrences & kFirst) != 0 && (samples > 1 || wanted.empty())) wanted.push_back(0);
  for (uint32_t i = 1; i + 1 < std::min(samples, 1001U); ++i)
    wanted.push_back(i * 1000 / (std::min(samples, 1001U) - 1));
  std::set<uint64_t> taken;
  std::erase_if(wanted, [&](uint32_t permille) { return !taken.insert(NthOf(count, permille)).second; });
  return wanted;
}

bool Applies(const FaultRule& rule, Drill::Action action, const BackupProcedure& procedure) {
  // The harm of a fault is only measured unless the procedure promises to withstand it, so one place is enough.
  if (rule.fault == Drill::POWER && !procedure.is_durable) return procedure.is_recipe && rule.is_once;
  if (rule.fault == Drill::CHANGES && !procedure.allows_ddl && !rule.is_once) return false;
  if (rule.fault == Drill::EXPIRY && !procedure.expires) return false;
  if (rule.kills_all || rule.stays_full) return action == Drill::BACKUP || action == Drill::ARCHIVE;
  const bool is_only_of_backups = rule.fault == Drill::CRASH || StandsStill(rule.fault);
  return !is_only_of_backups || action == Drill::BACKUP || action == Drill::RESTORE;
}

std::string PlaceText(const Drill::Call& call) {
  return absl::StrCat(call.program(), " ", call.operation(), " ", call.shape());
}

// Returns what tells such a fault from the plain one of the same name.
const char* ExtentText(bool kills_all, bool stays_full, bool is_brief) {
  return kills_all ? " of all" : stays_full ? " to the end" : is_brief ? " for a moment" : "";
}

// Returns those kinds that need entries of this rule, and adds all kinds and their programs to `places`.
std::vector<Drill::Call> NewKinds(std::vector<Drill::Call> kinds, const FaultRule& rule, bool restores,
                                  bool wants_each_file, std::set<std::string>* places) {
  if (rule.is_once) return {};
  const std::string fault =
      absl::StrCat(restores ? "restore " : "", Drill::Fault_Name(rule.fault),
                   ExtentText(rule.kills_all, rule.stays_full, rule.is_brief), rule.is_after ? " after " : " at ");
  std::set<std::string> programs;
  std::erase_if(kinds, [&](const Drill::Call& kind) {
    const std::string program = absl::StrCat(fault, kind.program(), " ", kind.operation());
    programs.insert(program);
    const bool is_new = places->insert(fault + PlaceText(kind)).second;
    return !is_new || (!wants_each_file && places->contains(program));
  });
  places->merge(programs);
  return kinds;
}

// Returns the main kind of each program that is new to this rule in this action, and adds these programs to `places`.
std::vector<Drill::Call> KindsOfNewPrograms(const std::vector<Drill::Call>& kinds, const FaultRule& rule,
                                            Drill::Action action, const std::vector<Drill::Call>& calls,
                                            std::set<std::string>* places) {
  std::map<std::string, std::vector<Drill::Call>> kinds_of_program;
  for (const Drill::Call& kind : kinds) kinds_of_program[kind.program()].push_back(kind);
  std::vector<Drill::Call> chosen;
  for (const auto& [program, own] : kinds_of_program) {
    const std::string place = absl::StrCat(Drill::Action_Name(action), " ", Drill::Fault_Name(rule.fault), " once at ",
                                           program, " ", rule.operation);
    if (places->insert(place).second) chosen.push_back(MainKindOf(own, calls));
  }
  return chosen;
}

// A backup may expire between any two programs that read it, so each of them stands still once. It may also
// expire before the first one, when the script has only seen that it exists.
std::vector<Drill::Call> MainKinds(const FaultRule& rule, const Drill& drill, const std::vector<Drill::Call>& kinds,
                                   const std::vector<Drill::Call>& calls) {
  const Drill::Call main = MainKindOf(kinds, calls);
  std::vector<Drill::Call> chosen = {main};
  if (rule.fault != Drill::EXPIRY || drill.action() != Drill::RESTORE || drill.target() != Drill::NAME) return chosen;
  std::ranges::copy_if(KindsOf(rule.operation, calls, 1), std::back_inserter(chosen),
                       [&main](const Drill::Call& kind) { return PlaceText(kind) != PlaceText(main); });
  Drill::Call& first = chosen.emplace_back(main);
  first.set_program("*");
  first.set_shape("*");
  first.set_nth(1);
  first.set_is_after(false);
  return chosen;
}

Step StruckStep(Step step, const FaultRule& rule, const Drill::Call& kind, uint32_t permille) {
  Drill* const drill = step.mutable_drill();
  const bool restores = drill->action() == Drill::RESTORE;
  restores ? drill->set_restore_fault(rule.fault) : drill->set_fault(rule.fault);
  drill->set_at_permille(permille);
  *drill->mutable_call() = kind;
  drill->mutable_call()->set_nth(NthOf(kind.nth(), permille));
  if (rule.fault == Drill::KILL || rule.fault == Drill::POWER) drill->mutable_call()->set_is_after(rule.is_after);
  drill->mutable_call()->set_kills_all(rule.kills_all);
  drill->mutable_call()->set_stays_full(rule.stays_full);
  drill->mutable_call()->set_is_brief(rule.is_brief);
  if (rule.fault == Drill::POWER) step.set_salt(rule.is_after ? kLosesData : kLosesAll);
  if (restores && rule.fault == Drill::EXPIRY) step.set_salt(0);  // It chooses the backup that expires.
  if (rule.fault != Drill::CHANGES) return step;
  // The commands before the backup make objects that those during it can change.
  drill->set_changes(kNativeCommands);
  step.set_salt(sut::Mix({sut::MixString(PlaceText(kind)), permille}));
  for (uint32_t i = 0; i < kNativeCommandsMeanwhile; ++i) {
    drill->add_commands(static_cast<uint32_t>(sut::Mix({step.salt(), kNativeCommands + i})));
  }
  return step;
}

// A script may do something else on each day of the week, and the next night would hide that. `nights` outlast its
// retention, and are 0 without a stage.
std::vector<Step> Rotation(size_t nights) {
  std::vector<Step> steps;
  for (size_t made = 0; made < std::max(kBackupsForRotation, nights); ++made) {
    steps.push_back(CalmStep(Drill::BACKUP));
    if (nights > 0 && made < kOtherWeekdays) steps.push_back(CalmStep(Drill::RESTORE));
  }
  return steps;
}

uint32_t BackupsToOutlast(const BackupProcedure& procedure) {
  return std::clamp<uint32_t>(procedure.keeps, kBackupsForRotation, kKeptBackupsMax);
}

// They go on from so many backups. Each one that is left in the end may need other code for its restore.
std::vector<Step> LateSteps(const BackupProcedure& procedure, uint32_t backups) {
  std::vector<Step> steps;
  for (; backups < BackupsToOutlast(procedure) + 2; ++backups) {
    steps.push_back(CalmStep(Drill::BACKUP));
    if (procedure.restores_latest) steps.push_back(CalmStep(Drill::RESTORE, Drill::LATEST));
  }
  if (procedure.expires) {
    backups = kBackupsForRotation;
    steps.emplace_back(CalmStep(Drill::EXPIRE)).mutable_drill()->set_keep(backups);
  }
  if (procedure.keeps > 0) backups = std::min(backups, procedure.keeps);
  for (uint32_t i = 0; procedure.restores_names && i < backups; ++i)
    steps.emplace_back(CalmStep(Drill::RESTORE)).set_salt(i);
  return steps;
}

// Returns the operations of the programs that upload to S3, or else of those that read from the database.
std::vector<Drill::Call> ClientKinds(const std::vector<Drill::Call>& calls, bool of_s3) {
  static constexpr std::array kUploaders = {"aws", "s3cmd", "rclone", "mc"};
  std::vector<Drill::Call> kinds = KindsOf(kRequestCall, calls, kKindsMax);
  std::ranges::move(KindsOf(kOpenDataCall, calls, kKindsMax), std::back_inserter(kinds));
  std::erase_if(kinds,
                [&](const Drill::Call& kind) { return std::ranges::contains(kUploaders, kind.program()) != of_s3; });
  return kinds;
}

// Returns the operations of the step that takes a finished dump to where it is kept: an upload, a copy (the stand-in
// for scp uses cp), or a program that packs it. One that reads the dump from a pipe is no step of its own.
std::vector<Drill::Call> StoringKinds(const std::vector<Drill::Call>& calls) {
  if (std::vector<Drill::Call> uploads = ClientKinds(calls, /*of_s3=*/true); !uploads.empty()) return uploads;
  const auto writes_of = [&calls](const std::set<std::string>& programs) {
    std::vector<Drill::Call> kinds = KindsOf(kAnyWriteCall, calls, kKindsMax);
    std::erase_if(kinds, [&programs](const Drill::Call& kind) { return !programs.contains(kind.program()); });
    return kinds;
  };
  const std::vector<Drill::Call> pipes = KindsOf(kPipeCall, calls, kKindsMax);
  const bool is_piped = std::ranges::any_of(ClientKinds(calls, /*of_s3=*/false), [&pipes](const Drill::Call& reader) {
    return std::ranges::contains(pipes, reader.program(), &Drill::Call::program);
  });
  if (std::vector<Drill::Call> copies = writes_of({"cp", "rsync"}); is_piped || !copies.empty()) return copies;
  return writes_of({"mv", "cat", "tar", "zip", "gzip", "pigz", "bzip2", "xz", "zstd", "gpg", "openssl"});
}

// Each night, the busiest of these programs is killed as it begins. One that opens the database's files has made no
// file of its own by then, so it is killed amid its writes: what it leaves may count as a backup in a rotation.
std::vector<Step> FailedNights(const std::vector<Drill::Call>& kinds, const std::vector<Drill::Call>& calls,
                               uint32_t nights) {
  const Drill::Call& busiest = *std::ranges::max_element(kinds, {}, &Drill::Call::nth);
  const std::vector<Drill::Call> writes = KindsOf(kAnyWriteCall, calls, 1);
  const auto own = std::ranges::find(writes, busiest.program(), &Drill::Call::program);
  const bool is_amid = busiest.operation() == kOpenDataCall && own != writes.end();
  std::vector<Step> steps(
      nights, StruckStep(CalmStep(Drill::BACKUP), {Drill::KILL}, is_amid ? *own : busiest, is_amid ? 500 : 0));
  for (Step& step : steps) step.set_salt(kFailedNightSalt);
  return steps;
}

// A script often runs one program for each database. The kills tell whether it notices the failure of each run, and
// the last writes whether the program does.
size_t KindsMaxOf(const FaultRule& rule, bool may_be_fine, bool has_nights) {
  if (has_nights && rule.fault != Drill::KILL && rule.fault != Drill::LAST_WRITE) return kKindsMaxInNights;
  return rule.is_often_overlooked && may_be_fine ? kKindsMaxForOverlookedWrites : kKindsMax;
}

}  // namespace

FaultList::FaultList(const BackupProcedure& procedure, uint32_t samples, ChoiceSet set)
    : procedure_(procedure), samples_(samples), set_(set) {
  history_.assign(2, CalmStep(Drill::BACKUP));
  if (procedure.archives) history_.push_back(CalmStep(Drill::ARCHIVE));
  first_part_ = static_cast<uint32_t>(history_.size());
  // A replay ends silently at a file that it can't read only if the backup does not need that file.
  if (procedure.archives) history_.insert(history_.end(), 3, CalmStep(Drill::ARCHIVE));
  // The first backup of a recipe may be of another type than the second.
  if (procedure.restores_names && procedure.is_recipe) history_.emplace_back(CalmStep(Drill::RESTORE)).set_salt(0);
  if (procedure.restores_names) history_.push_back(CalmStep(Drill::RESTORE));
  // The replay comes last: of two steps, the later one gets the places that both have.
  if (procedure.restores_latest) history_.push_back(CalmStep(Drill::RESTORE, Drill::LATEST));
  const uint32_t backups =
      procedure.expires ? kBackupsBeforeExpiry : std::min(procedure.keeps + 1, kBackupsBeforeExpiry);
  for (uint32_t made = 2; made < backups; ++made) history_.push_back(CalmStep(Drill::BACKUP));
  if (procedure.expires) history_.push_back(CalmStep(Drill::EXPIRE));
  late_part_ = static_cast<uint32_t>(history_.size());
  if (!procedure.is_recipe || set != ChoiceSet::kFirst) return;
  std::ranges::move(LateSteps(procedure, procedure.expires ? 1 : std::max(backups, 2U)), std::back_inserter(history_));
}

ListEntry FaultList::Counting(uint32_t first, uint32_t end) const {
  ListEntry entry =
      EntryOf(first, first < late_part_ ? 0 : kRankOfSeries, {history_.begin() + first, history_.begin() + end});
  entry.set_counts(true);
  return entry;
}

std::vector<ListEntry> FaultList::FirstEntries() const {
  return {
      Counting(0, first_part_), EntryOf(0, 0, {LoadedBackup(1, Drill::ASCENDING)}),
      EntryOf(1, 1, {LoadedBackup(4, Drill::DESCENDING, kNativeCommands)}), EntryOf(1, 2, BackupsAroundCheckpoint()),
      EntryOf(
          1, 3,
          {LoadedBackup(64, Drill::AS_STORED, kNativeCommands), LoadedBackup(256, Drill::ASCENDING, kNativeCommands)})};
}

std::vector<ListEntry> FaultList::Faults(const CountedHistory& counted, std::set<std::string>* places) const {
  // The archiver also works during backups, and the first backup has no older one to spoil. So the later steps go
  // first.
  std::vector<ListEntry> entries;
  std::set<std::pair<Drill::Action, Drill::Target>> met;
  std::set<std::pair<Drill::Action, Drill::Fault>> struck;
  for (auto step = counted.calls.rbegin(); step != counted.calls.rend(); ++step) {
    const auto& [index, calls] = *step;
    const Drill& drill = history_[index].drill();
    const bool restores = drill.action() == Drill::RESTORE;
    const bool is_counted_before = index >= first_part_ && !restores && drill.action() != Drill::EXPIRE;
    if (is_counted_before && drill.action() == Drill::ARCHIVE) continue;
    const bool is_first_set = set_ == ChoiceSet::kFirst;
    const bool is_late = index >= late_part_;
    const bool is_last_of_action = met.emplace(drill.action(), drill.target()).second;
    const bool needs_each_fault = is_last_of_action && !is_late && (is_first_set || !is_counted_before);
    // The same operations do more harm where they replace a backup.
    const bool replaces = is_late && is_last_of_action && counted.takes_turns && drill.action() == Drill::BACKUP;
    const bool is_repeated = is_first_set && !restores && (is_counted_before || is_late);
    const size_t places_before_step = places->size();
    std::set<Drill::Fault> faults_of_step;
    for (const FaultRule& rule : restores ? std::span<const FaultRule>(kRestoreRules) : kWriterRules) {
      if (!counted.possible.contains(rule.fault) || !Applies(rule, drill.action(), procedure_)) continue;
      const bool has_nights = counted.failed_nights > 0;
      // A stage can't tell whether an operator would restore what a killed script has left under its final name.
      if (has_nights && rule.kills_all) continue;
      const std::vector<Drill::Call> all =
          KindsOf(rule.operation, calls, KindsMaxOf(rule, is_first_set && !restores, has_nights && !restores));
      if (all.empty()) continue;
      // The files of another night may differ only in the name of the day.
      const bool wants_each_file = !has_nights && (is_first_set || rule.is_often_overlooked);
      const size_t known_places = places->size();
      std::vector<Drill::Call> kinds = NewKinds(all, rule, restores, wants_each_file, places);
      // The archiver is no command. Its places are only noted, so that a backup is not struck there either.
      if ((rule.kills_all || rule.stays_full) && drill.action() == Drill::ARCHIVE) continue;
      if (replaces) kinds = rule.is_once ? MainKinds(rule, drill, all, calls) : all;
      const bool is_due = faults_of_step.insert(rule.fault).second || rule.is_often_overlooked ||
                          (is_first_set ? !is_counted_before : places->size() > known_places);
      if (kinds.empty() && needs_each_fault && is_due) kinds = MainKinds(rule, drill, all, calls);
      if (is_first_set && rule.is_once) {
        for (const Drill::Call& kind : KindsOfNewPrograms(all, rule, drill.action(), calls, places)) {
          if (is_repeated && !std::ranges::contains(kinds, PlaceText(kind), PlaceText)) kinds.push_back(kind);
        }
      }
      // Each fault strikes each action once before any strikes again, so that a short run fills the whole verdict.
      uint32_t rank = !kinds.empty() && struck.emplace(drill.action(), rule.fault).second ? 0 : 1;
      bool goes_on = !restores && drill.action() != Drill::ARCHIVE && IsPromised(rule.fault, procedure_);
      // To a script, all failures of one program look alike, and each program is killed somewhere.
      goes_on &= !has_nights || rank == 0 || rule.fault == Drill::KILL;
      for (const Drill::Call& kind : kinds) {
        std::vector<uint32_t> permilles = PermillesOf(rule.occurrences, samples_, kind.nth());
        if (!is_first_set && samples_ <= 2) permilles.resize(1);
        for (const uint32_t permille : permilles) {
          entries.push_back(EntryOf(index, ++rank, {StruckStep(history_[index], rule, kind, permille)}));
          if (goes_on) *entries.back().add_steps() = CalmStep(Drill::BACKUP);
          goes_on &= !procedure_.is_recipe && (!has_nights || rule.fault == Drill::KILL);
        }
      }
    }
    const bool does_other_work = is_repeated && (replaces || places->size() > places_before_step);
    if (!does_other_work || !procedure_.is_durable || !counted.possible.contains(Drill::POWER_AFTER)) continue;
    for (const uint64_t salt : {kLosesAll, kLosesData})
      entries.push_back(EntryOf(index, kRankOfSeries, {PowerLossAfter(history_[index], salt)}));
  }
  return entries;
}

std::vector<ListEntry> FaultList::EntriesAfter(const ListEntry& counting, const CountedHistory& counted,
                                               std::set<std::string>* places) const {
  std::vector<ListEntry> entries = Faults(counted, places);
  const uint32_t end = counting.shared_steps() + counting.steps_size();
  if (end == history_.size() || !counted.calls.contains(end - 1)) return entries;
  if (end == late_part_) {
    entries.push_back(Counting(late_part_, static_cast<uint32_t>(history_.size())));
    return entries;
  }
  std::ranges::copy_if(Situations(counted.possible), std::back_inserter(entries), [this](const ListEntry& entry) {
    return set_ == ChoiceSet::kFirst || entry.rank() <= kRankMaxOfFurtherSituations;
  });
  if (set_ == ChoiceSet::kFirst) std::ranges::move(Series(counted), std::back_inserter(entries));
  entries.push_back(Counting(first_part_, late_part_));
  return entries;
}

std::vector<ListEntry> FaultList::Series(const CountedHistory& counted) const {
  std::vector<ListEntry> entries;
  const std::vector<Drill::Call>& calls = counted.calls.at(1);
  const uint32_t rank = counted.failed_nights > 0 ? 1 : counted.keeps_only_newest ? 2 : kRankOfSeries;
  // Good nights come before failed ones, which can't be judged if the script rests on some days.
  if (counted.keeps_only_newest) entries.push_back(EntryOf(first_part_, rank, Rotation(counted.failed_nights)));
  if ((counted.keeps_only_newest || procedure_.keeps > 0) && counted.possible.contains(Drill::KILL)) {
    const uint32_t failed = counted.failed_nights > 0 ? counted.failed_nights : BackupsToOutlast(procedure_);
    for (const std::vector<Drill::Call>& kinds : {ClientKinds(calls, /*of_s3=*/false), StoringKinds(calls)}) {
      if (!kinds.empty()) entries.push_back(EntryOf(first_part_, rank, FailedNights(kinds, calls, failed)));
    }
  }
  // A later backup may read the database in another way, also with the same program.
  if (procedure_.is_recipe) {
    const std::vector<Step> steps(BackupsToOutlast(procedure_), LoadedBackup(1, Drill::ASCENDING));
    entries.push_back(EntryOf(first_part_, kRankOfLoadedSeries, steps));
  }
  // An expiry may count what a failed backup has left.
  const std::vector<Drill::Call> writes = KindsOf(kAnyWriteCall, calls, kKindsMax);
  for (const Drill::Fault fault : {Drill::KILL, Drill::FULL_DISK}) {
    if (!procedure_.expires || writes.empty() || !counted.possible.contains(fault)) continue;
    const Step failure = StruckStep(history_[1], {fault}, MainKindOf(writes, calls), 500);
    entries.push_back(EntryOf(1, 2, {failure, CalmStep(Drill::EXPIRE)}));
  }
  // A saved state is synced, so each backup of the history needs a power loss of its own.
  if (procedure_.is_durable && counted.possible.contains(Drill::POWER_AFTER)) {
    entries.push_back(EntryOf(first_part_, 3, std::vector(kOtherWeekdays, PowerLossAfter(history_[1], kLosesAll))));
  }
  return entries;
}

std::vector<ListEntry> FaultList::Situations(const std::set<Drill::Fault>& possible) const {
  std::vector<ListEntry> entries;
  uint32_t rank = 0;
  const auto add = [&](const std::vector<Step>& steps) { entries.push_back(EntryOf(first_part_, ++rank, steps)); };
  const Step backup = CalmStep(Drill::BACKUP);
  const Step archive = CalmStep(Drill::ARCHIVE);
  const Step mark = CalmStep(Drill::MARK_TIME);
  const Step expire = CalmStep(Drill::EXPIRE);

  for (const Drill::Action action : {Drill::BACKUP, Drill::ARCHIVE, Drill::EXPIRE}) {
    const bool has_action =
        action == Drill::BACKUP || (action == Drill::ARCHIVE ? procedure_.archives : procedure_.expires);
    rank = 0;
    for (const uint64_t salt : {kLosesAll, kLosesData, kLosesSome}) {
      if (!has_action || !possible.contains(Drill::POWER_AFTER) || (!procedure_.is_durable && rank > 0)) break;
      const Step step = PowerLossAfter(CalmStep(action), salt);
      const uint32_t last = late_part_ - 1;
      entries.push_back(EntryOf(action == Drill::BACKUP    ? 1
                                : action == Drill::ARCHIVE ? first_part_
                                                           : last,
                                ++rank, {step}));
      // The first backup may be of another type than the second, and makes the folders of the repository.
      if (action == Drill::BACKUP && procedure_.is_durable) entries.push_back(EntryOf(0, rank + 1, {step}));
    }
  }
  rank = 0;
  for (const uint32_t permille : {500, 1000, 0}) {
    if (!possible.contains(Drill::SERVER_DISK_FULL)) break;
    Step step = CalmStep(Drill::RESTORE, procedure_.restores_names ? Drill::NAME : Drill::LATEST);
    step.mutable_drill()->set_restore_fault(Drill::SERVER_DISK_FULL);
    step.mutable_drill()->set_at_permille(permille);
    add({step});
  }
  rank = 0;
  for (const uint32_t permille : {0, 1000, 500}) {
    if (!procedure_.restores_durably || !possible.contains(Drill::POWER_AFTER) ||
        (permille > 0 && !procedure_.restores_over_old))
      break;
    Step step = CalmStep(Drill::RESTORE, procedure_.restores_names ? Drill::NAME : Drill::LATEST);
    step.set_salt(kLosesData);
    step.mutable_drill()->set_restore_fault(Drill::POWER_AFTER);
    step.mutable_drill()->set_at_permille(permille);
    add({step});
  }
  rank = 0;
  if (procedure_.restores_times) add({mark, backup, mark, CalmStep(Drill::RESTORE, Drill::TIME)});
  if (procedure_.expires) {
    Step keep_two = expire;
    keep_two.mutable_drill()->set_keep(2);
    add({backup, keep_two, backup, expire, backup});
  }
  if (!procedure_.has_timelines || !possible.contains(Drill::NO_FAULT)) return entries;
  for (const Drill::Action fork : {Drill::FAIL_OVER, Drill::RETURN_TO_FILES}) {
    rank = 0;
    // The branch that is given up has a backup, or a short or a long part of the archive.
    for (const size_t archivings : {0, 1, 8}) {
      if (archivings > 0 && !procedure_.archives) break;
      std::vector<Step> steps(archivings, archive);
      steps.insert(steps.begin(), CalmStep(Drill::KEEP_FILES));
      if (archivings == 0) steps.push_back(backup);
      steps.insert(steps.end(), {CalmStep(fork), backup});
      add(steps);
    }
  }
  const Step keep = CalmStep(Drill::KEEP_FILES);
  const Step back = CalmStep(Drill::RETURN_TO_FILES);
  add({keep, CalmStep(Drill::FAIL_OVER), backup, back, backup});
  if (!procedure_.archives) return entries;
  rank = 0;
  if (procedure_.restores_names) add({keep, CalmStep(Drill::RESTORE_AND_GO_ON), backup, back, backup});
  if (procedure_.restores_names) add({CalmStep(Drill::RESTORE_AND_GO_ON), backup});
  if (procedure_.restores_latest) add({CalmStep(Drill::RESTORE_AND_GO_ON, Drill::LATEST), backup});
  if (procedure_.restores_times) add({mark, CalmStep(Drill::RESTORE_AND_GO_ON, Drill::TIME), mark, backup});
  return entries;
}

void FaultList::AddSteps(const ListEntry& entry, Plan* plan) const {
  plan->mutable_steps()->Add(history_.begin(), history_.begin() + entry.shared_steps());
  plan->mutable_steps()->MergeFrom(entry.steps());
}

std::vector<std::vector<Setting>> ChoiceSets(const std::vector<ServerSetting>& choices,
                                             const std::vector<Setting>& pinned) {
  size_t count = 1;
  for (const ServerSetting& choice : choices) {
    if (!std::ranges::contains(pinned, choice.name, &Setting::name)) count = std::max(count, choice.values.size());
  }
  std::vector<std::vector<Setting>> sets(count, pinned);
  for (size_t i = 0; i < count; ++i) {
    for (const ServerSetting& choice : choices) {
      if (std::ranges::contains(pinned, choice.name, &Setting::name)) continue;
      sets[i].emplace_back().set_name(choice.name);
      sets[i].back().set_value(choice.values[i % choice.values.size()]);
    }
  }
  return sets;
}

std::string EntryText(const ListEntry& entry) {
  std::vector<std::string> steps;
  for (const Step& step : entry.steps()) {
    const Drill& drill = step.drill();
    const Drill::Fault fault = drill.fault() != Drill::NO_FAULT ? drill.fault() : drill.restore_fault();
    std::string& text = steps.emplace_back(Drill::Action_Name(drill.action()));
    const bool restores = drill.action() == Drill::RESTORE || drill.action() == Drill::RESTORE_AND_GO_ON;
    if (restores) absl::StrAppend(&text, " ", Drill::Target_Name(drill.target()));
    if (drill.action() == Drill::BACKUP && !drill.is_calm()) absl::StrAppend(&text, " at pace ", drill.pace());
    if (fault == Drill::NO_FAULT) continue;
    absl::StrAppend(&text, " ", Drill::Fault_Name(fault),
                    ExtentText(drill.call().kills_all(), drill.call().stays_full(), drill.call().is_brief()));
    const char* const side = drill.call().is_after()           ? " after "
                             : StandsStillBefore(drill.call()) ? " before "
                                                               : " at ";
    if (drill.has_call()) absl::StrAppend(&text, side, PlaceText(drill.call()));
    if (drill.fault() == Drill::POWER_AFTER) {
      absl::StrAppend(&text, " with salt ", step.salt());
    } else {
      const uint32_t at = drill.at_permille();
      absl::StrAppend(&text, ", ", at == 0 ? "first" : at == 1000 ? "last" : absl::StrCat(at / 10.0, " %"));
    }
  }
  return absl::StrCat("step ", entry.shared_steps() + 1, ": ", absl::StrJoin(steps, "; "));
}

}  // namespace holdfast::plan
