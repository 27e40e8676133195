target_sources(eventlog_cold PRIVATE
  catalog_writer.cc checkpoint_file.cc pending_catalog.cc topic_catalog.cc topic_config.cc)
