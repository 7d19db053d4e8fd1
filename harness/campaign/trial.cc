#include "harness/campaign/trial.h"

#include <time.h>

#include <algorithm>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "harness/campaign/reach_log.h"
#include "harness/campaign/workers/time_profile.h"
#include "harness/cluster/crash_points.h"
#include "harness/cluster/moments.h"
#include "harness/run/run_plan.h"
#include "harness/run/run_recorder.h"
#include "harness/run/violation_record.h"

namespace holdfast::campaign {
namespace {

uint64_t CpuTimeUs() {
  timespec now{};
  clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &now);
  return static_cast<uint64_t>(now.tv_sec) * 1'000'000 + static_cast<uint64_t>(now.tv_nsec) / 1'000;
}

CrashPoints::PointKind PointKindOf(CrashPoint::Kind kind) {
  using PointKind = CrashPoints::PointKind;
  switch (kind) {
    case CrashPoint::PROBE:
      return PointKind::kProbe;
    case CrashPoint::MUTATION_FAILS:
      return PointKind::kMutationFails;
    case CrashPoint::READ_FAILS:
      return PointKind::kReadFails;
    case CrashPoint::WRITE_TORN:
      return PointKind::kWriteTorn;
    case CrashPoint::DELIVERY:
      return PointKind::kDelivery;
    default:
      return PointKind::kMutation;
  }
}

// Arms the point, and has the node started again some time after it struck: heal may be over by then. A node that
// stopped itself over a failed operation is started again by the runner.
void Arm(const CrashPoint& point, Cluster* cluster, std::vector<CrashPoint>* struck) {
  CrashPoints::PointCrash crash;
  crash.node = point.node();
  crash.point = PointKindOf(point.kind());
  crash.ordinal = point.ordinal();
  crash.kind = point.crash();
  crash.salt = point.salt();
  cluster->crash_points()->ArmPointCrash(crash, [cluster, point, struck] {
    struck->push_back(point);
    if (point.has_then()) {
      CrashPoint next = point.then();
      next.set_ordinal(next.ordinal() + cluster->crash_points()->PointCount(next.node(), PointKindOf(next.kind())));
      Arm(next, cluster, struck);
    }
    if (IsFailedOperation(point)) return;
    const auto restart_after_us = static_cast<int64_t>(point.restart_after_us());
    cluster->At(cluster->NowUs() + restart_after_us, [cluster, node = point.node()] {
      // A start that fails is a violation of its own, which the cluster tells its observer.
      if (!cluster->IsUp(node)) cluster->Restart(node).IgnoreError();
    });
  });
}

void CountPoints(const CrashPoints& crash_points, uint32_t nodes, TrialReport* report) {
  using PointKind = CrashPoints::PointKind;
  for (uint32_t node = 1; node <= nodes; ++node) {
    TrialReport::Points* points = report->add_points();
    points->set_node(node);
    points->set_mutations(crash_points.PointCount(node, PointKind::kMutation));
    points->set_probes(crash_points.PointCount(node, PointKind::kProbe));
    points->set_reads(crash_points.PointCount(node, PointKind::kReadFails));
    points->set_writes(crash_points.PointCount(node, PointKind::kWriteTorn));
    points->set_deliveries(crash_points.PointCount(node, PointKind::kDelivery));
  }
}

void ReportEdges(const Moments& moments, const plan::Plan& plan, TrialReport* report) {
  uint64_t last_step_us = 0;
  for (const plan::Step& step : plan.steps()) last_step_us += step.gap_us();
  for (const Moments::Edge& edge : moments.Edges()) {
    if (edge.plan_us > last_step_us) break;
    EdgeTaken* const taken = report->add_edges();
    taken->set_edge(edge.id);
    taken->set_plan_us(edge.plan_us);
    taken->set_node(edge.node);
    if (edge.object) taken->set_object(*edge.object);
  }
}

TrialReport RunOnce(const Trial& trial, const TrialOptions& options) {
  TrialReport report;
  std::vector<CrashPoint> struck;
  run::RunPlanOptions run{.runner = options.runner};
  run.after_start = [&](Cluster* cluster) {
    if (trial.has_crash_point()) Arm(trial.crash_point(), cluster, &struck);
    if (options.after_start) options.after_start(cluster);
  };
  run.at_end = [&](Cluster* cluster) {
    if (const CrashPoints* points = cluster->crash_points()) {
      CountPoints(*points, trial.plan().shape().nodes(), &report);
    }
    if (const Moments* moments = cluster->moments()) {
      report.set_events(moments->EventCount());
      ReportEdges(*moments, trial.plan(), &report);
    }
  };
  TimeProfile profile;
  if (options.profile_time) profile.Start();
  const uint64_t start_us = CpuTimeUs();
  *report.mutable_result() = run::RunPlan(options.system, trial.plan(), run);
  report.set_cpu_us(CpuTimeUs() - start_us);
  profile.Stop();
  report.set_samples(profile.samples());
  report.set_rocksdb_samples(profile.rocksdb_samples());
  report.set_point_struck(struck.size() > (trial.crash_point().has_then() ? 1u : 0u));
  for (const CrashPoint& point : struck) {
    if (IsFailedOperation(point)) continue;
    run::Counters* counters = report.mutable_result()->mutable_counters();
    const bool power_loss = point.crash() == fault::Crash::POWER_LOSS;
    if (power_loss) counters->set_power_losses(counters->power_losses() + 1);
    if (!power_loss) counters->set_crashes(counters->crashes() + 1);
  }
  return report;
}

// The two runs differ: the finding is that, whatever each of them came to.
void MarkNondeterministic(const std::vector<std::string>& differences, run::Result* result) {
  result->set_verdict(run::Result::NONDETERMINISTIC);
  result->mutable_violations()->Add(run::ToRecord({"self-check.nondeterministic", {}, differences}));
  // First, as the leading one.
  for (int i = result->violations_size() - 1; i > 0; --i) result->mutable_violations()->SwapElements(i, i - 1);
}

TrialReport RunOnceOrTwice(const Trial& trial, const TrialOptions& options) {
  TrialReport report = RunOnce(trial, options);
  if (!trial.twice()) return report;
  TrialOptions quick = options;
  quick.runner.keep_history = quick.runner.keep_timeline = quick.runner.keep_events = false;
  const TrialReport again = RunOnce(trial, quick);
  report.set_cpu_us(report.cpu_us() + again.cpu_us());
  report.set_samples(report.samples() + again.samples());
  report.set_rocksdb_samples(report.rocksdb_samples() + again.rocksdb_samples());
  std::vector<std::string> differences;
  if (!SameRun(report.result(), again.result(), &differences)) {
    MarkNondeterministic(differences, report.mutable_result());
  }
  return report;
}

// Returns whether the violation names keys, and only those that the epilogue writes.
bool IsAboutEpilogue(const run::Violation& violation) {
  std::vector<std::string> keys;
  for (const run::Violation::Fact& fact : violation.facts()) {
    if (fact.name() == "key") keys.push_back(fact.text());
  }
  for (const run::Violation::Difference& row : violation.differences()) {
    if (row.kind() == "key") keys.push_back(row.name());
  }
  const std::string prefix = "\"" + std::string(run::kEpilogueKeyPrefix);
  return !keys.empty() && std::ranges::all_of(keys, [&](const std::string& key) { return key.starts_with(prefix); });
}

}  // namespace

TrialReport RunTrial(const Trial& trial, const TrialOptions& options) {
  TrialReport report = RunOnceOrTwice(trial, options);
  LogReach(trial, report);
  return report;
}

TrialReport Attributed(const Trial& trial, TrialReport report) {
  run::Result* const result = report.mutable_result();
  if (trial.cluster() != PROCESSES || result->verdict() != run::Result::CRASHED) return report;
  const run::Violation violation = result->violations(0);
  if (trial.system().empty() && violation.code() != "hang.no-result") return report;
  result->Clear();
  result->set_verdict(run::Result::BROKEN);
  result->set_harness_error(absl::StrCat(violation.summary(), violation.evidence().empty() ? "" : ": ",
                                         absl::StrJoin(violation.evidence(), " | ")));
  return report;
}

absl::Status ErrorOf(const run::Result& result) {
  return {result.is_past_limit() ? absl::StatusCode::kInvalidArgument : absl::StatusCode::kInternal,
          result.harness_error()};
}

bool SameRun(const run::Result& a, const run::Result& b, std::vector<std::string>* differences) {
  std::vector<std::string> found;
  if (a.history_digest() != b.history_digest()) {
    found.push_back(absl::StrFormat("history digest %016x against %016x", a.history_digest(), b.history_digest()));
  }
  if (a.final_draw() != b.final_draw()) {
    found.push_back(absl::StrFormat("final draw %016x against %016x", a.final_draw(), b.final_draw()));
  }
  if (a.verdict() != b.verdict()) {
    found.push_back(absl::StrCat("verdict ", run::Result::Verdict_Name(a.verdict()), " against ",
                                 run::Result::Verdict_Name(b.verdict())));
  }
  if (differences != nullptr) differences->insert(differences->end(), found.begin(), found.end());
  return found.empty();
}

bool IsFailure(const run::Result& result) {
  return result.verdict() == run::Result::FAIL || result.verdict() == run::Result::NONDETERMINISTIC ||
         result.verdict() == run::Result::CRASHED;
}

bool SameFailure(const run::Result& a, const run::Result& b) {
  if (!IsFailure(a) || a.verdict() != b.verdict()) return false;
  if (a.violations().empty() || b.violations().empty()) return a.violations().empty() == b.violations().empty();
  const run::Violation& first = a.violations(0);
  const run::Violation& second = b.violations(0);
  if (first.code().empty() != second.code().empty()) {
    // One was stored before violations had codes.
    const auto one = run::InReleasedWording(first);
    const auto other = run::InReleasedWording(second);
    return one && other && one->checker == other->checker && one->invariant == other->invariant;
  }
  return first.checker() == second.checker() && first.invariant() == second.invariant() &&
         IsAboutEpilogue(first) == IsAboutEpilogue(second);
}

bool IsFailedOperation(const CrashPoint& point) {
  return point.kind() == CrashPoint::MUTATION_FAILS || point.kind() == CrashPoint::READ_FAILS;
}

std::string CrashPointText(const CrashPoint& point) {
  const char* crash = point.crash() == fault::Crash::POWER_LOSS ? "power loss" : "process death";
  std::string text = absl::StrCat(crash, " of node ", point.node());
  switch (point.kind()) {
    case CrashPoint::MUTATION_FAILS:
      text = absl::StrCat("file-system mutation ", point.ordinal(), " of node ", point.node(), " fails");
      break;
    case CrashPoint::READ_FAILS:
      text = absl::StrCat("file-system read ", point.ordinal(), " of node ", point.node(), " fails");
      break;
    case CrashPoint::WRITE_TORN:
      absl::StrAppend(&text, " in the middle of its write ", point.ordinal());
      break;
    case CrashPoint::DELIVERY:
      absl::StrAppend(&text, " before message ", point.ordinal(), " to it");
      break;
    case CrashPoint::PROBE:
      absl::StrAppend(&text, " at its probe ", point.ordinal());
      break;
    default:
      absl::StrAppend(&text, " at its file-system mutation ", point.ordinal());
  }
  if (point.has_then()) absl::StrAppend(&text, ", counted from there ", CrashPointText(point.then()));
  return text;
}

}  // namespace holdfast::campaign
