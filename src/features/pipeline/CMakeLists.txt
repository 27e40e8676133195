# Implements pipeline files, which need all connectors and toml++. If one of them is
# missing, the CLI reports that the feature was not built.
find_path(TOMLPLUSPLUS toml++/toml.h)  # header-only
set(connectors http_sinks mqtt mysql postgres sqlite)
foreach(connector IN LISTS connectors)
  if(NOT TARGET eventlog::${connector} OR NOT TOMLPLUSPLUS)
    if(EVENTLOG_BUILD_TOOL)
      message(STATUS "`eventlog serve --connect` is not built: it needs all connectors and toml++")
    endif()
    return()
  endif()
endforeach()
list(TRANSFORM connectors PREPEND eventlog::)
eventlog_component(pipeline
  PUBLIC eventlog_connect PRIVATE ${connectors} eventlog_testing
  SOURCES pipeline.cc settings.cc sinks.cc sources.cc)
target_compile_definitions(eventlog_pipeline PRIVATE TOML_EXCEPTIONS=0 TOML_HEADER_ONLY=1)
if(TARGET eventlog_kafka_client)
  target_link_libraries(eventlog_pipeline PRIVATE eventlog_kafka_client)
  target_compile_definitions(eventlog_pipeline PRIVATE EVENTLOG_HAS_KAFKA_CLIENT)
endif()
