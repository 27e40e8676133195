# eventlog::postgres: an outbox source, a sink and a coordinator of replicas, built on libpq.
eventlog_connector(postgres
  PACKAGES PostgreSQL LIBRARIES PostgreSQL::PostgreSQL
  SOURCES coordinator.cc result.cc outbox.cc outbox_client.cc outbox_schema.cc schema.cc session.cc
          sink.cc values.cc)
