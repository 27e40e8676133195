# eventlog::connect: moves events between a log and external systems. Each system has its own folder
# and target, because each depends on a different library.
eventlog_component(connect
  SOURCES claim.cc connector.cc dead_letters.cc key_search.cc offsets_table.cc
          paused_partitions.cc runner.cc shared_log.cc sink_position.cc sink_transfer.cc
          source_transfer.cc)

# eventlog_connector(<name> PACKAGES <package>... LIBRARIES <target>... SOURCES <file>...):
# Defines eventlog::<name>, which needs these libraries. A top-level build skips the target if a
# package is missing. If a parent project requests the connector, its packages are required.
function(eventlog_connector name)
  cmake_parse_arguments(PARSE_ARGV 1 with "" "" "PACKAGES;LIBRARIES;SOURCES")
  set(required REQUIRED)
  if(PROJECT_IS_TOP_LEVEL)
    set(required "")
  endif()
  foreach(package IN LISTS with_PACKAGES)
    find_package(${package} ${required} GLOBAL)
    if(NOT ${package}_FOUND)
      message(STATUS "eventlog::${name} is not built: it needs ${package}")
      return()
    endif()
  endforeach()
  eventlog_component(${name}
    PUBLIC eventlog_connect PRIVATE ${with_LIBRARIES} SOURCES ${with_SOURCES})
  set_target_properties(eventlog_${name} PROPERTIES EVENTLOG_PACKAGES "${with_PACKAGES}")
  set_property(GLOBAL APPEND PROPERTY EVENTLOG_CONNECTORS ${name})
endfunction()

set(folders ${EVENTLOG_CONNECTORS})
list(REMOVE_ITEM folders kafka_client)  # built from src/services: more than a connector
foreach(folder IN LISTS folders)
  add_subdirectory(${folder})
endforeach()
