#include "peers/sqlite_queue.h"

#include <sqlite3.h>

namespace eventlog::bench {

SqliteQueue::SqliteQueue(const std::string& directory, Commits commits)
    : takes_(directory + "/jobs.db", Commits::kProcess, SqliteConnection::Locking::kNormal),
      finishes_(directory + "/jobs.db", commits, SqliteConnection::Locking::kNormal) {
  takes_.Run(
      "CREATE TABLE jobs (id INTEGER PRIMARY KEY, value BLOB NOT NULL,"
      " held INTEGER NOT NULL DEFAULT 0, deliveries INTEGER NOT NULL DEFAULT 0)");
  take_ = takes_.Prepare(
      "UPDATE jobs SET held = 1, deliveries = deliveries + 1 WHERE id ="
      " (SELECT id FROM jobs WHERE held = 0 ORDER BY id LIMIT 1) RETURNING id, value");
  finish_ = finishes_.Prepare("DELETE FROM jobs WHERE id = ?");
}

void SqliteQueue::Append(int64_t count, std::string_view value) {
  sqlite3_stmt* const insert = takes_.Prepare("INSERT INTO jobs (value) VALUES (?)");
  takes_.Run("BEGIN");
  for (int64_t i = 0; i < count; ++i) {
    takes_.Must(sqlite3_bind_blob64(insert, 1, value.data(), value.size(), SQLITE_STATIC));
    takes_.Step(insert);
    takes_.Must(sqlite3_reset(insert));
  }
  takes_.Run("COMMIT");
}

int64_t SqliteQueue::Take(std::string* value) {
  const std::lock_guard lock(mutex_);
  int64_t id = 0;
  while (takes_.Step(take_)) {
    id = sqlite3_column_int64(take_, 0);
    value->assign(static_cast<const char*>(sqlite3_column_blob(take_, 1)),
                  static_cast<std::size_t>(sqlite3_column_bytes(take_, 1)));
  }
  takes_.Must(sqlite3_reset(take_));
  return id;
}

void SqliteQueue::Finish(int64_t id) {
  const std::lock_guard lock(mutex_);
  finishes_.Must(sqlite3_bind_int64(finish_, 1, id));
  finishes_.Step(finish_);
  finishes_.Must(sqlite3_reset(finish_));
}

}  // namespace eventlog::bench
