// How many random cases a test of a property tries.

#ifndef SUT_BASE_TESTING_CASES_H_
#define SUT_BASE_TESTING_CASES_H_

#include <concepts>

namespace sut {

// Returns the number itself, or a tenth of it under the sanitizers, where each case takes about ten times as long.
template <std::integral Number>
constexpr Number Cases(Number usual) {
#ifdef __SANITIZE_ADDRESS__
  return (usual + 9) / 10;
#else
  return usual;
#endif
}

}  // namespace sut

#endif  // SUT_BASE_TESTING_CASES_H_
