# eventlog::remote: a log's API over a Transport.
eventlog_component(remote
  SOURCES protocol/record_runs.cc protocol/write_elements.cc
          client/caller.cc client/client_handles.cc client/client_session.cc client/link.cc
          client/remote_consumer.cc client/remote_job_queue.cc client/remote_log.cc
          client/remote_producer.cc client/remote_topic.cc client/remote_worker.cc
          client/session_keeper.cc client/slots.cc
          server/consumer_calls.cc server/dispatch.cc server/group_notes.cc server/job_calls.cc
          server/log_calls.cc server/request_pool.cc server/served_consumer.cc
          server/served_jobs.cc server/served_session.cc server/server.cc server/session_table.cc
          server/topic_calls.cc)
