# eventlog::event_store, built on the public headers only.
eventlog_component(event_store
  PUBLIC absl::function_ref
  SOURCES archive.cc buffered_reader.cc cache_topic.cc checkpoint_wait.cc command_attempt.cc
          command_states.cc
          commit_writer.cc erasure.cc erasure_notices.cc erasure_timer.cc event_format.cc
          event_view.cc handles.cc listing.cc page_applier.cc page_reader.cc projection.cc
          reservations.cc snapshots.cc state_cache.cc state_folder.cc store_identity.cc
          store_view.cc stored_command.cc stream_version.cc subscriber.cc validation.cc
          view_admin.cc view_coordinator.cc view_query.cc view_releases.cc view_updater.cc)
