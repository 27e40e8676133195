# eventlog::postgres: an outbox and a sink, by libpq.
eventlog_connector(postgres
  PACKAGES PostgreSQL LIBRARIES PostgreSQL::PostgreSQL
  SOURCES answer.cc outbox.cc outbox_schema.cc session.cc sink.cc values.cc)
