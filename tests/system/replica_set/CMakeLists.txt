# The fault campaign of three `eventlog serve` replicas. It downloads its Kafka clients.
if(NOT EVENTLOG_TEST_CLIENTS OR NOT TARGET eventlog_tool OR NOT TARGET eventlog_kafka)
  return()
endif()
eventlog_has_version(has_python 3.14 python3 --version)
if(NOT has_python)
  return()
endif()

function(eventlog_campaign_tests coordinator)
  set(campaign python3 -B -m replica_set $<TARGET_FILE:eventlog_tool> ${coordinator}
    --work ${CMAKE_CURRENT_BINARY_DIR}/clients)
  set(short "replica_set: librdkafka survives three faults with ${coordinator}")
  set(long "replica_set: three Kafka clients survive 100 faults with ${coordinator}")
  # This seed crashes the coordinator, kills the leader for longer than its lease, and isolates a
  # follower.
  add_test(NAME ${short} COMMAND ${campaign} --clients librdkafka --faults 3 --seed 10)
  add_test(NAME ${long} COMMAND ${campaign} --faults 100 CONFIGURATIONS torture)
  set_tests_properties(${short} ${long} PROPERTIES LABELS replica_set SKIP_RETURN_CODE 77
    WORKING_DIRECTORY ${PROJECT_SOURCE_DIR}/tests/system TIMEOUT ${eventlog_test_seconds})
  set_tests_properties(${long} PROPERTIES TIMEOUT 3600)
endfunction()

if(TARGET eventlog_coordination_etcd)
  eventlog_campaign_tests(etcd)
endif()
if(TARGET eventlog_postgres)
  eventlog_campaign_tests(postgresql)
endif()
