// An inbox for SQLite: applies each record of a log to a database exactly once. Link
// eventlog::sqlite.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "absl/status/status.h"
#include "eventlog/connector.h"
#include "eventlog/record.h"

struct sqlite3;

namespace eventlog::inline v1 {

// Checked by Connector::Start.
struct SqliteInboxOptions {
  // The database file, which must exist. The inbox opens its own connection, and waits up to 5 s
  // for other writers. Never empty.
  std::string database = {};
  // The name under which the offsets are stored in the table `eventlog_offsets`, which is created
  // if it does not exist. It must be unique in the database, and must not change. Never empty.
  std::string name = {};
  // Applies one record inside the inbox's transaction, in which COMMIT and ROLLBACK fail. It runs
  // on the connector's thread, and must not throw. After an error the transaction is rolled back,
  // so it may be called for a record again. InvalidArgument rejects the record permanently (see
  // ConnectorOptions::dead_letter_topic); all other errors are retried. Required.
  std::function<absl::Status(sqlite3* database, const Record& record)> apply = {};
};

// Returns a sink for Connector::Start that applies a batch of records and updates the offsets in
// one transaction, so each record takes effect exactly once, even across crashes. If the database
// is restored from a backup, the connector resumes at the restored offsets, provided that the log
// still has the records. A failing record holds back only its partition. The offsets belong to one
// log (see lineage.h). PostgresSink is the equivalent for PostgreSQL.
[[nodiscard]] std::unique_ptr<SinkTask> SqliteInbox(SqliteInboxOptions options);

}  // namespace eventlog::inline v1
