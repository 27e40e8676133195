# A differential test of eventlog::streams against Kafka Streams. Skipped if that is not installed.
add_executable(streams_judge basic_topologies.cc judge.cc more_topologies.cc)
target_include_directories(streams_judge PRIVATE ${PROJECT_SOURCE_DIR}/tests)
target_link_libraries(streams_judge PRIVATE
  eventlog_compile eventlog_streams eventlog_testing absl::strings eventlog_fmt)
if(EVENTLOG_SANITIZE)
  set(seed_and_count 1 100)  # a sanitizer makes each record many times slower
endif()
add_test(NAME "streams: Kafka Streams has the same results"
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/judge_test.sh
    $<TARGET_FILE:streams_judge> ${CMAKE_CURRENT_BINARY_DIR}/work ${seed_and_count})
set_tests_properties("streams: Kafka Streams has the same results"
  PROPERTIES LABELS streams TIMEOUT 600 SKIP_RETURN_CODE 77)
