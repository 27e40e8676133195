// A SQLite table of events with an index on their key.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

struct sqlite3;
struct sqlite3_stmt;

namespace eventlog::bench {

// Not thread-safe.
class SqliteEvents {
 public:
  // Inserts `count` events whose keys cycle through [0, keys).
  SqliteEvents(const std::string& directory, int64_t count, int64_t keys, std::string_view value);
  ~SqliteEvents();
  SqliteEvents(const SqliteEvents&) = delete;
  SqliteEvents& operator=(const SqliteEvents&) = delete;

  // Returns copies of the values of the key's events, in insertion order.
  std::vector<std::string> History(int64_t key);

 private:
  void Must(int error) const;
  void Run(const char* text) const;

  sqlite3* db_ = nullptr;
  sqlite3_stmt* select_ = nullptr;
};

}  // namespace eventlog::bench
