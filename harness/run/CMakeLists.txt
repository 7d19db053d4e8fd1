file(GLOB sources CONFIGURE_DEPENDS *.cc recovery/*.cc steps/*.cc workloads/*.cc)
set(tests ${sources})
list(FILTER sources EXCLUDE REGEX "_test\\.cc$")
list(FILTER tests INCLUDE REGEX "_test\\.cc$")

holdfast_proto(holdfast_run_proto FILES result.proto COLD DEPS holdfast_plan_proto)
holdfast_library(holdfast_run SRCS ${sources}
  DEPS holdfast_drill holdfast_run_proto holdfast_cluster holdfast_plan holdfast_workload_judges holdfast_check holdfast_history absl::status absl::statusor
       absl::strings absl::str_format absl::time ${HOLDFAST_RE2})
# A plan of drills is handed on by RunPlan, and reports its violations as any run does.
holdfast_library(holdfast_drill
  SRCS drill/drill.cc drill/drill_record.cc drill/drill_steps.cc drill/drill_tally.cc drill/masked_result.cc drill/restore_check.cc
       drill/restore_targets.cc drill/strike_text.cc
  DEPS holdfast_run holdfast_drill_judge holdfast_secrets ${HOLDFAST_RE2} COLD)
holdfast_test(holdfast_drill_test SRCS drill/drill_test.cc drill/recipe_drill_test.cc DEPS holdfast_drill holdfast_generate)
holdfast_test(holdfast_run_test SRCS ${tests} DEPS holdfast_campaign holdfast_run holdfast_sim)
# Ten thousand plans on the test system without a flaw.
holdfast_test(holdfast_workloads_nightly SRCS workloads/workloads_test.cc DEPS holdfast_campaign holdfast_run LABELS nightly TIMEOUT 3600)
target_compile_definitions(holdfast_workloads_nightly PRIVATE HOLDFAST_WORKLOAD_PLANS=10000)
