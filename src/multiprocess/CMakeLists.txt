target_sources(eventlog PRIVATE
  acceptor.cc admin_requests.cc channel.cc commit_batch.cc consumer_registry.cc guest_server.cc
  guest_worker.cc guest_write.cc held_jobs.cc liveness_probe.cc messages.cc open_shared.cc
  owner_link.cc remote_owner.cc served_guest.cc session.cc shared_process.cc)
