if(NOT TARGET eventlog_kafka_client OR NOT TARGET eventlog_kafka OR NOT TARGET eventlog_tool)
  return()
endif()
# `./dev setup servers` installs Apache Kafka in this location.
find_package(Java COMPONENTS Runtime QUIET)
find_path(APACHE_KAFKA libs NO_DEFAULT_PATH PATHS $ENV{HOME}/.cache/eventlog/kafka-4.4.0)
# Defined for all tests in this folder, because the linter compiles them as one unit.
add_compile_definitions(
  EVENTLOG_APACHE_KAFKA="${APACHE_KAFKA}" EVENTLOG_JAVA="${Java_JAVA_EXECUTABLE}")
include_directories(${PROJECT_BINARY_DIR}/tests)

eventlog_test(kafka_client command_test.cc hand_over_test.cc mirror_test.cc positions_test.cc
  buffer_test.cc call_errors_test.cc errors_test.cc event_store_test.cc
  ../../system/limits/small_disk.cc)
target_link_libraries(kafka_client_tests PRIVATE
  eventlog_event_store eventlog_kafka_client eventlog::kafka RdKafka::rdkafka)
add_dependencies(kafka_client_tests eventlog_tool)

# Tests of OpenKafka, which returns a Log backed by a cluster.
eventlog_test(open_kafka consumer_test.cc open_kafka_test.cc pages_test.cc producer_test.cc)
target_link_libraries(open_kafka_tests PRIVATE eventlog_kafka_client eventlog::kafka)
add_test(NAME "open_kafka: the OpenKafka tests pass against Apache Kafka"
  COMMAND ${PROJECT_SOURCE_DIR}/tests/components/kafka/apache_kafka_test.sh
    $<TARGET_FILE:open_kafka_tests> ${CMAKE_CURRENT_BINARY_DIR}/as_kafka)
set_tests_properties("open_kafka: the OpenKafka tests pass against Apache Kafka"
  PROPERTIES LABELS open_kafka TIMEOUT 300 SKIP_RETURN_CODE 77)

# Extract the documentation examples that pages_test.cc runs.
set(pages tutorial-cpp.md guides/topics.md guides/cpp.md reference/outbox-rules.md)
list(TRANSFORM pages PREPEND ${PROJECT_SOURCE_DIR}/docs/)
set(blocks "tutorial_cpp:1 topics:1 cpp:1 cpp:2 outbox_rules:1 outbox_rules:2")
set(generated ${CMAKE_CURRENT_BINARY_DIR}/pages.inc)
execute_process(
  COMMAND awk -v want=${blocks} -f ${CMAKE_CURRENT_SOURCE_DIR}/pages.awk ${pages}
  OUTPUT_FILE ${generated}.new COMMAND_ERROR_IS_FATAL ANY)
file(COPY_FILE ${generated}.new ${generated} ONLY_IF_DIFFERENT)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${pages} pages.awk)

# The process that the crash test kills.
add_executable(mirror_program mirror_program.cc)
target_link_libraries(mirror_program PRIVATE eventlog_kafka_client eventlog_compile)

if(NOT APACHE_KAFKA OR NOT Java_FOUND)
  message(STATUS "The mirror is not tested against Apache Kafka: ./dev setup servers installs it")
  return()
endif()
eventlog_test(apache_kafka apache_kafka_test.cc)
add_dependencies(apache_kafka_tests mirror_program)
target_link_libraries(apache_kafka_tests PRIVATE eventlog_kafka_client RdKafka::rdkafka)
