# Not part of the Linux build: packages/wasm adds this directory.
set(sources digest.cc exports.cc host_links.cc host_loop.cc memory_use.cc no_event_stores.cc
  no_linux.cc)
target_sources(broker PRIVATE ${sources})
set_source_files_properties(${sources} TARGET_DIRECTORY broker PROPERTIES UNITY_GROUP wasm)
# For memory_use.cc.
foreach(function malloc calloc realloc aligned_alloc posix_memalign free)
  target_link_options(broker PRIVATE LINKER:--wrap=${function})
endforeach()
