# Tests what a host process may do while it uses the library and its components: fork, cancel
# threads, and exit from a signal handler.
if(NOT TARGET eventlog_kafka OR NOT TARGET eventlog_streams)
  return()
endif()
eventlog_test(embedding embedding_test.cc)
target_link_libraries(embedding_tests PRIVATE eventlog_connect eventlog_continuous_backup
  eventlog_event_store eventlog_kafka eventlog_replication_tcp eventlog_streams)
