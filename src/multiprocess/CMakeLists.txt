target_sources(eventlog PRIVATE open_shared.cc shared_process.cc)
foreach(folder guest owner protocol)
  add_subdirectory(${folder})
endforeach()
