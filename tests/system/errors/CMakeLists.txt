# Parses the headers with the tidy test's code.
eventlog_test(errors
  observed_errors.cc backups.cc documented_errors.cc errors_test.cc faults.cc handles.cc
  handles_test.cc jobs_and_events_test.cc keyed_topic_test.cc lifecycle.cc reading.cc requests.cc
  ../../checks/tidy/source.cc)
target_link_libraries(errors_tests PRIVATE eventlog_event_store eventlog_replication)
