target_sources(eventlog PRIVATE
  addressed_key.cc arena_chunk.cc change.cc codec.cc compression.cc file_names.cc identity.cc
  index_file.cc
  journal_group.cc key_index_file.cc key_summary_file.cc leader_epoch.cc offset_commit.cc
  preamble.cc record.cc record_batch.cc record_views.cc segment_header.cc share_state.cc
  transactions.cc watermark_note.cc)
target_sources(eventlog_cold PRIVATE
  catalog_file.cc checkpoint.cc erasure_request.cc growth_history.cc journal_list.cc
  replica_status.cc)
eventlog_optional_sources(runner_notes.cc)
