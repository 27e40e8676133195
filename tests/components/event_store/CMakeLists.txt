eventlog_test(event_store
  aggregates_test.cc append_test.cc command_id_test.cc deadline_test.cc deployment_test.cc
  erase_test.cc hide_test.cc model_test.cc processes_test.cc projection_test.cc query_cost_test.cc
  replicas_test.cc restore_test.cc subscription_test.cc)
target_link_libraries(event_store_tests PRIVATE
  eventlog_event_store eventlog_replication eventlog_lab)
if(TARGET eventlog_sqlite)
  target_sources(event_store_tests PRIVATE replica_views_test.cc)
  target_link_libraries(event_store_tests PRIVATE eventlog_sqlite ${EVENTLOG_SQLITE3})
endif()
eventlog_permute(event_store tiny guest leader remote)
