target_sources(eventlog PRIVATE
  channel.cc door.cc errands.cc guest_server.cc held_jobs.cc messages.cc open_shared.cc
  owner_link.cc remote_owner.cc round.cc seats.cc served_guest.cc session.cc shared_process.cc
  silence_watch.cc worker_seat.cc)
