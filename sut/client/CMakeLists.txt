holdfast_library(sut_client
  SRCS routing_table.cc session.cc table_scan.cc
  DEPS sut_base sut_proto sut_runtime absl::strings absl::status absl::statusor)
holdfast_test(sut_client_test
  SRCS routing_table_test.cc session_routing_test.cc session_split_test.cc session_test.cc table_scan_test.cc
  DEPS sut_client)
