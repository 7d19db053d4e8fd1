#include "harness/driver/driver_loop.h"

#include <algorithm>
#include <thread>
#include <utility>

#include "absl/strings/str_cat.h"

namespace holdfast::driver {

void DriverLoop::RunUntil(int64_t time_us, const std::function<bool()>& stop, const std::function<void()>& watch) {
  // Ends of servers are noticed by looking.
  constexpr int64_t kLookEveryMs = 20;
  while (true) {
    watch();
    while (!timers_.empty() && timers_.begin()->first <= NowUs()) {
      if (stop && stop()) return;
      const std::function<void()> callback = std::move(timers_.begin()->second);
      timers_.erase(timers_.begin());
      callback();
    }
    const int64_t now_us = NowUs();
    if ((stop && stop()) || now_us >= time_us) return;
    int64_t wake_us = time_us;
    if (!timers_.empty()) wake_us = std::min(wake_us, timers_.begin()->first);
    const int64_t wait_ms = std::max<int64_t>(0, (wake_us - now_us) / speed_ / 1'000);
    const int64_t share_ms = std::clamp<int64_t>(wait_ms, 0, kLookEveryMs);
    system_->channel().Run(share_ms);
    // Nothing comes from a broken driver any more, so that the channel does not wait.
    if (!system_->channel().health().ok()) std::this_thread::sleep_for(std::chrono::milliseconds(share_ms));
  }
}

uint32_t DriverLoop::Ask(Request request, int64_t deadline_us, uint32_t most_ms, DriverChannel::Callback done) {
  const int64_t left_ms = (deadline_us - NowUs()) / speed_ / 1'000;
  request.set_deadline_ms(static_cast<uint32_t>(std::clamp<int64_t>(left_ms, 1, most_ms)));
  const uint32_t space = request.native().space();
  return system_->channel().Call(std::move(request), [this, space, done = std::move(done)](const Answer& answer) {
    record_.OnAnswer(answer, space);
    done(answer);
  });
}

std::string ReasonOf(const Answer& answer) {
  return answer.outcome() == Answer::ok ? "" : absl::StrCat(OutcomeName(answer.outcome()), ": ", answer.reason());
}

history::Outcome OutcomeOf(const Answer& answer) {
  return answer.outcome() == Answer::ok     ? history::Outcome::kOk
         : answer.outcome() == Answer::fail ? history::Outcome::kFail
                                            : history::Outcome::kIndeterminate;
}

}  // namespace holdfast::driver
