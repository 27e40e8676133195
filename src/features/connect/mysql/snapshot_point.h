// Starts a consistent read, and finds its position in the binlog, without locking the server.
#pragma once

#include <mysql.h>

#include "absl/status/statusor.h"
#include "connect/mysql/binlog_state.h"

namespace eventlog::inline v1::mysql {

// The read sees all transactions of `seen`, and none beyond `limit`. MariaDB reports the exact
// point, so that both are equal. With MySQL, it is unknown which of those between them it sees.
struct SnapshotPoint {
  BinlogState seen = {};
  BinlogState limit = {};
};

// Starts a transaction with the savepoint `eventlog`. The result has the form of `like`.
absl::StatusOr<SnapshotPoint> BeginSnapshot(MYSQL* session, const BinlogState& like);

}  // namespace eventlog::inline v1::mysql
