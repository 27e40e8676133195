target_sources(eventlog PRIVATE
  acknowledgements.cc append.cc backup.cc call.cc compactor.cc copy.cc destroy.cc engine.cc
  eraser.cc expectations.cc folded_topic.cc group_offsets.cc guest_sends.cc hand_over.cc
  key_placement.cc key_search.cc locked_directory.cc
  log_follower.cc log_options.cc metrics.cc offset_records.cc open_topics.cc partitioned_records.cc
  partitioner.cc queues.cc read_only.cc record_check.cc recovery.cc replicas.cc retention.cc
  retention_rules.cc scheduler.cc send_queue.cc sender.cc take_over.cc topic_state.cc topics.cc
  upkeep.cc write.cc write_batch_state.cc)
