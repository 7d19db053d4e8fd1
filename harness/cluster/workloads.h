// Facet of a cluster: data besides rows, on which clients work in the background of a plan, and the procedures of its
// operators.
//
// Capabilities::abilities says which kinds of work the system has. Each call is answered once, from inside RunUntil,
// and within a bounded time. The catalogue of such a system answers creates and restores when they are finished.

#ifndef HARNESS_CLUSTER_WORKLOADS_H_
#define HARNESS_CLUSTER_WORKLOADS_H_

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "harness/check/inspection.h"
#include "harness/check/workloads/lists_judge.h"
#include "harness/history/operation.h"
#include "harness/plan/plan.pb.h"

namespace holdfast {

class Workloads {
 public:
  virtual ~Workloads() = default;

  struct Reply {
    history::Outcome outcome = history::Outcome::kIndeterminate;
    std::string message = {};  // why it is not kOk; of an own command that is, its text
    // --- Transact
    std::vector<std::string> lists = {};  // one for each step that reads
    // --- Count
    std::optional<int64_t> value = {};  // of the counter afterwards
    uint32_t refused = 0;  // of the increments; the others are confirmed. SendOwnCommand: 1 if it has met only errors.
    // --- SendOwnCommand
    std::vector<std::string> commands = {};  // the names of those that the system has accepted, if it tells them
    // --- ReadAll
    check::Rows rows = {};
    std::vector<std::string> contradictions = {};  // that the system's own checks have found
    std::string shard = {};                        // only nodes of one shard hold the same

    bool ok() const { return outcome == history::Outcome::kOk; }
  };
  using Done = std::function<void(const Reply&)>;

  // Returns nullopt if nothing is promised of transactions with the settings of this cluster.
  virtual std::optional<check::ListsPromise> Isolation() const = 0;
  struct Transaction {
    uint32_t session = 0;
    std::vector<check::ListStep> steps = {};
    uint32_t pause_ms = 0;       // It stays open for so long, in real time.
    uint32_t padding_bytes = 0;  // It writes so much besides.
  };
  virtual void Transact(const Transaction& transaction, Done done) = 0;
  virtual void Count(uint32_t session, const std::string& key, uint32_t times, Done done) = 0;
  // kFail means that the command is over, whatever it did.
  virtual void SendOwnCommand(uint32_t space, uint32_t seed, const plan::Workload& options, Done done) = 0;

  struct Part {
    enum class Kind : uint8_t { kLists, kCounters, kContent };
    Kind kind = Kind::kLists;
    uint32_t space = 0;  // kContent; 0: all of them
    uint32_t node = 0;   // kContent; 0: wherever clients read
  };
  // Reads a part of the data, with all that was confirmed before.
  virtual void ReadAll(const Part& part, int64_t deadline_us, Done done) = 0;

  // REQUIRES: no other procedure is under way.
  virtual void Operate(const std::string& procedure, uint32_t node, uint32_t seed, Done done) = 0;
  // Finishes or undoes procedures that faults have interrupted. kOk: the system is in service.
  virtual void Repair(Done done) = 0;
};

}  // namespace holdfast

#endif  // HARNESS_CLUSTER_WORKLOADS_H_
