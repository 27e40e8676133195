# The fuzz targets. With EVENTLOG_BUILD_FUZZERS (`./dev fuzz`), each is a libFuzzer executable.
# Otherwise one test executable replays their corpora.
set(targets
  arena_chunk.cc
  backup_object.cc
  backup_store.cc
  batch_body.cc
  batch_header.cc
  catalog.cc
  change.cc
  checkpoint.cc
  compressed_section.cc
  event_headers.cc
  health_report.cc
  job_id.cc
  journal.cc
  journal_list.cc
  key_index.cc
  key_summary.cc
  offset_commit.cc
  offset_index.cc
  public_api.cc
  record.cc
  remote_message.cc
  replica_message.cc
  segment.cc
  serde.cc
  share_state.cc
  shared_message.cc
  time_index.cc)
set(shared allocations.cc index.cc log_model.cc log_session.cc log_session_readers.cc target.cc)
set(corpus backup_seeds.cc corpus.cc remote_seeds.cc seeds.cc shared_seeds.cc)
set(components eventlog_continuous_backup eventlog_event_store eventlog_remote)
if(EVENTLOG_BUILD_KAFKA)
  find_package(nlohmann_json REQUIRED)
  list(APPEND targets avro_schema.cc http_request.cc json_schema.cc json_syntax.cc kafka_batch.cc
    kafka_session.cc kafka_state.cc protobuf_schema.cc record_lines.cc event_line.cc short_text.cc)
  # The fuzzers are built without the CLI.
  foreach(source duration_arg.cc event_json.cc offset_arg.cc)
    list(APPEND shared ${PROJECT_SOURCE_DIR}/src/cli/${source})
  endforeach()
  list(APPEND corpus kafka_seeds.cc)
  set_property(SOURCE corpus.cc APPEND PROPERTY COMPILE_DEFINITIONS EVENTLOG_FUZZ_KAFKA)
  list(APPEND components eventlog_kafka eventlog_net eventlog_text nlohmann_json::nlohmann_json)
endif()
if(TARGET eventlog_mqtt)
  list(APPEND targets mqtt_packet.cc)
  list(APPEND corpus mqtt_seeds.cc)
  set_property(SOURCE corpus.cc APPEND PROPERTY COMPILE_DEFINITIONS EVENTLOG_FUZZ_MQTT)
  list(APPEND components eventlog_mqtt)
endif()
if(TARGET eventlog_mysql)
  list(APPEND targets binlog_event.cc)
  list(APPEND corpus binlog_seeds.cc)
  set_property(SOURCE corpus.cc APPEND PROPERTY COMPILE_DEFINITIONS EVENTLOG_FUZZ_BINLOG)
  list(APPEND components eventlog_mysql MariaDB::MariaDB)
endif()
if(TARGET eventlog_http_sinks)
  find_package(ZLIB REQUIRED)
  list(APPEND targets archive_object.cc aws_settings.cc)
  list(APPEND corpus archive_seeds.cc)
  set_property(SOURCE corpus.cc APPEND PROPERTY COMPILE_DEFINITIONS EVENTLOG_FUZZ_ARCHIVE)
  list(APPEND components eventlog_http_sinks eventlog_text ZLIB::ZLIB)
endif()
if(TARGET eventlog_streams)
  list(APPEND targets streams_state.cc)
  list(APPEND corpus streams_seeds.cc)
  set_property(SOURCE corpus.cc APPEND PROPERTY COMPILE_DEFINITIONS EVENTLOG_FUZZ_STREAMS)
  list(APPEND components eventlog_streams)
endif()

if(NOT EVENTLOG_BUILD_FUZZERS)
  eventlog_test(fuzz replay_test.cc ${corpus} ${shared} ${targets})
  target_link_libraries(fuzz_tests PRIVATE eventlog_replication ${components})
  eventlog_unity(fuzz_tests)
  return()
endif()

set(CMAKE_RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/fuzz)
add_library(eventlog_fuzz STATIC ${shared} driver.cc)
target_include_directories(eventlog_fuzz PUBLIC
  ${PROJECT_SOURCE_DIR}/src ${EVENTLOG_GROUP_FOLDERS} ${PROJECT_SOURCE_DIR}/tests)
target_link_libraries(eventlog_fuzz PUBLIC
  ${components} eventlog_replication eventlog_testing eventlog eventlog_compile
  eventlog_fmt eventlog_xxhash)
foreach(source IN LISTS targets)
  cmake_path(GET source STEM target)
  add_executable(fuzz_${target} ${source})
  set_target_properties(fuzz_${target} PROPERTIES OUTPUT_NAME ${target})
  target_link_libraries(fuzz_${target} PRIVATE eventlog_test_paths eventlog_fuzz)
  target_link_options(fuzz_${target} PRIVATE -fsanitize=fuzzer)
endforeach()

add_executable(fuzz_corpus write_corpus.cc ${corpus})
target_link_libraries(fuzz_corpus PRIVATE eventlog_test_paths eventlog_fuzz ${EVENTLOG_LZ4})
