#include "connect/sqlite/outbox_table.h"

#include <optional>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "base/text.h"
#include "eventlog/sqlite_outbox.h"
#include "eventlog/status_macros.h"
#include "fmt/format.h"
#include "text/hex.h"

namespace eventlog::inline v1::sqlite {
namespace {

// Row IDs are in commit order, because SQLite has one writer at a time and AUTOINCREMENT never
// reuses an ID. The constraints reject rows that the log would reject, so that the application gets
// the error from its INSERT.
constexpr char kSchema[] = R"(CREATE TABLE IF NOT EXISTS eventlog_outbox(
  id INTEGER PRIMARY KEY AUTOINCREMENT,
  topic TEXT NOT NULL CHECK (length(topic) BETWEEN 1 AND 249
    AND topic NOT GLOB '*[^a-zA-Z0-9._-]*' AND topic NOT GLOB '__*' AND topic NOT IN ('.', '..')),
  key,
  value,
  headers CHECK (headers IS NULL OR typeof(headers) = 'blob' OR json_type(headers) = 'object'),
  timestamp INTEGER NOT NULL DEFAULT (CAST((julianday('now') - 2440587.5) * 86400000 AS INTEGER))
    CONSTRAINT "timestamp is in milliseconds since 1970"
    CHECK (typeof(timestamp) IN ('integer', 'real') AND timestamp BETWEEN 0 AND 253402300799999),
  token BLOB NOT NULL DEFAULT (randomblob(8))
))";

constexpr char kCountDeleted[] = R"(SELECT coalesce((SELECT min(id) - 1 FROM eventlog_outbox),
  (SELECT seq FROM sqlite_sequence WHERE name = 'eventlog_outbox'), 0))";

// Matching the row's random token ensures that nothing is deleted from a different database.
constexpr char kDeleteRows[] = R"(DELETE FROM eventlog_outbox WHERE id IN (
  SELECT id FROM eventlog_outbox WHERE id < (
    SELECT id FROM eventlog_outbox, eventlog_owners
    WHERE id = ? AND token = ? AND kind = 'outbox' AND name = 'eventlog_outbox' AND owner = ?)
  ORDER BY id LIMIT ?))";

constexpr char kLastRow[] = R"(SELECT coalesce(
  (SELECT id || ' ' || lower(hex(token)) FROM eventlog_outbox ORDER BY id DESC LIMIT 1), '0 '))";
constexpr char kDiscardRows[] = R"(DELETE FROM eventlog_outbox
  WHERE id <= (SELECT id FROM eventlog_outbox WHERE id || ' ' || lower(hex(token)) = $1))";

// A durable log keeps the rows that were added after the log in memory had stopped.
absl::Status Discard(Schema& schema, const internal::Claim& claim, const std::string& last_row) {
  if (internal::IsMemoryOwner(claim.request().owner)) {
    return schema.Run("DELETE FROM eventlog_outbox", {}).status();
  }
  return schema.Run(kDiscardRows, {last_row}).status();
}

// Closing the connection rolls the transaction back.
absl::StatusOr<Database> BeginWriting(const std::string& path) {
  EVENTLOG_ASSIGN_OR_RETURN(Database database,
                            OpenDatabase(path, SQLITE_OPEN_READWRITE, kWaitForWriters));
  EVENTLOG_RETURN_IF_ERROR(Execute(database.get(), "BEGIN IMMEDIATE"));
  return database;
}

}  // namespace

std::string OutboxPosition::ToText() const {
  return absl::StrCat(id, " ", absl::BytesToHexString(internal::ToAbsl(token)));
}

absl::StatusOr<OutboxPosition> OutboxPosition::FromText(std::string_view text) {
  OutboxPosition position;
  if (text.empty()) return position;
  const std::vector<std::string> parts = absl::StrSplit(internal::ToAbsl(text), ' ');
  const std::optional<std::string> token = text::BytesFromHex(parts.back());
  if (parts.size() != 2 || !absl::SimpleAtoi(parts[0], &position.id) || !token.has_value()) {
    return absl::DataLossError(fmt::format("invalid outbox position: {}", text));
  }
  position.token = *token;
  return position;
}

absl::StatusOr<int64_t> CountDeletedRows(sqlite3* database) {
  EVENTLOG_ASSIGN_OR_RETURN(Statement count, Statement::Prepare(database, kCountDeleted));
  EVENTLOG_RETURN_IF_ERROR(count.Step());
  return count.Integer(0);
}

absl::StatusOr<internal::TableState> InspectOutbox(sqlite3* database,
                                                   const internal::Claim& claim) {
  EVENTLOG_ASSIGN_OR_RETURN(const bool exists, Schema(database).HasTable(kOutboxTable));
  if (!exists) return internal::TableState();
  EVENTLOG_ASSIGN_OR_RETURN(const int64_t deleted, CountDeletedRows(database));
  return internal::TableState{.exists = true,
                              .has_position = true,  // OutboxReader::Check compares it
                              .shows_other_log = deleted > 0 && !claim.request().knows_position};
}

absl::Status CreateOutbox(const std::string& path) {
  EVENTLOG_ASSIGN_OR_RETURN(const Database database,
                            OpenDatabase(path, SQLITE_OPEN_READWRITE, kWaitForWriters));
  return Execute(database.get(), kSchema);
}

absl::Status ClaimOutbox(const std::string& path, internal::Claim* claim) {
  EVENTLOG_ASSIGN_OR_RETURN(const Database database, BeginWriting(path));
  Schema schema(database.get());
  EVENTLOG_ASSIGN_OR_RETURN(const internal::TableState table,
                            InspectOutbox(database.get(), *claim));
  EVENTLOG_ASSIGN_OR_RETURN(const internal::ClaimDecision decision, claim->Take(schema, table));
  EVENTLOG_RETURN_IF_ERROR(Execute(database.get(), kSchema));
  if (decision.action == internal::ClaimDecision::Action::kDiscard) {
    EVENTLOG_RETURN_IF_ERROR(Discard(schema, *claim, decision.previous->detail));
  }
  return Execute(database.get(), "COMMIT");
}

absl::Status NoteLastRow(const std::string& path, const internal::Claim& claim) {
  // The thread that closes the outbox may itself have a write transaction open.
  constexpr absl::Duration kBusyTimeout = absl::Milliseconds(100);
  EVENTLOG_ASSIGN_OR_RETURN(const Database database,
                            OpenDatabase(path, SQLITE_OPEN_READWRITE, kBusyTimeout));
  Schema schema(database.get());
  EVENTLOG_ASSIGN_OR_RETURN(const Schema::Rows last, schema.Run(kLastRow, {}));
  return claim.StoreDetail(schema, last[0][0]);
}

absl::StatusOr<int64_t> DeleteRowsBefore(sqlite3* database, const OutboxPosition& position,
                                         std::string_view lineage, int64_t limit) {
  EVENTLOG_ASSIGN_OR_RETURN(const bool has_claims,
                            Schema(database).HasTable(internal::kClaimsTable));
  if (!has_claims) return 0;
  EVENTLOG_ASSIGN_OR_RETURN(Statement remove, Statement::Prepare(database, kDeleteRows));
  remove.Bind(0, position.id);
  remove.BindBlob(1, position.token);
  remove.BindText(2, lineage);
  remove.Bind(3, limit);
  EVENTLOG_RETURN_IF_ERROR(remove.Step());
  return sqlite3_changes(database);
}

}  // namespace eventlog::inline v1::sqlite

std::string eventlog::SqliteOutboxSchema() { return absl::StrCat(sqlite::kSchema, ";\n"); }
