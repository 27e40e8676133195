// A SQLite table that is used as a work queue.
#pragma once

#include <cstdint>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>

#include "peers/store.h"

struct sqlite3;
struct sqlite3_stmt;

namespace eventlog::bench {

// Thread-safe: workers share one mutex, which is faster than connections that wait for each other's
// locks. Taking a job survives a process crash; finishing it has the durability of `commits`.
class SqliteQueue {
 public:
  SqliteQueue(const std::string& directory, Commits commits);
  ~SqliteQueue();
  SqliteQueue(const SqliteQueue&) = delete;
  SqliteQueue& operator=(const SqliteQueue&) = delete;

  void Append(int64_t count, std::string_view value);
  // Claims the oldest unclaimed job, counts the delivery, and returns its ID, or 0 if there is
  // none.
  int64_t Take(std::string* value);
  void Finish(int64_t id);

 private:
  struct Connection;

  std::mutex mutex_;
  std::unique_ptr<Connection> takes_;
  std::unique_ptr<Connection> finishes_;
};

}  // namespace eventlog::bench
