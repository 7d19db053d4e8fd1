holdfast_library(holdfast_drill_judge SRCS database_state.cc drill_judge.cc repository_model.cc restore_memory.cc shown_values.cc
  DEPS holdfast_check absl::int128 absl::strings COLD)
holdfast_test(holdfast_drill_judge_test SRCS drill_judge_test.cc repository_model_test.cc restore_memory_test.cc
  DEPS holdfast_drill_judge)
