target_sources(eventlog PRIVATE
  assert.cc bytes.cc callback_scope.cc checksum.cc clock_reading.cc error.cc event_queue.cc
  gate.cc health.cc interruptible.cc mutex.cc utf8.cc uuid.cc wake_word.cc worker.cc)
target_sources(eventlog_cold PRIVATE
  change_table.cc did_you_mean.cc log_time.cc storage_errors.cc)
if(CMAKE_SYSTEM_PROCESSOR MATCHES "^(x86_64|AMD64)$")
  target_sources(eventlog PRIVATE checksum_avx2.cc)
  set_source_files_properties(checksum_avx2.cc TARGET_DIRECTORY eventlog PROPERTIES
    COMPILE_OPTIONS -mavx2 SKIP_PRECOMPILE_HEADERS ON)
  set_source_files_properties(checksum.cc TARGET_DIRECTORY eventlog PROPERTIES
    COMPILE_DEFINITIONS EVENTLOG_HASH_BY_AVX2)
endif()
