target_sources(eventlog PRIVATE
  delayed_ranges.cc memberships.cc offset_store.cc share_groups.cc share_partition.cc
  share_retries.cc worker_process.cc)
target_sources(eventlog_cold PRIVATE
  fences.cc group_assignment.cc share_groups_state.cc share_partition_state.cc subscription.cc)
