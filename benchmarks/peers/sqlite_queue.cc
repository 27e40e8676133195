#include "peers/sqlite_queue.h"

#include <sqlite3.h>

#include "harness/measure.h"

namespace eventlog::bench {

// A connection with its one statement.
struct SqliteQueue::Connection {
  Connection(const std::string& directory, const char* synchronous) {
    Must(sqlite3_open((directory + "/jobs.db").c_str(), &db));
    Run("PRAGMA journal_mode=WAL");
    Run((std::string("PRAGMA synchronous=") + synchronous).c_str());
    Run("CREATE TABLE IF NOT EXISTS jobs (id INTEGER PRIMARY KEY, value BLOB NOT NULL,"
        " held INTEGER NOT NULL DEFAULT 0, deliveries INTEGER NOT NULL DEFAULT 0)");
  }
  ~Connection() {
    sqlite3_finalize(statement);
    sqlite3_close(db);
  }
  Connection(const Connection&) = delete;
  Connection& operator=(const Connection&) = delete;

  void Must(int error) const { Check(error == SQLITE_OK, sqlite3_errmsg(db)); }
  void Run(const char* text) const { Must(sqlite3_exec(db, text, nullptr, nullptr, nullptr)); }
  void Prepare(const char* text) {
    Must(sqlite3_prepare_v3(db, text, -1, SQLITE_PREPARE_PERSISTENT, &statement, nullptr));
  }

  sqlite3* db = nullptr;
  sqlite3_stmt* statement = nullptr;
};

SqliteQueue::SqliteQueue(const std::string& directory, Commits commits)
    : takes_(std::make_unique<Connection>(directory, "NORMAL")),
      finishes_(
          std::make_unique<Connection>(directory, commits == Commits::kDisk ? "FULL" : "NORMAL")) {
  takes_->Prepare(
      "UPDATE jobs SET held = 1, deliveries = deliveries + 1 WHERE id ="
      " (SELECT id FROM jobs WHERE held = 0 ORDER BY id LIMIT 1) RETURNING id, value");
  finishes_->Prepare("DELETE FROM jobs WHERE id = ?");
}

SqliteQueue::~SqliteQueue() = default;

void SqliteQueue::Append(int64_t count, std::string_view value) {
  sqlite3_stmt* insert = nullptr;
  takes_->Run("BEGIN");
  takes_->Must(
      sqlite3_prepare_v2(takes_->db, "INSERT INTO jobs (value) VALUES (?)", -1, &insert, nullptr));
  for (int64_t i = 0; i < count; ++i) {
    takes_->Must(sqlite3_bind_blob64(insert, 1, value.data(), value.size(), SQLITE_STATIC));
    Check(sqlite3_step(insert) == SQLITE_DONE, "SQLite failed to insert a job");
    takes_->Must(sqlite3_reset(insert));
  }
  sqlite3_finalize(insert);
  takes_->Run("COMMIT");
}

int64_t SqliteQueue::Take(std::string* value) {
  const std::lock_guard lock(mutex_);
  sqlite3_stmt* const take = takes_->statement;
  int64_t id = 0;
  while (sqlite3_step(take) == SQLITE_ROW) {
    id = sqlite3_column_int64(take, 0);
    value->assign(static_cast<const char*>(sqlite3_column_blob(take, 1)),
                  static_cast<std::size_t>(sqlite3_column_bytes(take, 1)));
  }
  takes_->Must(sqlite3_reset(take));
  return id;
}

void SqliteQueue::Finish(int64_t id) {
  const std::lock_guard lock(mutex_);
  sqlite3_stmt* const finish = finishes_->statement;
  finishes_->Must(sqlite3_bind_int64(finish, 1, id));
  Check(sqlite3_step(finish) == SQLITE_DONE, "SQLite failed to delete a job");
  finishes_->Must(sqlite3_reset(finish));
}

}  // namespace eventlog::bench
