target_sources(eventlog PRIVATE
  acknowledgements.cc appender.cc background_tasks.cc call.cc dead_letter.cc
  engine_read_only.cc expectations.cc group_offsets.cc guest_sends.cc hand_over.cc key_placement.cc
  key_search.cc local_mutations.cc log_tailer.cc metrics.cc notifier.cc offset_records.cc
  open_topics.cc partition_tailer.cc partitioned_records.cc partitioner.cc queues.cc record_check.cc
  replica_applier.cc replica_copier.cc replicator.cc role.cc scheduler.cc send_queue.cc sender.cc
  topic_state.cc version_collisions.cc write.cc write_batch_state.cc)
target_sources(eventlog_cold PRIVATE
  checkpointed_topic.cc compactor.cc destroy.cc engine.cc engine_shared.cc eraser.cc
  job_outcomes.cc locked_directory.cc log_loader.cc log_options.cc log_storage.cc queues_jobs.cc
  recovery.cc retention_manager.cc retention_rules.cc topic_manager.cc checkpointer.cc)
