# The fault injection framework. tests/system/crash runs a sample of it, and `./dev torture`
# the rest.
add_library(eventlog_lab STATIC
  appenders.cc application.cc compaction_history.cc damage.cc damage_generator.cc damage_verifier.cc
  damaged_log.cc ext4_disk.cc ext4_power_loss.cc failover_worker.cc failovers.cc forgetful_files.cc
  kills.cc labelled_record.cc log_image.cc oracle.cc paged_bytes.cc power_loss.cc process_pool.cc
  random_history.cc random_work.cc scenarios.cc shared_facts.cc simulated_disk.cc simulated_file.cc
  simulated_names.cc survivors.cc)
target_include_directories(eventlog_lab PUBLIC
  ${PROJECT_SOURCE_DIR}/src ${EVENTLOG_GROUP_FOLDERS} ${PROJECT_SOURCE_DIR}/tests)
target_link_libraries(eventlog_lab PUBLIC
  eventlog_testing eventlog eventlog_compile absl::any_invocable absl::span absl::status
  absl::statusor absl::time eventlog_fmt)
eventlog_precompile(eventlog_lab)
eventlog_unity(eventlog_lab)
if(EVENTLOG_TEST_CORE_ONLY)
  return()
endif()

eventlog_test(lab
  labelled_record_test.cc oracle_test.cc power_loss_test.cc shared_facts_test.cc
  simulated_disk_test.cc)
target_link_libraries(lab_tests PRIVATE eventlog_lab)

find_package(CLI11 REQUIRED)
add_executable(torture torture.cc)
target_link_libraries(torture PRIVATE eventlog_system_calls CLI11::CLI11)
# The campaigns with Kafka clients need the server and librdkafka.
if(TARGET eventlog_kafka AND TARGET eventlog_kafka_client)
  add_library(eventlog_mixed_load STATIC
    mixed_backups.cc mixed_load.cc mixed_points.cc mixed_writer.cc produce_history.cc)
  target_compile_options(eventlog_mixed_load PRIVATE -O0)
  target_link_libraries(eventlog_mixed_load
    PUBLIC eventlog_lab
    PRIVATE eventlog_continuous_backup eventlog_kafka eventlog_kafka_client RdKafka::rdkafka)
  target_link_libraries(torture PRIVATE eventlog_mixed_load)
  target_compile_definitions(torture PRIVATE EVENTLOG_HAS_MIXED_LOAD)
endif()
add_test(NAME "torture: a two-second run finds no violation" COMMAND torture --seconds 2)
