#include "harness/sim/audit/tour_refusals.h"

#include "absl/strings/str_replace.h"
#include "absl/strings/substitute.h"

namespace holdfast::sim {
namespace {

// Sends the command with each of the mistakes, and with each of its ids too short and nil.
void Spoil(TourClient* client, const std::string& command, std::vector<TourClient::Mistake> mistakes = {}) {
  for (size_t at = command.find('@'); at != std::string::npos; at = command.find('@', at + 1)) {
    for (const std::string& id : {std::string("short"), std::string(16, '\0')}) {
      mistakes.push_back({command.substr(0, command.find(' ', at)), command.substr(0, at) + TourBytes(id)});
    }
  }
  client->ChangeWrongly(command, sut::proto::BAD_REQUEST, mistakes);
}

TourClient::Mistake AddedBefore(const std::string& place, const std::string& field) {
  return {place, field + " " + place};
}

}  // namespace

std::string CreateTableCommand(sut::NodeId low, sut::NodeId high) {
  return absl::Substitute(
      "create_table { table { id: @table name: 'rows' keyspace: 'tour' keyspace_id: @space "
      "tablets { id: @low hash_end: 32768 replicas { replica: 7 node: $0 } } "
      "tablets { id: @high hash_begin: 32768 hash_end: 65536 replicas { replica: 8 node: $1 } } } }",
      low.value, high.value);
}

void SendMalformedToMaster(TourClient* client) {
  Spoil(client, "create_keyspace { keyspace { id: @other name: 'other' } }",
        {{"'other'", "''"}, {"'other'", TourBytes(std::string(257, 'n'))}});
  Spoil(client, CreateTableCommand({1}, {1}),
        {{"'rows'", "''"},
         {"'tour'", "''"},
         {"@high", "@low"},
         {"@low", TourBytes(sut::Bytes(sut::kMasterTablet))},
         {"32768", "32767"},
         {"32768", "32769"},
         {"65536", "65535"},
         {"65536", "65537"},
         {"replica: 7", ""},
         {"replica: 7", "replica: 4294967297"},
         {"node: 1", ""},
         {"node: 1", "node: 1024"},
         {"replicas { replica: 7 node: 1 }", ""},
         AddedBefore("replicas", "replicas { replica: 7 node: 2 }"),
         AddedBefore("replicas", "replicas { replica: 6 node: 1 }"),
         AddedBefore("replicas", "closed: true"),
         AddedBefore("replicas", "splitting: true"),
         AddedBefore("node", "role: LEARNER"),
         AddedBefore("name", "state: RUNNING"),
         AddedBefore("name", "split_parents {}")});
  Spoil(
      client, "create_snapshot { id: @first tables: @table }",
      {{"tables: @table", ""}, AddedBefore("tables", "tables: @table"), AddedBefore("tables", "schedule: @schedule")});
  Spoil(client, "delete_snapshot { id: @first }", {AddedBefore("id", "by_schedule: true")});
  Spoil(client, "restore_snapshot { restoration: @other snapshot: @first }",
        {AddedBefore("restoration", "refused_code: 4")});
  Spoil(client, "restore_snapshot { restoration: @other schedule: @schedule time: 1 }",
        {{"time: 1", ""}, AddedBefore("time", "snapshot: @first")});
  Spoil(client, kImportCommand, {{"@import", "@export"}, {"index: 1", ""}, {"32768", "32767"}, {"65536", "65535"}});
  Spoil(client, kScheduleCommand, {{"600000000", "999999"}, {"700000000", "599999999"}, {"tables: @table", ""}});
  Spoil(client, "edit_schedule { id: @schedule interval_us: 1000000 }", {{"1000000", "999999"}});
  Spoil(client, "change_replicas { table: @table tablet: @low add_node: 1 }", {{"1", "0"}, {"1", "1024"}});
  Spoil(client, "delete_schedule { id: @schedule }");
  Spoil(client, "split_tablet { tablet: @low }");
  Spoil(client, "drop_table { table: @table }");
  Spoil(client, "drop_keyspace { id: @space }");
  for (const char* request : {"", "get {}", "catalogue {}", "catalogue { fail_snapshot { id: @old } }"}) {
    client->AskMaster(request, sut::proto::BAD_REQUEST);
  }
}

void SendMalformedToTablet(const sut::CallTarget& tablet, const std::string& own_key, const std::string& foreign_key,
                           TourClient* client) {
  for (const char* request : {
           "list_tables {}",
           "write {}",
           "write { mutations { key: $0 } mutations { key: $1 } }",
           "get { key: $1 }",
           "scan { key_prefix: $1 }",
           "scan { key_prefix: 'plain' }",
           "pin_tablet { step: 9 }",
           "fence { client: 'short' }",
           "snapshot { snapshot: 'short' }",
           "snapshot { kind: 9 snapshot: @first }",
           "snapshot { kind: CUT snapshot: @first }",
           "snapshot { kind: RESTORE snapshot: @first }",
           "snapshot { kind: ADOPT snapshot: @first }",
           "snapshot { kind: DROP snapshot: @first cut: 1 }",
           "snapshot { snapshot: @first time: 1 }",
           "snapshot { snapshot: @first history_from: 1 }",
           "cut_tablet { snapshot: @first }",
           "cut_tablet { step: 9 snapshot: @first cut: 1 }",
           "inspect_snapshot { snapshot: '../..' }",
           "change_group {}",
           "maintenance { kind: 9 }",
           "create_replica { table: '../..' }",
           "delete_replica { table: @table }",
           "delete_replica { table: @other replica: 7 }",
       }) {
    client->Ask(tablet, absl::StrReplaceAll(request, {{"$0", TourBytes(own_key)}, {"$1", TourBytes(foreign_key)}}),
                sut::proto::BAD_REQUEST);
  }
}

}  // namespace holdfast::sim
