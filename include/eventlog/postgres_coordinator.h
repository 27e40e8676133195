// A Coordinator that stores leadership in PostgreSQL. Link eventlog::postgres, which depends on
// libpq, and eventlog::replication.
#pragma once

#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "eventlog/replica.h"

namespace eventlog::inline v1 {

// The database and row. Checked by NewPostgresCoordinator.
struct PostgresCoordinatorOptions {
  // A libpq connection string without a password, which libpq reads from PGPASSFILE or PGPASSWORD.
  // It may list several hosts, of which the primary is used. Default: libpq's environment.
  std::string connection = {};
  // The name of the row. It must be the same for all replicas of a log, and different for each log.
  // Never empty.
  std::string name = {};
};

// Creates the coordinator of one replica. It uses the table eventlog_leadership, which it creates
// if it is missing, and works through a connection pooler. It refuses a standby.
//
// A failover or a restore of the database can lose the last changes of the row. The row therefore
// names the server's system identifier and timeline. After either has changed, the replicas compare
// their logs before they elect a leader.
//
// InvalidArgument (kInvalidOption). Does not connect; requests to an unavailable server are
// retried.
[[nodiscard]] absl::StatusOr<std::unique_ptr<Coordinator>> NewPostgresCoordinator(
    const PostgresCoordinatorOptions& options);

}  // namespace eventlog::inline v1
