holdfast_library(holdfast_faults SRCS bug_catalogue.cc DEPS sut_base)
# Each kind of fault as data, with its model.
holdfast_proto(holdfast_fault_proto FILES backup_damage.proto clock.proto crash.proto damaged_messages.proto disk.proto
  disk_loss.proto fault.proto one_way_link.proto partition.proto pause.proto repeated_requests.proto rot.proto slow_link.proto
  target.proto unlucky_messages.proto weather.proto COLD)
# What the worlds that can break a disk have in common.
holdfast_library(holdfast_disk_faults SRCS disk_fault.cc disk_fault_set.cc disk_rot.cc path_class.cc
  DEPS sut_base absl::status absl::statusor absl::strings)
# The kinds of faults: each with its checks, its text, its random choices, and how it strikes.
holdfast_library(holdfast_fault_kinds
  SRCS clock.cc crash.cc damaged_messages.cc disk.cc disk_loss.cc fault_kinds.cc fault_text.cc one_way_link.cc
       partition.cc pause.cc repeated_requests.cc rot.cc slow_link.cc unlucky_messages.cc weather.cc
  DEPS holdfast_fault_proto holdfast_disk_faults sut_base absl::status absl::strings absl::str_format)
holdfast_test(holdfast_faults_test SRCS bug_catalogue_test.cc disk_fault_test.cc
  DEPS holdfast_faults holdfast_disk_faults)
