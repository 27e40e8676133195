# The campaign uses every component, so it is built only if they all are.
set(components
  continuous_backup event_store http_sinks kafka kafka_client replication_tcp sqlite streams)
list(TRANSFORM components PREPEND eventlog_)
foreach(component ${components})
  if(NOT TARGET ${component})
    return()
  endif()
endforeach()

add_library(eventlog_modes STATIC
  campaign.cc coverage.cc member.cc member_log.cc members.cc plan.cc series.cc table.cc workload.cc
  changes.cc copy_on_write.cc full_disk.cc service.cc
  workloads/backups.cc workloads/connectors.cc workloads/event_store.cc workloads/groups.cc
  workloads/kafka_clients.cc workloads/kafka_requests.cc workloads/records.cc workloads/removal.cc
  workloads/health.cc workloads/stopped_readers.cc workloads/streams.cc)
target_compile_options(eventlog_modes PRIVATE -O0)
target_link_libraries(eventlog_modes
  PUBLIC eventlog_lab
  PRIVATE ${components} ${EVENTLOG_SQLITE3} RdKafka::rdkafka absl::strings)
eventlog_precompile(eventlog_modes)
eventlog_unity(eventlog_modes 40000)
target_link_libraries(torture PRIVATE eventlog_modes eventlog_test_paths)
target_compile_definitions(torture PRIVATE EVENTLOG_HAS_MODES)

set(eventlog_test_slots 3)
if(EVENTLOG_SANITIZE)  # one instrumented campaign saturates two cores
  set(eventlog_test_slots 6)
endif()
eventlog_test(modes modes_test.cc)
target_link_libraries(modes_tests PRIVATE eventlog_modes)
add_test(NAME "modes: 100 changes of a service" CONFIGURATIONS torture
  COMMAND modes_tests [changes] --rng-seed time)
