holdfast_library(sut_storage
  SRCS checkpoint.cc cluster_file.cc directory.cc layout.cc log_check.cc log_records.cc log_store.cc past_rows.cc placed.cc
       rocksdb_calls.cc rocksdb_options.cc row_bounds.cc synced_mark.cc table_check.cc tablet_store.cc
  DEPS sut_base sut_proto sut_raft absl::status absl::statusor absl::strings holdfast_rocksdb)
holdfast_test(sut_storage_test
  SRCS checkpoint_test.cc cluster_file_test.cc crash_test.cc directory_test.cc log_check_test.cc log_store_test.cc past_rows_test.cc
       placed_test.cc synced_mark_test.cc table_check_test.cc tablet_store_test.cc testing/test_disk.cc
  DEPS sut_storage)
