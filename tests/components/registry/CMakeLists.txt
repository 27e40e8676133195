if(NOT EVENTLOG_BUILD_KAFKA)
  return()
endif()
eventlog_test(registry
  avro_test.cc json_schema_test.cc protobuf_test.cc registry_test.cc routes_test.cc
  invalid_input_test.cc)
target_link_libraries(registry_tests PRIVATE eventlog_lab eventlog::kafka eventlog_connect)
