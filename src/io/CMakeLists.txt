target_sources(eventlog PRIVATE
  descriptor.cc directory_handle.cc event_fd.cc file_cache.cc file_identity.cc file_watch.cc
  local_socket.cc memory_contents.cc memory_file_system.cc monitored_files.cc owned_descriptor.cc
  poller.cc posix_file.cc posix_file_system.cc presence.cc read_only_files.cc refused_write.cc
  shared_memory.cc zeros.cc)
target_sources(eventlog_cold PRIVATE
  absolute_path.cc directory_lock.cc durable_file.cc network_file_system.cc secret_file.cc)
