#include "connect/mysql/snapshot.h"

#include <sys/socket.h>
#include <zlib.h>

#include <algorithm>
#include <cstdlib>
#include <iterator>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "base/text.h"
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
      kBytes,       "geometry",        "point",        "linestring",         "polygon",
      "multipoint", "multilinestring", "multipolygon", "geometrycollection", "geomcollection",
      "vector"};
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

// Returns the SELECT expression for a column. A FLOAT is cast to DOUBLE, because the server prints
// a FLOAT with only six digits but a DOUBLE with full precision.
std::string SelectedColumn(std::string_view type, std::string_view name) {
  return type == "float" ? fmt::format("CAST({} AS DOUBLE)", QuotedName(name)) : QuotedName(name);
}

// Returns the ORDER BY expression for a key column. The server sorts ENUM and SET values by number
// but compares them by name, so they are cast to text to make both orders agree.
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
                                                         BinlogState* state, TableTypes* types) {
  std::unique_ptr<Snapshot> snapshot(new Snapshot());
  EVENTLOG_ASSIGN_OR_RETURN(snapshot->session_, Connect(options));
  EVENTLOG_ASSIGN_OR_RETURN(const SnapshotPoint now,
                            BeginSnapshot(snapshot->session_.get(), *state));
  EVENTLOG_ASSIGN_OR_RETURN(snapshot->tables_, FindTables(snapshot->session_.get(), tables));
  auto& left = snapshot->tables_;
  std::reverse(left.begin(), left.end());
  if (position == nullptr) *state = now.seen;
  while (position != nullptr && !left.empty() && left.back().ToText() < position->table) {
    left.pop_back();
  }
  if (position != nullptr && !left.empty() && left.back().ToText() == position->table) {
    if (position->key.empty()) left.pop_back();
    snapshot->resume_after_ = *position;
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
                                   const internal::Subscription& tables, const BinlogState& from,
                                   const SnapshotPoint& to, TableTypes* types) {
  using Kind = BinlogEvent::Kind;
  if (from.Covers(to.limit)) return absl::OkStatus();
  EVENTLOG_ASSIGN_OR_RETURN(const auto binlog,
                            Binlog::Open(options, tables, from, types, session_.get()));
  BinlogState at = from;
  BinlogState next;  // after the current transaction
  while (!at.Covers(to.limit)) {
    EVENTLOG_ASSIGN_OR_RETURN(const BinlogEvent event, binlog->Next());
    if (event.kind == Kind::kBegin) (next = at).Add(event.id);
    if (event.kind == Kind::kChange) {
      EVENTLOG_RETURN_IF_ERROR(NoteChange(event, to.seen.Covers(next)));
    }
    if (event.kind == Kind::kTruncate) {
      std::erase_if(changed_,
                    [&](const auto& row) { return row.first.starts_with(event.name + " {"); });
    }
    if (event.kind == Kind::kEnd) at = next;
  }
  return absl::OkStatus();
}

absl::Status Snapshot::NoteChange(const BinlogEvent& change, bool is_seen) {
  const Table& table = *change.table;
  if (tables_.empty() || table.name < tables_.back().ToText()) return absl::OkStatus();
  if (table.key.empty() && !is_seen) {
    return absl::AbortedError(table.name +
                              " has no primary key, and was changed while its snapshot began");
  }
  // A key identifies all versions of its row. Without one, only the last version is omitted.
  if (table.key.empty() && change.before.has_value()) {
    const auto made = changed_.find(IdOf(table, *change.before));
    if (made != changed_.end() && --made->second == 0) changed_.erase(made);
  }
  if (change.after.has_value()) ++changed_[IdOf(table, *change.after)];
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

absl::Status Snapshot::OpenTable(const TableName& name, const SnapshotPosition& after) {
  EVENTLOG_RETURN_IF_ERROR(ReadColumns(name));
  // In another order, the last key no longer separates the rows that were read from the others.
  const bool resumes = !after.key.empty() && after.key.size() == table_.key.size() &&
                       (after.order.empty() || after.order == order_);
  if (!after.key.empty() && !resumes) {
    warning_ =
        fmt::format("the key of {} has changed during its snapshot, so all its rows are read again",
                    table_.name);
  }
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
    absl::StrAppend(&statement, " FORCE INDEX (", QuotedName(index_), ")");
    if (resumes) {
      std::vector<std::string> values;
      for (std::size_t i = 0; i < key.size(); ++i) {
        values.push_back(LiteralOf(types_[table_.key[i]], after.key[i]));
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
  EVENTLOG_ASSIGN_OR_RETURN(
      const TextRows columns,
      Query(session_.get(),
            fmt::format("SELECT COLUMN_NAME, IF(CHARACTER_MAXIMUM_LENGTH IS NOT NULL "
                        "AND CHARACTER_SET_NAME IS NULL, '{}', DATA_TYPE), GENERATION_EXPRESSION, "
                        "COLUMN_KEY, COLUMN_TYPE, COLLATION_NAME "
                        "FROM information_schema.COLUMNS {} ORDER BY ORDINAL_POSITION",
                        kBytes, WhereIs(name))));
  table_ = {.name = name.ToText()};
  types_.clear();
  for (const auto& column : columns) {
    table_.columns.push_back(column[0].value_or(""));
    types_.push_back(column[1].value_or(""));
  }
  return ReadKey(name, columns);
}

// Without a primary key, the binlog reports a unique index of NOT NULL columns as the key, and its
// columns are marked as "PRI".
absl::Status Snapshot::ReadKey(const TableName& name, const TextRows& columns) {
  EVENTLOG_ASSIGN_OR_RETURN(
      const TextRows parts,
      Query(session_.get(),
            fmt::format("SELECT INDEX_NAME, COLUMN_NAME FROM information_schema.STATISTICS {} "
                        "AND NON_UNIQUE = 0 ORDER BY SEQ_IN_INDEX",
                        WhereIs(name))));
  std::map<std::string, std::vector<std::size_t>> indexes;
  for (const auto& part : parts) {
    const auto found = std::find(table_.columns.begin(), table_.columns.end(), part[1]);
    const auto i = static_cast<std::size_t>(found - table_.columns.begin());
    const bool is_of_row = i < columns.size() && columns[i][2] != "ROW END";
    if (is_of_row) indexes[part[0].value_or("")].push_back(i);
  }
  std::vector<std::size_t> marked;
  for (std::size_t i = 0; i < columns.size(); ++i) {
    if (columns[i][3] == "PRI" && columns[i][2] != "ROW END") marked.push_back(i);
  }
  for (const auto& [index, key] : indexes) {
    if (index == "PRIMARY" ||
        (table_.key.empty() &&
         std::is_permutation(key.begin(), key.end(), marked.begin(), marked.end()))) {
      index_ = index;
      table_.key = key;
    }
  }
  std::string definition;
  for (const std::size_t i : table_.key) {
    absl::StrAppend(&definition, table_.columns[i], " ", columns[i][4].value_or(""), " ",
                    columns[i][5].value_or(""), ",");
  }
  order_ = fmt::format(
      "{:08x}", crc32_z(0, reinterpret_cast<const Bytef*>(definition.data()), definition.size()));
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
