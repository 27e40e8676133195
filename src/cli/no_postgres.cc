// Replaces connect/postgres/coordinator.cc in builds without libpq.
#include "eventlog/postgres_coordinator.h"

namespace eventlog::inline v1 {

absl::StatusOr<std::unique_ptr<Coordinator>> NewPostgresCoordinator(
    const PostgresCoordinatorOptions& /*options*/) {
  return absl::UnimplementedError(
      "this executable was built without connectors, which PostgreSQL needs; use eventlog-full");
}

}  // namespace eventlog::inline v1
