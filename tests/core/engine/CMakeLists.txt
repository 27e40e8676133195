eventlog_test(engine
  call_test.cc carry_over_test.cc compaction_test.cc destroy_test.cc engine_test.cc
  key_placement_test.cc log_options_test.cc offsets_test.cc partitioner_test.cc record_check_test.cc
  recovery_test.cc refresh_coalescer_test.cc replicas_test.cc retention_rules_test.cc
  retention_test.cc scheduler_test.cc send_queue_test.cc sender_test.cc topic_state_test.cc
  topics_test.cc maintenance_test.cc write_batch_state_test.cc write_test.cc)
