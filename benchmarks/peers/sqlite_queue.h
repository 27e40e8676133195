// A SQLite table that is used as a work queue.
#pragma once

#include <cstdint>
#include <mutex>
#include <string>
#include <string_view>

#include "peers/sqlite_connection.h"

namespace eventlog::bench {

// Thread-safe: workers share one mutex, which is faster than connections that wait for each other's
// locks. Taking a job survives a process crash; finishing it has the durability of `commits`.
class SqliteQueue {
 public:
  SqliteQueue(const std::string& directory, Commits commits);

  void Append(int64_t count, std::string_view value);
  // Claims the oldest unclaimed job, counts the delivery, and returns its ID, or 0 if there is
  // none.
  int64_t Take(std::string* value);
  void Finish(int64_t id);

 private:
  std::mutex mutex_;
  SqliteConnection takes_;
  SqliteConnection finishes_;
  sqlite3_stmt* take_ = nullptr;
  sqlite3_stmt* finish_ = nullptr;
};

}  // namespace eventlog::bench
