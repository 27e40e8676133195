target_sources(eventlog PRIVATE
  arena.cc arena_file.cc journal.cc journal_files.cc watermark_tracker.cc)
target_sources(eventlog_cold PRIVATE
  arena_reader.cc journal_reader.cc)
