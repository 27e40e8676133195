// Checks that the server's binlog contains all changes of the captured tables.
#pragma once

#include <mysql.h>

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "connect/mysql/position.h"

namespace eventlog::inline v1::mysql {

// Fails with FailedPrecondition if a server setting keeps changes out of the binlog; the message
// names the setting. `tables` is MysqlSourceOptions::tables.
absl::Status CheckServer(const std::vector<std::string>& tables, MYSQL* session);

struct BinlogEnd {
  GtidState state = {};  // the last transactions in the binlog
  // Set only if the server does not write replicated changes to its binlog: the GTIDs of the last
  // transactions that it has replicated from its primary.
  std::string unlogged_state = {};
};
absl::StatusOr<BinlogEnd> FindEnd(MYSQL* session);

}  // namespace eventlog::inline v1::mysql
