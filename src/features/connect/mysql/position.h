// Positions in the change stream of a server.
#pragma once

#include <cstdint>
#include <limits>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "connect/mysql/binlog_state.h"
#include "connect/mysql/table_types.h"

namespace eventlog::inline v1::mysql {

inline constexpr int64_t kAllChanges = std::numeric_limits<int64_t>::max();

// Identifies a transaction, and counts how many of its row changes the log has stored.
struct PartOfTransaction {
  TransactionId id = {};
  int64_t time_s = 0;  // commit time; distinguishes an ID that a restored database has reused
  int64_t changes = 0;
};

// How far the initial snapshot has read: the current table and the last row in it.
struct SnapshotPosition {
  std::string table = {};
  std::vector<std::string> key = {};  // key of the last row, as text; empty if the table is done
  std::string order = {};  // a hash of the definition of that key; empty if it is unknown
};

// The source position that is stored in the log. The log contains all changes up to `state`. At
// most one of `transaction` and `snapshot` is set.
struct Position {
  BinlogState state = {};
  std::optional<PartOfTransaction> transaction = {};  // the transaction after `state`
  std::optional<SnapshotPosition> snapshot = {};      // progress of the snapshot taken at `state`
  // The column types that apply to the changes after this position. nullopt if they were never
  // queried, or are too large to store.
  std::optional<TableTypes> types = {};

  std::string ToText() const;
  static absl::StatusOr<Position> FromText(std::string_view text);
};

}  // namespace eventlog::inline v1::mysql
