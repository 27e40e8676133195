eventlog_test(replication
  availability_test.cc copies_test.cc entry_chain_test.cc failover_test.cc faults_test.cc
  history_test.cc machine_histories_test.cc messages_test.cc protocol_histories_test.cc
  protocol_test.cc replica_test.cc simulated_replica.cc simulation.cc leadership_test.cc
  erasure_test.cc operations_test.cc)
target_link_libraries(replication_tests PRIVATE
  eventlog_event_store eventlog_replication eventlog_testing)

find_program(OPENSSL openssl)
if(OPENSSL AND TARGET eventlog_replication_tcp)
  target_sources(replication_tests PRIVATE tcp_transport_test.cc)
  target_link_libraries(replication_tests PRIVATE eventlog_replication_tcp)
endif()

# Runs only with `ctest -C torture`. The regular tests already run 50 such histories.
add_test(NAME "replication: a thousand logs with random faults lose no acknowledged data"
  COMMAND replication_tests "replicas lose no acknowledged record under random faults"
  CONFIGURATIONS torture)
set_tests_properties("replication: a thousand logs with random faults lose no acknowledged data"
  PROPERTIES
  ENVIRONMENT EVENTLOG_REPLICATION_SEEDS=20000 LABELS replication TIMEOUT 600)
