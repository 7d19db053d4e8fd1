add_subdirectory(shrink)
add_subdirectory(generate)

file(GLOB sources CONFIGURE_DEPENDS *.cc steps/*.cc)
set(tests ${sources})
list(FILTER sources EXCLUDE REGEX "_test\\.cc$")
list(FILTER tests INCLUDE REGEX "_test\\.cc$")

holdfast_proto(holdfast_plan_proto FILES plan.proto fault_list.proto COLD DEPS holdfast_fault_proto)
holdfast_library(holdfast_plan SRCS ${sources}
  DEPS holdfast_plan_proto holdfast_check holdfast_history holdfast_fault_kinds holdfast_disk_faults sut_base absl::status
       absl::statusor absl::strings absl::str_format)
holdfast_test(holdfast_plan_test SRCS ${tests} DEPS holdfast_arbitrary_plan holdfast_generate holdfast_plan holdfast_intree rapidcheck_gtest)
target_compile_definitions(holdfast_plan_test PRIVATE HOLDFAST_SCENARIO_PLANS="${CMAKE_SOURCE_DIR}/scenarios/plans")
