# Text and JSON encodings of records, for the CLI, the Kafka protocol server and some connectors.
# Not part of the core library.
if(NOT EVENTLOG_BUILD_TOOL AND NOT EVENTLOG_BUILD_KAFKA AND
   NOT "http" IN_LIST EVENTLOG_CONNECTORS AND NOT "mysql" IN_LIST EVENTLOG_CONNECTORS)
  return()
endif()
# The name of utfcpp's CMake target differs between its versions.
find_path(UTFCPP_INCLUDE_DIR utf8/unchecked.h PATH_SUFFIXES utf8cpp REQUIRED)

eventlog_component(text
  SOURCES
    escape.cc json_bytes.cc json_syntax.cc json_text.cc record_json.cc text_decoder.cc time_text.cc)
target_include_directories(eventlog_text SYSTEM PRIVATE ${UTFCPP_INCLUDE_DIR})
