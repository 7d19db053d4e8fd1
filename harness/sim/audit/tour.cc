#include "harness/sim/audit/tour.h"

#include <algorithm>
#include <array>
#include <map>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/substitute.h"
#include "harness/sim/audit/tour_refusals.h"
#include "sut/base/prng.h"
#include "sut/tablet/partition.h"

namespace holdfast::sim {
namespace {

using enum sut::proto::Code;
using sut::proto::RestorationInfo;
using sut::proto::SnapshotInfo;
using sut::proto::TableInfo;

// Returns an empty entry if the list has none of that name.
template <typename Info>
Info Named(const google::protobuf::RepeatedPtrField<Info>& list, const std::string& name) {
  const auto found = std::find_if(list.begin(), list.end(), [&](const Info& one) { return one.id() == TourId(name); });
  return found == list.end() ? Info() : *found;
}

class Tour {
 public:
  Tour(uint64_t seed, uint32_t nodes, TourClient* client) : random_(seed), nodes_(nodes), client_(*client) {
    for (const char* name : {"low", "high"}) {
      const sut::NodeId node{1 + static_cast<uint32_t>(random_.NextBelow(nodes))};
      tablets_.push_back({*sut::IdFromBytes<sut::TabletId>(TourId(name)), {node}});
    }
  }

  void Take(const std::function<void()>& before_create) {
    SnapshotOldTables(/*keeps_history=*/random_.OneIn(2));
    CreateTable(before_create);
    WriteRows();
    SendMalformedToTablet(tablets_[0], KeyOf(0), KeyOf(1), &client_);
    GoBackInTime();
    Import();
    Schedule();
    RepeatAll();
    ChangeGroup();
    Split();
    DropAll();
  }

  void SnapshotOldTables(bool keeps_history) {
    const sut::proto::Reply::TableList list = Tables();
    std::string tables;
    for (const TableInfo& table : list.tables()) absl::StrAppend(&tables, " tables: ", TourBytes(table.id()));
    if (!tables.empty()) CreateSnapshot("old", tables + (keeps_history ? " keeps_history: true" : ""));
  }

 private:
  using Rows = std::map<std::string, std::string>;

  sut::proto::Reply::SnapshotList Snapshots() { return client_.AskMaster("list_snapshots {}").snapshots(); }
  sut::proto::Reply::TableList Tables(const std::string& which = "") {
    return client_.AskMaster("list_tables { " + which + " }").tables();
  }
  TableInfo Table() { return Named(Tables("dropped: true all_replicas: true").tables(), "table"); }

  // Ids are the caller's, so that a request can be repeated under a new request id.
  void ChangeTwice(const std::string& command) {
    client_.Change(command);
    client_.Change(command);
    repeatable_.push_back(command);
  }

  SnapshotInfo CreateSnapshot(const std::string& name, const std::string& of) {
    ChangeTwice(absl::Substitute("create_snapshot { id: @$0 $1 }", name, of));
    SnapshotInfo snapshot;
    client_.Await("a snapshot ends",
                  [&] { return (snapshot = Named(Snapshots().snapshots(), name)).state() != SnapshotInfo::CREATING; });
    client_.Require(snapshot.state() == SnapshotInfo::COMPLETE, "a snapshot becomes COMPLETE");
    client_.Require(snapshot.created_us() != 0, "a snapshot has the time of its creation");
    return snapshot;
  }

  void DeleteSnapshot(const std::string& name) {
    const std::string command = absl::Substitute("delete_snapshot { id: @$0 }", name);
    client_.Change(command);
    client_.Await("a snapshot becomes DELETED",
                  [&] { return Named(Snapshots().snapshots(), name).state() == SnapshotInfo::DELETED; });
    client_.Change(command, SNAPSHOT_DELETED);
  }

  void Restore(const std::string& name, const std::string& source, const std::array<Rows, 2>& rows) {
    ChangeTwice(absl::Substitute("restore_snapshot { restoration: @$0 $1 }", name, source));
    client_.Await("a restore becomes RESTORED",
                  [&] { return Named(Snapshots().restorations(), name).state() == RestorationInfo::RESTORED; });
    rows_ = rows;
    client_.Require(Scan(0) == rows[0] && Scan(1) == rows[1], "a restore brings back the rows of its moment");
  }

  // Returns a new typed key of the tablet that ends with its partition part.
  std::string KeyOf(uint32_t tablet) {
    while (true) {
      std::string key = sut::kTypedKeyMarker + std::to_string(random_.Next()).append(sut::kKeyGroupEnd);
      if (sut::TabletRange(tablet, 2).contains(sut::PartitionHash(key))) return key;
    }
  }

  Rows Scan(uint32_t tablet, const std::string& prefix = "") {
    const sut::proto::Reply reply = client_.Ask(tablets_[tablet], "scan { key_prefix: " + TourBytes(prefix) + " }");
    Rows rows;
    for (const sut::proto::Row& row : reply.scan().rows()) rows[row.key()] = row.value();
    return rows;
  }

  // Adds a partition to each tablet, and returns a hybrid time after that.
  uint64_t WriteRows() {
    uint64_t time = 0;
    for (const uint32_t tablet : {0, 1}) {
      const std::string prefix = KeyOf(tablet);
      Rows partition;
      std::string mutations;
      for (const char* rest : {"", "a", "\xff"}) {
        const std::string& value = partition[prefix + rest] = std::to_string(random_.Next());
        absl::SubstituteAndAppend(&mutations, "mutations { key: $0 value: '$1' } ", TourBytes(prefix + rest), value);
      }
      time = client_.Ask(tablets_[tablet], "write { " + mutations + "}").time();
      client_.Require(Scan(tablet, prefix) == partition, "a scan of a prefix returns the rows that have it");
      rows_[tablet].merge(partition);
    }
    return time;
  }

  // --- The stations, in their order.

  void CreateTable(const std::function<void()>& before_create) {
    const std::string keyspace = "create_keyspace { keyspace { id: @space name: 'tour' } }";
    ChangeTwice(keyspace);
    client_.ChangeWrongly(keyspace, ALREADY_EXISTS, {{"@space", "@other"}, {"'tour'", "'other'"}});
    client_.Require(Named(Tables().keyspaces(), "space").name() == "tour", "a keyspace is listed");
    const std::string table = CreateTableCommand(tablets_[0].replicas[0], tablets_[1].replicas[0]);
    SendMalformedToMaster(&client_);
    client_.ChangeWrongly(table, NOT_FOUND, {{"@space", "@other"}, {"'tour'", "'other'"}});
    before_create();
    client_.Change(table);
    client_.Await("a table becomes RUNNING", [&] { return Table().state() == TableInfo::RUNNING; });
    client_.Change(table);
    client_.ChangeWrongly(table, OK, {{"keyspace_id: @space", ""}});
    client_.ChangeWrongly(
        table, ALREADY_EXISTS,
        {{"@table", "@other"}, {"'rows'", "'other'"}, {"@table name: 'rows'", "@other name: 'other'"}});
    const sut::proto::Reply::TableList list = Tables();
    for (const TableInfo& listed : list.tables()) {
      client_.Require(Named(list.keyspaces(), listed.keyspace_id()).name() == listed.keyspace(),
                      "the keyspace of each table is listed");
    }
  }

  // The moments are the ends of the span that the master reports, and their neighbours.
  void GoBackInTime() {
    CreateSnapshot("first", "tables: @table keeps_history: true");
    client_.Change("create_snapshot { id: @first tables: @other }", ALREADY_EXISTS);
    client_.Change("create_snapshot { id: @other tables: @other }", NOT_FOUND);
    const std::array<Rows, 2> at_first = rows_;
    const uint64_t between = WriteRows();
    const std::array<Rows, 2> in_between = rows_;
    WriteRows();
    const SnapshotInfo second = CreateSnapshot("second", "tables: @table keeps_history: true");
    const std::array<Rows, 2> at_second = rows_;
    const auto inspect = [this](const std::string& name) {
      return client_.Ask(tablets_[0], "inspect_snapshot { snapshot: @" + name + " }").inspection();
    };
    client_.Require(inspect("first").rows() == at_first[0].size(), "an inspection counts the rows of a snapshot");
    client_.Require(inspect("first").rows_crc32c() != inspect("second").rows_crc32c(),
                    "other rows have another checksum");
    client_.Ask(tablets_[0], "inspect_snapshot { snapshot: @other }", NOT_FOUND);
    uint64_t from = 0;
    uint64_t to = UINT64_MAX;
    for (const SnapshotInfo::Tablet& part : second.tablets()) {
      from = std::max(from, part.span().from());
      to = std::min(to, part.span().to());
    }
    client_.Require(from <= second.cut_begun() && second.cut_begun() <= to, "a cut begins within its span");
    for (const uint64_t outside : {from - 1, to + 1}) {
      client_.Change(absl::Substitute("restore_snapshot { restoration: @other snapshot: @second time: $0 }", outside),
                     OUTSIDE_HISTORY);
    }
    Restore("to-begin", absl::StrCat("snapshot: @second time: ", from), at_first);
    Restore("to-end", absl::StrCat("snapshot: @second time: ", to), at_second);
    Restore("to-middle", absl::StrCat("snapshot: @second time: ", between), in_between);
    client_.Change("restore_snapshot { restoration: @to-end snapshot: @first }", ALREADY_EXISTS);
    DeleteSnapshot("second");
  }

  // Plans place the files of imports. These never come.
  void Import() {
    client_.ChangeWrongly(kImportCommand, NOT_FOUND, {{"@table", "@other"}});
    client_.ChangeWrongly(kImportCommand, BAD_REQUEST, {{"@low", "@other"}});
    ChangeTwice(kImportCommand);
    client_.ChangeWrongly(kImportCommand, ALREADY_EXISTS, {{"@table", "@other"}, {"@import", "@first"}});
    client_.Change("restore_snapshot { restoration: @other snapshot: @import placed: true }", SNAPSHOT_NOT_COMPLETE);
    client_.Change("split_tablet { tablet: @low }", CHANGE_RUNNING);
    client_.Change("change_replicas { table: @table tablet: @low add_node: 1 }", CHANGE_RUNNING);
    DeleteSnapshot("import");
  }

  void Schedule() {
    ChangeTwice(kScheduleCommand);
    repeatable_.pop_back();  // The master forgets a deleted schedule.
    client_.ChangeWrongly(kScheduleCommand, ALREADY_EXISTS, {{"@schedule", "@other"}, {"@table", "@other"}});
    std::string made;
    client_.Await("a schedule makes its first snapshot", [&] {
      const sut::proto::Reply::SnapshotList list = Snapshots();
      for (const SnapshotInfo& snapshot : list.snapshots()) {
        if (snapshot.schedule() == TourId("schedule") && snapshot.state() == SnapshotInfo::COMPLETE)
          made = snapshot.id();
      }
      return !made.empty();
    });
    client_.Change("delete_snapshot { id: " + TourBytes(made) + " }", HAS_SCHEDULE);
    client_.Change("drop_table { table: @table }", HAS_SCHEDULE);
    // Plans keep snapshots for seconds. These are the boundaries of integers, up to nine years.
    const uint64_t retention_us = uint64_t{1} << (32 + random_.NextBelow(17));
    client_.Change(absl::Substitute("edit_schedule { id: @schedule retention_us: $0 }", retention_us));
    const uint64_t time = WriteRows();
    const std::array<Rows, 2> rows = rows_;
    WriteRows();
    Restore("by-schedule", absl::StrCat("schedule: @schedule time: ", time), rows);
    client_.Require(Named(Snapshots().snapshots(), made).state() == SnapshotInfo::COMPLETE,
                    "a schedule keeps a snapshot for its retention");
    client_.Change("edit_schedule { id: @schedule retention_us: 1000000 }", BAD_REQUEST);
    client_.Change("delete_schedule { id: @schedule }");
    client_.Change("delete_schedule { id: @schedule }", NOT_FOUND);
    client_.Change("edit_schedule { id: @schedule }", NOT_FOUND);
  }

  // Some of the snapshots are deleted by now. The auditor would see them come back, or a restore run again.
  void RepeatAll() {
    WriteRows();
    for (const std::string& command : repeatable_) client_.Change(command);
    client_.Require(Scan(0) == rows_[0] && Scan(1) == rows_[1], "a repeated request changes no row");
  }

  void ChangeGroup() {
    const uint32_t from = tablets_[0].replicas[0].value;
    const uint32_t to = from % nodes_ + 1;
    const auto change = [](uint32_t add, uint32_t remove) {
      return absl::Substitute("change_replicas { table: @table tablet: @low add_node: $0 remove_node: $1 }", add,
                              remove);
    };
    client_.Change(change(from, 0), ALREADY_EXISTS);
    client_.Change(change(0, from), BAD_REQUEST);
    client_.Change(change(0, from + 1), NOT_FOUND);
    client_.ChangeWrongly(change(to, from), NOT_FOUND, {{"@table", "@other"}, {"@low", "@other"}});
    if (to == from) return;
    client_.Change(change(to, from));
    client_.Await("a replica moves to another node", [&] {
      const sut::proto::TabletInfo low = Named(Table().tablets(), "low");
      return low.replicas_size() == 1 && low.replicas(0).node() == to;
    });
    client_.Require(Scan(0) == rows_[0], "a tablet that has moved has its rows");
  }

  void Split() {
    client_.Change("split_tablet { tablet: @other }", NOT_FOUND);
    client_.Change("split_tablet { tablet: @high }");
    client_.Await("a split ends", [&] {
      const TableInfo table = Table();
      return table.tablets_size() == 3 && table.split_parents().empty();
    });
    client_.Change("split_tablet { tablet: @high }", ALREADY_EXISTS);
  }

  // The new table is dropped while its replicas are being made.
  void ReuseTableName() {
    const std::string table = CreateTableCommand(tablets_[0].replicas[0], tablets_[1].replicas[0]);
    client_.Change(absl::StrReplaceAll(table, {{"@table", "@namesake"}, {"@low", "@lower"}, {"@high", "@higher"}}));
    client_.Change("drop_table { table: @namesake }");
    client_.Await("a dropped table without a snapshot goes",
                  [&] { return Named(Tables("dropped: true").tables(), "namesake").id().empty(); });
  }

  void DropAll() {
    client_.Change("drop_keyspace { id: @space }", NOT_EMPTY);
    client_.Change("drop_table { table: @table }");
    client_.Require(Named(Tables().tables(), "table").id().empty(), "a dropped table is not listed");
    client_.Await("a dropped table is kept for its snapshot", [&] { return Table().state() == TableInfo::HIDDEN; });
    client_.Ask(tablets_[0], "scan {}", TABLET_GONE);
    ReuseTableName();
    client_.Change("drop_keyspace { id: @space }");
    client_.Change("drop_keyspace { id: @space }", NOT_FOUND);
    client_.Change("create_keyspace { keyspace { id: @new-space name: 'tour' } }");
    DeleteSnapshot("first");
    client_.Await("a dropped table goes with its last snapshot", [&] { return Table().id().empty(); });
  }

  sut::Prng random_;
  const uint32_t nodes_;
  TourClient& client_;
  std::vector<sut::CallTarget> tablets_;
  std::vector<std::string> repeatable_;  // commands that were accepted
  std::array<Rows, 2> rows_;             // that each tablet must have
};

}  // namespace

void TakeTour(uint64_t seed, uint32_t nodes, const std::function<void()>& before_create, TourClient* client) {
  Tour(seed, nodes, client).Take(before_create);
}

void TakeShortTour(bool keeps_history, TourClient* client) {
  Tour(/*seed=*/0, /*nodes=*/1, client).SnapshotOldTables(keeps_history);
}

}  // namespace holdfast::sim
