holdfast_library(sut_master
  SRCS catalogue.cc catalogue_state.cc coordinator.cc guarded_restore.cc import_rules.cc master_service.cc next_actions.cc
       placement_check.cc replica_rules.cc request_validation.cc schedule_rules.cc schedule_work.cc
       split_rules.cc table_cut.cc table_rules.cc
  DEPS sut_base sut_proto sut_runtime sut_storage absl::strings absl::status absl::statusor)
holdfast_test(sut_master_test
  SRCS catalogue_state_test.cc catalogue_test.cc coordinator_test.cc import_rules_test.cc master_service_test.cc
       placement_check_test.cc replica_rules_test.cc schedule_test.cc split_rules_test.cc table_cut_test.cc
  DEPS sut_master sut_storage)
