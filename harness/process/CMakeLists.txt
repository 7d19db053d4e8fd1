add_subdirectory(disk)

holdfast_proto(holdfast_process_proto FILES ledger.proto server_config.proto COLD DEPS holdfast_plan_proto)

# What both the harness and the chaos build of the server use.
holdfast_library(holdfast_process_files
  SRCS control_file.cc ledger_file.cc
  DEPS holdfast_process_proto sut_storage sut_base absl::status absl::statusor absl::strings)

add_executable(holdfast-sut-server chaos_server_main.cc chaos_hooks.cc watched_files.cc)
target_link_libraries(holdfast-sut-server PRIVATE holdfast_process_files holdfast_intree sut_server)
holdfast_put_rocksdb_inside(holdfast-sut-server)

# Child processes that can't outlive this one. Drivers of other systems use it too, so it knows nothing of a cluster.
holdfast_library(holdfast_node_process SRCS node_process.cc process_space.cc stall_watch.cc user_namespace.cc
  DEPS sut_base absl::status absl::statusor absl::strings)

holdfast_library(holdfast_mounted_disk SRCS mounted_disk.cc process_disks.cc
  DEPS holdfast_node_process holdfast_disk_faults holdfast_disk_call_text COLD)

holdfast_library(holdfast_process
  SRCS cluster_status.cc disk_capture.cc fault_link.cc ledger_feed.cc node_watch.cc older_build.cc probe_traps.cc process_clients.cc
       process_cluster.cc process_inspection.cc process_links.cc process_system.cc proxy_network.cc real_time.cc
       work_directory.cc
  DEPS holdfast_node_process holdfast_process_files holdfast_mounted_disk holdfast_intree holdfast_cluster holdfast_check holdfast_plan sut_remote sut_client sut_storage
       holdfast_rocksdb absl::status absl::statusor absl::strings absl::time
  FILES_PER_UNIT 8
  COLD)

# Some of them start real servers, which takes several seconds each on a machine that is busy.
set(cluster_tests NodeFaultsTest.*:ProcessClusterTest.*)
holdfast_test(holdfast_process_test
  SRCS fault_link_test.cc files_test.cc node_faults_test.cc peer_faults_test.cc process_cluster_test.cc status_test.cc
  DEPS holdfast_process sut_test_peer
  PARTS holdfast_process_test=${cluster_tests} holdfast_process_parts_test=-${cluster_tests}
  LABELS server)
# This test forks, so it can't share its program with one that has used gRPC.
holdfast_test(holdfast_orphan_test SRCS orphan_test.cc DEPS holdfast_process LABELS server)
foreach(test holdfast_process_test holdfast_orphan_test)
  target_compile_definitions(${test} PRIVATE HOLDFAST_SERVER_BINARY="$<TARGET_FILE:holdfast-sut-server>"
                                             HOLDFAST_DISK_BINARY="$<TARGET_FILE:holdfast-disk>")
  add_dependencies(${test} holdfast-sut-server holdfast-disk)
endforeach()

function(holdfast_disk_test name)
  holdfast_test(${name} SRCS mounted_disk_test.cc mounted_disk_calls_test.cc mounted_disk_witness_test.cc
    disk/testing/file_steps.cc disk/testing/real_file_system.cc
    DEPS holdfast_mounted_disk holdfast_disk_mirror sut_base ${ARGN})
  target_compile_definitions(${name} PRIVATE HOLDFAST_DISK_BINARY="$<TARGET_FILE:holdfast-disk>")
  add_dependencies(${name} holdfast-disk)
endfunction()
holdfast_disk_test(holdfast_disk_test LABELS server xfs)
# Ten thousand sequences, compared with a plain directory, and with a real ext4 and XFS after a loss of power.
holdfast_disk_test(holdfast_disk_nightly LABELS nightly xfs TIMEOUT 3600)
target_compile_definitions(holdfast_disk_nightly PRIVATE HOLDFAST_DISK_SEQUENCES=10000)
