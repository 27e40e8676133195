target_sources(eventlog PRIVATE
  arena_follower.cc current_catalog.cc journal_follower.cc journal_scan.cc journal_verifier.cc
  log_ends.cc log_file.cc log_metadata.cc log_tail.cc reader_sync.cc sealed_partition.cc
  segment_verifier.cc segment_walk.cc stored_file.cc stored_log.cc stored_partition.cc
  stored_record.cc verifier.cc verify_report.cc)
