// Checks that the server's binlog contains all changes of the captured tables.
#pragma once

#include <mysql.h>

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "connect/mysql/binlog_state.h"

namespace eventlog::inline v1::mysql {

// Fails with FailedPrecondition if a server setting keeps changes out of the binlog; the message
// names the setting. `tables` is MysqlSourceOptions::tables.
absl::Status CheckServer(const std::vector<std::string>& tables, MYSQL* session);
absl::Status UnloggedReplicaError(MYSQL* session);

struct BinlogEnd {
  BinlogState state = {};  // the last transactions in the binlog
  // Set only if the server does not write replicated changes to its binlog. It changes
  // when the server replicates from a primary.
  std::string unlogged_state = {};
};
// With MySQL, the state has the form of `like`. If that is null, it has GTIDs if the server does.
absl::StatusOr<BinlogEnd> FindEnd(MYSQL* session, const BinlogState* like);

}  // namespace eventlog::inline v1::mysql
