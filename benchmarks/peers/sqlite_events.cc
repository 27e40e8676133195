#include "peers/sqlite_events.h"

#include <sqlite3.h>

namespace eventlog::bench {

SqliteEvents::SqliteEvents(const std::string& directory, int64_t count, int64_t keys,
                           std::string_view value)
    : db_(directory + "/events.db", Commits::kProcess, SqliteConnection::Locking::kExclusive) {
  db_.Run(
      "CREATE TABLE events (key INTEGER, id INTEGER, value BLOB NOT NULL, PRIMARY KEY (key, id))"
      " WITHOUT ROWID; PRAGMA cache_size=-1000000; BEGIN");
  sqlite3_stmt* const insert = db_.Prepare("INSERT INTO events VALUES (?, ?, ?)");
  for (int64_t i = 0; i < count; ++i) {
    db_.Must(sqlite3_bind_int64(insert, 1, i % keys));
    db_.Must(sqlite3_bind_int64(insert, 2, i));
    db_.Must(sqlite3_bind_blob64(insert, 3, value.data(), value.size(), SQLITE_STATIC));
    db_.Step(insert);
    db_.Must(sqlite3_reset(insert));
  }
  db_.Run("COMMIT; PRAGMA wal_checkpoint(TRUNCATE)");
  select_ = db_.Prepare("SELECT value FROM events WHERE key = ? ORDER BY id");
}

std::vector<std::string> SqliteEvents::History(int64_t key) {
  std::vector<std::string> values;
  db_.Must(sqlite3_bind_int64(select_, 1, key));
  while (db_.Step(select_)) {
    const auto* const value = static_cast<const char*>(sqlite3_column_blob(select_, 0));
    values.emplace_back(value, static_cast<std::size_t>(sqlite3_column_bytes(select_, 0)));
  }
  db_.Must(sqlite3_reset(select_));
  return values;
}

}  // namespace eventlog::bench
