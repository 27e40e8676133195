eventlog_test(inspect
  current_catalog_test.cc
  current_file_test.cc journal_follower_test.cc journal_scan_test.cc journal_verifier_test.cc
  log_ends_test.cc log_file_test.cc log_metadata_test.cc log_tail_test.cc observed_log_test.cc
  external_reader.cc segment_verifier_test.cc segment_walk_test.cc stopped_reader_test.cc
  stored_file_test.cc stored_log_test.cc stored_partition_test.cc stored_record_test.cc
  verifier_test.cc verify_report_test.cc)
target_link_libraries(inspect_tests PRIVATE eventlog_lab)
