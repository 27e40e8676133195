eventlog_test(segment
  batch_cache_test.cc batch_reader_test.cc key_index_cache_test.cc key_index_test.cc
  key_summary_test.cc
  segment_index_test.cc segment_read_test.cc segment_scan_test.cc segment_test.cc)
