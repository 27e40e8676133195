if(NOT EVENTLOG_BUILD_KAFKA OR NOT EVENTLOG_BUILD_TOOL)
  return()
endif()
find_package(ZLIB REQUIRED)
eventlog_test(kafka
  as_kafka_groups_test.cc as_kafka_records_test.cc as_kafka_topics_test.cc
  batch_test.cc classic_group_test.cc configs_test.cc console_command_test.cc
  console_errors_test.cc console_jobs_test.cc console_test.cc
  events_test.cc state_topic_test.cc record_lines_test.cc record_waits_test.cc reset_test.cc
  metrics_test.cc schema_test.cc security_test.cc serve_command_test.cc server_test.cc share_test.cc
  test_broker_test.cc topic_requests_test.cc transaction_crash_test.cc transactions_test.cc
  transaction_readers_test.cc bounds_test.cc local_users_test.cc
  group_restart_test.cc group_waits_test.cc produce_test.cc wire_test.cc authorization_test.cc
  broker_setup_test.cc test_cluster_test.cc
  sample_request.cc random_client.cc random_requests_test.cc replica_test.cc)
add_dependencies(kafka_tests eventlog_tool)
target_link_libraries(kafka_tests PRIVATE
  eventlog_lab eventlog::kafka eventlog_connect ZLIB::ZLIB snappy zstd)
if(TARGET eventlog_mixed_load)
  target_sources(kafka_tests PRIVATE produce_crash_test.cc)
  target_link_libraries(kafka_tests PRIVATE eventlog_mixed_load)
endif()
eventlog_permute(kafka tiny leader disk)

find_program(KCAT kcat)
if(KCAT)
  add_test(NAME "kafka: kcat produces, consumes and rebalances a group"
    COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/kcat_test.sh $<TARGET_FILE:eventlog_tool> ${KCAT})
  set_tests_properties("kafka: kcat produces, consumes and rebalances a group"
    PROPERTIES LABELS kafka TIMEOUT 120)
  add_test(NAME "kafka: each listener advertises its own address to kcat"
    COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/addresses_test.sh $<TARGET_FILE:eventlog_tool> ${KCAT})
  set_tests_properties("kafka: each listener advertises its own address to kcat"
    PROPERTIES LABELS kafka TIMEOUT 60 SKIP_RETURN_CODE 77)
endif()
find_program(OPENSSL openssl)
if(KCAT AND OPENSSL)
  add_test(NAME "kafka: mutual TLS accepts only clients with a valid certificate"
    COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/tls_test.sh $<TARGET_FILE:eventlog_tool> ${KCAT} ${OPENSSL})
  set_tests_properties("kafka: mutual TLS accepts only clients with a valid certificate"
    PROPERTIES LABELS kafka TIMEOUT 120)
  add_test(NAME "kafka: kcat authenticates with SASL"
    COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/sasl_test.sh
      $<TARGET_FILE:eventlog_tool> ${KCAT} ${OPENSSL})
  set_tests_properties("kafka: kcat authenticates with SASL" PROPERTIES LABELS kafka TIMEOUT 120)
endif()
# Use the system Python: another one in PATH would not see Debian's packages.
execute_process(COMMAND /usr/bin/python3 -c "import prometheus_client"
  RESULT_VARIABLE no_prometheus OUTPUT_QUIET ERROR_QUIET)
if(no_prometheus)
  message(STATUS "No python3-prometheus-client: the Prometheus parser test is skipped")
else()
  add_test(NAME "kafka: the Prometheus client library parses the metrics"
    COMMAND eventlog_tool serve --memory --topic orders:3 --
      /usr/bin/python3 ${CMAKE_CURRENT_SOURCE_DIR}/metrics_test.py)
  set_tests_properties("kafka: the Prometheus client library parses the metrics"
    PROPERTIES LABELS kafka TIMEOUT 60)
endif()
add_test(NAME "kafka: Apache Kafka passes the as-kafka tests"
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/apache_kafka_test.sh
    $<TARGET_FILE:kafka_tests> ${CMAKE_CURRENT_BINARY_DIR}/apache_kafka)
set_tests_properties("kafka: Apache Kafka passes the as-kafka tests"
  PROPERTIES LABELS kafka TIMEOUT 300 SKIP_RETURN_CODE 77)
# One round, with a restart. `./dev check differential` runs 2,000 histories.
find_program(PYTHON3 python3)
if(PYTHON3)
  add_test(NAME "kafka: random histories agree with Apache Kafka"
    COMMAND ${PYTHON3} -B ${CMAKE_CURRENT_SOURCE_DIR}/differential/compare.py
      $<TARGET_FILE:eventlog_tool> --histories 16)
  set_tests_properties("kafka: random histories agree with Apache Kafka"
    PROPERTIES LABELS kafka TIMEOUT 600 SKIP_RETURN_CODE 77)
endif()
