// Events of a PostgreSQL database, from an outbox table into a log. Link eventlog::postgres, which
// brings libpq.
//
// Any program in any language adds events, in the transaction that changes its own rows:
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
  // As for PQconnectdb: "host=/run/postgresql dbname=shop". Never has a password, because that
  // belongs into a file: see `passfile` of libpq. Not by way of a pooler that gives a session to
  // several clients.
  std::string connection = {};
  // The table to which programs add events: a name that needs no quotes, with its schema if that is
  // not `public`: "shop.outbox". If there is no such table, it is created by PostgresOutboxSchema.
  std::string table = "eventlog_outbox";
  // How often to look for new events. Default 100 ms; 1 ms to 1 min.
  absl::Duration poll_interval = absl::Milliseconds(100);
};

// A source for Connector::Start: writes each committed event into the log once, then deletes its
// row. Where a transaction could see the changes of another, its events come later. Those of one
// transaction are one Log::Write, up to 1,000 events and 4 MiB. One connector at a time reads a
// table; others wait for it.
//
// Its user needs SELECT and DELETE on the table, SELECT and UPDATE on the sequence TABLE_batches,
// and no right to replicate.
std::unique_ptr<SourceTask> PostgresOutbox(PostgresOutboxOptions options);

// The statements that create the table with all that belongs to it, for a migration. They change
// nothing when they are executed again. Whoever adds events needs INSERT on the table, and no more.
std::string PostgresOutboxSchema(std::string_view table = "eventlog_outbox");

// The statement that makes a table of commit 022beb8 like a new one, to which adding an event takes
// a third of the time. Its owner executes it when no connector of that commit reads the table any
// more. Events that wait stay, and the connector goes on. It waits for the transactions that have
// added events, and holds up new ones. As with any ALTER TABLE, PostgreSQL may end it or one of
// them as a deadlock. It can be repeated.
std::string PostgresOutboxUpgrade(std::string_view table = "eventlog_outbox");

// Adds an event by an INSERT in the transaction that is open on this connection. The key decides
// its partition. Blocks for the answer. InvalidArgument: the table refuses it, for example because
// of the topic's name (kInvalidOption: it names a partition or expects something); Unavailable: the
// connection is lost; Internal: another error of PostgreSQL.
[[nodiscard]] absl::Status AppendToOutbox(pg_conn* connection, std::string_view topic,
                                          const ProducerRecord& record,
                                          std::string_view table = "eventlog_outbox");

}  // namespace eventlog::inline v1
