holdfast_library(holdfast_cli
  SRCS bench_command.cc bugs_command.cc campaign_flags.cc kept_flags.cc check_command.cc codes_command.cc common_options.cc
       compare_command.cc debug_command.cc enumerate_command.cc exit_code.cc explain_command.cc file_limits.cc history_command.cc
       history_file.cc hunt_command.cc investigate.cc load_trial.cc merge_command.cc minimize_command.cc
       nightly_command.cc plan_command.cc plan_runs.cc recipes_command.cc replay_command.cc report_command.cc run_command.cc stop_signal.cc
       system_options.cc systems_command.cc doctor_command.cc terminal.cc transaction_check.cc script_command.cc
       script_diagnosis.cc script_stage.cc try_command.cc
  DEPS holdfast_speed holdfast_picture holdfast_explain holdfast_report holdfast_check holdfast_transactions holdfast_driver_cluster holdfast_driver holdfast_history holdfast_intree holdfast_sim
       holdfast_process holdfast_campaign holdfast_run holdfast_generate holdfast_faults holdfast_plan CLI11::CLI11
       nlohmann_json::nlohmann_json absl::status absl::statusor absl::strings
       absl::str_format absl::time
  FILES_PER_UNIT 8
  COLD)
add_executable(holdfast main.cc)
target_link_libraries(holdfast PRIVATE holdfast_cli)
holdfast_put_rocksdb_inside(holdfast)
holdfast_lay_out(holdfast)
# The simulator defines a few functions of RocksDB anew (harness/sim/sim_env.cc). The first definition counts.
target_link_options(holdfast PRIVATE -Wl,--allow-multiple-definition)
# Programs that the command starts are looked for beside it: the server of runs in processes, the guard and the drivers.
set_target_properties(holdfast-sut-server holdfast-guard holdfast-command holdfast-disk holdfast-driver-etcd holdfast-driver-nats
                      PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_CURRENT_BINARY_DIR})
add_custom_target(holdfast-programs)
add_dependencies(holdfast-programs holdfast-sut-server holdfast-guard holdfast-command holdfast-disk holdfast-driver-etcd holdfast-driver-nats)
if(HOLDFAST_TCMALLOC)
  # A run allocates all the time, RocksDB most of all: a fifth of its time is saved.
  target_link_libraries(holdfast PRIVATE -Wl,--no-as-needed ${HOLDFAST_TCMALLOC} -Wl,--as-needed)
endif()
# These tests run whole campaigns, or many plans on real processes.
string(JOIN ":" slow *.ACampaignThat* *.AFindingInRealProcesses* *.AFindingOfTwoBuilds* *.AFindingThatCannotBeWritten* *.AHuntWrites*
       *.ANight* *.AResultThatNobodyCanRead* *.CtrlC* *.EachRunOfAPlan* *.TheShareOfRocksdb*)
set(of_etcd *.APlanNamesItsSystem)
holdfast_test(holdfast_cli_test SRCS campaign_command_test.cc command_test.cc finding_command_test.cc
              DEPS holdfast_cli ${HOLDFAST_RE2} PARTS holdfast_cli_test=-${slow}:${of_etcd})
holdfast_test_part(holdfast_cli_test_slow holdfast_cli_test ${slow} LABELS unit)
holdfast_test_part(holdfast_cli_test_etcd holdfast_cli_test ${of_etcd} LABELS unit etcd)
target_compile_definitions(holdfast_cli_test PRIVATE HOLDFAST_BINARY="$<TARGET_FILE:holdfast>")
add_dependencies(holdfast_cli_test holdfast holdfast-programs)

holdfast_test(holdfast_check_command_test SRCS check_command_test.cc)
target_compile_definitions(holdfast_check_command_test PRIVATE HOLDFAST_BINARY="$<TARGET_FILE:holdfast>")
add_dependencies(holdfast_check_command_test holdfast)
