# The only place with gRPC, a real clock and threads of its own.
find_path(ASIO_INCLUDE_DIR asio.hpp REQUIRED)
find_package(Threads REQUIRED)

# The client's half, which tools link too.
holdfast_library(sut_remote
  SRCS addresses.cc call_transport.cc cluster_identity.cc cluster_view.cc event_loop.cc grpc_lifetime.cc hand_over.cc majority.cc
       private_files.cc remote_client.cc reply_status.cc
  DEPS sut_services_proto sut_client sut_runtime sut_base gRPC::grpc++ Threads::Threads)
# How Asio allocates otherwise depends on which header a file includes before Asio's, and memory that one file got is given
# back in another.
target_compile_definitions(sut_remote PUBLIC ASIO_STANDALONE ASIO_DISABLE_STD_ALIGNED_ALLOC)
target_include_directories(sut_remote SYSTEM PUBLIC ${ASIO_INCLUDE_DIR})

holdfast_library(sut_server
  SRCS cluster_finder.cc descriptor_limit.cc founding.cc grpc_front.cc http_server.cc listener.cc peer_link.cc server.cc thread_worker.cc
       web_page.cc
  DEPS sut_remote sut_node absl::time gRPC::grpc++_reflection nlohmann_json::nlohmann_json
  FILES_PER_UNIT 8)

add_executable(sut-server sut_server_main.cc)
target_link_libraries(sut-server PRIVATE sut_server CLI11::CLI11)
holdfast_put_rocksdb_inside(sut-server)

# A peer inside the test, for links to it; the harness puts its proxies in between.
holdfast_library(sut_test_peer SRCS testing/test_peer.cc DEPS sut_server)

# Starts real servers; kept apart, for the tests of the tools use it too.
holdfast_library(sut_test_servers
  SRCS testing/test_servers.cc
  DEPS sut_remote sut_storage GTest::gtest)
target_compile_definitions(sut_test_servers PRIVATE SUT_SERVER_BINARY="$<TARGET_FILE:sut-server>")
add_dependencies(sut_test_servers sut-server)
set(cluster_tests ClustersTest.*:ServerTest.*:ServerOptionsTest.*:StrangersTest.*)
holdfast_test(sut_server_test
  SRCS addresses_test.cc clusters_test.cc founding_test.cc peer_link_test.cc server_test.cc strangers_test.cc
       thread_worker_test.cc upgrade_test.cc
  DEPS sut_test_servers sut_test_peer sut_server
  PARTS sut_server_test=${cluster_tests} sut_restart_test=RestartTest.*
        sut_server_parts_test=-${cluster_tests}:RestartTest.*:OlderReleaseTest.*
  LABELS server)
# This test first builds the server of an older release.
holdfast_command_test(sut_upgrade_test LABELS nightly TIMEOUT 7200
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/testing/with_older_server.sh ${PROJECT_BINARY_DIR} 27d2a8d
          $<TARGET_FILE:sut_server_test> --gtest_filter=OlderReleaseTest.*)
target_compile_definitions(sut_server_test PRIVATE SUT_CTL_BINARY="$<TARGET_FILE:sut-ctl>")
add_dependencies(sut_server_test sut-ctl)
