#include "harness/plan/generate/schedule_draft.h"

#include <algorithm>
#include <utility>

#include "harness/plan/generate/theme_parts.h"

namespace holdfast::plan {
namespace {

class ScheduleDraft {
 public:
  ScheduleDraft(uint32_t number, uint64_t at_us, Draft* draft)
      : draft_(draft), made_{.number = number, .at_us = at_us, .tables = {}} {}

  void Play() {
    Create();
    for (uint64_t n = draft_->Between(1, 3); n > 0; --n) Restore();
    if (draft_->Chance(500)) UndoAny();
    if (draft_->Chance(400)) DrawRhythm(Add(AnyTimeUs())->mutable_change());
    if (!draft_->Chance(300)) return;
    const uint64_t at_us = draft_->NearAny([](const Step& step) { return step.schedule().has_restore(); });
    Add(std::max(at_us, made_.at_us))->mutable_delete_();
  }

 private:
  uint64_t AnyTimeUs() { return draft_->Between(made_.at_us, draft_->duration_us()); }

  ScheduleOperation* Add(uint64_t at_us) {
    ScheduleOperation* operation = draft_->Add(at_us)->mutable_schedule();
    operation->set_client(draft_->clients().ClientOf({}));
    operation->set_schedule(made_.number);
    return operation;
  }

  template <typename Rhythm>
  void DrawRhythm(Rhythm* rhythm) {
    rhythm->set_interval_us(draft_->Chance(100) ? Ms(600'000) : draft_->BetweenMs(1000, 5000));
    rhythm->set_retention_us(rhythm->interval_us() * draft_->Between(2, 7) / 2);
  }

  void Create() {
    const bool has_all = draft_->Chance(500);
    const uint32_t only = draft_->AnyTablet().table;
    for (uint32_t table = 0; table < draft_->shape().tables(); ++table) {
      if (has_all || table == only) made_.tables.push_back(table);
    }
    ScheduleOperation::Create* create = Add(made_.at_us)->mutable_create();
    create->mutable_tables()->Assign(made_.tables.begin(), made_.tables.end());
    DrawRhythm(create);
    retention_us_ = create->retention_us();
  }

  ScheduleOperation::Restore* AddRestore(uint64_t at_us) {
    draft_->clients().AddBurst({.at_us = at_us, .spread_us = Ms(300), .count = draft_->Between(0, 5)});
    draft_->clients().Observe(at_us + draft_->BetweenMs(300, 1200), made_);
    ScheduleOperation::Restore* restore = Add(at_us)->mutable_restore();
    restore->set_restoration(static_cast<uint32_t>(++draft_->mutable_counts()->restores));
    return restore;
  }

  void Restore() {
    const uint64_t at_us = AnyTimeUs();
    if (draft_->Chance(300)) {
      draft_->faults().TroubleWhen(
          at_us, {"tablet.snapshot.cut", "tablet.snapshot.marked", "tablet.restore.begun", "master.reconcile.reply"},
          kNodeBackUs);
    }
    if (draft_->Chance(400)) draft_->faults().WrongClock(draft_->Between(made_.at_us, at_us), draft_->AnyTarget());
    // Many moments lie near the far end of what is kept, on either side of it.
    const uint64_t kept_us = std::min(retention_us_, at_us - made_.at_us);
    const uint64_t back_us = 1 + draft_->Between(draft_->Chance(500) ? kept_us * 2 / 3 : 0, kept_us * 11 / 10);
    const uint64_t moment_us = at_us - std::min(at_us, back_us + Ms(20));
    draft_->clients().AddBurst({.at_us = moment_us, .spread_us = Ms(40), .count = 4, .writes_only = true});
    AddRestore(at_us)->set_back_us(back_us);
    if (draft_->Chance(400)) Undo(static_cast<uint32_t>(draft_->counts().restores), at_us);
  }

  void UndoAny() {
    // Restorations are numbered in the order in which they were added.
    const std::vector<uint64_t> times_us = draft_->TimesOf(
        [](const Step& step) { return step.snapshot().has_restore() || step.schedule().has_restore(); });
    const uint64_t number = draft_->Between(1, times_us.size());
    Undo(static_cast<uint32_t>(number), std::max(made_.at_us, times_us[number - 1]));
  }

  void Undo(uint32_t restoration, uint64_t after_us) {
    AddRestore(after_us + draft_->BetweenMs(200, 2500))->set_undoes(restoration);
  }

  Draft* const draft_;
  CreatedSnapshot made_;  // The schedule has a number, a time and tables, like a snapshot.
  uint64_t retention_us_ = 0;
};

}  // namespace

void AddSchedules(Draft* draft) {
  ScheduleDraft(1, draft->Between(0, draft->duration_us() / 4), draft).Play();
  // The second one is refused unless it has other tables, or the first one is gone.
  if (draft->Chance(250)) ScheduleDraft(2, draft->Between(0, draft->duration_us()), draft).Play();
}

void RemoveDisturbances(Plan* plan) {
  plan->clear_world();
  google::protobuf::RepeatedPtrField<Step> steps;
  steps.Swap(plan->mutable_steps());
  uint64_t gap_us = 0;
  for (Step& step : steps) {
    gap_us += step.gap_us();
    if (step.has_fault() || step.has_move() || step.has_membership()) continue;
    step.set_gap_us(std::exchange(gap_us, 0));
    *plan->add_steps() = std::move(step);
  }
}

}  // namespace holdfast::plan
