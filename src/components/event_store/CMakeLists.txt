# eventlog::event_store, built on the public headers only.
eventlog_component(event_store
  PUBLIC absl::function_ref
  SOURCES cache_topic.cc command_attempt.cc commit_writer.cc erasure.cc erasure_check.cc
          event_format.cc event_view.cc handles.cc page_reader.cc reservations.cc snapshots.cc
          state_folder.cc store_view.cc subscriber.cc validation.cc)
