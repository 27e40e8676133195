// Relays events from an outbox table in PostgreSQL to a log. Link eventlog::postgres, which depends
// on libpq.
//
// An application in any language adds events in the same transaction that changes its own rows:
//
//   INSERT INTO eventlog_outbox(topic, key, value) VALUES ('orders', 'order-1', 'paid');
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "eventlog/connector.h"
#include "eventlog/record.h"

struct pg_conn;  // libpq's PGconn

namespace eventlog::inline v1 {

// Checked by Connector::Start.
struct PostgresOutboxOptions {
  // The connection string, as for PQconnectdb: "host=/run/postgresql dbname=shop". It must not
  // contain a password: use libpq's `passfile`. It may point to a pooler in any mode but statement.
  std::string connection = {};
  // The table to which applications add events. The name must not need quoting. Unless it includes
  // a schema, as in "shop.outbox", it follows the connection's search_path. A missing table is
  // created with PostgresOutboxSchema.
  std::string table = "eventlog_outbox";
  // How often to poll for new events. The commit of an AppendToOutbox also wakes the relay, unless
  // the server allows prepared transactions or the relay uses a pooler. Until a row arrives without
  // such a wakeup, an idle relay polls only once a second. Default 100 ms; 1 ms to 1 min.
  absl::Duration poll_interval = absl::Milliseconds(100);
  // Whether each record gets the header `id`, unless it has one. The ID is unique, and stays the
  // same in mirrors and after a restore, so receivers can deduplicate by it. Default false.
  bool add_id = false;
};

// Returns a source for Connector::Start that writes each committed event to the log exactly once,
// and then deletes its row. If a transaction could see the changes of another, its events come
// after the other's. The events of one transaction are one Log::Write, up to 1,000 events and 4
// MiB. The table `eventlog_owners` names the log. The connector of another log reads no row, and
// reports kWrongLog; see AdoptTable.
//
// The database user needs SELECT and DELETE on the table, SELECT and UPDATE on the sequence
// TABLE_batches, and SELECT, INSERT and UPDATE on eventlog_owners. It needs no replication
// privilege.
std::unique_ptr<SourceTask> PostgresOutbox(PostgresOutboxOptions options);

// Creates the table if it is missing. A relay does that too, but only after Connector::Start has
// returned, so call this before the first append unless a migration has created the table. Several
// workers may call it concurrently. The schema must exist. Blocks until PostgreSQL responds.
// InvalidArgument (kInvalidOption): `table` is invalid, as in PostgresOutboxOptions.
// FailedPrecondition: the connection is in a transaction, or an unrelated table has the name.
// Unavailable: the connection was lost; other PostgreSQL errors are as in AppendToOutbox.
[[nodiscard]] absl::Status CreatePostgresOutbox(pg_conn* connection,
                                                std::string_view table = "eventlog_outbox");

// Returns the SQL that creates the table and its related objects, for a migration. It is
// idempotent. A missing table without a schema is created in current_schema(). Adding events
// requires only INSERT on the table. Applications in separate schemas have separate outboxes, and
// need no privileges on `public`.
std::string PostgresOutboxSchema(std::string_view table = "eventlog_outbox");

// Returns the SQL that upgrades a table of the first schema (see CHANGELOG.md), after which
// adding an event takes a third of the time. Run it as the table's owner, once the connector is
// upgraded. Pending events are kept, and the connector continues. It waits for
// transactions that have added events, and blocks new ones. As with any ALTER TABLE, PostgreSQL may
// abort it or one of those transactions as a deadlock. It can be repeated.
std::string PostgresOutboxUpgrade(std::string_view table = "eventlog_outbox");

// Adds an event with an INSERT in the connection's open transaction. The key determines its
// partition. Blocks until PostgreSQL responds. InvalidArgument: the table rejects the event, for
// example because of the topic name (kInvalidOption: `table` is invalid, or the record sets
// partition, expected_version or expected_offset); Unavailable: the connection was lost; Internal:
// any other PostgreSQL error.
//
// The commit wakes the relay with NOTIFY, at most 20 times per second in each process. To open your
// own PGconn, also link the CMake target PostgreSQL::PostgreSQL.
[[nodiscard]] absl::Status AppendToOutbox(pg_conn* connection, std::string_view topic,
                                          const ProducerRecord& record,
                                          std::string_view table = "eventlog_outbox");

}  // namespace eventlog::inline v1
