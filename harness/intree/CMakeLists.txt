holdfast_library(holdfast_intree
  SRCS capabilities.cc catalogue_difference.cc disk_inspection.cc intree_backups.cc intree_cluster.cc ledger_entry.cc message_kinds.cc
       mutation.cc plan_ids.cc plan_shape.cc read_books.cc requests.cc session_calls.cc snapshot_copy.cc store_content.cc tablet_lines.cc
  DEPS holdfast_cluster holdfast_plan holdfast_check sut_backup sut_client sut_master sut_tablet sut_storage sut_proto sut_runtime
       sut_base absl::statusor absl::strings)
holdfast_test(holdfast_intree_test
  SRCS catalogue_difference_test.cc plan_ids_test.cc read_books_test.cc requests_test.cc DEPS holdfast_intree)
