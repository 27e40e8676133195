eventlog_test(remote calls_test.cc faults_test.cc restart_test.cc sessions_test.cc)
target_link_libraries(remote_tests PRIVATE
  eventlog_remote eventlog_replication)
if(TARGET eventlog_replication_tcp AND TARGET eventlog_tool)
  target_sources(remote_tests PRIVATE tcp_test.cc)
  target_link_libraries(remote_tests PRIVATE eventlog_replication_tcp)
  add_dependencies(remote_tests eventlog_tool)
endif()
