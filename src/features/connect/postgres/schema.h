// The schema that contains a connector's table and its claim.
#pragma once

#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "connect/claim.h"
#include "connect/postgres/session.h"
#include "connect/sql_connection.h"

namespace eventlog::inline v1::postgres {

// Serializes changes of claims, and the creation of the tables that they describe.
inline constexpr char kClaimsLock[] =
    "pg_advisory_xact_lock(hashtextextended('eventlog_owners', 0))";

class Schema final : public internal::SqlConnection {
 public:
  // `name` is quoted if it needs to be. `session` must outlive the object.
  Schema(Session* session, std::string name) : session_(session), name_(std::move(name)) {}

  // Returns the schema for the claim's table: the first on the search_path that has the table, or
  // else the current one. Releases up to 0.2.0 always used `public`, so a log that has a position
  // continues there, unless it has claimed the table on the search_path, or another log has claimed
  // the one in `public`.
  static absl::StatusOr<Schema> Find(Session* session, const internal::Claim& claim);

  const std::string& name() const { return name_; }

  absl::StatusOr<Rows> Run(const std::string& statement,
                           const std::vector<std::string>& parameters) override;
  absl::StatusOr<bool> HasTable(std::string_view table) override;
  std::string FullName(std::string_view table) const override;
  absl::Status LockClaims() override;
  std::string_view ShareLockClause() const override { return "FOR SHARE"; }

 private:
  Session* session_;
  std::string name_;
};

}  // namespace eventlog::inline v1::postgres
