eventlog_test(backup
  backup_at_any_call_test.cc concurrent_backup_test.cc backup_test.cc consistent_cut_test.cc
  interrupted_backup_test.cc previous_backup_test.cc restore_test.cc stopped_backup_test.cc)
target_link_libraries(backup_tests PRIVATE eventlog_lab)
if(TARGET eventlog_kafka AND TARGET eventlog_kafka_client)
  target_sources(backup_tests PRIVATE mixed_load_test.cc)
  target_link_libraries(backup_tests PRIVATE eventlog_mixed_load)
endif()
