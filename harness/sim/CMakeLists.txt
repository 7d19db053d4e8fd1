# The simulated cluster, part by part; a new part adds its sources here and its tests below.
set(sim_sources
  disk_reader.cc
  durable_promises.cc
  edge_log.cc
  event_queue.cc
  group_watch.cc
  node_text.cc
  armed_crashes.cc
  request_log.cc
  sim_clients.cc
  sim_cluster.cc
  sim_directory_tree.cc
  sim_env.cc
  sim_faults.cc
  sim_file.cc
  sim_file_system.cc
  sim_inspection.cc
  sim_network.cc
  sim_node.cc
  sim_groups.cc
  sim_worker.cc
  simulated_system.cc
  written_log.cc)
set(sim_tests
  audit/catalogue_watch_test.cc
  audit/claims_test.cc
  audit/stamp_watch_test.cc
  durable_promises_test.cc
  event_queue_test.cc
  sim_cluster_test.cc
  sim_env_test.cc
  sim_faults_test.cc
  sim_file_system_model_test.cc
  sim_file_system_test.cc
  sim_network_test.cc
  sim_worker_test.cc)

holdfast_library(holdfast_sim
  SRCS ${sim_sources}
  DEPS holdfast_audit holdfast_intree holdfast_cluster holdfast_check holdfast_plan holdfast_disk_faults sut_node sut_client sut_tablet sut_storage sut_raft sut_runtime sut_proto
       sut_base holdfast_rocksdb absl::flat_hash_map absl::status absl::statusor absl::strings)
holdfast_test(holdfast_sim_test SRCS ${sim_tests} DEPS holdfast_sim rapidcheck rapidcheck_gtest)

# The auditor looks into the simulated nodes, and the cluster tells it what they do.
holdfast_library(holdfast_audit
  SRCS audit/auditor.cc audit/catalogue_watch.cc audit/claims.cc audit/debts.cc audit/stamp_watch.cc
       audit/tablet_logs.cc audit/tour.cc audit/tour_client.cc audit/tour_refusals.cc
  DEPS holdfast_sim)
