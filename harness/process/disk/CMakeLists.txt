find_package(PkgConfig REQUIRED)
pkg_check_modules(FUSE3 REQUIRED IMPORTED_TARGET fuse3>=3.14)
holdfast_library(holdfast_disk_call_text SRCS call_text.cc DEPS holdfast_disk_faults absl::strings COLD)
holdfast_library(holdfast_path_shape SRCS path_shape.cc DEPS absl::strings)
holdfast_library(holdfast_disk_mirror
  SRCS armed_faults.cc blocks.cc call_gate.cc callers.cc journal.cc journaled_data.cc mirror.cc
       newer_requests.cc requests.cc simulator_data.cc unsynced_names.cc
  DEPS holdfast_disk_faults holdfast_path_shape sut_base absl::strings PkgConfig::FUSE3)
add_executable(holdfast-disk disk_main.cc)
target_link_libraries(holdfast-disk PRIVATE holdfast_disk_mirror holdfast_disk_call_text)

holdfast_test(holdfast_disk_journal_test SRCS journal_test.cc path_shape_test.cc DEPS holdfast_disk_mirror)
