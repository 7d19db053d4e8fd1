#include "harness/driver/act_record.h"

#include <algorithm>
#include <chrono>
#include <utility>

namespace holdfast::driver {

int64_t ActRecord::NowUs() {
  const auto now = std::chrono::steady_clock::now().time_since_epoch();
  return std::chrono::duration_cast<std::chrono::microseconds>(now).count();
}

void ActRecord::OnAnswer(const Answer& answer, uint32_t space) {
  for (Act act : answer.acts()) {
    act.set_space(space);
    if (act.has_command() || act.has_maintain()) Add(std::move(act));
  }
}

void ActRecord::OnSnapshot(const Answer& answer, uint32_t snapshot, int64_t asked_us) {
  for (const Act::Mark mark : {Act::backup_begins, Act::backup_ends}) {
    Act act;
    act.set_at_us(mark == Act::backup_begins ? asked_us : NowUs());
    act.set_mark(mark);
    act.set_snapshot(snapshot);
    for (const Act& told : answer.acts()) {
      if (told.mark() == mark) act.set_at_us(told.at_us());
    }
    Add(std::move(act));
  }
}

void ActRecord::OnCrash(uint32_t node) {
  Act act;
  act.set_crash(node);
  Add(std::move(act));
}

void ActRecord::OnRestore(uint32_t snapshot) {
  Act act;
  act.set_restore(snapshot);
  Add(std::move(act));
}

Record ActRecord::Sorted() const {
  Record record;
  if (acts_.size() >= kActsMax) return record;
  std::vector<Act> acts = acts_;
  std::ranges::stable_sort(acts, {}, &Act::at_us);
  for (Act& act : acts) *record.add_acts() = std::move(act);
  return record;
}

void ActRecord::Add(Act act) {
  if (act.at_us() == 0) act.set_at_us(NowUs());
  if (acts_.size() < kActsMax) acts_.push_back(std::move(act));
}

}  // namespace holdfast::driver
