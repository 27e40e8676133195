// Deletes the relayed rows of an SQLite outbox if the application's appends do not. The relay
// avoids writes otherwise, because they make deferred transactions fail with SQLITE_BUSY. The
// Python package makes the same decisions in _connect/sqlite_cleaner.py.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "connect/sqlite/outbox_table.h"

namespace eventlog::inline v1::sqlite {

// Not thread-safe.
class OutboxCleaner {
 public:
  // For `deletes`, see SqliteOutboxOptions::delete_relayed.
  OutboxCleaner(std::string path, std::optional<bool> deletes)
      : path_(std::move(path)), deletes_(deletes) {}

  // `deleted` is the result of CountDeletedRows.
  void Start(int64_t deleted, const OutboxPosition& position);
  // Call it for each batch that ends with the table's last row.
  absl::Status NoteLastBatch(sqlite3* reader);
  // The log must have stored `position`.
  absl::Status DeleteIfDue(const OutboxPosition& position, std::string_view lineage);
  void Disconnect() { database_.reset(); }

 private:
  const std::string path_;
  std::optional<bool> deletes_;  // not set until the rows are seen to accumulate
  Database database_;
  int64_t deleted_ = 0;
  int batches_ = 0;         // since deleted_ has changed
  bool has_many_ = false;   // many relayed rows were left at the start
  int64_t cleaned_id_ = 0;  // the rows before this one are deleted
  absl::Duration next_cleanup_ = -absl::InfiniteDuration();
};

}  // namespace eventlog::inline v1::sqlite
