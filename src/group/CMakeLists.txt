target_sources(eventlog PRIVATE
  delayed_ranges.cc fences.cc memberships.cc offset_store.cc share_groups.cc share_partition.cc
  share_retries.cc worker_process.cc)
target_sources(eventlog_cold PRIVATE group_assignment.cc holds.cc reservations.cc
  subscription.cc)
