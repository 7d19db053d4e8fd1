// Carries out the faults of a plan, keeps account of what is in force, and ends it.
//
// The kind of a fault says what it does (faults/fault_kind.h), and this class is the cluster that the kinds see. A
// fault that lasts is known by the number of its step until it ends by itself or with all others. Whatever strikes is
// told to the coverage.
//
// A node that stopped itself over its disk is started again a moment later, as a supervisor would, as often as that
// takes. A node whose disk is damaged may stay down for ever: when all faults end it gets one more start, and is left
// out of what must come to rest. So no more nodes are damaged than each group can lose, unless only safety is judged.
// One thread.

#ifndef HARNESS_RUN_FAULT_INJECTOR_H_
#define HARNESS_RUN_FAULT_INJECTOR_H_

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "faults/fault_kind.h"
#include "harness/plan/plan.pb.h"
#include "harness/run/run_context.h"

namespace holdfast::run {

class FaultInjector {
 public:
  // Has the replicas of a node replaced that has lost its disk. Returns false if that can't be done now.
  using LoseDisk = std::function<bool(const fault::DiskLoss& loss, uint32_t step)>;
  // The context outlives the injector.
  FaultInjector(RunContext* run, LoseDisk lose_disk);
  ~FaultInjector();

  // Makes the network and the disks as the plan's world says.
  void Begin();
  // Carries out the fault of this step. A crash that waits for a probe is armed. Nothing happens while the
  // fault of the same step lasts.
  void Strike(const plan::Step& step, uint32_t number);
  // Ends all faults. Nodes that are down stay down.
  void EndAll();
  bool has_ended() const { return has_ended_; }

  void Crash(uint32_t node, fault::Crash::Kind kind, uint64_t salt, uint64_t restart_after_us);
  void RestartNode(uint32_t node);
  // Starts every node that is down. `why` is for the timeline.
  void RestartAll(const std::string& why);
  // 0: not at all.
  void RestartLater(uint32_t node, uint64_t after_us);
  // Adds to the result which disks are damaged, and how many operations of disks were struck.
  void NoteDisks();

  void OnProbe(uint32_t node, uint32_t probe);
  void OnNodeDown(uint32_t node);
  void OnDiskStop(uint32_t node, const std::string& reason);
  // Clients have written so many rows since the run began. Ends the pauses that waited for that.
  void OnRowsWritten(uint64_t rows);

 private:
  class Striking;
  struct ArmedCrash {
    uint32_t step = 0;
    uint32_t probe = 0;
    std::optional<uint32_t> node = {};  // nullopt: any
    uint32_t nth = 1;
    uint32_t hits = 0;        // so far
    bool has_struck = false;  // at an earlier hit
  };

  static constexpr int64_t kWhenDeadlineUs = 10'000'000;

  Striking* NewStriking(const plan::Step& step, uint32_t number);
  // `struck`: so many crashes of the step have struck already. The step outlives the injector.
  void ArmCrash(const plan::Step& step, uint32_t number, uint32_t struck, int64_t deadline_us);
  void Disarm(uint64_t id);
  void RepeatRequests(uint32_t node, uint32_t each, uint32_t step);
  void CountCrash(uint32_t node, fault::Crash::Kind kind);
  void Pause(uint32_t node, const fault::Pause& pause, uint32_t step);
  void Resume(uint32_t node);
  void Impose(const faults::Links& links, const faults::LinkRule& rule, const std::string& shown_as, uint32_t step);
  void BreakDisk(uint32_t node, const faults::DiskFault& fault, uint32_t step);
  void RotDisk(uint32_t node, const faults::DiskRot& rot, uint64_t salt, uint32_t step);
  void DisturbClock(uint32_t node, const fault::Clock& clock, uint32_t step);
  // Returns whether the step may damage this node, too; counts it.
  bool MayDamage(uint32_t node, uint32_t step);
  // Ends what the step has begun and still lasts.
  void End(uint32_t step);
  void EndLater(uint32_t step, uint64_t after_us);

  // Returns whether bytes of the node's disk were lost without an error.
  bool IsDamaged(uint32_t node) const;
  Counters* counters() { return run_->result.mutable_counters(); }

  RunContext* const run_;
  const LoseDisk lose_disk_;
  bool has_ended_ = false;
  std::vector<std::unique_ptr<Striking>> striking_;  // one for each fault, since its callbacks may come late
  std::map<uint64_t, ArmedCrash> armed_;
  std::set<uint32_t> rules_;                   // of the network, in force, by step
  std::map<uint32_t, uint32_t> paused_;        // nodes, and the step that paused each
  std::map<uint32_t, uint64_t> paused_until_;  // nodes, and the number of rows that ends the pause
  uint64_t rows_written_ = 0;
  std::map<uint32_t, std::pair<uint32_t, uint64_t>> disk_faults_;  // armed, by step: node and id
  std::map<uint32_t, uint32_t> clock_faults_;                      // in force, by step: node
  std::set<uint32_t> damaged_;                                     // nodes whose disk the plan has damaged, or may yet
};

}  // namespace holdfast::run

#endif  // HARNESS_RUN_FAULT_INJECTOR_H_
