target_sources(eventlog PRIVATE
  batch_cache.cc batch_reader.cc key_filter_cache.cc key_index.cc key_index_builder.cc
  list_segments.cc segment.cc segment_draft.cc segment_end.cc segment_index.cc segment_read.cc
  segment_scan.cc)
