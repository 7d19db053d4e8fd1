#include "harness/run/run_plan.h"

#include <string>
#include <utility>

#include "harness/cluster/network.h"
#include "harness/cluster/probes.h"
#include "harness/cluster/replicas.h"
#include "harness/run/blame.h"
#include "harness/run/drill/drill.h"
#include "harness/run/violation_record.h"

namespace holdfast::run {
namespace {

// No server has been started yet, so that this says nothing of the system under test.
Result BrokenResult(const absl::Status& status) {
  Result result;
  result.set_verdict(Result::BROKEN);
  result.set_harness_error(std::string(status.message()));
  return result;
}

// The audit comes after everything that a replay compares, so that it changes nothing about other findings.
void AddAudit(const Runner& runner, Cluster* cluster, Result* result) {
  if (!result->violations().empty() || result->verdict() == Result::BROKEN || cluster->replicas() == nullptr) return;
  const Replicas::Audited audited = cluster->replicas()->Audit(runner.HealedUs());
  if (!audited.unjudged.empty()) result->add_notes(audited.unjudged);
  if (!audited.violation) return;
  result->set_verdict(Result::FAIL);
  *result->add_violations() = ToRecord(*audited.violation);
  Timeline end({.keep_text = !result->timeline().empty(), .keep_events = !result->events().empty()});
  end.Add(audited.violation_us, "VIOLATION in the audit: " + audited.violation->summary,
          EventOf(TimelineEvent::VIOLATION));
  result->mutable_timeline()->append(end.text());
  for (TimelineEvent& event : *end.events()) {
    event.set_event(result->events().rbegin()->event());
    *result->add_events() = std::move(event);
  }
}

}  // namespace

Result RunPlan(System* system, const plan::Plan& plan, const RunPlanOptions& options) {
  if (!plan.steps().empty() && plan.steps(0).has_drill()) {
    const auto site = system->MakeDrillSite(plan);
    if (!site.ok()) return BrokenResult(site.status());
    Result result = RunDrill(plan, options.runner, site->get());
    return WithoutFalseBlame(std::move(result), (*site)->Stall());
  }
  Runner runner(plan, system->capabilities(), options.runner);
  const auto cluster = system->MakeCluster(plan, &runner);
  if (!cluster.ok()) return BrokenResult(cluster.status());
  if (options.after_start) runner.set_after_start([&] { options.after_start(cluster->get()); });
  Result result = runner.Run(cluster->get());
  if (options.at_end) options.at_end(cluster->get());
  if (options.runner.keep_evidence && result.verdict() == Result::FAIL) {
    result.set_evidence((*cluster)->KeepEvidence(runner.evidence()));
  }
  result.set_final_draw((*cluster)->FinalDraw());
  AddAudit(runner, cluster->get(), &result);
  if (result.violations().empty() && result.verdict() != Result::BROKEN) {
    const absl::Status stopped = (*cluster)->Stop();
    if (!stopped.ok()) {
      result.set_verdict(Result::FAIL);
      *result.add_violations() = ToRecord(check::WithReason("stop.fails", {}, std::string(stopped.message())));
    }
  }
  if (const Network* network = (*cluster)->network()) {
    const Network::ConnectionFaults faults = network->connection_faults();
    result.mutable_counters()->set_link_resets(faults.resets);
    result.mutable_counters()->set_link_bytes_swallowed(faults.bytes_swallowed);
    result.mutable_counters()->set_link_bytes_delayed(faults.bytes_delayed);
  }
  if (const Probes* probes = (*cluster)->probes()) {
    const std::vector<uint64_t> hits = probes->ProbeHits();
    for (size_t i = 0; i < hits.size(); ++i) {
      (*result.mutable_probes())[system->capabilities().probes[i].name] = hits[i];
    }
  }
  return WithoutFalseBlame(std::move(result), (*cluster)->Stall());
}

}  // namespace holdfast::run
