// Snapshot schedules as an operator uses them: a deletion is undone on three real servers, and so is the undoing.

#include <algorithm>
#include <chrono>
#include <string>
#include <thread>

#include "absl/strings/str_cat.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "nlohmann/json.hpp"
#include "sut/base/time_text.h"
#include "sut/tools/testing/tools_fixture.h"

namespace sut {
namespace {

using ::testing::HasSubstr;
using ::testing::Not;

class ScheduleCommandsTest : public ToolsTest {
 protected:
  ProgramEnd Cql(const std::string& statements) {
    const size_t colon = addresses_[0].rfind(':');
    return RunProgram({SUT_CQLSH_BINARY, "--request-timeout=60", "--connect-timeout=60", addresses_[0].substr(0, colon),
                       addresses_[0].substr(colon + 1), "-e", statements});
  }
  // Returns a moment that is certainly between what came before and what comes next.
  static std::string Moment() {
    std::this_thread::sleep_for(std::chrono::milliseconds(20));
    const auto now = std::chrono::system_clock::now().time_since_epoch();
    std::this_thread::sleep_for(std::chrono::milliseconds(20));
    return TimeText(static_cast<uint64_t>(std::chrono::duration_cast<std::chrono::microseconds>(now).count()));
  }
  void RestoreTo(const std::string& schedule, const std::string& moment) {
    const ProgramEnd restored = Admin({"restore_snapshot_schedule", schedule, moment});
    ASSERT_EQ(restored.code, 0) << restored.errors;
    const auto ids = nlohmann::json::parse(restored.output);
    AwaitOutput({"list_snapshot_restorations", ids["restoration_id"]}, "RESTORED");
  }
};

TEST_F(ScheduleCommandsTest, ADeletionIsUndoneAndTheUndoingToo) {
  CreateThreeNodes();
  ASSERT_EQ(Cql("CREATE KEYSPACE shop; CREATE TABLE shop.orders(id INT PRIMARY KEY, item TEXT);"
                "INSERT INTO shop.orders(id, item) VALUES (1, 'tea');")
                .code,
            0);
  const ProgramEnd created = Admin({"create_snapshot_schedule", "10", "60", "shop"});
  ASSERT_EQ(created.code, 0) << created.errors;
  const std::string schedule = nlohmann::json::parse(created.output)["schedule_id"];
  EXPECT_THAT(AwaitOutput({"list_snapshot_schedules"}, "snapshot_time"), HasSubstr("\"filter\": \"shop.orders\""));

  const std::string select = "SELECT * FROM shop.orders;";
  Cql("INSERT INTO shop.orders(id, item) VALUES (2, 'milk');");
  const std::string before = Moment();
  Cql("DELETE FROM shop.orders WHERE id = 1; INSERT INTO shop.orders(id, item) VALUES (3, 'mistake');");
  const std::string after = Moment();
  RestoreTo(schedule, before);
  std::string rows = Cql(select).output;
  EXPECT_THAT(rows, HasSubstr("tea"));
  EXPECT_THAT(rows, HasSubstr("milk"));
  EXPECT_THAT(rows, Not(HasSubstr("mistake")));
  RestoreTo(schedule, after);
  rows = Cql(select).output;
  EXPECT_THAT(rows, Not(HasSubstr("tea")));
  EXPECT_THAT(rows, HasSubstr("mistake"));

  // A backup of an earlier moment holds the rows of then, and no others.
  const std::string backup = directory_.path() + "/backup";
  const std::vector<std::string> create = {SUT_BACKUP_BINARY, "--data-dir", data_dir_, "create", "shop",
                                           "orders",          "--to",       backup,    "--at"};
  const auto at = [&create](const std::string& moment) {
    std::vector<std::string> arguments = create;
    arguments.push_back(moment);
    return RunProgram(arguments);
  };
  EXPECT_THAT(at("2100-01-01 00:00:00").errors, HasSubstr("No snapshot goes back to 2100-01-01"));
  ASSERT_THAT(at(before).output, HasSubstr("Backup is complete"));
  const ProgramEnd copied =
      RunProgram({SUT_BACKUP_BINARY, "--data-dir", data_dir_, "restore", backup, "--as", "shop.then"});
  ASSERT_EQ(copied.code, 0) << copied.errors;
  const std::string then = Cql("SELECT * FROM shop.then;").output;
  EXPECT_THAT(then, HasSubstr("tea"));
  EXPECT_THAT(then, HasSubstr("milk"));
  EXPECT_THAT(then, Not(HasSubstr("mistake")));

  // Refusals name the reason, and change nothing.
  const std::string listed = Admin({"list_snapshots"}).output;
  EXPECT_THAT(Admin({"restore_snapshot_schedule", schedule, "2100-01-01 00:00:00"}).errors,
              HasSubstr("Illegal state: Cannot restore to 2100-01-01 00:00:00.000000 UTC, which is in the future"));
  EXPECT_THAT(Admin({"restore_snapshot_schedule", schedule, "minus", "2h"}).errors, HasSubstr("begins at"));
  EXPECT_THAT(Admin({"restore_snapshot_schedule", schedule, "soon"}).errors, HasSubstr("Usage: "));
  EXPECT_EQ(Admin({"list_snapshots"}).output, listed);
  EXPECT_EQ(Cql(select).output, rows);
  EXPECT_THAT(Cql("DROP TABLE shop.orders;").errors, HasSubstr("delete the schedule first"));

  EXPECT_EQ(Admin({"delete_snapshot_schedule", schedule}).code, 0);
  EXPECT_THAT(AwaitOutput({"list_snapshots"}, "No snapshots"), HasSubstr("No snapshots"));
  EXPECT_EQ(Cql("DROP TABLE shop.orders;").code, 0);
}

TEST_F(ScheduleCommandsTest, MomentsAndBackupsFromBeforeASplitComeBack) {
  CreateThreeNodes();
  std::string fill = "CREATE KEYSPACE shop; CREATE TABLE shop.orders(id INT PRIMARY KEY) WITH tablets = 1;";
  for (int id = 0; id < 20; ++id) absl::StrAppend(&fill, "INSERT INTO shop.orders(id) VALUES (", id, ");");
  ASSERT_EQ(Cql(fill).code, 0);
  const auto backup = [this](std::vector<std::string> arguments) {
    arguments.insert(arguments.begin(), {SUT_BACKUP_BINARY, "--data-dir", data_dir_});
    const ProgramEnd end = RunProgram(arguments);
    EXPECT_EQ(end.code, 0) << end.errors;
  };
  const auto rows = [this](const char* table) { return Cql(absl::StrCat("SELECT * FROM shop.", table, ";")).output; };
  backup({"create", "shop", "orders", "--to", directory_.path() + "/whole"});
  const std::string schedule =
      nlohmann::json::parse(Admin({"create_snapshot_schedule", "10", "60", "shop"}).output)["schedule_id"];
  AwaitOutput({"list_snapshot_schedules"}, "snapshot_time");
  EXPECT_THAT(Admin({"edit_snapshot_schedule", schedule, "retention", "2h"}).output, HasSubstr("120 min"));
  EXPECT_THAT(Admin({"edit_snapshot_schedule", schedule, "interval", "3h"}).errors, HasSubstr("have to be kept"));
  Cql("DELETE FROM shop.orders WHERE id = 1;");
  const std::string moment = Moment();
  const std::string then = rows("orders");
  Cql("DELETE FROM shop.orders WHERE id = 2;");

  const std::string listed = Admin({"list_tablets", "shop", "orders"}).output;
  const std::string parent = listed.substr(listed.find('\n') + 1, 32);
  ASSERT_THAT(Admin({"split_tablet", parent}).output, HasSubstr("was split into"));
  EXPECT_THAT(Admin({"split_tablet", parent}).errors, HasSubstr("was split already"));
  EXPECT_EQ(std::ranges::count(Admin({"list_tablets", "shop", "orders"}).output, '\n'), 3);
  EXPECT_THAT(rows("orders"), HasSubstr("(18 rows)"));

  RestoreTo(schedule, moment);
  EXPECT_EQ(rows("orders"), then);
  backup({"create", "shop", "orders", "--to", directory_.path() + "/halves", "--at", moment});
  backup({"restore", directory_.path() + "/halves", "--as", "shop.then"});
  EXPECT_EQ(rows("then"), then);
  backup({"restore", directory_.path() + "/whole", "--as", "shop.orders"});
  EXPECT_THAT(rows("orders"), HasSubstr("(20 rows)"));
}

}  // namespace
}  // namespace sut
