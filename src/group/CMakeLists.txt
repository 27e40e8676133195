target_sources(eventlog PRIVATE
  memberships.cc offset_store.cc share_groups.cc share_partition.cc)
target_sources(eventlog_cold PRIVATE
  group_assignment.cc subscription.cc)
