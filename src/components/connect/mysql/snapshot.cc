#include "connect/mysql/snapshot.h"

#include <sys/socket.h>

#include <algorithm>
#include <cstdlib>
#include <iterator>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "base/text.h"
#include "connect/mysql/binlog.h"
#include "eventlog/status_macros.h"
#include "fmt/format.h"

namespace eventlog::inline v1::mysql {
namespace {

constexpr std::string_view kBytes = "bytes";  // placeholder type name for all binary string types

template <std::size_t N>
bool IsOneOf(std::string_view type, const std::string_view (&types)[N]) {
  return std::find(std::begin(types), std::end(types), type) != std::end(types);
}

bool IsNumberType(std::string_view type) {
  constexpr std::string_view kTypes[] = {"tinyint", "smallint", "mediumint", "int",
                                         "bigint",  "decimal",  "year"};
  return IsOneOf(type, kTypes);
}
bool IsBytesType(std::string_view type) {
  constexpr std::string_view kTypes[] = {
      kBytes,       "geometry",        "point",        "linestring",        "polygon",
      "multipoint", "multilinestring", "multipolygon", "geometrycollection"};
  return IsOneOf(type, kTypes);
}

// Converts a value from a query result to JSON.
std::string ValueToJson(std::string_view type, std::string_view text) {
  if (IsNumberType(type)) return NumberToJson(text);
  if (IsBytesType(type)) return BytesToJson(text);
  if (type == "float") return FloatToJson(std::strtof(std::string(text).c_str(), nullptr));
  if (type == "double") return DoubleToJson(std::strtod(std::string(text).c_str(), nullptr));
  if (type == "bit") return BitsToJson(text);
  if (type == "datetime") return DateTimeToJson(text);
  if (type == "timestamp") return TimestampToJson(text);
  return TextToJson(text);
}

// Returns the SELECT expression for a column. A FLOAT is cast to DOUBLE, because MariaDB prints a
// FLOAT with only six digits but a DOUBLE with full precision.
std::string SelectedColumn(std::string_view type, std::string_view name) {
  return type == "float" ? fmt::format("CAST({} AS DOUBLE)", QuotedName(name)) : QuotedName(name);
}

// Returns the ORDER BY expression for a key column. MariaDB sorts ENUM and SET values by number but
// compares them by name, so they are cast to text to make both orders agree.
std::string SortedColumn(std::string_view type, std::string_view name) {
  return type == "enum" || type == "set" ? fmt::format("CAST({} AS CHAR)", QuotedName(name))
                                         : QuotedName(name);
}

std::string LiteralOf(std::string_view type, std::string_view text) {
  const bool is_number = (IsNumberType(type) || type == "float" || type == "double") &&
                         text.find_first_not_of("+-.0123456789e") == std::string_view::npos;
  if (is_number) return std::string(text);
  if (!IsBytesType(type) && type != "bit") return QuotedText(text);
  return fmt::format("x'{}'", absl::BytesToHexString(internal::ToAbsl(text)));
}

// Returns an SQL condition that is equivalent to the tuple comparison (a, b) > (1, 2). MariaDB
// scans the whole table for a tuple comparison, but only the matching rows for this expanded form.
std::string KeyGreaterThan(const std::vector<std::string>& columns,
                           const std::vector<std::string>& values) {
  std::string condition;
  for (std::size_t i = columns.size(); i-- > 0;) {
    condition = condition.empty() ? fmt::format("{} > {}", columns[i], values[i])
                                  : fmt::format("({0} > {1} OR {0} = {1} AND {2})", columns[i],
                                                values[i], condition);
  }
  return condition;
}

std::string IdOf(const Table& table, const Row& row) {
  return absl::StrCat(table.name, " ", KeyToJson(table, row).value_or(RowToJson(table, row)));
}

std::string WhereIs(const TableName& name) {
  return fmt::format("WHERE TABLE_SCHEMA = {} AND TABLE_NAME = {}", QuotedText(name.database),
                     QuotedText(name.table));
}

// Rejects a table whose system versioning is based on transaction IDs instead of timestamps.
absl::Status CheckVersions(const TableName& name, MYSQL* session) {
  EVENTLOG_ASSIGN_OR_RETURN(
      const TextRows by_transactions,
      Query(session, fmt::format("SELECT 1 FROM information_schema.COLUMNS {} AND "
                                 "GENERATION_EXPRESSION = 'ROW END' AND DATA_TYPE = 'bigint'",
                                 WhereIs(name))));
  if (by_transactions.empty()) return absl::OkStatus();
  return absl::FailedPreconditionError(
      fmt::format("{} is versioned by transaction ID, so the binlog does not contain its rows; "
                  "remove it from `tables`",
                  name.ToText()));
}

absl::StatusOr<GtidState> BeginSnapshot(MYSQL* session) {
  // Keep the server from closing the connection when slow writes to the log delay our reads.
  EVENTLOG_RETURN_IF_ERROR(Execute(session, "SET net_write_timeout = 3600"));
  EVENTLOG_RETURN_IF_ERROR(
      Execute(session, "SET SESSION TRANSACTION ISOLATION LEVEL REPEATABLE READ"));
  EVENTLOG_RETURN_IF_ERROR(Execute(session, "START TRANSACTION WITH CONSISTENT SNAPSHOT"));
  EVENTLOG_ASSIGN_OR_RETURN(const TextRows position,
                            Query(session,
                                  "SHOW STATUS WHERE Variable_name IN ('Binlog_snapshot_file', "
                                  "'Binlog_snapshot_position')"));
  if (position.size() != 2)
    return absl::InternalError("the server did not report the binlog position of the snapshot");
  EVENTLOG_ASSIGN_OR_RETURN(const TextRows state,
                            Query(session, fmt::format("SELECT BINLOG_GTID_POS({}, {})",
                                                       QuotedText(position[0][1].value_or("")),
                                                       position[1][1].value_or("0"))));
  if (!state[0][0].has_value())
    return absl::UnavailableError(
        "cannot find the GTID of the snapshot: the binlog file has changed");
  EVENTLOG_RETURN_IF_ERROR(Execute(session, "SAVEPOINT eventlog"));
  return GtidState::FromText(*state[0][0]);
}

}  // namespace

absl::StatusOr<std::vector<TableName>> FindTables(MYSQL* session,
                                                  const internal::Subscription& tables) {
  EVENTLOG_ASSIGN_OR_RETURN(
      const TextRows rows,
      Query(session,
            "SELECT TABLE_SCHEMA, TABLE_NAME, TABLE_TYPE FROM information_schema.TABLES "
            "WHERE TABLE_TYPE IN ('BASE TABLE', 'SYSTEM VERSIONED')"));
  std::vector<TableName> found;
  for (const auto& row : rows) {
    TableName name = {row[0].value_or(""), row[1].value_or("")};
    if (IsSystemTable(name.ToText()) || !tables.Includes(name.ToText())) continue;
    if (row[2] == "SYSTEM VERSIONED") EVENTLOG_RETURN_IF_ERROR(CheckVersions(name, session));
    found.push_back(std::move(name));
  }
  for (const std::string& name : tables.names()) {
    if (std::none_of(found.begin(), found.end(),
                     [&](const TableName& table) { return table.ToText() == name; })) {
      return absl::NotFoundError(
          fmt::format("table {} does not exist, or the user has no SELECT privilege on it", name));
    }
  }
  std::sort(found.begin(), found.end(),
            [](const TableName& a, const TableName& b) { return a.ToText() < b.ToText(); });
  return found;
}

absl::StatusOr<std::unique_ptr<Snapshot>> Snapshot::Open(const MysqlSourceOptions& options,
                                                         const internal::Subscription& tables,
                                                         const SnapshotPosition* position,
                                                         GtidState* state, TableTypes* types) {
  std::unique_ptr<Snapshot> snapshot(new Snapshot());
  EVENTLOG_ASSIGN_OR_RETURN(snapshot->session_, Connect(options));
  EVENTLOG_ASSIGN_OR_RETURN(const GtidState now, BeginSnapshot(snapshot->session_.get()));
  EVENTLOG_ASSIGN_OR_RETURN(snapshot->tables_, FindTables(snapshot->session_.get(), tables));
  auto& left = snapshot->tables_;
  std::reverse(left.begin(), left.end());
  if (position == nullptr) {
    *state = now;
    return snapshot;
  }
  while (!left.empty() && left.back().ToText() < position->table) left.pop_back();
  if (!left.empty() && left.back().ToText() == position->table) {
    if (position->key.empty()) left.pop_back();
    snapshot->resume_after_ = position->key;
  }
  EVENTLOG_RETURN_IF_ERROR(snapshot->SkipChanged(options, tables, *state, now, types));
  return snapshot;
}

// If a query is in progress, shuts down the socket first. Otherwise libmariadb would read all
// remaining rows when the result is freed.
Snapshot::~Snapshot() {
  if (rows_ != nullptr) shutdown(static_cast<int>(mysql_get_socket(session_.get())), SHUT_RDWR);
}

absl::Status Snapshot::SkipChanged(const MysqlSourceOptions& options,
                                   const internal::Subscription& tables, const GtidState& from,
                                   const GtidState& to, TableTypes* types) {
  if (from.Covers(to)) return absl::OkStatus();
  EVENTLOG_ASSIGN_OR_RETURN(const auto binlog,
                            Binlog::Open(options, tables, from, types, session_.get()));
  GtidState at = from;
  Gtid gtid;
  while (!at.Covers(to)) {
    EVENTLOG_ASSIGN_OR_RETURN(const BinlogEvent event, binlog->Next());
    switch (event.kind) {
      case BinlogEvent::Kind::kNothing:
        break;
      case BinlogEvent::Kind::kBegin:
        gtid = event.gtid;
        break;
      case BinlogEvent::Kind::kChange: {
        if (event.before.has_value()) {
          const auto made = changed_.find(IdOf(*event.table, *event.before));
          if (made != changed_.end() && --made->second == 0) changed_.erase(made);
        }
        if (event.after.has_value()) ++changed_[IdOf(*event.table, *event.after)];
        break;
      }
      case BinlogEvent::Kind::kEnd:
        at.Add(gtid);
        break;
    }
  }
  return absl::OkStatus();
}

absl::StatusOr<Snapshot::Step> Snapshot::Next() {
  for (;;) {
    if (rows_ == nullptr) {
      if (tables_.empty()) return Step::kEnd;
      EVENTLOG_RETURN_IF_ERROR(OpenTable(tables_.back(), std::exchange(resume_after_, {})));
    }
    char** const values = mysql_fetch_row(rows_.get());
    if (values == nullptr) {
      if (mysql_errno(session_.get()) != 0) return ErrorOf(session_.get());
      rows_.reset();
      tables_.pop_back();
      key_.clear();
      // Release the table's lock, so that a waiting ALTER TABLE can proceed.
      EVENTLOG_RETURN_IF_ERROR(Execute(session_.get(), "ROLLBACK TO SAVEPOINT eventlog"));
      return Step::kEndOfTable;
    }
    ReadRow(values);
    if (changed_.empty()) return Step::kRow;
    const auto changed = changed_.find(IdOf(table_, row_));
    if (changed == changed_.end()) return Step::kRow;
    if (--changed->second == 0) changed_.erase(changed);
  }
}

absl::Status Snapshot::OpenTable(const TableName& name,
                                 const std::vector<std::string>& resume_after) {
  EVENTLOG_RETURN_IF_ERROR(ReadColumns(name));
  std::vector<std::string> selected;
  for (std::size_t i = 0; i < types_.size(); ++i) {
    selected.push_back(SelectedColumn(types_[i], table_.columns[i]));
  }
  std::string statement = fmt::format("SELECT {} FROM {}.{}", absl::StrJoin(selected, ","),
                                      QuotedName(name.database), QuotedName(name.table));
  if (!table_.key.empty()) {
    std::vector<std::string> key;
    for (const std::size_t i : table_.key) {
      key.push_back(SortedColumn(types_[i], table_.columns[i]));
    }
    absl::StrAppend(&statement, " FORCE INDEX (PRIMARY)");
    if (resume_after.size() == key.size()) {
      std::vector<std::string> values;
      for (std::size_t i = 0; i < key.size(); ++i) {
        values.push_back(LiteralOf(types_[table_.key[i]], resume_after[i]));
      }
      absl::StrAppend(&statement, " WHERE ", KeyGreaterThan(key, values));
    }
    absl::StrAppend(&statement, " ORDER BY ", absl::StrJoin(key, ","));
  }
  if (mysql_real_query(session_.get(), statement.data(), statement.size()) != 0) {
    return ErrorOf(session_.get());
  }
  rows_.reset(mysql_use_result(session_.get()));
  return rows_ == nullptr ? ErrorOf(session_.get()) : absl::OkStatus();
}

absl::Status Snapshot::ReadColumns(const TableName& name) {
  const std::string where = WhereIs(name);
  EVENTLOG_ASSIGN_OR_RETURN(
      const TextRows columns,
      Query(session_.get(),
            fmt::format("SELECT COLUMN_NAME, IF(CHARACTER_MAXIMUM_LENGTH IS NOT NULL "
                        "AND CHARACTER_SET_NAME IS NULL, '{}', DATA_TYPE), GENERATION_EXPRESSION "
                        "FROM information_schema.COLUMNS {} ORDER BY ORDINAL_POSITION",
                        kBytes, where)));
  EVENTLOG_ASSIGN_OR_RETURN(
      const TextRows key,
      Query(session_.get(), fmt::format("SELECT COLUMN_NAME FROM information_schema.STATISTICS {} "
                                        "AND INDEX_NAME = 'PRIMARY' ORDER BY SEQ_IN_INDEX",
                                        where)));
  table_ = {.name = name.ToText()};
  types_.clear();
  for (const auto& column : columns) {
    table_.columns.push_back(column[0].value_or(""));
    types_.push_back(column[1].value_or(""));
  }
  for (const auto& column : key) {
    const auto found = std::find(table_.columns.begin(), table_.columns.end(), column[0]);
    const auto i = static_cast<std::size_t>(found - table_.columns.begin());
    const bool is_of_row = i < columns.size() && columns[i][2] != "ROW END";
    if (is_of_row) table_.key.push_back(i);
  }
  return absl::OkStatus();
}

void Snapshot::ReadRow(char** values) {
  const unsigned long* const sizes = mysql_fetch_lengths(rows_.get());
  row_.resize(types_.size());
  for (std::size_t i = 0; i < row_.size(); ++i) {
    row_[i] = values[i] == nullptr ? "null" : ValueToJson(types_[i], {values[i], sizes[i]});
  }
  key_.clear();
  for (const std::size_t i : table_.key) key_.emplace_back(values[i], sizes[i]);
}

}  // namespace eventlog::inline v1::mysql
