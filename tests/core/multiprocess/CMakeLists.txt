eventlog_test(shared
  calls_test.cc directory_test.cc failover_test.cc fake_owner_test.cc fencing_test.cc
  groups_test.cc jobs_test.cc mailbox_test.cc reads_test.cc refusals_test.cc server_test.cc
  step_down_test.cc waits_test.cc ../../system/limits/limited_log.cc
  ../../system/limits/small_disk.cc)
target_link_libraries(shared_tests PRIVATE eventlog_lab)

add_executable(shared_history history.cc)
target_link_libraries(shared_history PRIVATE eventlog_lab)
if(EVENTLOG_TEST_CLIENTS)  # the test downloads a Go module
  eventlog_has_version(has_go 1.27 go version)
endif()
if(has_go)
  set(name "shared: multi-process histories with kills are linearizable (Porcupine)")
  add_test(NAME ${name} COMMAND go run . $<TARGET_FILE:shared_history>
    WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR}/linearizable)
  set_tests_properties(${name} PROPERTIES LABELS shared TIMEOUT ${eventlog_test_seconds})
endif()
