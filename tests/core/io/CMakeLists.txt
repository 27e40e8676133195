eventlog_test(io
  absolute_path_test.cc retry_on_eintr_test.cc descriptor_test.cc directory_lock_test.cc
  concurrent_tasks_test.cc disk_reserve_test.cc
  durable_file_test.cc event_fd_test.cc file_cache_test.cc file_size_limit_test.cc
  file_system_contract_test.cc file_watch_test.cc liveness_mark_test.cc lock_handle_test.cc
  memory_contents_test.cc memory_file_system_test.cc posix_file_system_test.cc
  posix_files_of_test.cc posix_path_error_test.cc read_only_files_test.cc secret_file_test.cc
  zeros_test.cc)
if(CMAKE_SYSTEM_NAME STREQUAL Linux)
  # Not merged with the other tests, because the simulation of macOS must omit its object file.
  target_sources(io_tests PRIVATE network_file_system_test.cc)
endif()
target_link_libraries(io_tests PRIVATE eventlog_lab)
