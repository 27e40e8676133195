#include "connect/mysql/binlog.h"

#include <algorithm>
#include <cstddef>
#include <utility>

#include "absl/strings/ascii.h"
#include "base/text.h"
#include "connect/mysql/binlog_row.h"
#include "eventlog/status_macros.h"
#include "fmt/format.h"

namespace eventlog::inline v1::mysql {
namespace {

using Kind = BinlogEvent::Kind;

// Whether a row of a system-versioned table is current rather than historical. The row end of a
// current row is the maximum TIMESTAMP, which is in 2038 before MariaDB 11.5 and in 2106 since.
bool IsCurrentRow(std::string_view row_end) {
  return row_end == "\"2038-01-19T03:14:07.999999Z\"" ||
         row_end == "\"2106-02-07T06:28:15.999999Z\"";
}

// Whether the table is really a sequence, which the server stores as a table.
bool IsSequence(const Table& table) {
  return table.columns.size() == 8 && table.columns[0] == "next_not_cached_value" &&
         table.columns[7] == "cycle_count";
}

absl::Status XaError(const BinlogTable& table) {
  return absl::UnimplementedError(
      fmt::format("{} was changed by an XA transaction, which is unsupported because its changes "
                  "appear in the binlog before it commits",
                  table.table.name));
}

}  // namespace

absl::StatusOr<std::unique_ptr<Binlog>> Binlog::Open(const MysqlSourceOptions& options,
                                                     const internal::Subscription& tables,
                                                     const BinlogState& state, TableTypes* types,
                                                     MYSQL* session) {
  std::unique_ptr<Binlog> binlog(new Binlog(options, tables, state, types, session));
  EVENTLOG_ASSIGN_OR_RETURN(const TextRows names,
                            Query(session, "SELECT @@global.lower_case_table_names"));
  binlog->has_lowercase_names_ = names[0][0] == "1";
  EVENTLOG_RETURN_IF_ERROR(binlog->stream_.Open(options, state));
  return binlog;
}

absl::StatusOr<BinlogEvent> Binlog::Next() {
  auto event = Advance();
  const bool is_permanent = absl::IsFailedPrecondition(event.status()) ||
                            absl::IsUnimplemented(event.status()) ||
                            absl::IsDataLoss(event.status());
  if (is_permanent) return WithSkipHint(event.status());
  return event;
}

absl::Status Binlog::WithSkipHint(const absl::Status& error) const {
  return {error.code(),
          fmt::format("{}. To skip this transaction, set skip_transactions = [\"{}\"]",
                      internal::ToStd(error.message()), last_)};
}

absl::Status Binlog::CheckCommitted() const {
  return is_xa_ && table_ != nullptr ? WithSkipHint(XaError(*table_)) : absl::OkStatus();
}

bool Binlog::IsSkipped() const {
  return std::find(skipped_.begin(), skipped_.end(), last_) != skipped_.end();
}

absl::StatusOr<BinlogEvent> Binlog::Advance() {
  while (ready_.empty()) {
    if (rows_.remaining() > 0) return ReadChange();
    EVENTLOG_ASSIGN_OR_RETURN(const Event event, stream_.Next());
    EVENTLOG_RETURN_IF_ERROR(Read(event));
  }
  BinlogEvent event = std::move(ready_.front());
  ready_.pop_front();
  return event;
}

absl::Status Binlog::Read(const Event& event) {
  switch (event.kind) {
    case EventKind::kHeartbeat:
      ready_.emplace_back();
      break;
    case EventKind::kFileStart:
      if (!uses_files_) break;
      // An empty transaction moves the position out of the previous file, which will be purged.
      Begin({.time_s = event.time_s, .bytes = event.size});
      End();
      break;
    case EventKind::kGtid: {
      EVENTLOG_ASSIGN_OR_RETURN(GtidEvent gtid, ParseGtid(event));
      Begin(std::move(gtid));
      break;
    }
    case EventKind::kXaPrepare:
      if (!event.body.starts_with('\1') && table_ != nullptr) return XaError(*table_);
      [[fallthrough]];  // XA COMMIT ... ONE PHASE
    case EventKind::kCommit:
      End();
      break;
    case EventKind::kQuery:
      return ReadQuery(event);
    case EventKind::kTableMap:
      return ReadDescription(event);
    case EventKind::kRows:
      return BeginRows(event);
    case EventKind::kIncident: {
      // In MySQL this event has a GTID of its own. In MariaDB it follows a transaction.
      const bool has_gtid = transaction_.is_standalone;
      if (!IsSkipped() && !(has_gtid && skips_)) {
        return absl::DataLossError(fmt::format(
            "at transaction {}, the server has made changes that are not in its binlog", last_));
      }
      if (has_gtid) End();
      break;
    }
    case EventKind::kUnknown:
      if (skips_) break;
      return absl::UnimplementedError(
          fmt::format("the binlog contains an event of the unknown type {}", event.type));
    default:
      break;
  }
  return absl::OkStatus();
}

void Binlog::Begin(GtidEvent gtid) {
  transaction_ = std::move(gtid);
  if (uses_files_) {
    const FileOffset& start = stream_.event_start();
    transaction_.id = FileOffset{start.file, start.offset + transaction_.bytes};
  }
  last_ = IdToText(transaction_.id);
  skips_ = IsSkipped();
  is_xa_ = false;
  table_.reset();
  numbered_.clear();
  ready_.push_back({.kind = Kind::kBegin, .id = transaction_.id, .time_s = transaction_.time_s});
}

void Binlog::End() {
  transaction_.is_standalone = false;
  ready_.push_back({.kind = Kind::kEnd});
}

// Handles a query event, which contains an SQL statement. A standalone statement, such as ALTER
// TABLE, is a transaction by itself. Any other statement either begins or ends a transaction, or
// was logged in place of row events by a session whose binlog_format is not ROW.
absl::Status Binlog::ReadQuery(const Event& event) {
  EVENTLOG_ASSIGN_OR_RETURN(const QueryEvent query, ParseQuery(event, &buffer_));
  if (query.statement == "BEGIN" || query.statement.starts_with("XA START ")) {
    is_xa_ = query.statement != "BEGIN";
    transaction_.is_standalone = false;
    return absl::OkStatus();
  }
  const Statement statement =
      has_lowercase_names_ ? ReadStatement(absl::AsciiStrToLower(internal::ToAbsl(query.statement)),
                                           absl::AsciiStrToLower(internal::ToAbsl(query.database)))
                           : ReadStatement(query.statement, query.database);
  const bool is_end =
      transaction_.is_standalone || statement.verb == "COMMIT" || query.statement == "ROLLBACK";
  if (transaction_.may_be_ddl) {
    known_.clear();
    types_->OnDdlStatement(query.statement);
  }
  if (!skips_) EVENTLOG_RETURN_IF_ERROR(CheckStatement(statement, is_end));
  if (!skips_) AddEffects(statement);
  if (is_end) End();
  return absl::OkStatus();
}

void Binlog::AddEffects(const Statement& statement) {
  // A name such as "shop.*" stands for all tables of a database.
  const auto is_captured = [this](const std::string& name) {
    const std::string_view database(name.data(), name.size() - 1);
    return Reads(name) ||
           (name.ends_with(".*") &&
            std::any_of(wanted_.begin(), wanted_.end(), [&](const std::string& each) {
              return each.starts_with(database) || each.starts_with('*');
            }));
  };
  for (const auto& [kind, names] : {std::pair{Kind::kTruncate, &statement.emptied},
                                    {Kind::kRewrite, &statement.rewritten},
                                    {Kind::kCascade, &statement.cascading}}) {
    for (const std::string& name : *names) {
      if (is_captured(name)) ready_.push_back({.kind = kind, .name = name});
    }
  }
}

bool Binlog::Reads(std::string_view table) const {
  return !IsSystemTable(table) && tables_.Includes(table);
}

absl::Status Binlog::CheckStatement(const Statement& statement, bool is_end) const {
  if (statement.verb == "ROLLBACK" && table_ != nullptr) {
    return absl::FailedPreconditionError(
        "cannot determine from the binlog which changes remain after a rollback, because the "
        "transaction also changed non-transactional tables");
  }
  const auto changed = std::find_if(statement.tables.begin(), statement.tables.end(),
                                    [this](const auto& table) { return Reads(table); });
  if (changed == statement.tables.end() && (statement.has_known_tables || is_end))
    return absl::OkStatus();
  return absl::FailedPreconditionError(
      fmt::format("cannot capture row changes{}: the binlog contains an SQL statement instead of "
                  "the changed rows, because a session whose binlog_format is not ROW executed {}",
                  changed == statement.tables.end() ? "" : " in " + *changed, statement.verb));
}

absl::Status Binlog::ReadDescription(const Event& event) {
  const std::string_view description = event.body;
  const std::string name = NameOfTable(description);
  if (name.empty()) {
    return absl::DataLossError("the binlog contains a truncated table map event");
  }
  if (skips_ || !Reads(name)) return absl::OkStatus();
  KnownTable& known = known_[name];
  if (known.table == nullptr || known.description != description) {
    EVENTLOG_ASSIGN_OR_RETURN(BinlogTable table,
                              ReadTable(description, types_, session_, &charsets_));
    known = {std::string(description), std::make_shared<const BinlogTable>(std::move(table))};
  }
  if (IsSequence(known.table->table)) return absl::OkStatus();
  numbered_[TableIdOf(event)] = known.table;
  return absl::OkStatus();
}

absl::Status Binlog::BeginRows(const Event& event) {
  const auto table = numbered_.find(TableIdOf(event));
  if (table == numbered_.end()) return absl::OkStatus();  // not a captured table
  table_ = table->second;
  if (transaction_.is_prepared_xa) return XaError(*table_);
  EVENTLOG_ASSIGN_OR_RETURN(rows_event_, ParseRows(event, &buffer_));
  if (rows_event_.has_partial_json) {
    return absl::FailedPreconditionError(
        fmt::format("the binlog contains partial JSON values of {}, from a session whose "
                    "binlog_row_value_options is PARTIAL_JSON",
                    table_->table.name));
  }
  if (rows_event_.columns != table_->columns.size()) {
    return absl::DataLossError("the column count of rows in the binlog does not match table " +
                               table_->table.name);
  }
  rows_ = internal::ByteReader(rows_event_.rows);
  return absl::OkStatus();
}

absl::StatusOr<BinlogEvent> Binlog::ReadChange() {
  BinlogEvent event = {.kind = Kind::kChange, .table = &table_->table, .untyped = table_->untyped};
  if (!rows_event_.before.empty()) {
    EVENTLOG_RETURN_IF_ERROR(
        ReadRow(*table_, rows_event_.before, &charsets_, &rows_, &event.before.emplace()));
  }
  if (!rows_event_.after.empty()) {
    // binlog_row_image=FULL_NODUP logs only the changed columns.
    Row& after = event.after.emplace(event.before.value_or(Row()));
    EVENTLOG_RETURN_IF_ERROR(ReadRow(*table_, rows_event_.after, &charsets_, &rows_, &after));
  }
  const Row& whole = event.before.has_value() ? *event.before : *event.after;
  if (std::find(whole.begin(), whole.end(), "") != whole.end()) {
    return absl::FailedPreconditionError(fmt::format(
        "the binlog contains partial rows of {}, from a session whose binlog_row_image is not FULL",
        table_->table.name));
  }
  if (table_->row_end.has_value()) {
    for (std::optional<Row>* const row : {&event.before, &event.after}) {
      if (row->has_value() && !IsCurrentRow((**row)[*table_->row_end])) row->reset();
    }
  }
  return event;
}

}  // namespace eventlog::inline v1::mysql
