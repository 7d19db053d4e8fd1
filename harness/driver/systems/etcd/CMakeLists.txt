# The driver for etcd: a program of its own, so that nothing else of Holdfast depends on gRPC because of it.
holdfast_proto(holdfast_etcd_proto FILES etcd_rpc.proto SERVICES COLD DEPS gRPC::grpc++)
holdfast_library(holdfast_etcd_driver
  SRCS etcd_commands.cc etcd_connection.cc etcd_driver.cc etcd_key_groups.cc etcd_key_pages.cc etcd_sample.cc etcd_snapshot_file.cc etcd_watch.cc
  DEPS holdfast_etcd_proto holdfast_driver_serve holdfast_programs absl::strings absl::str_format
  COLD)
add_executable(holdfast-driver-etcd etcd_driver_main.cc)
target_link_libraries(holdfast-driver-etcd PRIVATE holdfast_etcd_driver)

holdfast_test(holdfast_etcd_driver_test SRCS etcd_driver_test.cc etcd_keys_test.cc DEPS holdfast_driver holdfast_etcd_driver LABELS server etcd)
holdfast_test(holdfast_etcd_defects_test SRCS known_defects_test.cc DEPS holdfast_driver LABELS nightly etcd)
foreach(test holdfast_etcd_driver_test holdfast_etcd_defects_test)
  target_compile_definitions(${test} PRIVATE HOLDFAST_GUARD_BINARY="$<TARGET_FILE:holdfast-guard>"
                                             HOLDFAST_ETCD_DRIVER="$<TARGET_FILE:holdfast-driver-etcd>")
  add_dependencies(${test} holdfast-guard holdfast-driver-etcd)
endforeach()
