// Coordinator backed by a row in PostgreSQL.
#include <memory>
#include <string>
#include <utility>

#include "base/error.h"
#include "base/mutex.h"
#include "base/validation_errors.h"
#include "connect/postgres/session.h"
#include "eventlog/postgres_coordinator.h"
#include "eventlog/status_macros.h"

namespace eventlog::inline v1 {
namespace postgres {
namespace {

constexpr absl::Duration kCoordinatorTimeout = absl::Seconds(2);

// Without the privilege to create a table, IF NOT EXISTS fails even if it exists.
constexpr char kCreateLeadership[] = R"(
DO $$ BEGIN
  IF to_regclass('eventlog_leadership') IS NULL AND NOT pg_is_in_recovery() THEN
    CREATE TABLE eventlog_leadership(
      name text PRIMARY KEY, version bigint NOT NULL, value bytea NOT NULL, history text NOT NULL);
  END IF;
END $$)";

// `history` is the system identifier and the timeline, or empty on a standby. The timeline in
// pg_control changes only at the first checkpoint after a promotion.
constexpr char kWithHistory[] = R"(
WITH server AS (
  SELECT CASE WHEN pg_is_in_recovery() THEN ''
         ELSE system_identifier || '/' || left(pg_walfile_name(pg_current_wal_lsn()), 8)
         END AS history
  FROM pg_control_system()))";

constexpr char kReadLeadership[] = R"(
SELECT server.history, stored.history, stored.version::text, stored.value
FROM server LEFT JOIN eventlog_leadership stored ON name = $1)";

// Versions follow the clock, so that none is used again after a rollback. A commit that is not
// synchronous could be lost in a crash, which keeps the timeline.
constexpr char kStoreLeadership[] = R"(
INSERT INTO eventlog_leadership AS stored
SELECT $1, greatest($2::bigint + 1, (extract(epoch FROM clock_timestamp()) * 1e6)::bigint), $3, $4
FROM server
WHERE history = $4 AND ($2::bigint = 0 OR EXISTS (SELECT FROM eventlog_leadership WHERE name = $1))
  AND set_config('synchronous_commit',
                 replace(current_setting('synchronous_commit'), 'off', 'on'), true) <> ''
ON CONFLICT (name) DO UPDATE
SET version = excluded.version, value = excluded.value, history = excluded.history
WHERE stored.version = $2::bigint
RETURNING version::text)";

class PostgresCoordinator final : public Coordinator {
 public:
  explicit PostgresCoordinator(PostgresCoordinatorOptions options) : options_(std::move(options)) {}

  absl::StatusOr<Entry> Read() override {
    const internal::MutexLock lock(&mutex_);
    EVENTLOG_ASSIGN_OR_RETURN(const Result row, Run(kReadLeadership, {options_.name}));
    history_ = Field(row, 0, 0);
    if (history_.empty()) return Fail(absl::UnavailableError("the server is a standby"));
    const int64_t version = NumberField(row, 0, 2);
    return Entry{std::string(Field(row, 0, 3)), version,
                 /*may_be_rolled_back=*/version != 0 && Field(row, 0, 1) != history_};
  }

  // Fails after a failover until the caller has learned of it from Read.
  absl::StatusOr<int64_t> CompareAndSet(int64_t version, std::string_view value) override {
    const internal::MutexLock lock(&mutex_);
    EVENTLOG_ASSIGN_OR_RETURN(
        const Result row,
        Run(kStoreLeadership, {options_.name, std::to_string(version), Bytes(value), history_}));
    if (PQntuples(row.get()) == 0) return absl::AbortedError("PostgreSQL: the row has changed");
    return NumberField(row, 0, 0);
  }

 private:
  absl::StatusOr<Result> Run(const char* statement, const Parameters& parameters)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) {
    if (!std::exchange(is_connected_, true)) {
      absl::Status connected = session_.ConnectToPrimary(options_.connection, kCoordinatorTimeout);
      if (connected.ok()) connected = session_.Execute(kCreateLeadership);
      if (!connected.ok()) return Fail(connected);
    }
    absl::StatusOr<Result> result =
        session_.Query(std::string(kWithHistory) + statement, parameters);
    if (!result.ok()) return Fail(result.status());
    return result;
  }

  // The next call connects again, and may reach another server.
  absl::Status Fail(const absl::Status& error) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) {
    session_.Close();
    is_connected_ = false;
    return absl::UnavailableError("PostgreSQL: " + std::string(error.message()));
  }

  const PostgresCoordinatorOptions options_;
  internal::Mutex mutex_;
  Session session_ ABSL_GUARDED_BY(mutex_);
  bool is_connected_ ABSL_GUARDED_BY(mutex_) = false;
  std::string history_ ABSL_GUARDED_BY(mutex_);  // at the last Read
};

}  // namespace
}  // namespace postgres

absl::StatusOr<std::unique_ptr<Coordinator>> NewPostgresCoordinator(
    const PostgresCoordinatorOptions& options) {
  const std::string_view problem = postgres::ValidateConnection(options.connection);
  internal::ValidationErrors errors;
  errors.Require(problem.empty(), problem);
  errors.Require(!options.name.empty() && !options.name.contains('\0'),
                 "the option 'name' must be text that is not empty");
  EVENTLOG_RETURN_IF_ERROR(errors.Check("PostgresCoordinatorOptions"));
  return std::make_unique<postgres::PostgresCoordinator>(options);
}

}  // namespace eventlog::inline v1
