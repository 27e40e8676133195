// Wrappers for SQLite connections and prepared statements.
#pragma once

#include <sqlite3.h>

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "connect/sql_connection.h"
#include "eventlog/record.h"

namespace eventlog::inline v1::sqlite {

inline constexpr absl::Duration kWaitForWriters = absl::Seconds(5);

struct CloseDatabase {
  void operator()(sqlite3* database) const { sqlite3_close(database); }
};
using Database = std::unique_ptr<sqlite3, CloseDatabase>;

// Opens an existing database. The connection does not checkpoint the WAL when it is closed. Fails
// with NotFound if the file cannot be opened; see ErrorOf for other errors.
absl::StatusOr<Database> OpenDatabase(const std::string& path, int flags, absl::Duration busy);
// Returns the last error of a connection, with one of these codes:
// - Unavailable: another connection is writing.
// - ResourceExhausted: the disk is full.
// - InvalidArgument: a constraint is violated.
// - Internal: any other error.
absl::Status ErrorOf(sqlite3* database);
absl::Status Execute(sqlite3* database, const char* sql);

// Columns and parameters are numbered from 0. Column values are valid until the next Step.
class Statement {
 public:
  static absl::StatusOr<Statement> Prepare(sqlite3* database, std::string_view sql);

  // Bound bytes must remain valid until the statement has finished.
  void Bind(int parameter, int64_t value);
  void BindText(int parameter, std::string_view text);
  void BindBlob(int parameter, const BytesView& bytes);
  // Executes the statement up to its next row. Returns false if there is none.
  absl::StatusOr<bool> Step();
  // Prepares for the next execution, and ends the statement's implicit read transaction, if any.
  void Reset() { sqlite3_reset(statement_.get()); }

  int columns() const { return sqlite3_column_count(statement_.get()); }
  bool IsNull(int column) const;
  bool IsBlob(int column) const;
  int64_t Integer(int column) const;
  std::string_view Bytes(int column) const;  // a blob, or text or a number as UTF-8

 private:
  struct Finalize {
    void operator()(sqlite3_stmt* statement) const { sqlite3_finalize(statement); }
  };
  std::unique_ptr<sqlite3_stmt, Finalize> statement_;
};

// The tables of a connection's main database.
class Schema final : public internal::SqlConnection {
 public:
  explicit Schema(sqlite3* database) : database_(database) {}

  absl::StatusOr<Rows> Run(const std::string& statement,
                           const std::vector<std::string>& parameters) override;
  absl::StatusOr<bool> HasTable(std::string_view table) override;
  std::string FullName(std::string_view table) const override { return std::string(table); }
  // A write transaction already excludes all other writers.
  absl::Status LockClaims() override { return absl::OkStatus(); }
  std::string_view ShareLockClause() const override { return ""; }

 private:
  sqlite3* const database_;
};

}  // namespace eventlog::inline v1::sqlite
