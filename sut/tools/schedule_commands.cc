// The commands of sut-admin on snapshot schedules, and restores to a point in time; see admin_commands.h.

#include <map>
#include <string>
#include <string_view>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "sut/base/hybrid_clock.h"
#include "sut/base/time_text.h"
#include "sut/server/client_id.h"
#include "sut/tools/admin_commands.h"
#include "sut/tools/json_text.h"
#include "sut/tools/limits.h"

namespace sut {
namespace {

using proto::ScheduleInfo;
using proto::SnapshotInfo;

constexpr uint64_t kMicrosPerSecond = 1'000'000;
constexpr std::string_view kFilterPrefix = "ycql.";
constexpr std::string_view kUtc = " UTC";

absl::StatusOr<ScheduleId> ParseScheduleId(const std::string& text) {
  const auto id = IdFromHex<ScheduleId>(text);
  // A text that is no id names no schedule either.
  if (!id.ok()) return absl::NotFoundError(absl::StrCat("Could not find snapshot schedule: ", text));
  return *id;
}

// Microseconds from the command line; what is no such text is a wrong argument.
absl::StatusOr<uint64_t> Argument(const absl::StatusOr<uint64_t>& parsed) {
  if (parsed.ok()) return parsed;
  return WrongArguments(std::string(parsed.status().message()));
}

// The tables of a keyspace that are named, or all that it has now.
absl::StatusOr<std::vector<std::string>> FindTables(RemoteClient& client, const std::string& keyspace,
                                                    const AdminArguments& names) {
  std::vector<std::string> ids;
  for (const std::string& name : names) {
    const auto table = FindTable(client, keyspace, name);
    if (!table.ok()) return table.status();
    ids.push_back(table->id());
  }
  if (!names.empty()) return ids;
  const auto tables = client.ListTables(kAdminTimeoutUs);
  if (!tables.ok()) return tables.status();
  for (const proto::TableInfo& table : tables->tables()) {
    if (table.keyspace() == keyspace) ids.push_back(table.id());
  }
  if (ids.empty()) return absl::NotFoundError(absl::StrCat("No table found in namespace '", keyspace, "'"));
  return ids;
}

absl::Status CreateSchedule(RemoteClient& client, const AdminArguments& arguments, std::ostream& out) {
  const auto interval_us = Argument(ParseDurationText(arguments[0]));
  if (!interval_us.ok()) return interval_us.status();
  const auto retention_us = Argument(ParseDurationText(arguments[1]));
  if (!retention_us.ok()) return retention_us.status();
  // yb-admin wants the interface named, too.
  const std::string& filter = arguments[2];
  const std::string keyspace = filter.starts_with(kFilterPrefix) ? filter.substr(kFilterPrefix.size()) : filter;
  const auto tables = FindTables(client, keyspace, {arguments.begin() + 3, arguments.end()});
  if (!tables.ok()) return tables.status();
  const ScheduleId id = RandomId<ScheduleId>();
  proto::CatalogueCommand change;
  ScheduleInfo* schedule = change.mutable_create_schedule()->mutable_schedule();
  schedule->set_id(Bytes(id));
  schedule->set_interval_us(*interval_us);
  schedule->set_retention_us(*retention_us);
  for (const std::string& table : *tables) schedule->add_tables(table);
  if (absl::Status status = client.Change(change, kAdminTimeoutUs); !status.ok()) return status;
  out << JsonText({{"schedule_id", Hex(id)}}) << "\n";
  return absl::OkStatus();
}

std::string DurationText(uint64_t duration_us) {
  const uint64_t seconds = duration_us / kMicrosPerSecond;
  return seconds % 60 == 0 ? absl::StrCat(seconds / 60, " min") : absl::StrCat(seconds, " sec");
}

std::string MomentText(uint64_t time_us) {
  std::string text = TimeText(time_us);
  text.resize(text.size() - kUtc.size());
  return text;
}

Json Snapshots(const ScheduleInfo& schedule, const proto::Reply::SnapshotList& list) {
  std::map<uint64_t, std::string> by_time;
  for (const SnapshotInfo& snapshot : list.snapshots()) {
    if (snapshot.schedule() == schedule.id() && snapshot.state() == SnapshotInfo::COMPLETE) {
      by_time[snapshot.cut_begun() >> HybridClock::kLogicalBits] = HexOf(snapshot.id());
    }
  }
  Json snapshots = Json::array();
  std::string previous;
  for (const auto& [time_us, id] : by_time) {
    Json one = {{"id", id}, {"snapshot_time", MomentText(time_us)}};
    if (!previous.empty()) one["previous_snapshot_time"] = previous;
    previous = one["snapshot_time"];
    snapshots.push_back(std::move(one));
  }
  return snapshots;
}

absl::Status ListSchedules(RemoteClient& client, const AdminArguments& arguments, std::ostream& out) {
  const auto list = client.ListSnapshots(kAdminTimeoutUs);
  if (!list.ok()) return list.status();
  const auto tables = client.ListTables(kAdminTimeoutUs);
  if (!tables.ok()) return tables.status();
  std::map<std::string, std::string> names;
  for (const auto& table : tables->tables()) names[table.id()] = absl::StrCat(table.keyspace(), ".", table.name());
  Json schedules = Json::array();
  for (const ScheduleInfo& schedule : list->schedules()) {
    if (!arguments.empty() && HexOf(schedule.id()) != arguments[0]) continue;
    const std::string filter = absl::StrJoin(schedule.tables(), ", ", [&names](std::string* text, const auto& table) {
      absl::StrAppend(text, names.contains(table) ? names.at(table) : HexOf(table));
    });
    schedules.push_back({{"id", HexOf(schedule.id())},
                         {"options",
                          {{"filter", filter},
                           {"interval", DurationText(schedule.interval_us())},
                           {"retention", DurationText(schedule.retention_us())}}},
                         {"snapshots", Snapshots(schedule, *list)}});
  }
  if (schedules.empty() && !arguments.empty()) {
    return absl::NotFoundError(absl::StrCat("Could not find snapshot schedule: ", arguments[0]));
  }
  out << JsonText({{"schedules", std::move(schedules)}}) << "\n";
  return absl::OkStatus();
}

absl::Status EditSchedule(RemoteClient& client, const AdminArguments& arguments, std::ostream& out) {
  const auto id = ParseScheduleId(arguments[0]);
  if (!id.ok()) return id.status();
  proto::CatalogueCommand change;
  proto::CatalogueCommand::EditSchedule* edit = change.mutable_edit_schedule();
  edit->set_id(Bytes(*id));
  for (size_t i = 1; i < arguments.size(); i += 2) {
    const std::string& name = arguments[i];
    if (name != "interval" && name != "retention") return WrongArguments("Neither interval nor retention: " + name);
    if (i + 1 == arguments.size()) return WrongArguments("No duration follows " + name);
    const auto duration_us = Argument(ParseDurationText(arguments[i + 1]));
    if (!duration_us.ok()) return duration_us.status();
    if (*duration_us == 0) return WrongArguments(absl::StrCat("The ", name, " can't be 0"));
    name == "interval" ? edit->set_interval_us(*duration_us) : edit->set_retention_us(*duration_us);
  }
  if (absl::Status status = client.Change(change, kAdminTimeoutUs); !status.ok()) return status;
  return ListSchedules(client, {Hex(*id)}, out);
}

absl::Status DeleteSchedule(RemoteClient& client, const AdminArguments& arguments, std::ostream& out) {
  const auto id = ParseScheduleId(arguments[0]);
  if (!id.ok()) return id.status();
  proto::CatalogueCommand change;
  change.mutable_delete_schedule()->set_id(Bytes(*id));
  if (absl::Status status = client.Change(change, kAdminTimeoutUs); !status.ok()) return status;
  out << JsonText({{"schedule_id", Hex(*id)}}) << "\n";
  return absl::OkStatus();
}

// "2026-12-21 19:50:59", or "minus 5m": so long ago.
absl::StatusOr<uint64_t> ParseMoment(const AdminArguments& arguments) {
  if (arguments.size() == 2) return Argument(ParseTimeText(arguments[1]));
  if (arguments[1] != "minus") return WrongArguments(absl::StrCat("Neither a time nor 'minus': ", arguments[1]));
  const auto ago_us = Argument(ParseDurationText(arguments[2]));
  if (!ago_us.ok()) return ago_us.status();
  const auto now_us = static_cast<uint64_t>(EventLoop().NowUs());
  return now_us - *ago_us;
}

absl::Status RestoreSchedule(RemoteClient& client, const AdminArguments& arguments, std::ostream& out) {
  const auto id = ParseScheduleId(arguments[0]);
  if (!id.ok()) return id.status();
  const auto time_us = ParseMoment(arguments);
  if (!time_us.ok()) return time_us.status();
  const RestorationId restoration = RandomId<RestorationId>();
  proto::CatalogueCommand change;
  change.mutable_restore_snapshot()->set_restoration(Bytes(restoration));
  change.mutable_restore_snapshot()->set_schedule(Bytes(*id));
  change.mutable_restore_snapshot()->set_time(EndOfMicrosecond(*time_us).value);
  if (absl::Status status = client.Change(change, kAdminTimeoutUs); !status.ok()) return status;
  const auto list = client.ListSnapshots(kAdminTimeoutUs);
  if (!list.ok()) return list.status();
  std::string snapshot;
  for (const auto& one : list->restorations()) {
    if (one.id() == Bytes(restoration)) snapshot = HexOf(one.snapshot());
  }
  out << JsonText({{"snapshot_id", snapshot}, {"restoration_id", Hex(restoration)}}) << "\n";
  return absl::OkStatus();
}

}  // namespace

std::vector<AdminCommand> ScheduleCommands() {
  return {
      {"create_snapshot_schedule", "<interval> <retention> <keyspace> [<table>]...",
       "make snapshots of the keyspace's present tables again and again; in minutes, or as 90s, 2h, 7d", 3,
       3 + kTablesMax, CreateSchedule},
      {"list_snapshot_schedules", "[<schedule_id>]", "list schedules and their snapshots, with times in UTC", 0, 1,
       ListSchedules},
      {"edit_snapshot_schedule", "<schedule_id> (interval <duration> | retention <duration>)...",
       "change how often a schedule makes snapshots, or how long it keeps them", 3, 5, EditSchedule},
      {"delete_snapshot_schedule", "<schedule_id>", "delete a schedule and its snapshots", 1, 1, DeleteSchedule},
      {"restore_snapshot_schedule", "<schedule_id> (<time> | minus <duration>)",
       "start to restore the tables as they were then; the time is in UTC, such as '2026-12-21 19:50:59.123456'", 2, 3,
       RestoreSchedule},
  };
}

}  // namespace sut
