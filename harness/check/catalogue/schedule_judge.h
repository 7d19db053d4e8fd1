// Holds snapshot schedules to their promises, as far as their clients can see them:
//
//   - A schedule exists from its create to its delete. No table has two, and none that has one is dropped.
//   - Every moment since its first snapshot and within its retention can be restored, except while its tables were
//     being restored. The moment before a restore is among them, so every restore can be undone.
//   - It has the interval and the retention that were last set.
//   - It keeps each snapshot for the retention.
//   - It begins each snapshot an interval after the one before. This is judged only in runs that nothing disturbs.
//   - It goes on making snapshots, and removes those that have failed or expired, and all when it is deleted.
//
// The last promise needs a cluster without faults and some time, so the run waits for it: see ScheduleDebts. The other
// judges see to it that a restore brings the right rows. Whatever the replies leave open is taken to be right. One
// thread.

#ifndef HARNESS_CHECK_CATALOGUE_SCHEDULE_JUDGE_H_
#define HARNESS_CHECK_CATALOGUE_SCHEDULE_JUDGE_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "harness/check/catalogue/catalogue_history.h"
#include "harness/check/judge.h"

namespace holdfast::check {

class ScheduleJudge final : public Judge {
 public:
  // A snapshot may begin at most `delay_us_max` after it is due. With nullopt, it may take any time.
  explicit ScheduleJudge(std::optional<int64_t> delay_us_max) : Judge("schedule"), delay_us_max_(delay_us_max) {}
  Opinion OnEnd(const RunRecord& record) override;

 private:
  const std::optional<int64_t> delay_us_max_;
};

// `clock_error_us` is as in RunRecord, also below.
std::vector<Violation> CheckSchedules(const CatalogueHistory& history, std::optional<int64_t> clock_error_us);

// Returns a violation for each schedule that has let more than its interval and `delay_us_max` pass without a snapshot.
std::vector<Violation> CheckIntervals(const CatalogueHistory& history, int64_t delay_us_max);

// Returns a line for everything that schedules owed at the list at position `since`, and have not done by the newest
// list. REQUIRES: that list was answered, and no request about schedules is open.
std::vector<Violation> ScheduleDebts(const CatalogueHistory& history, size_t since,
                                     std::optional<int64_t> clock_error_us);

}  // namespace holdfast::check

#endif  // HARNESS_CHECK_CATALOGUE_SCHEDULE_JUDGE_H_
