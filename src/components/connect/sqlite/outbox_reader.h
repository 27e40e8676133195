// Reads the outbox table without writing to it.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "connect/sqlite/statement.h"
#include "eventlog/sqlite_outbox.h"
#include "io/file_identity.h"

namespace eventlog::inline v1::sqlite {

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

class OutboxReader {
 public:
  // Opens the database, and creates the outbox table if it is missing. Fails with
  // FailedPrecondition if the database is not in WAL mode.
  static absl::StatusOr<OutboxReader> Open(const SqliteOutboxOptions& options);

  std::string wal_path() const { return path_ + "-wal"; }
  // Returns how many rows have been deleted from the start of the table.
  absl::StatusOr<int64_t> CountDeletedRows();
  // Whether the database files that this reader has open were deleted or replaced. Applications
  // then write to files that the reader does not see. Also true if Open created one of the files,
  // because that cannot be distinguished from a replacement.
  bool IsReplaced() const;
  // Checks that the database contains the row at `position`. Fails with FailedPrecondition if the
  // database is older than the position, or if the row was deleted and `may_be_deleted` is false.
  absl::Status Check(const OutboxPosition& position, bool may_be_deleted = false);
  // Reads the rows after `*position`, fsyncs the database so that they are durable, and advances
  // `*position`. Sets `out->caught_up` and `out->remaining`. Fails with FailedPrecondition if the
  // database has reverted to an older state.
  absl::Status Read(int64_t max_bytes, OutboxPosition* position, SourceRecords* out);

 private:
  struct Name {
    std::string path;
    std::optional<internal::FileIdentity> file;  // the file at `path` when Watch was called
  };

  OutboxReader() = default;
  void Watch(std::string path);
  absl::Status ReadRows(int64_t max_bytes, OutboxPosition* position, SourceRecords* out);
  void AddRecord(SourceRecords* out);
  absl::StatusOr<Headers> HeadersOf(const Statement& row, int column);
  absl::Status Sync();

  std::string path_;
  std::string group_;  // stores the position; error messages name it
  bool adds_id_ = false;
  int64_t last_id_ = 0;      // the highest ID ever assigned, at the last Check
  std::vector<Name> names_;  // the watched database files
  Database database_;
  Statement position_query_;  // selects the token of a row, and the highest ID ever assigned
  Statement rows_;
};

// Deletes up to `limit` of the rows before `position`, if that is a row of this database.
absl::Status DeleteRowsBefore(sqlite3* database, const OutboxPosition& position, int64_t limit);

// Encodes headers in the binary format that SqliteOutbox::Append stores. Rows that an application
// inserts with SQL have their headers as a JSON object instead.
std::string EncodeHeaders(const HeadersView& headers);

}  // namespace eventlog::inline v1::sqlite
