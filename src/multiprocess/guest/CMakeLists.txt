target_sources(eventlog PRIVATE
  consumer_registry.cc guest_line.cc guest_worker.cc guest_write.cc held_jobs.cc line_pool.cc
  liveness_probe.cc owner_connection.cc owner_link.cc remote_owner.cc session.cc)
