holdfast_proto(holdfast_driver_proto FILES driver.proto COLD)
holdfast_proto(holdfast_recipe_proto FILES recipe/recipe.proto COLD)
holdfast_proto(holdfast_stage_proto FILES stage/stage.proto COLD)

# What the guard needs too: it is a small program without protobuf.
holdfast_library(holdfast_process_family SRCS host/process_family.cc)
add_executable(holdfast-guard host/guard_main.cc)
target_link_libraries(holdfast-guard PRIVATE holdfast_process_family)

holdfast_library(holdfast_command_watch
  SRCS sandbox/answered_calls.cc sandbox/call_listener.cc sandbox/calling_thread.cc sandbox/command_watch.cc)
add_executable(holdfast-command sandbox/command_main.cc)
target_link_libraries(holdfast-command PRIVATE holdfast_command_watch)

holdfast_library(holdfast_programs SRCS host/programs.cc
  DEPS holdfast_node_process absl::status absl::statusor absl::strings
  COLD)
# What drivers written in C++ share.
holdfast_library(holdfast_driver_serve SRCS sdk/serve.cc DEPS holdfast_driver_proto absl::synchronization)

# Holdfast's side of the protocol, and the servers of a system under test.
holdfast_library(holdfast_driver
  SRCS host/driver_channel.cc host/live_system.cc host/private_network.cc host/readiness.cc host/run_guard.cc host/system_nodes.cc host/user_backup.cc
       host/server_files.cc host/start_gate.cc recipe/recipe.cc sandbox/command_output.cc
       sandbox/file_checkpoint.cc sandbox/file_view.cc sandbox/folder_changes.cc sandbox/sandbox.cc sandbox/script_files.cc
       sandbox/script_secrets.cc sandbox/user_command.cc sandbox/volatile_files.cc
       stage/sent_messages.cc stage/stage.cc stage/staged_machine.cc
  DEPS holdfast_stage_proto holdfast_command_watch holdfast_secrets holdfast_driver_proto holdfast_recipe_proto holdfast_plan holdfast_process_family holdfast_programs holdfast_mounted_disk absl::status absl::statusor absl::strings
  COLD)

# The same as the neutral cluster that plans run against.
find_library(HOLDFAST_RE2 re2 REQUIRED)
file(GLOB cluster_sources CONFIGURE_DEPENDS *.cc conformance/*.cc reproducer/*.cc)
list(FILTER cluster_sources EXCLUDE REGEX "_test\\.cc$")
holdfast_library(holdfast_driver_cluster
  SRCS ${cluster_sources}
  DEPS holdfast_driver holdfast_driver_drill holdfast_cluster holdfast_plan holdfast_transactions holdfast_workload_judges
       ${HOLDFAST_RE2} absl::time
  COLD)

# What a user's backup commands are tested on.
holdfast_library(holdfast_driver_drill
  SRCS drill/child_work.cc drill/driver_drill_site.cc drill/folder_copy.cc drill/loaded_action.cc drill/preflight.cc
       drill/procedure_commands.cc drill/repository_disk.cc drill/repository_fault.cc drill/restore_action.cc drill/sample_reader.cc
       drill/sample_writer.cc drill/saved_states.cc drill/script_fingerprint.cc drill/shared_folders.cc drill/written_folders.cc stage/rehearsal.cc
  DEPS holdfast_driver holdfast_drill_judge holdfast_path_shape holdfast_plan ${HOLDFAST_RE2} absl::time
  COLD)

# Drivers in Python stand in folders of their systems. NAME_driver.py becomes the program holdfast-driver-NAME, and the modules that it
# imports lie beside it. An installation has only a link to it in bin.
file(GLOB python_files CONFIGURE_DEPENDS systems/*/*.py)
list(FILTER python_files EXCLUDE REGEX "_test\\.py$")
# The copy of a module that is gone would hide an import that is broken.
file(GLOB old_copies ${PROJECT_BINARY_DIR}/harness/cli/*.py ${PROJECT_BINARY_DIR}/harness/cli/holdfast_sdk/*.py)
if(old_copies)
  file(REMOVE ${old_copies})
endif()
foreach(file IN LISTS python_files ITEMS ${CMAKE_CURRENT_SOURCE_DIR}/example/holdfast_driver.py)
  cmake_path(GET file FILENAME name)
  if(NOT name STREQUAL "holdfast_driver.py" AND name MATCHES "^(.*)_driver\\.py$")
    set(name holdfast-driver-${CMAKE_MATCH_1})
    install(PROGRAMS ${file} DESTINATION lib/holdfast RENAME ${name})
    install(CODE "set(bin \"\$ENV{DESTDIR}\${CMAKE_INSTALL_PREFIX}/bin\")
                  file(MAKE_DIRECTORY \"\${bin}\")
                  file(CREATE_LINK ../lib/holdfast/${name} \"\${bin}/${name}\" SYMBOLIC)")
  else()
    install(FILES ${file} DESTINATION lib/holdfast)
  endif()
  configure_file(${file} ${PROJECT_BINARY_DIR}/harness/cli/${name} COPYONLY)
endforeach()

# The package for drivers lies there too. The command puts that folder into the PYTHONPATH of every driver.
file(GLOB package_files CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_SOURCE_DIR}/sdk sdk/holdfast_sdk/*.py sdk/holdfast_sdk/py.typed)
foreach(file IN LISTS package_files)
  install(FILES sdk/${file} DESTINATION lib/holdfast/holdfast_sdk)
  configure_file(sdk/${file} ${PROJECT_BINARY_DIR}/harness/cli/${file} COPYONLY)
endforeach()

# holdfast_conformance_test(SYSTEM FLAG...): the test SYSTEM_driver, which passes if `holdfast systems test` does.
function(holdfast_conformance_test system)
  holdfast_command_test(${system}_driver LABELS scenario server ${system} COMMAND $<TARGET_FILE:holdfast> systems test ${system} ${ARGN})
  set_tests_properties(${system}_driver PROPERTIES SKIP_REGULAR_EXPRESSION "--programs .*there is no such folder|${system} is not installed: ")
endfunction()

add_subdirectory(stage)
# A run starts these programs many times, mostly where Python can't keep what it has compiled.
execute_process(COMMAND ${HOLDFAST_PYTHON} -m compileall -q -l --invalidation-mode checked-hash . holdfast_sdk holdfast_stage
                WORKING_DIRECTORY ${PROJECT_BINARY_DIR}/harness/cli)
add_subdirectory(systems/etcd)
add_subdirectory(systems/mariadb)
add_subdirectory(systems/nats)
add_subdirectory(systems/rocksdb)
add_subdirectory(systems/sqlite)

holdfast_test(holdfast_drill_site_test SRCS drill/folder_copy_test.cc drill/script_fingerprint_test.cc
  drill/written_folders_test.cc sandbox/user_command_test.cc stage/stage_test.cc
  DEPS holdfast_driver_drill)
# The program holdfast-command is looked for beside the one that starts it.
set_target_properties(holdfast_drill_site_test PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/harness/cli)
add_dependencies(holdfast_drill_site_test holdfast-command)
holdfast_test(holdfast_reproducer_test SRCS reproducer/reduce_story_test.cc DEPS holdfast_driver_cluster)

# The trials start many small clusters, some of which wait for drivers that don't answer.
set(trials *DriverTrialTest.*:*WrongDriverTest.*)
set(included *IncludedDriverTest.Passes)
# Each system's tests stand apart, so that they can have its label.
set(of_etcd ${included}/etcd:*DriverClusterTest.*/Etcd)
set(of_mongodb ${included}/mongodb)
set(of_nats ${included}/nats)
set(of_postgres ${included}/postgres*:${included}/example:*.TheDriverOfTheTutorialPasses)
set(of_redis ${included}/redis:VersionsTest.*)
set(of_valkey ${included}/valkey)
set(of_systems ${of_etcd}:${of_mongodb}:${of_nats}:${of_postgres}:${of_redis}:${of_valkey})
holdfast_test(holdfast_driver_test
  SRCS driver_cluster_test.cc driver_positions_test.cc conformance/driver_trial_test.cc host/leftovers_test.cc host/private_network_test.cc
       text_bytes_test.cc
  DEPS holdfast_driver_cluster holdfast_run
  PARTS holdfast_driver_trial_test=${trials}-${of_systems} holdfast_driver_test=-${trials}:${of_systems}
  LABELS server)
foreach(labels etcd mongodb nats "postgres;postgres-18" "redis;redis-8" valkey)
  list(GET labels 0 system)
  holdfast_test_part(${system}_driver holdfast_driver_test ${of_${system}} LABELS server ${labels})
endforeach()
target_compile_definitions(holdfast_driver_test PRIVATE HOLDFAST_GUARD_BINARY="$<TARGET_FILE:holdfast-guard>"
                                                        HOLDFAST_DISK_BINARY="$<TARGET_FILE:holdfast-disk>"
                                                        HOLDFAST_PYTHON_DRIVERS="${PROJECT_BINARY_DIR}/harness/cli"
                                                        HOLDFAST_ETCD_DRIVER="$<TARGET_FILE:holdfast-driver-etcd>"
                                                        HOLDFAST_NATS_DRIVER="$<TARGET_FILE:holdfast-driver-nats>")
add_dependencies(holdfast_driver_test holdfast-guard holdfast-disk holdfast-driver-etcd holdfast-driver-nats)

set(here ${HOLDFAST_PYTHON} ${CMAKE_CURRENT_SOURCE_DIR})
holdfast_command_test(driver_sdk LABELS unit short COMMAND ${here}/sdk/sdk_test.py)
holdfast_command_test(driver_sdk_groups LABELS unit short COMMAND ${here}/sdk/groups_test.py)
holdfast_command_test(driver_sdk_messages LABELS unit short COMMAND ${here}/sdk/write_messages.py --check)
set(drivers_test ${here}/drivers_test.py $<TARGET_FILE:holdfast>)
holdfast_command_test(drivers LABELS scenario server
  COMMAND ${drivers_test} Modules MinimisingKeepsNames ChangesThatCancelOut.test_example)
holdfast_command_test(drivers_etcd LABELS scenario server etcd COMMAND ${drivers_test} ChangesThatCancelOut.test_etcd)
holdfast_command_test(drivers_mongodb LABELS scenario server mongodb
  COMMAND ${drivers_test} ChangesThatCancelOut.test_mongodb VersionsOfMongodbTools)
set(scripts_test ${here}/reproducer/scripts_test.py $<TARGET_FILE:holdfast>)
holdfast_command_test(scripts_of_redis LABELS scenario server redis COMMAND ${scripts_test} Redis)
holdfast_command_test(scripts_of_postgres LABELS scenario server postgres COMMAND ${scripts_test} Postgres)
holdfast_command_test(scripts_of_postgres_in_one_command LABELS nightly postgres COMMAND ${scripts_test} PostgresInOneCommand)
holdfast_command_test(scripts_of_mariadb LABELS nightly mariadb TIMEOUT 3600 COMMAND ${scripts_test} Mariadb)
foreach(system mariadb postgres sqlite)
  set(omissions_test ${here}/systems/${system}/${system}_omissions_test.py)
  holdfast_command_test(reader_of_${system} LABELS server ${system} COMMAND ${omissions_test} ReaderTest SomeOmissionsTest)
  holdfast_command_test(omissions_of_${system} LABELS nightly ${system} TIMEOUT 3600 COMMAND ${omissions_test} EveryOmissionTest)
endforeach()
holdfast_command_test(reader_of_postgres-18 LABELS server postgres postgres-18
  COMMAND env HOLDFAST_PROGRAMS=${PROJECT_SOURCE_DIR}/build/systems/postgres-18/bin
          ${here}/systems/postgres/postgres_omissions_test.py Reader18Test)
holdfast_command_test(reader_of_mysql LABELS server mysql COMMAND ${here}/systems/mariadb/mariadb_omissions_test.py MysqlReaderTest)
# It needs both servers. It has the label of neither, so that the tests of one do not install the other.
holdfast_command_test(exclusions_of_mariadb_and_mysql LABELS server COMMAND ${here}/systems/mariadb/mariadb_omissions_test.py ExclusionsTest)
# It needs the Python that has pymongo.
holdfast_command_test(reader_of_mongodb LABELS server mongodb
  COMMAND sh -c "test -d \"$0\" || ! echo build/systems lacks mongodb || exit 77 && PATH=\"$0:$PATH\" exec python3 -B \"$1\""
          ${PROJECT_SOURCE_DIR}/build/systems/mongodb/bin ${CMAKE_CURRENT_SOURCE_DIR}/systems/mongodb/mongodb_reader_test.py)
holdfast_command_test(reader_of_redis LABELS server redis redis-8 COMMAND ${here}/systems/valkey/valkey_survey_test.py SurveyTest Redis8Test)
holdfast_command_test(reader_of_valkey LABELS server valkey COMMAND ${here}/systems/valkey/valkey_survey_test.py ValkeyTest)
foreach(labels mariadb mongodb "postgres;postgres-18" valkey)
  list(GET labels 0 system)
  holdfast_command_test(defects_needs_${system} LABELS unit ${labels} COMMAND ${scripts_test} Needs.test_${system})
endforeach()
