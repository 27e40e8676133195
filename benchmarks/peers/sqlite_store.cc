#include <sqlite3.h>

#include <mutex>

#include "peers/sqlite_connection.h"
#include "peers/store.h"

namespace eventlog::bench {
namespace {

using Locking = SqliteConnection::Locking;

class SqliteStore final : public Store {
 public:
  SqliteStore(const std::string& directory, Commits commits, Locking locking)
      : db_(directory + "/records.db", commits, locking) {
    db_.Run("CREATE TABLE IF NOT EXISTS records (offset INTEGER PRIMARY KEY, value BLOB NOT NULL)");
    insert_ = db_.Prepare("INSERT INTO records VALUES (?, ?)");
  }

  void Append(int64_t count, std::string_view value) override {
    if (count > 1) db_.Run("BEGIN");
    for (int64_t i = 0; i < count; ++i) {
      db_.Must(sqlite3_bind_int64(insert_, 1, next_++));
      Insert(value);
    }
    if (count > 1) db_.Run("COMMIT");
  }

  // If no key has been bound, SQLite assigns the next one.
  void Insert(std::string_view value) {
    db_.Must(sqlite3_bind_blob64(insert_, 2, value.data(), value.size(), SQLITE_STATIC));
    db_.Step(insert_);
    db_.Must(sqlite3_reset(insert_));
  }

 private:
  SqliteConnection db_;
  sqlite3_stmt* insert_ = nullptr;
  int64_t next_ = 0;
};

}  // namespace

std::unique_ptr<Store> OpenSqlite(const std::string& directory, Commits commits) {
  return std::make_unique<SqliteStore>(directory, commits, Locking::kExclusive);
}

Writer OpenSqliteWriter(const std::string& directory, Commits commits) {
  const auto store = std::make_shared<SqliteStore>(directory, commits, Locking::kNormal);
  return [store, mutex = std::make_shared<std::mutex>()](std::string_view value) {
    const std::lock_guard lock(*mutex);
    store->Insert(value);
  };
}

}  // namespace eventlog::bench
