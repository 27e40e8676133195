target_sources(eventlog PRIVATE
  arena.cc arena_reader.cc journal.cc journal_files.cc journal_reader.cc watermark_tracker.cc)
