eventlog_test(streams
  bad_input_test.cc crash_test.cc foreign_key_test.cc global_table_test.cc golden_test.cc
  groups_test.cc buffering_test.cc memory_store_test.cc operators_test.cc order_test.cc
  outer_joins_test.cc process_test.cc program_test.cc replica_test.cc scans_test.cc shape_test.cc
  staging_test.cc topics_test.cc window_bounds_test.cc windows_test.cc)
target_link_libraries(streams_tests PRIVATE
  eventlog_streams eventlog_replication eventlog_lab absl::btree absl::flat_hash_set)
eventlog_permute(streams tiny guest leader)
if(NOT EVENTLOG_TEST_CORE_ONLY)
  add_subdirectory(handover)
  add_subdirectory(judge)
endif()
