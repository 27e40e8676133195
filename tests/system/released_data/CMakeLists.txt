# Opens the data in support/golden/releases, and the data that this version writes.
add_executable(released_data_writer writer.cc)
target_compile_options(released_data_writer PRIVATE -O0)
target_link_libraries(released_data_writer PRIVATE
  eventlog_continuous_backup eventlog_replication eventlog_compile)

eventlog_test(released_data released_data_test.cc)
add_dependencies(released_data_tests released_data_writer)
target_link_libraries(released_data_tests PRIVATE eventlog_continuous_backup eventlog_replication)
