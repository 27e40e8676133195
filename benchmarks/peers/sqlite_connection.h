// A connection to SQLite, configured for speed. Every setting is read back.
#pragma once

#include <sqlite3.h>

#include <cstdint>
#include <filesystem>
#include <string>
#include <system_error>
#include <vector>

#include "harness/measure.h"
#include "peers/store.h"

namespace eventlog::bench {

// Uses WAL mode and memory-mapped reads. kDisk is synchronous=FULL, and kProcess is OFF. With
// kDisk, the WAL is grown first, so that its fsyncs write no metadata, as in a database that has
// been in use for a while. Exits after any error. Not thread-safe.
class SqliteConnection {
 public:
  enum class Locking { kNormal, kExclusive };  // kExclusive needs no locks for each transaction

  SqliteConnection(const std::string& path, Commits commits, Locking locking);
  ~SqliteConnection();
  SqliteConnection(const SqliteConnection&) = delete;
  SqliteConnection& operator=(const SqliteConnection&) = delete;

  // Whether reads use a mapping of the database, as they do initially.
  void SetMapped(bool mapped) const { Set("mmap_size", mapped ? "2000000000" : "0"); }
  void Run(const std::string& sql) const;
  // The statement is valid as long as the connection.
  sqlite3_stmt* Prepare(const char* sql);
  // Returns whether the statement has produced a row.
  bool Step(sqlite3_stmt* statement) const;
  void Must(int result) const;

 private:
  void Set(const std::string& pragma, const std::string& value) const;
  void GrowWal(const std::string& path) const;

  sqlite3* db_ = nullptr;
  std::vector<sqlite3_stmt*> statements_;
};

inline SqliteConnection::SqliteConnection(const std::string& path, Commits commits,
                                          Locking locking) {
  Must(sqlite3_open(path.c_str(), &db_));
  Must(sqlite3_busy_timeout(db_, 600'000));
  if (locking == Locking::kExclusive) Set("locking_mode", "exclusive");
  Set("journal_mode", "wal");
  Set("synchronous", commits == Commits::kDisk ? "2" : "0");
  SetMapped(true);
  if (commits == Commits::kDisk) GrowWal(path + "-wal");
}

inline SqliteConnection::~SqliteConnection() {
  for (sqlite3_stmt* const statement : statements_) sqlite3_finalize(statement);
  sqlite3_close(db_);
}

inline void SqliteConnection::Set(const std::string& pragma, const std::string& value) const {
  Run("PRAGMA " + pragma + "=" + value);
  std::string actual;
  const auto keep = [](void* to, int, char** columns, char**) {
    *static_cast<std::string*>(to) = columns[0];
    return SQLITE_OK;
  };
  Must(sqlite3_exec(db_, ("PRAGMA " + pragma).c_str(), keep, &actual, nullptr));
  Check(actual == value, ("SQLite has " + pragma + "=" + actual + " instead of " + value).c_str());
}

// SQLite restarts the WAL after 1,000 pages, and keeps its size.
inline void SqliteConnection::GrowWal(const std::string& path) const {
  const auto is_grown = [&path] {
    constexpr std::uintmax_t kWalBytes = 4'200'000;
    std::error_code missing;
    const std::uintmax_t bytes = std::filesystem::file_size(path, missing);
    return !missing && bytes >= kWalBytes;
  };
  if (is_grown()) return;
  Run("CREATE TABLE IF NOT EXISTS filler (bytes BLOB); INSERT INTO filler VALUES "
      "(zeroblob(4500000));"
      "DELETE FROM filler; PRAGMA wal_checkpoint(RESTART)");
  Check(is_grown(), "SQLite's WAL has not grown");
}

inline void SqliteConnection::Run(const std::string& sql) const {
  Must(sqlite3_exec(db_, sql.c_str(), nullptr, nullptr, nullptr));
}

inline sqlite3_stmt* SqliteConnection::Prepare(const char* sql) {
  Must(sqlite3_prepare_v3(db_, sql, -1, SQLITE_PREPARE_PERSISTENT, &statements_.emplace_back(),
                          nullptr));
  return statements_.back();
}

inline bool SqliteConnection::Step(sqlite3_stmt* statement) const {
  const int result = sqlite3_step(statement);
  if (result != SQLITE_ROW && result != SQLITE_DONE) Must(result);
  return result == SQLITE_ROW;
}

inline void SqliteConnection::Must(int result) const {
  if (result != SQLITE_OK) Check(false, sqlite3_errmsg(db_));
}

}  // namespace eventlog::bench
