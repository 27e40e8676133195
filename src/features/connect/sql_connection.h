// What the logic that is common to SQLite and PostgreSQL needs from a connection.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"

namespace eventlog::inline v1::internal {

// Reaches the tables of one schema. Statements run in the connection's open transaction.
class SqlConnection {
 public:
  using Rows = std::vector<std::vector<std::string>>;

  virtual ~SqlConnection() = default;

  // Executes one statement with the parameters $1, $2 and so on. All columns must be text.
  virtual absl::StatusOr<Rows> Run(const std::string& statement,
                                   const std::vector<std::string>& parameters) = 0;
  virtual absl::StatusOr<bool> HasTable(std::string_view table) = 0;
  // Returns the name by which statements refer to this schema's table.
  virtual std::string FullName(std::string_view table) const = 0;
  // Makes other connections that change a claim wait until this transaction ends.
  virtual absl::Status LockClaims() = 0;
  // Returns the end of a SELECT whose rows must not change until this transaction ends.
  virtual std::string_view ShareLockClause() const = 0;
};

}  // namespace eventlog::inline v1::internal
