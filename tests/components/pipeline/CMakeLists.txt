if(NOT TARGET eventlog_pipeline)
  return()
endif()
eventlog_test(pipeline pipeline_test.cc)
target_link_libraries(pipeline_tests PRIVATE eventlog_pipeline ${EVENTLOG_SQLITE3})

if(NOT MOSQUITTO)  # see tests/components/mqtt
  return()
endif()
target_sources(pipeline_tests PRIVATE client_id_test.cc)
target_compile_definitions(pipeline_tests PRIVATE EVENTLOG_MOSQUITTO="${MOSQUITTO}")
target_link_libraries(pipeline_tests PRIVATE eventlog_mqtt)
