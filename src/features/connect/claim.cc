#include "connect/claim.h"

#include "absl/strings/escaping.h"
#include "base/error.h"
#include "eventlog/lineage.h"
#include "eventlog/random.h"
#include "fmt/format.h"

namespace eventlog::inline v1::internal {

std::string ClaimsSchema(std::string_view full_name) {
  return fmt::format(R"(CREATE TABLE IF NOT EXISTS {} (
  kind text, name text, owner text NOT NULL, detail text NOT NULL DEFAULT '',
  PRIMARY KEY (kind, name)
))",
                     full_name);
}

bool IsMemoryOwner(std::string_view owner) { return owner.starts_with(kMemoryLineagePrefix); }

ClaimRequest RequestOf(const TaskContext& context, std::string kind, std::string name,
                       std::string table) {
  return {.kind = std::move(kind),
          .name = std::move(name),
          .owner = context.lineage,
          .table = std::move(table),
          .connector = context.name,
          .knows_position = context.has_position,
          .is_adopting = context.is_adopting};
}

absl::StatusOr<std::optional<StoredClaim>> Claim::Read(SqlConnection& database) const {
  EVENTLOG_ASSIGN_OR_RETURN(const bool exists, database.HasTable(kClaimsTable));
  if (!exists) return std::nullopt;
  return Select(database, "");
}

absl::StatusOr<ClaimDecision> Claim::Decide(SqlConnection& database, const TableState& table) {
  using Action = ClaimDecision::Action;
  detail_.clear();
  if (request_.owner.empty()) return ClaimDecision();
  EVENTLOG_ASSIGN_OR_RETURN(const std::optional<StoredClaim> stored, Read(database));
  if (request_.is_adopting) return ClaimDecision{Action::kAdopt, stored};
  const bool is_ours = stored.has_value() && stored->owner == request_.owner;
  const bool is_foreign = stored.has_value() && !is_ours;
  const bool has_lost_it = was_held_ && IsMemoryOwner(request_.owner);
  if (is_foreign && (!IsMemoryOwner(stored->owner) || has_lost_it)) {
    return WrongLogError(database, "the log " + stored->owner);
  }
  const bool can_resume = table.exists && (is_ours || (!is_foreign && table.has_position));
  if (request_.knows_position && !can_resume) return MissingError(database, table);
  if (is_foreign) return ClaimDecision{Action::kDiscard, stored};
  if (!is_ours && table.shows_other_log) return WrongLogError(database, "another log");
  was_held_ = was_held_ || is_ours;
  if (is_ours) detail_ = stored->detail;
  return ClaimDecision{is_ours ? Action::kKeep : Action::kCreate, stored};
}

absl::StatusOr<ClaimDecision> Claim::Take(SqlConnection& database, const TableState& table) {
  EVENTLOG_ASSIGN_OR_RETURN(ClaimDecision decision, Decide(database, table));
  const std::string claims = database.FullName(kClaimsTable);
  // IF NOT EXISTS alone would need the privilege to create tables.
  EVENTLOG_ASSIGN_OR_RETURN(const bool has_claims, database.HasTable(kClaimsTable));
  if (!has_claims) EVENTLOG_RETURN_IF_ERROR(database.Run(ClaimsSchema(claims), {}));
  // All inboxes share one table, as do all views. Once it exists again, only the lack of a claim
  // shows the others that their positions are lost.
  if (!table.exists && request_.kind != "outbox") {
    EVENTLOG_RETURN_IF_ERROR(database.Run(
        fmt::format("DELETE FROM {} WHERE kind = $1 AND NOT (name = $2 AND owner = $3)", claims),
        {request_.kind, request_.name, request_.owner}));
  }
  if (decision.action != ClaimDecision::Action::kKeep) EVENTLOG_RETURN_IF_ERROR(Store(database));
  was_held_ = true;
  return decision;
}

absl::Status Claim::StoreDetail(SqlConnection& database, const std::string& detail) const {
  return database
      .Run(fmt::format("UPDATE {} SET detail = $4 WHERE kind = $1 AND name = $2 AND owner = $3",
                       database.FullName(kClaimsTable)),
           {request_.kind, request_.name, request_.owner, detail})
      .status();
}

absl::Status Claim::Release(SqlConnection& database) const {
  return database
      .Run(fmt::format("DELETE FROM {} WHERE kind = $1 AND name = $2",
                       database.FullName(kClaimsTable)),
           {request_.kind, request_.name})
      .status();
}

absl::StatusOr<std::optional<StoredClaim>> Claim::Select(SqlConnection& database,
                                                         std::string_view lock) const {
  EVENTLOG_ASSIGN_OR_RETURN(
      const SqlConnection::Rows rows,
      database.Run(fmt::format("SELECT owner, detail FROM {} WHERE kind = $1 AND name = $2 {}",
                               database.FullName(kClaimsTable), lock),
                   {request_.kind, request_.name}));
  if (rows.empty()) return std::nullopt;
  return StoredClaim{rows[0][0], rows[0][1]};
}

absl::StatusOr<std::string> Claim::Verify(SqlConnection& database, std::string_view lock) const {
  if (request_.owner.empty()) return "";
  EVENTLOG_ASSIGN_OR_RETURN(const std::optional<StoredClaim> stored, Select(database, lock));
  if (stored.has_value() && stored->owner == request_.owner) return stored->detail;
  return absl::AbortedError(fmt::format("the {} {} no longer belongs to this log in {}",
                                        request_.kind, request_.name,
                                        database.FullName(kClaimsTable)));
}

absl::Status Claim::Store(SqlConnection& database) {
  std::string id(request_.kind == "outbox" ? 8 : 0, '\0');
  Random::System()->Fill(absl::MakeSpan(id));
  detail_ = absl::BytesToHexString(id);
  return database
      .Run(fmt::format("INSERT INTO {}(kind, name, owner, detail) VALUES ($1, $2, $3, $4) ON "
                       "CONFLICT (kind, name) DO UPDATE SET owner = excluded.owner, detail = $4",
                       database.FullName(kClaimsTable)),
           {request_.kind, request_.name, request_.owner, detail_})
      .status();
}

absl::Status Claim::WrongLogError(SqlConnection& database, std::string_view other) const {
  return MakeError(
      ErrorReason::kWrongLog,
      fmt::format("{} belongs to {}, but {} runs on the log {}. Check the log's directory and the "
                  "database's address. To move it to this log, run `eventlog connector adopt LOG "
                  "{}`",
                  request_.kind == "outbox"
                      ? "the table " + database.FullName(request_.table)
                      : "the position in " + database.FullName(request_.table),
                  other, request_.connector, request_.owner, request_.connector));
}

absl::Status Claim::MissingError(SqlConnection& database, const TableState& table) const {
  return MakeError(
      ErrorReason::kDurableDataMissing,
      fmt::format("the table {} {}, but the log has a position for {}. Restore the table, or run "
                  "`eventlog connector adopt LOG {}` to continue at the log's position. A second "
                  "database needs its own name",
                  database.FullName(request_.table),
                  table.exists ? "was created again or belongs to another database" : "is missing",
                  request_.connector, request_.connector));
}

}  // namespace eventlog::inline v1::internal
