// For tests: waits for a state of other threads or processes. The time limit only ends a test that would hang.

#ifndef SUT_SERVER_TESTING_AWAIT_H_
#define SUT_SERVER_TESTING_AWAIT_H_

#include <chrono>
#include <functional>
#include <future>
#include <thread>

namespace sut {

// Returns true as soon as `reached` does, or false after two minutes.
[[nodiscard]] inline bool Await(const std::function<bool()>& reached) {
  const auto give_up = std::chrono::steady_clock::now() + std::chrono::minutes(2);
  while (!reached()) {
    if (std::chrono::steady_clock::now() > give_up) return false;
    std::this_thread::sleep_for(std::chrono::milliseconds(5));
  }
  return true;
}

template <typename Result>
bool IsReady(const std::future<Result>& result) {
  return result.wait_for(std::chrono::seconds(0)) == std::future_status::ready;
}

}  // namespace sut

#endif  // SUT_SERVER_TESTING_AWAIT_H_
