#include <sqlite3.h>

#include <mutex>

#include "harness/measure.h"
#include "peers/store.h"

namespace eventlog::bench {
namespace {

class SqliteStore final : public Store {
 public:
  SqliteStore(const std::string& directory, Commits commits) {
    Must(sqlite3_open((directory + "/records.db").c_str(), &db_));
    Must(sqlite3_busy_timeout(db_, 600'000));
    Run("PRAGMA journal_mode=WAL");
    Run(commits == Commits::kDisk ? "PRAGMA synchronous=FULL" : "PRAGMA synchronous=NORMAL");
    Run("CREATE TABLE IF NOT EXISTS records (offset INTEGER PRIMARY KEY, value BLOB NOT NULL)");
    Must(sqlite3_prepare_v3(db_, "INSERT INTO records VALUES (?, ?)", -1, SQLITE_PREPARE_PERSISTENT,
                            &insert_, nullptr));
  }
  ~SqliteStore() override {
    sqlite3_finalize(insert_);
    sqlite3_close(db_);
  }
  SqliteStore(const SqliteStore&) = delete;
  SqliteStore& operator=(const SqliteStore&) = delete;

  void Append(int64_t count, std::string_view value) override {
    if (count > 1) Run("BEGIN");
    for (int64_t i = 0; i < count; ++i) {
      Must(sqlite3_bind_int64(insert_, 1, next_++));
      Insert(value);
    }
    if (count > 1) Run("COMMIT");
  }

  // If no key has been bound, SQLite assigns the next one.
  void Insert(std::string_view value) {
    Must(sqlite3_bind_blob64(insert_, 2, value.data(), value.size(), SQLITE_STATIC));
    Check(sqlite3_step(insert_) == SQLITE_DONE, "SQLite failed to insert a record");
    Must(sqlite3_reset(insert_));
  }

 private:
  void Must(int error) const { Check(error == SQLITE_OK, sqlite3_errmsg(db_)); }
  void Run(const char* statement) const {
    Must(sqlite3_exec(db_, statement, nullptr, nullptr, nullptr));
  }

  sqlite3* db_ = nullptr;
  sqlite3_stmt* insert_ = nullptr;
  int64_t next_ = 0;
};

}  // namespace

std::unique_ptr<Store> OpenSqlite(const std::string& directory, Commits commits) {
  return std::make_unique<SqliteStore>(directory, commits);
}

Writer OpenSqliteWriter(const std::string& directory, Commits commits) {
  const auto store = std::make_shared<SqliteStore>(directory, commits);
  return [store, mutex = std::make_shared<std::mutex>()](std::string_view value) {
    const std::lock_guard lock(*mutex);
    store->Insert(value);
  };
}

}  // namespace eventlog::bench
