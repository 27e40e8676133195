eventlog_test(connect
  backlog_test.cc dead_letter_test.cc lifecycle_test.cc random_test.cc read_only_test.cc
  replica_test.cc sink_test.cc source_test.cc)
target_link_libraries(connect_tests PRIVATE eventlog_connect eventlog_replication)
if(TARGET eventlog_sqlite)
  target_sources(connect_tests PRIVATE sqlite_crash_test.cc sqlite_outbox_test.cc)
  target_link_libraries(connect_tests PRIVATE eventlog_sqlite ${EVENTLOG_SQLITE3})
endif()
eventlog_permute(connect tiny guest leader)
add_subdirectory(http)
