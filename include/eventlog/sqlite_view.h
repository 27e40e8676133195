// Keeps the checkpoint of a Projection in its SQLite view. Link with eventlog::sqlite.
#pragma once

#include <memory>

#include "eventlog/event_store/view_database.h"

struct sqlite3;

namespace eventlog::inline v1 {

// Returns the value for ProjectionOptions::database. It stores checkpoints in the table
// `eventlog_checkpoints` and claims in `eventlog_owners`, which it creates. The handlers must
// update the view through `connection`. If they commit, their changes are rolled back, for which it
// uses the connection's commit hook. Nothing else may use the connection until the projection is
// closed. Give it a busy timeout if others write the database.
//
// For erasures, it turns on `secure_delete`, and truncates the WAL or the rollback journal. That
// waits for readers for the busy timeout, but at most 100 ms, and is retried. SQLite can still keep
// stray copies of rows that it has moved between pages, until a VACUUM.
[[nodiscard]] std::shared_ptr<ViewDatabase> SqliteView(sqlite3* connection);

}  // namespace eventlog::inline v1
