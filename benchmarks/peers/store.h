// Databases that could be used instead of a log. They store records under increasing 8-byte keys,
// and are configured as their own documentation recommends for that.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

namespace eventlog::bench {

// What a commit survives. A store that does not support one of these uses the next weaker one.
enum class Commits {
  kProcess,  // SIGKILL
  kDisk,     // power loss
};

class Store {
 public:
  virtual ~Store() = default;
  // Appends `count` values with the next keys, in one transaction.
  virtual void Append(int64_t count, std::string_view value) = 0;
};

using OpenStore = std::unique_ptr<Store> (*)(const std::string& directory, Commits commits);

// kProcess uses MDB_WRITEMAP with MDB_NOSYNC, see lmdb_store.h.
std::unique_ptr<Store> OpenLmdb(const std::string& directory, Commits commits);
// Uses the write-ahead log, whose buffers are written at each commit. With kDisk, that log is a
// recycled file.
std::unique_ptr<Store> OpenRocksDb(const std::string& directory, Commits commits);
// Like OpenRocksDb, but LevelDB cannot recycle files.
std::unique_ptr<Store> OpenLevelDb(const std::string& directory, Commits commits);
// With exclusive locking. See sqlite_connection.h.
std::unique_ptr<Store> OpenSqlite(const std::string& directory, Commits commits);

// Appends a value in its own transaction, concurrently with other processes.
using Writer = std::function<void(std::string_view value)>;
Writer OpenLmdbWriter(const std::string& directory, Commits commits);
// Waits for other processes with SQLite's busy timeout. Threads share the connection under a mutex,
// which is faster than connections that wait for each other's locks.
Writer OpenSqliteWriter(const std::string& directory, Commits commits);

}  // namespace eventlog::bench
