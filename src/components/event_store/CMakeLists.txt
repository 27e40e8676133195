# eventlog::event_store, built on the public headers only.
eventlog_component(event_store
  PUBLIC absl::function_ref
  SOURCES buffered_reader.cc cache_topic.cc command_attempt.cc commit_writer.cc erasure.cc
          event_format.cc event_view.cc handles.cc page_reader.cc reservations.cc snapshots.cc
          state_folder.cc store_view.cc subscriber.cc validation.cc)
