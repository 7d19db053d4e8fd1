#include "harness/plan/generate/schedule_draft.h"

#include <algorithm>
#include <utility>

#include "harness/plan/generate/theme_parts.h"

namespace holdfast::plan {

void ScheduleDraft::AddFirst() {
  CreatedSnapshot& first = first_.emplace();
  first.number = ++count_;
  first.at_us = draft_->Between(0, draft_->duration_us() / 4);
  const bool has_all = draft_->Chance(500);
  const uint32_t only = draft_->AnyTablet().table;
  for (uint32_t table = 0; table < draft_->shape().tables(); ++table) {
    if (has_all || table == only) first.tables.push_back(table);
  }
  retention_us_ = Create(first)->schedule().create().retention_us();
  const auto any_time_us = [&] { return draft_->Between(first.at_us, draft_->duration_us()); };
  for (uint64_t n = draft_->Between(1, 3); n > 0; --n) Restore(any_time_us());
  if (draft_->Chance(500)) UndoAny();
  while (draft_->Chance(450)) Change(any_time_us());
  if (draft_->Chance(250)) CreateAnother(any_time_us(), draft_->AnyTablet().table);
  if (!draft_->Chance(300)) return;
  Delete(std::max(first.at_us, draft_->NearAny([](const Step& step) { return step.schedule().has_restore(); })));
}

Step* ScheduleDraft::Add(uint64_t at_us, uint32_t schedule) {
  Step* const step = draft_->Add(at_us);
  step->mutable_schedule()->set_client(draft_->clients().ClientOf({}));
  step->mutable_schedule()->set_schedule(schedule);
  return step;
}

template <typename Rhythm>
void ScheduleDraft::DrawRhythm(Rhythm* rhythm) {
  rhythm->set_interval_us(draft_->Chance(100) ? Ms(600'000) : draft_->BetweenMs(1000, 5000));
  rhythm->set_retention_us(rhythm->interval_us() * draft_->Between(2, 7) / 2);
}

Step* ScheduleDraft::Create(const CreatedSnapshot& schedule) {
  Step* const step = Add(schedule.at_us, schedule.number);
  ScheduleOperation::Create* const create = step->mutable_schedule()->mutable_create();
  create->mutable_tables()->Assign(schedule.tables.begin(), schedule.tables.end());
  DrawRhythm(create);
  return step;
}

Step* ScheduleDraft::CreateAnother(uint64_t at_us, uint32_t table) {
  const CreatedSnapshot another{.number = ++count_, .at_us = at_us, .tables = {table}};
  const uint64_t restore_us = at_us + draft_->BetweenMs(1500, 4000);
  ScheduleOperation* const restore = AddRestore(restore_us)->mutable_schedule();
  restore->set_schedule(another.number);
  restore->mutable_restore()->set_back_us(draft_->Between(1, restore_us - at_us));
  return Create(another);
}

Step* ScheduleDraft::Change(uint64_t at_us) {
  Step* const step = Add(at_us, first_->number);
  ScheduleOperation::Change* const change = step->mutable_schedule()->mutable_change();
  DrawRhythm(change);
  const uint64_t left_out = draft_->Between(0, 2);
  if (left_out == 1) change->clear_interval_us();
  if (left_out == 2) change->clear_retention_us();
  return step;
}

Step* ScheduleDraft::Delete(uint64_t at_us) {
  Step* const step = Add(at_us, first_->number);
  step->mutable_schedule()->mutable_delete_();
  return step;
}

Step* ScheduleDraft::AddRestore(uint64_t at_us) {
  draft_->clients().AddBurst({.at_us = at_us, .spread_us = Ms(300), .count = draft_->Between(0, 5)});
  if (first_) draft_->clients().Observe(at_us + draft_->BetweenMs(300, 1200), *first_);
  Step* const step = Add(at_us, first_ ? first_->number : 0);
  step->mutable_schedule()->mutable_restore()->set_restoration(
      static_cast<uint32_t>(++draft_->mutable_counts()->restores));
  return step;
}

Step* ScheduleDraft::Restore(uint64_t at_us) {
  if (draft_->Chance(400)) draft_->faults().WrongClock(draft_->Between(first_->at_us, at_us), draft_->AnyTarget());
  const uint64_t kept_us = std::min(retention_us_, at_us - first_->at_us);
  const uint64_t back_us = 1 + draft_->Between(draft_->Chance(500) ? kept_us * 2 / 3 : 0, kept_us * 11 / 10);
  const uint64_t writes_us = at_us - std::min(at_us, back_us + Ms(20));
  draft_->clients().AddBurst({.at_us = writes_us, .spread_us = Ms(40), .count = 4, .writes_only = true});
  Step* const step = AddRestore(at_us);
  ScheduleOperation::Restore* const restore = step->mutable_schedule()->mutable_restore();
  restore->set_back_us(back_us);
  if (draft_->Chance(400)) {
    AddRestore(at_us + draft_->BetweenMs(200, 2500))
        ->mutable_schedule()
        ->mutable_restore()
        ->set_undoes(restore->restoration());
  }
  return step;
}

Step* ScheduleDraft::RestoreTo(uint64_t at_us, uint64_t moment_us) {
  Step* const step = AddRestore(at_us);
  step->mutable_schedule()->mutable_restore()->set_back_us(at_us - moment_us);
  return step;
}

void ScheduleDraft::UndoAny() {
  // Restorations are numbered in the order in which they were added.
  const std::vector<uint64_t> times_us =
      draft_->TimesOf([](const Step& step) { return step.snapshot().has_restore() || step.schedule().has_restore(); });
  const uint64_t number = draft_->Between(1, times_us.size());
  const uint64_t at_us = std::max(first_->at_us, times_us[number - 1]) + draft_->BetweenMs(200, 2500);
  AddRestore(at_us)->mutable_schedule()->mutable_restore()->set_undoes(static_cast<uint32_t>(number));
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
