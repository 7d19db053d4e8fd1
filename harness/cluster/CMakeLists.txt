# What the harness asks of any system under test.
holdfast_library(holdfast_cluster
  DEPS holdfast_plan holdfast_check holdfast_history holdfast_disk_faults absl::status absl::statusor)

find_library(HOLDFAST_RE2 re2 REQUIRED)
holdfast_library(holdfast_secrets SRCS secrets.cc DEPS ${HOLDFAST_RE2} absl::strings COLD)
holdfast_test(holdfast_secrets_test SRCS secrets_test.cc DEPS holdfast_secrets)
