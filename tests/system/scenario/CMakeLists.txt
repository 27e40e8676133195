eventlog_test(scenario
  admin_test.cc closed_streams_test.cc compaction_test.cc consumer_test.cc dead_jobs_test.cc
  durability_test.cc
  erasure_test.cc errors_test.cc faults_test.cc groups_test.cc grown_topics_test.cc
  job_queue_test.cc journeys_test.cc key_lookups_test.cc keys_test.cc lost_jobs_test.cc
  holds_test.cc journal_size_test.cc maintenance_test.cc many_partitions_test.cc
  wide_consumer_test.cc
  polling_test.cc producer_test.cc queues_test.cc read_only_test.cc readiness_test.cc
  retention_test.cc storage_errors_test.cc thinning_test.cc writer_restart_test.cc)
target_link_libraries(scenario_tests PRIVATE eventlog_lab)
eventlog_permute(scenario tiny guest leader remote
  SPLIT compaction_test consumer_test grown_topics_test job_queue_test polling_test)
