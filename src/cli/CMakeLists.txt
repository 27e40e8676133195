# The CLI. The commands are in a library so that tests can call them. Only command_line_*.cc,
# main.cc and manual.cc depend on the command-line parser.
if(NOT EVENTLOG_BUILD_TOOL)
  return()
endif()
find_package(CLI11 REQUIRED)
find_package(nlohmann_json REQUIRED)

eventlog_component(cli
  PUBLIC eventlog_event_store eventlog_text eventlog_fmt
  PRIVATE nlohmann_json::nlohmann_json
  SOURCES
    backup_command.cc backup_status_command.cc bench_command.cc consume_as_reader.cc
    consume_command.cc disk_usage.cc dump_command.cc duration_arg.cc group_command.cc
    dead_job_command.cc event_json.cc events_command.cc events_import_command.cc queue_name.cc
    health_command.cc
    job_command.cc linked_segments.cc maintain_command.cc offset_arg.cc offsets.cc open_log.cc
    output.cc produce_command.cc progress.cc queue_command.cc ready.cc record_filter.cc
    record_format.cc record_printer.cc record_splitter.cc recover_command.cc replica_command.cc
    replica_report.cc result.cc shorten.cc small_file.cc stats_command.cc stop.cc table.cc
    top_command.cc top_rates.cc top_text.cc topic_command.cc unknown_name.cc verify_command.cc)

add_executable(eventlog_tool
  command_line_backup.cc
  command_line_events.cc
  command_line_group.cc
  command_line_log.cc
  command_line_mirror.cc
  command_line_queue.cc
  command_line_records.cc
  command_line_replica.cc
  command_line_topic.cc
  main.cc
  manual.cc
  open_store.cc
  store_commands.cc)
eventlog_component(no_s3_store SOURCES no_s3_store.cc)
eventlog_component(no_encrypted_store SOURCES no_encrypted_store.cc)
set(stores eventlog_no_s3_store eventlog_no_encrypted_store)
if(TARGET eventlog_http_sinks)
  list(TRANSFORM stores REPLACE no_s3_store http_sinks)
endif()
if(TARGET eventlog_encrypted_store)
  list(TRANSFORM stores REPLACE no_encrypted_store encrypted_store)
endif()
eventlog_component(no_pipeline PRIVATE eventlog_connect SOURCES no_pipeline.cc)
set(pipeline eventlog_no_pipeline)
if(TARGET eventlog_pipeline)
  set(pipeline eventlog_pipeline)
endif()
eventlog_component(no_etcd SOURCES no_etcd.cc)
eventlog_component(no_postgres SOURCES no_postgres.cc)
set(coordinators eventlog_no_etcd eventlog_no_postgres)
if(TARGET eventlog_coordination_etcd)
  list(TRANSFORM coordinators REPLACE no_etcd coordination_etcd)
endif()
if(TARGET eventlog_postgres)
  list(TRANSFORM coordinators REPLACE no_postgres postgres)
endif()
eventlog_component(no_mirror PRIVATE eventlog_cli SOURCES no_mirror.cc)
set(mirror eventlog_no_mirror)
if(TARGET eventlog_kafka_client)
  set(mirror eventlog_mirror_command)
  eventlog_component(mirror_command
    PRIVATE eventlog_cli eventlog_kafka_client SOURCES mirror/mirror_command.cc)
endif()
set_target_properties(eventlog_tool PROPERTIES
  OUTPUT_NAME eventlog RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/bin)
target_link_libraries(eventlog_tool PRIVATE
  ${mirror} eventlog_cli eventlog_continuous_backup ${stores} eventlog_compile CLI11::CLI11
  nlohmann_json::nlohmann_json)
target_compile_definitions(eventlog_tool PRIVATE EVENTLOG_VERSION="${PROJECT_VERSION}")
if(EVENTLOG_BUILD_KAFKA)
  target_sources(eventlog_tool PRIVATE
    command_line_connect.cc command_line_serve.cc connect_command.cc connectors.cc
    console_command.cc peer_transport.cc replica_change_command.cc serve_command.cc
    served_replica.cc)
  target_link_libraries(eventlog_tool PRIVATE
    eventlog::kafka eventlog::connect eventlog_net eventlog_remote eventlog_replication_tcp
    ${pipeline}
    ${coordinators})
  target_compile_definitions(eventlog_tool PRIVATE EVENTLOG_HAS_KAFKA)
endif()
target_compile_options(eventlog_tool PRIVATE -fexceptions)  # for CLI11
eventlog_unity(eventlog_tool)

# A statically linked CLI for `./dev release`, which runs on any Linux with this CPU architecture.
# It omits the connectors and librdkafka, because most of their libraries cannot be linked
# statically. It has S3 and etcd only with a libcurl that packages/static_curl has built.
set(EVENTLOG_STATIC_CURL "" CACHE FILEPATH "libcurl.a for the statically linked CLI")
set(omitted pipeline|mirror|postgres)
set(replacements eventlog_no_pipeline eventlog_no_postgres)
if(NOT EXISTS "${EVENTLOG_STATIC_CURL}")
  string(APPEND omitted |http_sinks|etcd)
  list(APPEND replacements eventlog_no_s3_store eventlog_no_etcd)
endif()
add_executable(eventlog_static EXCLUDE_FROM_ALL
  $<TARGET_OBJECTS:eventlog_tool> static_program.cc)
set_target_properties(eventlog_static PROPERTIES
  CXX_LINKER_LAUNCHER
    "${PROJECT_SOURCE_DIR}/cmake/link_statically.sh;only=;curl=${EVENTLOG_STATIC_CURL}"
  OUTPUT_NAME eventlog RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/static)
get_target_property(libraries eventlog_tool LINK_LIBRARIES)  # a generator expression is transitive
target_link_libraries(eventlog_static PRIVATE
  eventlog_no_mirror "$<FILTER:${libraries},EXCLUDE,${omitted}>" ${replacements})
# Suppresses the linker warnings about name service (NSS) modules, which static_program.cc disables.
target_link_options(eventlog_static PRIVATE -static-pie -s -Wl,--gc-sections,--no-warnings)

# The CLI with connectors for `./dev release`. It links only those libraries statically whose ABI
# differs between the releases of Debian and Ubuntu, and the compiler's, which may be newer.
add_executable(eventlog_full EXCLUDE_FROM_ALL $<TARGET_OBJECTS:eventlog_tool>)
set_target_properties(eventlog_full PROPERTIES
  CXX_LINKER_LAUNCHER
    "${PROJECT_SOURCE_DIR}/cmake/link_statically.sh;only=absl,pugixml,re2;curl="
  OUTPUT_NAME eventlog-full RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/static)
target_link_libraries(eventlog_full PRIVATE ${libraries})
target_link_options(eventlog_full PRIVATE -s -static-libstdc++ -static-libgcc -Wl,--gc-sections)
