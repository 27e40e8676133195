# One executable contains all benchmarks. `./dev bench` runs it.
find_package(CLI11 REQUIRED)
find_package(nlohmann_json REQUIRED)
find_package(PkgConfig REQUIRED)
find_path(EVENTLOG_LMDB_INCLUDE lmdb.h REQUIRED)
find_library(EVENTLOG_LMDB_LIBRARY lmdb REQUIRED)
pkg_check_modules(ROCKSDB REQUIRED IMPORTED_TARGET rocksdb)
pkg_check_modules(SQLITE REQUIRED IMPORTED_TARGET sqlite3)
find_package(leveldb REQUIRED)

# examples/quickstart.cc, with everything statically linked except the system libraries.
pkg_check_modules(LINKED_IN REQUIRED
  absl_any_invocable absl_cord absl_status absl_statusor absl_strings absl_time libxxhash liblz4)
add_executable(static_example ${PROJECT_SOURCE_DIR}/examples/quickstart.cc)
target_include_directories(static_example PRIVATE ${PROJECT_SOURCE_DIR}/include)
target_compile_features(static_example PRIVATE cxx_std_20)
target_link_libraries(static_example PRIVATE
  $<TARGET_FILE:eventlog> -Wl,--gc-sections -Wl,-Bstatic ${LINKED_IN_STATIC_LIBRARIES}
  -Wl,-Bdynamic)
add_dependencies(static_example eventlog)
set(stripped ${CMAKE_CURRENT_BINARY_DIR}/static_example.stripped)
add_custom_command(TARGET static_example POST_BUILD
  COMMAND ${CMAKE_STRIP} -o ${stripped} $<TARGET_FILE:static_example>)
set_target_properties(static_example PROPERTIES
  COMPILE_WARNING_AS_ERROR OFF  # Debian's Abseil includes <ciso646>
  RUNTIME_OUTPUT_DIRECTORY ${CMAKE_CURRENT_BINARY_DIR})

add_executable(bench
  main.cc harness/child.cc harness/latencies.cc harness/measure.cc harness/report.cc
  harness/settings.cc baselines/files.cc baselines/frames.cc baselines/futex.cc baselines/ring.cc
  peers/leveldb_store.cc peers/lmdb_store.cc peers/rocksdb_store.cc peers/sqlite_events.cc
  peers/sqlite_queue.cc peers/sqlite_store.cc peers/apache_kafka.cc
  workloads/backup.cc workloads/brokers.cc workloads/bulk.cc workloads/disk.cc
  workloads/kafka_load.cc workloads/overhead.cc
  workloads/follow.cc workloads/footprint.cc workloads/groups.cc workloads/guests.cc
  workloads/jobs.cc workloads/kafka.cc workloads/keys.cc workloads/open.cc workloads/outbox.cc
  workloads/poll.cc workloads/process.cc workloads/benchmarks.cc workloads/replicas.cc
  workloads/scale.cc workloads/shared.cc workloads/streams.cc workloads/topics.cc
  workloads/wake_up.cc workloads/workload.cc workloads/event_store.cc peers/sqlite_event_store.cc)
add_dependencies(bench eventlog_tool static_example)
set_source_files_properties(workloads/kafka_load.cc PROPERTIES  # false std::optional reports
  COMPILE_OPTIONS $<$<CXX_COMPILER_ID:GNU>:-Wno-maybe-uninitialized>)
target_include_directories(bench PRIVATE
  ${CMAKE_CURRENT_SOURCE_DIR}
  ${PROJECT_SOURCE_DIR}/src ${EVENTLOG_GROUP_FOLDERS})  # to encode Kafka requests
target_include_directories(bench SYSTEM PRIVATE ${EVENTLOG_LMDB_INCLUDE})
target_compile_definitions(bench PRIVATE
  EVENTLOG_BENCH_COMPILER="${CMAKE_CXX_COMPILER}"
  EVENTLOG_BENCH_INCLUDE="${PROJECT_SOURCE_DIR}/include"
  EVENTLOG_BENCH_STRIPPED="${stripped}"
  EVENTLOG_BENCH_TOOL="$<TARGET_FILE:eventlog_tool>")
target_link_libraries(bench PRIVATE
  eventlog::eventlog eventlog::kafka eventlog::replication_tcp eventlog::streams eventlog_compile
  eventlog::event_store eventlog::postgres eventlog::testing CLI11::CLI11
  nlohmann_json::nlohmann_json ${EVENTLOG_LZ4}
  eventlog_xxhash PkgConfig::ROCKSDB PkgConfig::SQLITE leveldb::leveldb ${EVENTLOG_LMDB_LIBRARY})

# These two print tables of their own.
foreach(source runs/sustained.cc runs/sweep.cc)
  cmake_path(GET source STEM name)
  add_executable(bench_${name} ${source} baselines/files.cc harness/measure.cc)
  target_include_directories(bench_${name} PRIVATE ${CMAKE_CURRENT_SOURCE_DIR})
  target_link_libraries(bench_${name} PRIVATE
    eventlog::eventlog eventlog_compile CLI11::CLI11 eventlog_fmt)
endforeach()
add_subdirectory(logs)
