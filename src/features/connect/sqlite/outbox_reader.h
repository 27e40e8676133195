// Reads the outbox table without writing to it.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "connect/claim.h"
#include "connect/sqlite/outbox_table.h"
#include "connect/sqlite/statement.h"
#include "eventlog/sqlite_outbox.h"
#include "io/file_identity.h"

namespace eventlog::inline v1::sqlite {

class OutboxReader {
 public:
  // Fails with FailedPrecondition if the database is not in WAL mode.
  static absl::StatusOr<OutboxReader> Open(const SqliteOutboxOptions& options);
  // Call it once the table exists, before Check and Read.
  absl::Status Prepare();

  sqlite3* database() const { return database_.get(); }
  std::string wal_path() const { return path_ + "-wal"; }
  // Whether the database files that this reader has open were deleted or replaced. Applications
  // then write to files that the reader does not see. Also true if Open created one of the files,
  // because that cannot be distinguished from a replacement.
  bool IsReplaced() const;
  // Checks that the database contains the row at `position`. Fails with kDurableDataMissing if the
  // database is older than the position, or if the row was deleted and `may_be_deleted` is false.
  absl::Status Check(const OutboxPosition& position, bool may_be_deleted = false);
  // Reads the rows after `*position`, fsyncs the database so that they are durable, and advances
  // `*position`. Sets `out->caught_up` and `out->remaining`. Fails if the database has reverted to
  // an older state, or the claim is lost.
  absl::Status Read(const internal::Claim& claim, int64_t max_bytes, OutboxPosition* position,
                    SourceRecords* out);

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

// Encodes headers in the binary format that SqliteOutbox::Append stores. Rows that an application
// inserts with SQL have their headers as a JSON object instead.
std::string EncodeHeaders(const HeadersView& headers);

}  // namespace eventlog::inline v1::sqlite
