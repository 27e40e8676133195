// The statements that write to the outbox table or to its claim, except for the INSERT.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "connect/claim.h"
#include "connect/sqlite/statement.h"

namespace eventlog::inline v1::sqlite {

inline constexpr char kOutboxTable[] = "eventlog_outbox";

// A position in the outbox: the last row that the log has stored. After the database is restored
// from a backup, another row may reuse the ID, so the position also includes the row's random
// token.
struct OutboxPosition {
  int64_t id = 0;  // 0: before the first row
  std::string token = {};

  std::string ToText() const;
  // DataLoss: `text` is not a valid position.
  static absl::StatusOr<OutboxPosition> FromText(std::string_view text);
};

// Returns how many rows have been deleted from the start of the table.
absl::StatusOr<int64_t> CountDeletedRows(sqlite3* database);
absl::StatusOr<internal::TableState> InspectOutbox(sqlite3* database, const internal::Claim& claim);

// These open their own connection to `path`.
absl::Status CreateOutbox(const std::string& path);
// Stores the claim, creates the table if it is missing, and discards the rows of a log in memory.
absl::Status ClaimOutbox(const std::string& path, internal::Claim* claim);
// For a log in memory: stores its last row in the claim, so that the next log keeps later rows.
absl::Status NoteLastRow(const std::string& path, const internal::Claim& claim);

// Deletes up to `limit` of the rows before `position`, if that is a row of this database, and the
// table belongs to the log with this lineage. Returns their number.
absl::StatusOr<int64_t> DeleteRowsBefore(sqlite3* database, const OutboxPosition& position,
                                         std::string_view lineage, int64_t limit);

}  // namespace eventlog::inline v1::sqlite
