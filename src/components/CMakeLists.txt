# Optional components. Each is a separate target, because it has its own dependencies. This
# directory is on the include path of the components, but not of the core.
include_directories(BEFORE ${CMAKE_CURRENT_SOURCE_DIR})

# eventlog_component(<name> [PUBLIC <target>...] [PRIVATE <target>...] SOURCES <file>...):
# defines eventlog::<name>, linked with the core and these libraries.
function(eventlog_component name)
  cmake_parse_arguments(PARSE_ARGV 1 with "" "" "PUBLIC;PRIVATE;SOURCES")
  add_library(eventlog_${name} STATIC ${with_SOURCES})
  add_library(eventlog::${name} ALIAS eventlog_${name})
  target_link_libraries(eventlog_${name}
    PUBLIC eventlog ${with_PUBLIC}
    PRIVATE ${with_PRIVATE} $<BUILD_INTERFACE:eventlog_compile>
            $<BUILD_INTERFACE:eventlog_fmt>)
  set_target_properties(eventlog_${name} PROPERTIES EXPORT_NAME ${name})
  eventlog_library_settings(eventlog_${name})
  list(LENGTH with_SOURCES count)
  if(count GREATER 1)
    eventlog_precompile(eventlog_${name})
    eventlog_unity(eventlog_${name})
  endif()
endfunction()

foreach(folder testing replication net text coordination kafka connect kafka_client streams pipeline
               event_store continuous_backup cli)
  add_subdirectory(${folder})
endforeach()
