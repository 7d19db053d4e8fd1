// Operations of clients on rows: turns them into calls, sends and records these, and hands the replies to the judges.
//
// One client operation in 24 gives up early. Whether it took effect stays unknown until its session is fenced. One
// thread.

#ifndef HARNESS_RUN_STEPS_CLIENT_STEPS_H_
#define HARNESS_RUN_STEPS_CLIENT_STEPS_H_

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "harness/cluster/call.h"
#include "harness/plan/plan.pb.h"
#include "harness/run/run_context.h"

namespace holdfast::run {

// Returns what a step of a client asks of the system. The deadline is still to be set.
Call CallOf(const RunContext& run, const plan::Step& step);

class ClientSteps {
 public:
  struct ClientCall {
    Call call = {};  // its object and deadline are set
    uint32_t step = 0;
    std::string text = {};
    uint32_t group = 0;  // as history::Operation::group
    bool impatient = false;
    bool in_timeline = true;
    std::function<uint64_t(Call call, CallDone done)> send = nullptr;  // empty: by Cluster::Invoke
  };
  // Called for each confirmed call that has changed rows.
  using OnWritten = std::function<void(const Call& call, const CallResult& result)>;

  // The context outlives this object. `on_written` may be empty.
  ClientSteps(RunContext* run, OnWritten on_written);

  // In both, `then` may be empty.
  void Execute(const plan::Step& step, uint32_t number, const CallDone& then = nullptr);
  // Sends a call, records it and judges its reply.
  void Send(const ClientCall& client, const CallDone& then);

  // Returns how many rows clients have written since the run began, as far as that was confirmed.
  uint64_t rows_written() const { return rows_written_; }

 private:
  // Sends one batch, and records and judges it as one call for each of its objects.
  void SendAcrossSplit(const ClientCall& client, const std::vector<uint32_t>& objects, const CallDone& then);
  void NoteSent(RunRecorder::Position position);
  void JudgeReply(const OpenOperation& open, const Call& call, bool impatient, const CallResult& result);
  void CountWrites(const Call& call, const CallResult& result);

  RunContext* const run_;
  const OnWritten on_written_;
  uint64_t rows_written_ = 0;
};

}  // namespace holdfast::run

#endif  // HARNESS_RUN_STEPS_CLIENT_STEPS_H_
