// A SQLite table of events that is clustered by their key.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "peers/sqlite_connection.h"

namespace eventlog::bench {

// Not thread-safe.
class SqliteEvents {
 public:
  // Inserts `count` events whose keys cycle through [0, keys).
  SqliteEvents(const std::string& directory, int64_t count, int64_t keys, std::string_view value);

  // Returns copies of the values of the key's events, in insertion order.
  std::vector<std::string> History(int64_t key);

 private:
  SqliteConnection db_;
  sqlite3_stmt* select_ = nullptr;
};

}  // namespace eventlog::bench
