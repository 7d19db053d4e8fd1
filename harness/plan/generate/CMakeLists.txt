file(GLOB sources CONFIGURE_DEPENDS *.cc)
set(tests ${sources})
list(FILTER sources EXCLUDE REGEX "_test\\.cc$")
list(FILTER tests INCLUDE REGEX "_test\\.cc$")

holdfast_library(holdfast_generate SRCS ${sources} DEPS holdfast_shrink holdfast_plan absl::strings)
# Random plans for RapidCheck's properties.
holdfast_library(holdfast_arbitrary_plan SRCS testing/arbitrary_plan.cc DEPS holdfast_generate holdfast_shrink rapidcheck)
holdfast_test(holdfast_generate_test SRCS ${tests}
  DEPS holdfast_arbitrary_plan holdfast_generate holdfast_intree rapidcheck_gtest
  SLOW Generator.EveryPlanOfEveryProfileIsValid)
