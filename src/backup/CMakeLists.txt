target_sources(eventlog PRIVATE
  backup.cc backup_directory.cc copier.cc cut.cc fingerprints.cc loss_check.cc partition_contents.cc
  referenced_ends.cc restore_target.cc segment_copier.cc target.cc announced_erasures.cc)
