# The gate: counts of fixed work against those in bench/gate/figures.json. It counts with an allocator of its own, which sanitizers
# replace, and other builds than the release build take other numbers of instructions.
if(NOT HOLDFAST_SANITIZE AND CMAKE_BUILD_TYPE STREQUAL Release)
  set(gate ${CMAKE_CURRENT_LIST_DIR}/gate)
  add_executable(counted_work ${gate}/counted_work.cc ${gate}/library_calls.cc)
  # GCC must not take the replaced functions of the allocator for the ones that it knows.
  target_compile_options(counted_work PRIVATE -fno-builtin)
  target_compile_definitions(counted_work PRIVATE HOLDFAST_PLATFORM="${HOLDFAST_PLATFORM}")
  target_link_libraries(counted_work PRIVATE holdfast_run holdfast_sim holdfast_plan holdfast_check
    holdfast_generated_histories nlohmann_json::nlohmann_json absl::strings absl::str_format ${CMAKE_DL_LIBS})
  holdfast_command_test(gate LABELS scenario valgrind NEEDS counted_work
    COMMAND ${HOLDFAST_PYTHON} ${gate}/gate.py --counter=$<TARGET_FILE:counted_work>)
  holdfast_command_test(gate_test LABELS scenario valgrind NEEDS counted_work
    COMMAND ${HOLDFAST_PYTHON} ${gate}/gate_test.py --counter=$<TARGET_FILE:counted_work> --holdfast=$<TARGET_FILE:holdfast>)
  set_tests_properties(gate PROPERTIES SKIP_RETURN_CODE 3)
endif()
