// Keeps the checkpoint of a Projection in its SQLite view. Link with eventlog::sqlite.
#pragma once

#include <memory>

#include "eventlog/event_store/view_database.h"

struct sqlite3;

namespace eventlog::inline v1 {

// Returns the value for ProjectionOptions::database. It stores checkpoints in the table
// `eventlog_checkpoints(name, position)`, which it creates. The handlers must update the view
// through `connection`, and must neither commit nor roll back. Nothing else may use the connection
// until the projection is closed. Give it a busy timeout if others write the database.
[[nodiscard]] std::shared_ptr<ViewDatabase> SqliteView(sqlite3* connection);

}  // namespace eventlog::inline v1
