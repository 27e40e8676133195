# The platform layer. README.md describes it.
if(WIN32)
  set(sources windows/futex.cc windows/process.cc windows/system_clock.cc windows/system_random.cc
    windows/thread.cc windows/waitable.cc windows/event_fd.cc windows/windows_file.cc)
  set(cold_sources windows/directory_handle.cc windows/directory_lock.cc windows/errors.cc
    windows/file_system.cc windows/handles.cc windows/lock_bytes.cc windows/paths.cc
    windows/presence.cc windows/security.cc windows/shared_memory.cc)
  eventlog_optional_sources(windows/local_socket.cc windows/pipe.cc)
  foreach(target eventlog eventlog_cold)
    # The API of Windows 10. Its C library has no EDQUOT, so that gets the number of WSAEDQUOT.
    target_compile_definitions(${target} PRIVATE _WIN32_WINNT=0x0A00 EDQUOT=10069)
  endforeach()
  target_link_libraries(eventlog PRIVATE ${eventlog_system_libraries})
else()
  set(sources posix/descriptor.cc posix/fork_guard.cc posix/mapped_pages.cc
    posix/owned_descriptor.cc posix/posix_file.cc posix/posix_file_system.cc posix/process.cc
    posix/system_clock.cc posix/thread.cc)
  set(cold_sources posix/absolute_path.cc posix/directory_handle.cc posix/directory_lock.cc
    posix/file_identity.cc posix/presence.cc posix/shared_memory.cc)
  eventlog_optional_sources(posix/local_socket.cc)
endif()

if(APPLE)
  list(APPEND sources darwin/event_fd.cc darwin/file_calls.cc darwin/futex.cc darwin/memory_calls.cc
    darwin/socket_calls.cc darwin/system_random.cc)
endif()
if(CMAKE_SYSTEM_NAME STREQUAL "Linux")
  list(APPEND sources linux/cpus.cc linux/event_fd.cc linux/futex.cc linux/poller.cc
    linux/socket_calls.cc linux/staging_memory.cc linux/system_random.cc)
  list(APPEND cold_sources linux/boot_id.cc linux/file_calls.cc linux/file_watch.cc
    linux/liveness_mark.cc linux/memory_calls.cc linux/network_file_system.cc)
  eventlog_optional_sources(linux/child_process.cc)
else()
  list(APPEND sources fallback/boot_id.cc fallback/cpus.cc fallback/file_watch.cc
    fallback/liveness_mark.cc fallback/poller.cc fallback/staging_memory.cc)
endif()

target_sources(eventlog PRIVATE ${sources})
target_sources(eventlog_cold PRIVATE ${cold_sources})
