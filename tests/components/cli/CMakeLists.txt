if(NOT EVENTLOG_BUILD_TOOL)
  return()
endif()
find_package(nlohmann_json REQUIRED)
eventlog_test(cli
  apache_log_test.cc backup_command_test.cc bench_command_test.cc concurrent_writer_test.cc
  command_line_test.cc consume_command_test.cc disk_usage_test.cc dump_command_test.cc
  events_command_test.cc tutorial_test.cc group_command_test.cc job_command_test.cc
  health_command_test.cc json_serde_test.cc live_test.cc many_topics_test.cc offsets_test.cc
  open_log_test.cc output_test.cc offset_arg_test.cc produce_command_test.cc produce_kill_test.cc
  progress_test.cc queue_command_test.cc record_splitter_test.cc record_filter_test.cc
  record_format_test.cc recover_command_test.cc replica_command_test.cc result_test.cc
  shorten_test.cc stats_command_test.cc stop_test.cc store_commands_test.cc table_test.cc
  tool_test.cc top_command_test.cc top_rates_test.cc top_text_test.cc
  topic_command_test.cc verify_command_test.cc)
target_link_libraries(cli_tests PRIVATE
  eventlog_cli eventlog_replication nlohmann_json::nlohmann_json)
target_compile_definitions(cli_tests PRIVATE EVENTLOG_VERSION="${PROJECT_VERSION}")
add_dependencies(cli_tests eventlog_tool)
