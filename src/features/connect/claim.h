// A row of `eventlog_owners`, which names the log that a position in a database belongs to. The
// Python package makes the same decisions in _connect/claims.py.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "connect/sql_connection.h"
#include "eventlog/connector.h"

namespace eventlog::inline v1::internal {

// Returns the idempotent SQL that creates the table of claims under this name.
std::string ClaimsSchema(std::string_view full_name);
inline constexpr char kClaimsTable[] = "eventlog_owners";

// Whether this is the lineage of a log in memory, whose claims any other log may replace.
bool IsMemoryOwner(std::string_view owner);

struct ClaimRequest {
  std::string kind = {};        // "outbox", "inbox" or "view"
  std::string name = {};        // unique within the kind
  std::string owner = {};       // the lineage of the log, or the ID of the event store
  std::string table = {};       // the table that stores the position, without its schema
  std::string connector = {};   // the name for `eventlog connector adopt`
  bool knows_position = false;  // the log has a position past the start
  bool is_adopting = false;
};

ClaimRequest RequestOf(const TaskContext& context, std::string kind, std::string name,
                       std::string table);

// What the caller has found in ClaimRequest::table.
struct TableState {
  bool exists = false;
  bool has_position = false;     // for this claim
  bool shows_other_log = false;  // the position cannot be this log's
};

struct StoredClaim {
  std::string owner = {};
  std::string detail = {};
};

struct ClaimDecision {
  enum class Action {
    kKeep,     // the claim already names this log: resume at the table's position
    kCreate,   // there was no claim: resume at the table's position
    kDiscard,  // it named a log in memory: delete what that log has left, and start over
    kAdopt,    // adoption was requested: continue at the log's position
  };
  Action action = Action::kKeep;
  std::optional<StoredClaim> previous = {};
};

// Keep one object across reconnects, so that a log in memory that has lost its claim to another
// does not take it back. A request without an owner claims and checks nothing: `eventlog connect
// --check` opens tasks without a log.
class Claim {
 public:
  void Request(ClaimRequest request) { request_ = std::move(request); }
  const ClaimRequest& request() const { return request_; }

  absl::StatusOr<std::optional<StoredClaim>> Read(SqlConnection& database) const;
  // Writes nothing. kWrongLog: the table belongs to another log. kDurableDataMissing: the table or
  // its position is gone, although the log knows a position.
  absl::StatusOr<ClaimDecision> Decide(SqlConnection& database, const TableState& table);
  // Decides and stores the claim. In one write transaction, call LockClaims, inspect the table,
  // call this, create the table if it is missing, and act.
  absl::StatusOr<ClaimDecision> Take(SqlConnection& database, const TableState& table);
  // The detail of the claim that was kept or taken last. A new one is a random ID for an outbox
  // (see HealthReport::table_id), and otherwise empty.
  const std::string& detail() const { return detail_; }
  // Does nothing if the claim names another log.
  absl::Status StoreDetail(SqlConnection& database, const std::string& detail) const;
  absl::Status Release(SqlConnection& database) const;

  // Fails with Aborted unless the claim names this log. Returns its detail.
  absl::StatusOr<std::string> Check(SqlConnection& database) const { return Verify(database, ""); }
  // Like Check, and keeps the claim unchanged until the transaction ends.
  absl::StatusOr<std::string> Fence(SqlConnection& database) const {
    return Verify(database, database.ShareLockClause());
  }

 private:
  absl::StatusOr<std::optional<StoredClaim>> Select(SqlConnection& database,
                                                    std::string_view lock) const;
  absl::StatusOr<std::string> Verify(SqlConnection& database, std::string_view lock) const;
  absl::Status Store(SqlConnection& database);
  absl::Status WrongLogError(SqlConnection& database, std::string_view other) const;
  absl::Status MissingError(SqlConnection& database, const TableState& table) const;

  ClaimRequest request_;
  std::string detail_;
  bool was_held_ = false;
};

}  // namespace eventlog::inline v1::internal
