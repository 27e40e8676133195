eventlog_test(journal
  arena_reader_test.cc arena_test.cc journal_files_test.cc journal_reader_test.cc journal_test.cc
  publication_test.cc write_rate_test.cc)
