target_sources(eventlog PRIVATE
  file_cache.cc gatherer.cc memory_contents.cc memory_file_system.cc monitored_files.cc
  read_only_files.cc refused_write.cc zeros.cc)
target_sources(eventlog_cold PRIVATE
  concurrent_tasks.cc disk_reserve.cc durable_file.cc secret_file.cc)
