# eventlog::postgres: an outbox source and a sink, built on libpq.
eventlog_connector(postgres
  PACKAGES PostgreSQL LIBRARIES PostgreSQL::PostgreSQL
  SOURCES result.cc outbox.cc outbox_client.cc outbox_schema.cc schema.cc session.cc sink.cc
          values.cc)
