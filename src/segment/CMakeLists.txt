target_sources(eventlog PRIVATE
  batch_cache.cc batch_reader.cc key_entry_runs.cc key_index.cc key_index_builder.cc
  key_index_cache.cc key_summary.cc record_locator.cc record_reader.cc segment.cc segment_draft.cc
  segment_end.cc segment_index.cc segment_read.cc segment_scan.cc)
target_sources(eventlog_cold PRIVATE
  key_summary_builder.cc list_segments.cc partial_key_index.cc summary_listing.cc)
