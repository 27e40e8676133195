#include "peers/sqlite_events.h"

#include <sqlite3.h>

#include "harness/measure.h"

namespace eventlog::bench {

SqliteEvents::SqliteEvents(const std::string& directory, int64_t count, int64_t keys,
                           std::string_view value) {
  Must(sqlite3_open((directory + "/events.db").c_str(), &db_));
  Run("PRAGMA journal_mode=WAL");
  Run("CREATE TABLE events (id INTEGER PRIMARY KEY, key INTEGER NOT NULL, value BLOB NOT NULL)");
  Run("BEGIN");
  sqlite3_stmt* insert = nullptr;
  Must(sqlite3_prepare_v2(db_, "INSERT INTO events (key, value) VALUES (?, ?)", -1, &insert,
                          nullptr));
  for (int64_t i = 0; i < count; ++i) {
    Must(sqlite3_bind_int64(insert, 1, i % keys));
    Must(sqlite3_bind_blob64(insert, 2, value.data(), value.size(), SQLITE_STATIC));
    Check(sqlite3_step(insert) == SQLITE_DONE, "SQLite failed to insert an event");
    Must(sqlite3_reset(insert));
  }
  sqlite3_finalize(insert);
  Run("CREATE INDEX events_by_key ON events (key)");
  Run("COMMIT");
  Run("PRAGMA wal_checkpoint(TRUNCATE)");
  Must(sqlite3_prepare_v3(db_, "SELECT value FROM events WHERE key = ? ORDER BY id", -1,
                          SQLITE_PREPARE_PERSISTENT, &select_, nullptr));
}

SqliteEvents::~SqliteEvents() {
  sqlite3_finalize(select_);
  sqlite3_close(db_);
}

void SqliteEvents::Must(int error) const { Check(error == SQLITE_OK, sqlite3_errmsg(db_)); }

void SqliteEvents::Run(const char* text) const {
  Must(sqlite3_exec(db_, text, nullptr, nullptr, nullptr));
}

std::vector<std::string> SqliteEvents::History(int64_t key) {
  std::vector<std::string> values;
  Must(sqlite3_bind_int64(select_, 1, key));
  while (sqlite3_step(select_) == SQLITE_ROW) {
    const auto* const value = static_cast<const char*>(sqlite3_column_blob(select_, 0));
    values.emplace_back(value, static_cast<std::size_t>(sqlite3_column_bytes(select_, 0)));
  }
  Must(sqlite3_reset(select_));
  return values;
}

}  // namespace eventlog::bench
