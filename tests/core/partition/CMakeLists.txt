eventlog_test(partition
  append_wait_test.cc atomic_write_test.cc carry_over_test.cc encoded_batch_test.cc
  key_record_cache_test.cc key_table_test.cc open_batch_test.cc
  partition_arena_test.cc partition_bulk_test.cc partition_recovery_test.cc
  partition_replace_test.cc partition_retention_test.cc partition_test.cc
  partition_written_test.cc segment_repair_test.cc segment_rewriter_test.cc segment_set_test.cc
  superseded_test.cc tail_test.cc wait_set_test.cc)
