# eventlog::streams: stream processing and TopologyTestDriver, built on the public headers only.
if(NOT TARGET absl::btree OR NOT TARGET absl::flat_hash_set)
  message(STATUS "eventlog::streams is not built: the host's Abseil has no absl::btree and "
                 "absl::flat_hash_set")
  return()
endif()
# These sources implement optional features. They are excluded from the unity build, so that an
# application links only the object files that it uses.
set(optional_sources
  describe.cc foreign_key_join.cc held_results.cc operator_state.cc processor_context.cc sessions.cc
  sliding_windows.cc stream_joins.cc topology_test_driver.cc versioned_table.cc window_plan.cc)
set_source_files_properties(${optional_sources} PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
eventlog_component(streams
  PRIVATE eventlog_testing absl::btree absl::flat_hash_set absl::strings
  SOURCES ${optional_sources} changelog_key.cc commit_metadata.cc global_tables.cc memory_store.cc
          plan.cc runner.cc serde.cc staged_block.cc staging_topic.cc store.cc store_parts.cc
          store_shape.cc streams.cc subtopology.cc task.cc task_inputs.cc task_manager.cc
          task_outputs.cc topology.cc workers.cc)
