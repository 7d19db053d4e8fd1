#include "harness/run/steps/split_steps.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "harness/cluster/splits.h"
#include "harness/plan/placement.h"
#include "harness/plan/step_text.h"

namespace holdfast::run {

bool MayRefuseSplit(const plan::Plan& plan, uint32_t table, uint32_t objects, check::RefusalReason reason) {
  if (reason == check::RefusalReason::kNotFound) return plan::TablesDroppedBy(plan).contains(table);
  if (reason != check::RefusalReason::kTabletsChange) return reason != check::RefusalReason::kInvalid;
  const bool came_from_split = objects < plan::ObjectsPerFirstTablet(plan.shape());
  return came_from_split || std::ranges::any_of(plan.steps(), [](const plan::Step& step) {
           return step.has_membership() || step.fault().has_disk_loss() || step.table().has_import_snapshot();
         });
}

void SplitSteps::Execute(const plan::Step& step, uint32_t number) {
  Splits* const splits = run_->cluster->splits();
  if (!run_->notes.Has(splits, "splits")) return;
  const uint32_t table = step.split().table();
  const Splits::SplitRequest split{.object = table * TabletsPerTable(*run_) + step.split().tablet(),
                                   .session = step.split().client(),
                                   .deadline_us = run_->cluster->NowUs() + kPatientUs,
                                   .identity = step.salt()};
  const Accepted asked{split.object, splits->ObjectsWith(split.object).count, plan::StepText(step, run_->words)};
  if (asked.objects == 1) return run_->notes.Idle(number, "the tablet was split already");
  const uint64_t open = Track(run_, {asked.text, number, split.session});
  splits->SplitTablet(split, [this, asked, table, open, number](const CatalogueResult& result) {
    const std::string outcome = OutcomeText(result.outcome, result.message);
    EndInTimeline(run_, run_->open.at(open), outcome, absl::StrCat("  step ", number, " ended: ", outcome));
    run_->open.erase(open);
    if (result.outcome == history::Outcome::kOk) OnAccepted(asked);
    if (result.outcome != history::Outcome::kFail) return;
    run_->notes.Idle(number, outcome);
    if (MayRefuseSplit(run_->plan, table, asked.objects, result.refusal)) return;
    Report(run_, {"catalogue.untrue-refusal",
                  {},
                  {absl::StrCat(asked.text, ": ", outcome), "nothing in the plan can stand in the way of this split"}});
  });
}

void SplitSteps::WaitForAll(int64_t deadline_us) {
  if (accepted_.empty() || run_->plan.safety_only() || AnyDiskDamaged(*run_)) return;
  for (const Accepted& split : accepted_) {
    const auto is_done = [&] { return run_->cluster->splits()->ObjectsWith(split.object).count < split.objects; };
    if (is_done() || plan::TablesDroppedBy(run_->plan).contains(split.object / TabletsPerTable(*run_))) continue;
    PassUntil(run_, deadline_us, is_done);
    if (is_done() || IsStopped(*run_)) continue;
    Report(run_, {"liveness.split-unfinished", {{"object", split.object}}, {absl::StrCat(split.text, ": ok")}});
  }
}

}  // namespace holdfast::run
