# Records as text, for the tool, the server of Kafka's clients and some connectors. Not in the core
# library.
if(NOT EVENTLOG_BUILD_TOOL AND NOT EVENTLOG_BUILD_KAFKA AND
   NOT "http" IN_LIST EVENTLOG_CONNECTORS AND NOT "mysql" IN_LIST EVENTLOG_CONNECTORS)
  return()
endif()
find_package(nlohmann_json REQUIRED)

eventlog_component(text
  PRIVATE $<BUILD_INTERFACE:nlohmann_json::nlohmann_json>
  SOURCES json_text.cc letters.cc record_json.cc text_decoder.cc time_text.cc)
