# Kafka Streams accesses the log through `eventlog serve`. Skipped if Kafka Streams is not
# installed.
if(NOT EVENTLOG_BUILD_KAFKA OR NOT EVENTLOG_BUILD_TOOL)
  return()
endif()
add_executable(streams_handover handover.cc)
target_link_libraries(streams_handover PRIVATE
  eventlog_compile eventlog_streams absl::strings eventlog_fmt)
add_test(NAME "streams: Kafka Streams and eventlog take over from each other"
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/handover_test.sh $<TARGET_FILE:streams_handover>
    $<TARGET_FILE:eventlog_tool> ${CMAKE_CURRENT_BINARY_DIR}/work)
# The JVM needs half a minute of CPU time, and tests with many busy threads would starve it.
set_tests_properties("streams: Kafka Streams and eventlog take over from each other"
  PROPERTIES LABELS streams PROCESSORS 4 TIMEOUT 300 SKIP_RETURN_CODE 77)
