// `holdfast systems test`: drives a driver against a small real cluster and reports in plain words what is wrong with
// it.
//
// The trial assumes that the system is right and the driver may not be. It does what every run does, with data that it
// knows, and then what tempts a driver to err: servers that stand still, and servers that die in the middle of writes.
// After those it looks at the rows themselves, so that an outcome `fail` for a write that took effect is seen.
//
// Thread rule: one thread.

#ifndef HARNESS_DRIVER_CONFORMANCE_DRIVER_TRIAL_H_
#define HARNESS_DRIVER_CONFORMANCE_DRIVER_TRIAL_H_

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "harness/driver/host/live_system.h"

namespace holdfast::driver {

class DriverTrial {
 public:
  // What became of one part of the trial.
  struct Part {
    // kUnknown: it failed after the driver or Holdfast had stood still. That ends the trial.
    enum class Verdict : uint8_t { kGood, kWrong, kSkipped, kUnknown };
    std::string name;
    Verdict verdict = Verdict::kGood;
    std::string text;  // What is wrong, or why it was skipped, or what was seen.
  };
  // `report` gets each part as soon as it is over.
  DriverTrial(LiveSystem::Options options, std::function<void(const Part&)> report);

  // Ends early if the driver or the servers break. True if nothing is wrong or unknown.
  bool Run();

 private:
  using Rows = std::map<std::string, std::string>;
  struct Outcome {
    Answer answer;
    std::string problem;  // empty: answered ok in time
  };

  // False if the driver refuses the request.
  bool Offers(const Request& request);
  // The parts, in order. Each returns what is wrong, or nothing.
  std::string Start();
  std::string CheckDescription();
  std::string CheckReadsAndWrites();
  std::string CheckRanges();
  std::string CheckTransactions();
  std::string CheckConditions();
  std::string CheckOldRevisions();
  std::string CheckLeases();
  std::string CheckWatch();
  std::string CheckConsumers();
  std::string CheckScan();
  std::string CheckReplicas();
  std::string CheckAgreement();
  std::string CheckLists();
  std::string CheckCounters();
  std::string CheckOwnCommands();
  std::string CheckScripts();
  std::string CheckPausedServers();
  std::string CheckKilledServers();
  std::string CheckSnapshot();
  absl::Status Save(const std::string& path, uint32_t deadline_ms);
  std::string CheckShown();
  std::string CheckBye();

  // Runs each kind of maintenance, a move of the leader, and the procedures that no variant names.
  void TryAdminOperations();
  void TryAdminOperation(const std::string& name);
  // The number of the attempt selects the node and the seed.
  absl::Status Operate(const std::string& name, uint32_t attempt);
  std::string CheckRowsAreKept(const std::string& name);
  // Starts a cluster for each of Description.variants. REQUIRES: the first cluster is no longer needed.
  void TryVariants();
  void RunVariant(const Description::Variant& variant);

  // Runs a part unless the trial is over or the system lacks the ability. False: something is wrong.
  void Try(const std::string& name, bool applies, const std::function<std::string(DriverTrial*)>& part);
  // Sends a call of session 1 and waits.
  Outcome Send(const std::vector<Op>& ops, const std::vector<Condition>& conditions = {}, int64_t at_revision = 0);
  std::string Put(const std::string& key, const std::string& value);
  std::string ExpectRow(const std::string& key, const std::string& when);
  std::string ConnectSessions(uint32_t count);
  // Sends writes of new keys from all sessions, and `disturb` at once after it. Then the servers run again, and the
  // rows are compared with the outcomes.
  std::string CheckOutcomes(const std::string& situation, const std::function<void()>& disturb,
                            const std::function<std::string()>& repair);
  std::string ReadAll(Rows* rows, int64_t* revision);
  std::string CompareRows(const Rows& found, const Rows& expected, const std::string& where) const;
  bool Can(Op::Kind operation) const;

  const LiveSystem::Options options_;
  const std::function<void(const Part&)> report_;
  std::unique_ptr<LiveSystem> system_;
  Rows rows_;  // what the cluster must hold
  int64_t last_revision_ = 0;
  bool revisions_rise_ = true;  // False after one complaint that they don't.
  int64_t first_revision_ = 0;  // at which `first_rows_` were present
  Rows first_rows_;
  uint32_t last_key_ = 0;
  std::string left_out_;  // Not empty: the present part has tested nothing, for this reason.
  bool is_good_ = true;
  bool is_over_ = false;
};

}  // namespace holdfast::driver

#endif  // HARNESS_DRIVER_CONFORMANCE_DRIVER_TRIAL_H_
