holdfast_library(sut_tools
  SRCS admin_commands.cc backup_create.cc backup_files.cc backup_moment.cc backup_restore.cc backup_waits.cc export_commands.cc
       import_sources.cc local_cluster.cc ports.cc schedule_commands.cc server_process.cc snapshot_commands.cc snapshot_transfer.cc table_commands.cc
  DEPS sut_remote sut_backup sut_master sut_storage absl::str_format nlohmann_json::nlohmann_json
  COLD)

add_executable(sut-ctl sut_ctl_main.cc)
target_link_libraries(sut-ctl PRIVATE sut_tools CLI11::CLI11)
add_dependencies(sut-ctl sut-server)

add_executable(sut-admin sut_admin_main.cc)
target_link_libraries(sut-admin PRIVATE sut_tools)

add_executable(sut-backup sut_backup_main.cc)
target_link_libraries(sut-backup PRIVATE sut_tools CLI11::CLI11)

find_path(READLINE_INCLUDE_DIR readline/readline.h REQUIRED)
find_library(READLINE_LIBRARY readline REQUIRED)
holdfast_library(sut_cqlsh
  SRCS sut_cqlsh_shell.cc sut_cqlsh_store.cc
  DEPS sut_cql sut_remote
  COLD)
add_executable(sut-cqlsh sut_cqlsh_main.cc sut_cqlsh_terminal.cc)
target_include_directories(sut-cqlsh SYSTEM PRIVATE ${READLINE_INCLUDE_DIR})
target_link_libraries(sut-cqlsh PRIVATE sut_cqlsh CLI11::CLI11 ${READLINE_LIBRARY})

# The programs only read their command lines.
foreach(program sut-ctl sut-admin sut-backup sut-cqlsh)
  holdfast_optimize_for_build(${program})
endforeach()

holdfast_test(sut_tools_test
  SRCS bad_input_test.cc export_test.cc operator_test.cc schedule_test.cc sut_cqlsh_test.cc tools_test.cc
  DEPS sut_tools sut_cqlsh sut_test_servers
  PARTS sut_export_test=ExportTest.* sut_tools_test=-ExportTest.*
  LABELS server)
target_compile_definitions(sut_tools_test PRIVATE
  SUT_CTL_BINARY="$<TARGET_FILE:sut-ctl>" SUT_ADMIN_BINARY="$<TARGET_FILE:sut-admin>"
  SUT_BACKUP_BINARY="$<TARGET_FILE:sut-backup>" SUT_CQLSH_BINARY="$<TARGET_FILE:sut-cqlsh>"
  SUT_SERVER_BINARY="$<TARGET_FILE:sut-server>")
add_dependencies(sut_tools_test sut-ctl sut-admin sut-backup sut-cqlsh sut-server)
