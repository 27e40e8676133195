# eventlog::streams: stream processing, on public headers only. It also has TopologyTestDriver.
if(NOT TARGET absl::btree OR NOT TARGET absl::flat_hash_set)
  message(STATUS "eventlog::streams is not built: the host's Abseil has no absl::btree and "
                 "absl::flat_hash_set")
  return()
endif()
eventlog_component(streams
  PRIVATE eventlog_testing absl::btree absl::flat_hash_set absl::strings
  SOURCES changelog_key.cc commit_metadata.cc describe.cc foreign_key_join.cc global_tables.cc
          held_results.cc memory_store.cc operator_state.cc parts.cc plan.cc processor_context.cc
          runner.cc serde.cc sessions.cc sliding_windows.cc store.cc store_parts.cc store_shape.cc
          stream_joins.cc streams.cc task.cc task_inputs.cc task_manager.cc task_outputs.cc
          topology.cc topology_test_driver.cc versioned_table.cc window_plan.cc workers.cc)
