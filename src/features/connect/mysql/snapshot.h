// Reads a consistent snapshot of the rows of the captured tables.
#pragma once

#include <mysql.h>

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "connect/mysql/binlog.h"
#include "connect/mysql/position.h"
#include "connect/mysql/row_json.h"
#include "connect/mysql/session.h"
#include "connect/mysql/snapshot_point.h"
#include "connect/mysql/table_types.h"
#include "eventlog/mysql_source.h"
#include "group/subscription.h"

namespace eventlog::inline v1::mysql {

struct TableName {
  std::string database = {};
  std::string table = {};

  std::string ToText() const { return database + "." + table; }
};

// Returns the tables that `tables` includes, sorted by name. Fails with NotFound if an explicitly
// named table does not exist, and with FailedPrecondition if the changes of a table cannot be
// captured.
absl::StatusOr<std::vector<TableName>> FindTables(MYSQL* session,
                                                  const internal::Subscription& tables);

// A snapshot reads the tables as of one point in time, which lasts only as long as the connection.
// After a reconnect, the snapshot reads the remaining rows as of a later time, and omits rows that
// have changed between the two times. Every returned row therefore existed at the original time,
// and reading the binlog from that time yields every later change. The same rule covers the
// transactions that may or may not precede a snapshot of MySQL.
class Snapshot {
 public:
  enum class Step { kRow, kEndOfTable, kEnd };

  ~Snapshot();
  Snapshot(const Snapshot&) = delete;
  Snapshot& operator=(const Snapshot&) = delete;

  // Resumes the snapshot that was taken at `*state`, after the row `position`. If `position` is
  // null, starts a new snapshot and sets `*state`, in the form that it has. See Binlog::Open for
  // `types`, and FindTables for the errors.
  static absl::StatusOr<std::unique_ptr<Snapshot>> Open(const MysqlSourceOptions& options,
                                                        const internal::Subscription& tables,
                                                        const SnapshotPosition* position,
                                                        BinlogState* state, TableTypes* types);

  absl::StatusOr<Step> Next();
  // These accessors return the results of the last call of Next. A snapshot can resume in the
  // middle of a table only if the table has a primary key.
  const Table& table() const { return table_; }
  const Row& row() const { return row_; }
  SnapshotPosition position() const { return {table_.name, key_, order_}; }
  std::string TakeWarning() { return std::exchange(warning_, {}); }

 private:
  using Result = std::unique_ptr<MYSQL_RES, decltype(&mysql_free_result)>;

  Snapshot() = default;
  absl::Status SkipChanged(const MysqlSourceOptions& options, const internal::Subscription& tables,
                           const BinlogState& from, const SnapshotPoint& to, TableTypes* types);
  // Aborted: the effect on the snapshot is unknown, so another snapshot is needed.
  absl::Status NoteChange(const BinlogEvent& change, bool is_seen);
  absl::Status OpenTable(const TableName& name, const SnapshotPosition& after);
  absl::Status ReadColumns(const TableName& name);
  absl::Status ReadKey(const TableName& name, const TextRows& columns);
  void ReadRow(char** values);

  Session session_;
  std::vector<TableName> tables_;  // remaining tables, in reverse order
  SnapshotPosition resume_after_;  // in the next table
  // rows written since the snapshot began, as counts by row ID
  std::map<std::string, int> changed_;
  Table table_;                     // the table being read
  std::vector<std::string> types_;  // column types of table_
  std::string index_;               // the name of its key
  std::string order_;               // see SnapshotPosition
  std::string warning_;
  Result rows_{nullptr, &mysql_free_result};
  Row row_;
  std::vector<std::string> key_;  // key of row_, as text
};

}  // namespace eventlog::inline v1::mysql
