eventlog_test(continuous_backup
  clock_test.cc crash_test.cc deletion_race_test.cc fencing_test.cc history_test.cc replica_test.cc
  restore_test.cc salvage_test.cc store_faults_test.cc topic_restore_test.cc upload_test.cc
  object_format_test.cc)
target_link_libraries(continuous_backup_tests PRIVATE
  eventlog_continuous_backup eventlog_event_store eventlog_lab eventlog_replication)
if(TARGET eventlog_encrypted_store)
  target_sources(continuous_backup_tests PRIVATE encryption_test.cc)
  target_link_libraries(continuous_backup_tests PRIVATE eventlog_encrypted_store)
endif()
if(TARGET eventlog_mixed_load)
  target_sources(continuous_backup_tests PRIVATE mixed_load_test.cc)
  target_link_libraries(continuous_backup_tests PRIVATE eventlog_mixed_load)
endif()
eventlog_permute(continuous_backup tiny)
