holdfast_library(holdfast_bench_clusters
  SRCS ${CMAKE_CURRENT_LIST_DIR}/bench_cluster.cc ${CMAKE_CURRENT_LIST_DIR}/etcd_cluster.cc
  DEPS sut_test_servers sut_remote holdfast_etcd_driver)

add_executable(server_bench ${CMAKE_CURRENT_LIST_DIR}/server_bench.cc ${CMAKE_CURRENT_LIST_DIR}/rocksdb_alone.cc)
target_link_libraries(server_bench PRIVATE holdfast_bench_clusters holdfast_rocksdb benchmark::benchmark benchmark::benchmark_main)

add_executable(compare_puts ${CMAKE_CURRENT_LIST_DIR}/compare_puts.cc)
target_link_libraries(compare_puts PRIVATE holdfast_bench_clusters absl::str_format)
