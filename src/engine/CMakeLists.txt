target_sources(eventlog PRIVATE
  acknowledgements.cc append.cc backup.cc call.cc copy.cc expectations.cc group_offsets.cc
  guest_sends.cc hand_over.cc key_placement.cc key_search.cc log_tailer.cc maintenance.cc metrics.cc
  offset_records.cc open_topics.cc partitioned_records.cc partitioner.cc queues.cc read_only.cc
  record_check.cc replicas.cc scheduler.cc send_queue.cc sender.cc topic_state.cc
  version_collisions.cc write.cc write_batch_state.cc)
target_sources(eventlog_cold PRIVATE
  checkpointed_topic.cc compactor.cc destroy.cc engine.cc eraser.cc failover.cc locked_directory.cc
  log_options.cc recovery.cc retention.cc retention_rules.cc topics.cc)
