# Timed comparisons of two builds.
set(against ${HOLDFAST_PYTHON} ${CMAKE_CURRENT_LIST_DIR}/against)
holdfast_command_test(against_test LABELS unit short COMMAND ${against}/against_test.py MannWhitney Report)
holdfast_command_test(against_programs LABELS scenario COMMAND ${against}/against_test.py Runs Command)

# At night: a build is never reported as different from itself, and always as different from a slower one.
set(labelled_histories ${PROJECT_BINARY_DIR}/labelled-histories)
holdfast_command_test(write_labelled_histories LABELS nightly COMMAND $<TARGET_FILE:write_labelled> ${labelled_histories})
set_tests_properties(write_labelled_histories PROPERTIES FIXTURES_SETUP labelled_histories)
holdfast_command_test(against_trust LABELS nightly TIMEOUT 14400
  COMMAND ${against}/trust_test.py --build=${PROJECT_BINARY_DIR} --histories=${labelled_histories})
set_tests_properties(against_trust PROPERTIES FIXTURES_REQUIRED labelled_histories)
