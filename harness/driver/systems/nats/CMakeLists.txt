# The driver for NATS JetStream, a program of its own.
# Debian's CMake files of the client ask for a static library that the package does not have.
find_library(HOLDFAST_NATS_LIBRARY nats REQUIRED)
holdfast_library(holdfast_nats_driver SRCS administrator.cc bucket.cc consumer_reader.cc nats_commands.cc nats_connection.cc nats_driver.cc
  DEPS holdfast_driver_serve holdfast_programs nlohmann_json::nlohmann_json ${HOLDFAST_NATS_LIBRARY} absl::status absl::statusor
       absl::strings absl::str_format
  COLD)
add_executable(holdfast-driver-nats nats_driver_main.cc)
target_link_libraries(holdfast-driver-nats PRIVATE holdfast_nats_driver)

holdfast_test(holdfast_nats_driver_test SRCS nats_driver_test.cc DEPS holdfast_nats_driver LABELS unit short nats)
