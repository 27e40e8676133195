target_sources(eventlog PRIVATE
  channel.cc claim_jobs.cc mailbox.cc messages.cc)
