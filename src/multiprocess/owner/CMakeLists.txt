target_sources(eventlog PRIVATE
  acceptor.cc admin_requests.cc commit_batch.cc descriptor_reserve.cc
  guest_server.cc guest_sessions.cc job_dispatcher.cc lent_jobs.cc mailbox_spinner.cc
  served_guest.cc served_line.cc served_lines.cc step_down.cc)
