target_sources(eventlog PRIVATE
  announced_erasures.cc backup.cc backup_directory.cc backup_metadata.cc copier.cc cut.cc
  cut_cache.cc fingerprints.cc live_journal.cc loss_check.cc open_segments.cc partition_contents.cc
  replica_state.cc restore_target.cc segment_copier.cc source.cc target.cc)
eventlog_optional_sources(closed_topic.cc)
