#include "harness/run/drill/drill_tally.h"

#include <algorithm>
#include <array>
#include <map>
#include <string>

#include "harness/plan/drill_calls.h"

namespace holdfast::run {
namespace {

using plan::Drill;
using DrillRows = google::protobuf::RepeatedPtrField<DrillTally::Row>;

// A remark that names temporary files is another one in each plan.
constexpr size_t kRemarkBytesCompared = 40;
constexpr std::ptrdiff_t kRemarksAlikeMax = 6;

// A situation may need one of these.
enum class Need : uint8_t { kNothing, kLatest, kTimes, kArchive, kExpire, kForks, kArchiveAndForks, kDurableRestore };

struct SituationRow {
  const char* name;
  Drill::Fault fault;
  Need need = Need::kNothing;
  const char* why_not = "no such fault has struck";
};
constexpr const char* kNoPlanGotThere = "no plan got so far";
constexpr std::array kSituationRows = {
    SituationRow{"under load", Drill::NO_FAULT, Need::kNothing,
                 "no backup was restored during which a transaction committed"},
    SituationRow{"an older backup", Drill::NO_FAULT, Need::kNothing, "only the newest backup was restored"},
    SituationRow{"database crashed", Drill::CRASH},
    SituationRow{"connection broken", Drill::CUT},
    SituationRow{"backup tool killed", Drill::KILL},
    SituationRow{"disk full", Drill::FULL_DISK},
    SituationRow{"disk full at a file's end", Drill::LAST_WRITE},
    SituationRow{"restore: connection broken", Drill::CUT},
    SituationRow{"restore: disk full", Drill::FULL_DISK},
    SituationRow{"power lost afterwards", Drill::POWER_AFTER},
    SituationRow{"point in time", Drill::NO_FAULT, Need::kTimes, kNoPlanGotThere},
    SituationRow{"after expiry", Drill::NO_FAULT, Need::kExpire,
                 "no expiry has succeeded on more backups than it keeps"},
    SituationRow{"after a failover", Drill::NO_FAULT, Need::kForks, kNoPlanGotThere},
    SituationRow{"latest state", Drill::NO_FAULT, Need::kLatest, kNoPlanGotThere},
    SituationRow{"work goes on after a restore", Drill::NO_FAULT, Need::kArchiveAndForks, kNoPlanGotThere},
    SituationRow{"server returns to older files", Drill::NO_FAULT, Need::kForks, kNoPlanGotThere},
    SituationRow{"a write or sync fails", Drill::IO_ERROR},
    SituationRow{"backup paused", Drill::PAUSE},
    SituationRow{"two backups at once", Drill::TWICE},
    SituationRow{"expiry during a backup", Drill::EXPIRY, Need::kExpire},
    SituationRow{"power lost meanwhile", Drill::POWER},
    SituationRow{"archiving disturbed", Drill::IO_ERROR, Need::kArchive},
    SituationRow{"expiry disturbed", Drill::IO_ERROR, Need::kExpire},
    SituationRow{"restore: killed", Drill::KILL},
    SituationRow{"restore: a file can't be read", Drill::IO_ERROR},
    SituationRow{"restore: server's disk full", Drill::SERVER_DISK_FULL},
    SituationRow{"expiry during a restore", Drill::EXPIRY, Need::kExpire},
    SituationRow{"restore: power lost afterwards", Drill::POWER_AFTER, Need::kDurableRestore},
    SituationRow{"native commands during a backup", Drill::CHANGES},
};
static_assert(kSituationRows.size() == static_cast<size_t>(Situation::kChanges) + 1);

// Returns why the situation can't come about; empty if it can.
std::string WhyImpossible(const SituationRow& row, const DrillSite& site) {
  const plan::BackupProcedure procedure = site.Procedure();
  const bool needs_forks = row.need == Need::kForks || row.need == Need::kArchiveAndForks;
  const bool needs_archive = row.need == Need::kArchive || row.need == Need::kArchiveAndForks;
  if (row.need != Need::kNothing && !procedure.is_recipe) return "it needs a recipe";
  if (row.need == Need::kLatest && !procedure.restores_latest) return "the recipe has no such target";
  if (row.need == Need::kTimes && !procedure.restores_times) return "the recipe has no such target";
  if (row.need == Need::kExpire && !procedure.expires) return "the recipe has no expire";
  if (row.need == Need::kDurableRestore && !procedure.restores_durably) return "the recipe has no durable_restore";
  if (needs_archive && !procedure.archives) return "the recipe has no archive";
  if (needs_forks && !procedure.has_timelines) return "the driver can't fork the history";
  if (row.fault == Drill::POWER && !procedure.is_recipe && !procedure.is_durable) return "only with --durable";
  return row.fault != Drill::NO_FAULT || needs_forks ? site.WhyNot(row.fault) : "";
}

DrillTally::Row* NamedRow(const std::string& name, DrillRows* rows) {
  const auto found = std::ranges::find(*rows, name, &DrillTally::Row::name);
  if (found != rows->end()) return &*found;
  DrillTally::Row* const row = rows->Add();
  row->set_name(name);
  return row;
}

void AddDrillRows(const DrillRows& rows, DrillRows* total) {
  for (const DrillTally::Row& row : rows) {
    DrillTally::Row* const sum = NamedRow(row.name(), total);
    sum->set_held(sum->held() + row.held());
    sum->set_failed(sum->failed() + row.failed());
    sum->set_reported(sum->reported() + row.reported());
    sum->set_struck(sum->struck() + row.struck());
    sum->set_why_not(row.why_not());
    sum->set_is_unpromised(row.is_unpromised());
  }
}

void AddDrillTimes(const DrillTally::Times& times, DrillTally::Times* total) {
  total->set_runs(total->runs() + times.runs());
  total->set_total_ms(total->total_ms() + times.total_ms());
  total->set_longest_ms(std::max(total->longest_ms(), times.longest_ms()));
}

}  // namespace

Situation SituationOfFault(const Drill& drill) {
  const Drill::Fault fault = drill.fault();
  if (drill.action() != Drill::BACKUP && fault != Drill::POWER && fault != Drill::POWER_AFTER) {
    return drill.action() == Drill::EXPIRE ? Situation::kBrokenExpiry : Situation::kArchiver;
  }
  return static_cast<Situation>(std::ranges::find(kSituationRows, fault, &SituationRow::fault) -
                                kSituationRows.begin());
}

Situation SituationOfRestore(Drill::Fault fault) {
  if (fault == Drill::KILL) return Situation::kRestoreKill;
  if (fault == Drill::IO_ERROR) return Situation::kRestoreUnreadable;
  if (fault == Drill::SERVER_DISK_FULL) return Situation::kRestoreServerFull;
  if (fault == Drill::EXPIRY) return Situation::kRestoreExpiry;
  if (fault == Drill::POWER_AFTER) return Situation::kRestorePower;
  return fault == Drill::CUT ? Situation::kRestoreCut : Situation::kRestoreFullDisk;
}

DrillTally EmptyDrillTally(const DrillSite& site) {
  DrillTally tally;
  for (const check::ObjectKind& kind : site.Kinds()) {
    DrillTally::Row* const row = NamedRow(kind.plural, tally.mutable_objects());
    if (row->why_not().empty())
      row->set_why_not(kind.why_not.empty() ? "no restore that had any was compared" : kind.why_not);
  }
  for (const SituationRow& situation : kSituationRows) {
    const std::string why_not = WhyImpossible(situation, site);
    DrillTally::Row* const row = NamedRow(situation.name, tally.mutable_situations());
    row->set_why_not(why_not.empty() ? situation.why_not : why_not);
    row->set_is_unpromised(situation.need == Need::kNothing && !plan::IsPromised(situation.fault, site.Procedure()));
  }
  return tally;
}

DrillTally::Row* RowOf(Situation situation, DrillTally* tally) {
  return tally->mutable_situations(static_cast<int>(situation));
}

void CountObjects(const check::DrillJudge::Comparison& comparison, const std::vector<check::ObjectKind>& kinds,
                  DrillTally* tally) {
  std::map<std::string, bool> has_failed;  // by row
  for (const check::ObjectKind& kind : kinds) {
    const bool is_wrong = comparison.wrong.contains(kind.name);
    if (is_wrong || comparison.compared.contains(kind.name)) has_failed[kind.plural] |= is_wrong;
  }
  for (const auto& [name, failed] : has_failed) {
    DrillTally::Row* const row = NamedRow(name, tally->mutable_objects());
    failed ? row->set_failed(row->failed() + 1) : row->set_held(row->held() + 1);
  }
}

void CountTime(uint64_t ms, DrillTally::Times* times) {
  DrillTally::Times one;
  one.set_runs(1);
  one.set_total_ms(ms);
  one.set_longest_ms(ms);
  AddDrillTimes(one, times);
}

void AddDrillTally(const DrillTally& tally, DrillTally* total) {
  AddDrillRows(tally.objects(), total->mutable_objects());
  AddDrillRows(tally.situations(), total->mutable_situations());
  total->set_restores_saved(total->restores_saved() + tally.restores_saved());
  AddDrillTimes(tally.saves(), total->mutable_saves());
  AddDrillTimes(tally.restores(), total->mutable_restores());
  for (const auto& [remark, times] : std::map<std::string, uint64_t>(tally.remarks().begin(), tally.remarks().end())) {
    const std::string beginning = remark.substr(0, kRemarkBytesCompared);
    const auto is_alike = [&beginning](const auto& other) { return other.first.starts_with(beginning); };
    const bool has_room = std::count_if(total->remarks().begin(), total->remarks().end(), is_alike) < kRemarksAlikeMax;
    const bool is_kept = has_room || total->remarks().contains(remark);
    (*total->mutable_remarks())[is_kept ? remark : "further notes that are like others are left out"] += times;
  }
}

std::map<uint32_t, std::vector<plan::Drill::Call>> CallsByStep(const Result& result) {
  std::map<uint32_t, std::vector<plan::Drill::Call>> steps;
  for (const DrillTally::Calls& calls : result.drill().calls()) {
    plan::Drill::Call& call = steps[calls.step() - 1].emplace_back();
    call.set_program(calls.program());
    call.set_operation(calls.operation());
    call.set_shape(calls.shape());
    call.set_is_short(calls.is_short());
    call.set_nth(calls.count());
  }
  return steps;
}

}  // namespace holdfast::run
