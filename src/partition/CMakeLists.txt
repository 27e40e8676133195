target_sources(eventlog PRIVATE
  append_wait.cc atomic_write.cc carry_over.cc key_candidates.cc key_lookup.cc key_record_cache.cc
  key_table.cc open_batch.cc partition.cc partition_append.cc partition_arena.cc partition_bulk.cc
  replica_copy.cc partition_journal.cc partition_keys.cc partition_read.cc partition_seal.cc
  external_writes.cc receipt.cc record_keys.cc segment_rewriter.cc segment_set.cc superseded.cc
  tail.cc sealing.cc unsynced_files.cc)
target_sources(eventlog_cold PRIVATE
  append_pause.cc compaction.cc encoded_batch.cc partition_recovery.cc
  segment_maintenance.cc key_summaries.cc record_removal.cc restore_gap.cc segment_repair.cc
  sealed_batches.cc thinning.cc)
eventlog_optional_sources(selector_search.cc)
