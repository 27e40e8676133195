# eventlog::continuous_backup: uploads a log's changes to an object store, and restores them.
eventlog_component(continuous_backup
  PRIVATE absl::function_ref
  SOURCES audit.cc base_upload.cc base_uploader.cc check_store.cc chunk_inventory.cc chunk_writer.cc
          chunks.cc continuous_backup.cc directory_store.cc expiry.cc history.cc lineage.cc
          log_builder.cc log_differ.cc log_download.cc maintenance.cc new_store.cc
          object_format.cc parallel_requests.cc part_uploader.cc partition_changes.cc point_clock.cc
          point_selection.cc point_writer.cc restore.cc retrying_store.cc runner.cc
          segment_salvage.cc shipper.cc takeover.cc topic_import.cc)

# eventlog::encrypted_store. Like a connector, it is skipped if its library is missing.
if(EVENTLOG_BUILD_ENCRYPTION)
  eventlog_connector(encrypted_store
    PACKAGES OpenSSL LIBRARIES eventlog_continuous_backup OpenSSL::Crypto
    SOURCES encryption/encrypted_store.cc)
endif()
