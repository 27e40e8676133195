# Part of cross.cmake: selects the tests that are built for Windows.
list(APPEND EVENTLOG_EXTRA_TESTS system/platforms/windows)
# These test the POSIX layer, or need it throughout.
set(EVENTLOG_EXCLUDED_TESTS
  absolute_path_test.cc closed_streams_test.cc concurrent_backup_test.cc
  descriptor_test.cc directory_lock_test.cc liveness_mark_test.cc
  directory_test.cc failover_test.cc
  file_size_limit_test.cc file_watch_test.cc fork_guard_test.cc
  posix_file_system_test.cc posix_files_of_test.cc
  posix_path_error_test.cc processes_test.cc refusals_test.cc retry_on_eintr_test.cc
  scheduler_test.cc signal_block_test.cc stopped_backup_test.cc stopped_reader_test.cc
  thread_test.cc ../../system/limits/limited_log.cc
  ../../system/limits/small_disk.cc)
# Windows has no arena.
list(APPEND EVENTLOG_EXCLUDED_TESTS arena_reader_test.cc arena_test.cc partition_arena_test.cc)

# The headers that Windows lacks are empty, because posix_stubs.h precedes every test.
foreach(header poll.h sys/epoll.h sys/mman.h sys/prctl.h sys/resource.h sys/wait.h)
  file(CONFIGURE OUTPUT stubs/${header} CONTENT "")
endforeach()

function(adapt_tests)
  set(folder ${CMAKE_CURRENT_FUNCTION_LIST_DIR})
  get_target_property(tests core_tests MANUALLY_ADDED_DEPENDENCIES)
  list(REMOVE_ITEM tests windows_tests)
  foreach(target eventlog_lab ${tests})
    target_include_directories(${target} PRIVATE ${PROJECT_BINARY_DIR}/stubs)
    target_compile_options(${target} PRIVATE -include${folder}/posix_stubs.h)
  endforeach()
  get_target_property(sources eventlog_lab SOURCES)
  list(FILTER sources EXCLUDE REGEX "ext4_|failover_worker|failovers|kills|process_pool")
  set_target_properties(eventlog_lab PROPERTIES SOURCES "${sources}")
endfunction()
cmake_language(DEFER CALL adapt_tests)
