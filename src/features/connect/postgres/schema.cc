#include "connect/postgres/schema.h"

#include <optional>

#include "eventlog/status_macros.h"
#include "fmt/format.h"

namespace eventlog::inline v1::postgres {
namespace {

constexpr char kFindSchemas[] = R"(
SELECT (SELECT relnamespace::regnamespace::text FROM pg_class WHERE oid = to_regclass($1)),
       quote_ident(current_schema()))";

// Unlike to_regclass, this sees a table that was created while the transaction waited for a lock.
constexpr char kFindInSchema[] = R"(
SELECT relname::text FROM pg_class
WHERE relnamespace = to_regnamespace($1) AND relname = $2
  AND has_schema_privilege(relnamespace, 'USAGE'))";

// Returns the owner of the claim's table in this schema: "" without a claim, nullopt without a
// table.
absl::StatusOr<std::optional<std::string>> OwnerIn(Schema schema, const internal::Claim& claim) {
  EVENTLOG_ASSIGN_OR_RETURN(const bool has_table, schema.HasTable(claim.request().table));
  if (!has_table) return std::nullopt;
  EVENTLOG_ASSIGN_OR_RETURN(const std::optional<internal::StoredClaim> stored, claim.Read(schema));
  return stored.has_value() ? stored->owner : "";
}

absl::StatusOr<bool> ContinuesInPublic(Session* session, const std::string& on_path,
                                       const internal::Claim& claim) {
  if (!claim.request().knows_position || on_path == "public") return false;
  if (!on_path.empty()) {
    EVENTLOG_ASSIGN_OR_RETURN(const auto owner, OwnerIn(Schema(session, on_path), claim));
    if (owner == claim.request().owner) return false;
  }
  EVENTLOG_ASSIGN_OR_RETURN(const auto owner, OwnerIn(Schema(session, "public"), claim));
  return owner == "" || owner == claim.request().owner;
}

}  // namespace

absl::StatusOr<Schema> Schema::Find(Session* session, const internal::Claim& claim) {
  const std::string& table = claim.request().table;
  EVENTLOG_ASSIGN_OR_RETURN(const Result found, session->Query(kFindSchemas, {table}));
  const std::string on_path(Field(found, 0, 0));
  EVENTLOG_ASSIGN_OR_RETURN(const bool continues, ContinuesInPublic(session, on_path, claim));
  if (continues) return Schema(session, "public");
  if (!on_path.empty()) return Schema(session, on_path);
  if (!Field(found, 0, 1).empty()) return Schema(session, std::string(Field(found, 0, 1)));
  return absl::FailedPreconditionError(
      fmt::format("cannot create the table {}: no schema on the search_path exists", table));
}

absl::StatusOr<Schema::Rows> Schema::Run(const std::string& statement,
                                         const std::vector<std::string>& parameters) {
  EVENTLOG_ASSIGN_OR_RETURN(const Result result,
                            session_->Query(statement, {parameters.begin(), parameters.end()}));
  Rows rows;
  for (int row = 0; row < PQntuples(result.get()); ++row) {
    std::vector<std::string>& fields = rows.emplace_back();
    for (int i = 0; i < PQnfields(result.get()); ++i) fields.emplace_back(Field(result, row, i));
  }
  return rows;
}

absl::StatusOr<bool> Schema::HasTable(std::string_view table) {
  EVENTLOG_ASSIGN_OR_RETURN(const Rows rows, Run(kFindInSchema, {name_, std::string(table)}));
  return !rows.empty();
}

std::string Schema::FullName(std::string_view table) const {
  return fmt::format("{}.{}", name_, table);
}

absl::Status Schema::LockClaims() {
  return session_->Execute(fmt::format("SELECT {}", kClaimsLock));
}

}  // namespace eventlog::inline v1::postgres
