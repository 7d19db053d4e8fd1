// These options say what a run records, and whether it ends before its plan does.

#ifndef HARNESS_RUN_RUNNER_OPTIONS_H_
#define HARNESS_RUN_RUNNER_OPTIONS_H_

#include <cstdint>
#include <functional>
#include <optional>

namespace holdfast::run {

struct RunnerOptions {
  bool keep_history = false;       // fill Result::history_jsonl
  bool keep_timeline = false;      // fill Result::timeline
  bool keep_events = false;        // fill Result::events
  bool keep_first_probes = false;  // fill Result::first_probes
  bool keep_evidence = false;      // fill Result::evidence, whose folder the caller then owns
  // Asked before each step: the rest of the steps is left out once it returns true. May be empty.
  std::function<bool()> are_steps_over = nullptr;
  // The run ends after this event, with a last look at all replicas. For systems with Moments, which counts them.
  std::optional<uint64_t> last_event = {};
  // The same, at this time of the cluster. 0: not at a certain time.
  int64_t end_us = 0;
  bool keep_state = false;  // fill Result::state, if the run ends so
  // All replicas are looked at after each event in which one of them changed, so that what is wrong shows at once. This
  // makes a run several times as long.
  bool looks_always = false;
  // The canary for systems in which no bug can be planted: once, a row that a client reads after a restore comes back
  // with kChangedValue, which nobody wrote. A judge must report it.
  bool changes_a_row = false;
};

}  // namespace holdfast::run

#endif  // HARNESS_RUN_RUNNER_OPTIONS_H_
