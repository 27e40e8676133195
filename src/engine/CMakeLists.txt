# The parts in the subfolders call each other, so they are one layer and one unit of the build.
target_sources(eventlog PRIVATE
  call.cc engine_read_only.cc local_mutations.cc metrics.cc notifier.cc role.cc
  append/appender.cc append/partitioned_records.cc append/partitioner.cc append/record_check.cc
  append/write.cc append/write_batch_state.cc
  keys/expectations.cc keys/key_placement.cc keys/key_search.cc keys/version_collisions.cc
  maintenance/background_tasks.cc maintenance/scheduler.cc maintenance/write_throttle.cc
  offsets/group_offsets.cc offsets/offset_records.cc
  queues/acknowledgements.cc queues/dead_letter.cc queues/queues.cc
  replicas/replica_applier.cc replicas/replica_copier.cc replicas/replicator.cc
  send/guest_sends.cc send/send_queue.cc send/sender.cc
  storage/hand_over.cc
  topics/open_topics.cc topics/topic_state.cc)
target_sources(eventlog_cold PRIVATE
  engine.cc engine_shared.cc log_options.cc
  append/disk_admission.cc append/write_kind.cc
  maintenance/checkpointer.cc maintenance/compactor.cc maintenance/eraser.cc
  maintenance/expired_records.cc
  maintenance/retention_manager.cc maintenance/retention_rules.cc maintenance/seal_partitions.cc
  maintenance/thinner.cc maintenance/tombstone_readers.cc maintenance/work_runner.cc
  offsets/reservation_expiry.cc
  queues/job_index.cc queues/job_outcomes.cc queues/queues_jobs.cc
  replicas/replica_erasures.cc
  storage/destroy.cc storage/locked_directory.cc storage/log_loader.cc storage/log_storage.cc
  storage/recovery.cc
  topics/checkpointed_topic.cc topics/topic_manager.cc
  transactions/producer_snapshots.cc transactions/transaction_expiry.cc
  transactions/transaction_log.cc transactions/transactional_id.cc)
eventlog_optional_sources(offsets/runner_health.cc tailing/log_tailer.cc
  tailing/partition_tailer.cc)
