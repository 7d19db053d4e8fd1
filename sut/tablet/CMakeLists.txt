holdfast_library(sut_tablet
  SRCS barrier.cc group_addresses.cc group_changes.cc incoming_files.cc install_receiver.cc install_source.cc log_writer.cc
       markers.cc open_scans.cc past_rows_log.cc pending_calls.cc replica.cc replica_apply.cc replica_removal.cc replica_state.cc reply_hold.cc row_machine.cc
       session_table.cc snapshot_barriers.cc snapshot_preparations.cc split_child.cc store_maintenance.cc tablet_requests.cc
  DEPS sut_storage sut_raft sut_runtime sut_proto sut_base)
holdfast_test(sut_tablet_test
  SRCS adopt_test.cc cut_test.cc history_test.cc incoming_files_test.cc install_test.cc replica_crash_test.cc replica_membership_test.cc replica_test.cc state_tables_test.cc steps_test.cc testing/test_group.cc
       ${CMAKE_SOURCE_DIR}/sut/storage/testing/test_disk.cc
  DEPS sut_tablet)
