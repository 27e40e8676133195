#include "connect/mysql/binlog.h"

#include <errmsg.h>
#include <mysqld_error.h>
#include <poll.h>

#include <algorithm>
#include <cstddef>
#include <utility>

#include "absl/strings/match.h"
#include "base/text.h"
#include "connect/mysql/binlog_row.h"
#include "connect/mysql/statement.h"
#include "eventlog/random.h"
#include "eventlog/status_macros.h"
#include "fmt/format.h"

namespace eventlog::inline v1::mysql {
namespace {

constexpr std::size_t kHeaderBytes = 19;

uint32_t RandomServerId() {
  uint32_t id = 0;
  while (id == 0) Random::System()->Fill({reinterpret_cast<char*>(&id), sizeof id});
  return id;
}

std::string_view ViewOf(const MARIADB_STRING& text) {
  return text.length == 0 ? std::string_view() : std::string_view(text.str, text.length);
}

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

}  // namespace

absl::StatusOr<std::unique_ptr<Binlog>> Binlog::Open(const MysqlSourceOptions& options,
                                                     const internal::Subscription& tables,
                                                     const GtidState& state, TableTypes* types,
                                                     MYSQL* session) {
  std::unique_ptr<Binlog> binlog(new Binlog(options, tables, state, types, session));
  EVENTLOG_ASSIGN_OR_RETURN(binlog->stream_, Connect(options));
  MYSQL* const stream = binlog->stream_.get();
  // Capability 4 tells the server that this replica supports GTIDs. The heartbeat period is in
  // nanoseconds.
  EVENTLOG_RETURN_IF_ERROR(
      Execute(stream, fmt::format("SET @mariadb_slave_capability = 4, @slave_connect_state = '{}', "
                                  "@slave_gtid_strict_mode = 1, @slave_gtid_ignore_duplicates = 0, "
                                  "@master_binlog_checksum = @@global.binlog_checksum, "
                                  "@master_heartbeat_period = 100000000",
                                  state.ToText())));
  binlog->replica_.reset(mariadb_rpl_init(stream));
  MARIADB_RPL* const replica = binlog->replica_.get();
  if (replica == nullptr) return ErrorOf(stream);
  const unsigned id = options.server_id != 0 ? options.server_id : RandomServerId();
  mariadb_rpl_optionsv(replica, MARIADB_RPL_SERVER_ID, id);
  mariadb_rpl_optionsv(replica, MARIADB_RPL_START, 4UL);
  mariadb_rpl_optionsv(replica, MARIADB_RPL_UNCOMPRESS, 1U);
  if (mariadb_rpl_open(replica) != 0) return ErrorOf(stream);
  return binlog;
}

bool Binlog::HasMore() const {
  pollfd arrived = {.fd = descriptor(), .events = POLLIN, .revents = 0};
  return rows_.remaining() > 0 || poll(&arrived, 1, 0) > 0;
}

absl::StatusOr<BinlogEvent> Binlog::Next() {
  auto event = Advance();
  const bool is_permanent = absl::IsFailedPrecondition(event.status()) ||
                            absl::IsUnimplemented(event.status()) ||
                            absl::IsDataLoss(event.status());
  if (!is_permanent) return event;
  return absl::Status(event.status().code(),
                      fmt::format("{}. To skip this transaction, set skip_transactions = [\"{}\"]",
                                  internal::ToStd(event.status().message()), last_));
}

bool Binlog::IsSkipped() const {
  return std::find(skipped_.begin(), skipped_.end(), last_) != skipped_.end();
}

absl::Status Binlog::FetchError() const {
  const absl::Status error = ErrorOf(stream_.get());
  const unsigned number = mysql_errno(stream_.get());
  if (number == CR_UNKNOWN_BINLOG_EVENT || number == CR_BINLOG_ERROR) return UnreadError(error);
  const bool is_gone =
      number == ER_MASTER_FATAL_ERROR_READING_BINLOG && absl::StrContains(error.message(), "GTID");
  return is_gone ? absl::OutOfRangeError(error.message()) : error;
}

absl::Status Binlog::UnreadError(const absl::Status& error) const {
  constexpr std::size_t kTypeOffset = 5;
  const int type = stream_->net.read_pos[kTypeOffset];
  // These events carry the data file of a LOAD DATA statement. They can be skipped, because the
  // statement itself follows and names the table.
  const bool is_file = type == BEGIN_LOAD_QUERY_EVENT || type == APPEND_BLOCK_EVENT;
  if (is_file || IsSkipped()) return absl::OkStatus();
  if (type != INCIDENT_EVENT) return absl::UnimplementedError(error.message());
  return absl::DataLossError(fmt::format(
      "after transaction {}, the server has made changes that are not in its binlog", last_));
}

absl::StatusOr<BinlogEvent> Binlog::Advance() {
  for (;;) {
    if (rows_.remaining() > 0) return ReadChange();
    packet_.reset(mariadb_rpl_fetch(replica_.get(), nullptr));
    if (packet_ == nullptr) {
      EVENTLOG_RETURN_IF_ERROR(FetchError());
      continue;
    }
    EVENTLOG_ASSIGN_OR_RETURN(auto event, Read());
    if (event.has_value()) return *std::move(event);
  }
}

absl::StatusOr<std::optional<BinlogEvent>> Binlog::Read() {
  switch (packet_->event_type) {
    case HEARTBEAT_LOG_EVENT:
      return BinlogEvent{};
    case GTID_EVENT:
      return Begin();
    case XID_EVENT:
    case XA_PREPARE_LOG_EVENT:
      return BinlogEvent{.kind = BinlogEvent::Kind::kEnd};
    case QUERY_EVENT:
    case QUERY_COMPRESSED_EVENT:
      return ReadQuery(packet_->event.query.statement, packet_->event.query.database);
    case EXECUTE_LOAD_QUERY_EVENT:
      return ReadQuery(packet_->event.execute_load_query.statement,
                       packet_->event.execute_load_query.schema);
    case TABLE_MAP_EVENT:
      EVENTLOG_RETURN_IF_ERROR(ReadDescription());
      return std::nullopt;
    case WRITE_ROWS_EVENT_V1:
    case UPDATE_ROWS_EVENT_V1:
    case DELETE_ROWS_EVENT_V1:
    case WRITE_ROWS_COMPRESSED_EVENT_V1:
    case UPDATE_ROWS_COMPRESSED_EVENT_V1:
    case DELETE_ROWS_COMPRESSED_EVENT_V1:
      EVENTLOG_RETURN_IF_ERROR(BeginRows());
      return std::nullopt;
    default:
      return std::nullopt;
  }
}

BinlogEvent Binlog::Begin() {
  const auto& gtid = packet_->event.gtid;
  const Gtid id = {gtid.domain_id, packet_->server_id, gtid.sequence_nr};
  last_ = id.ToText();
  flags_ = gtid.flags;
  skips_ = IsSkipped();
  has_changes_ = false;
  numbered_.clear();
  return {.kind = BinlogEvent::Kind::kBegin, .gtid = id, .time_s = packet_->timestamp};
}

// Handles a query event, which contains an SQL statement. A standalone statement, such as ALTER
// TABLE, is a transaction by itself. Any other statement either ends a transaction, or was logged
// in place of row events by a session whose binlog_format is not ROW.
absl::StatusOr<std::optional<BinlogEvent>> Binlog::ReadQuery(const MARIADB_STRING& text,
                                                             const MARIADB_STRING& database) {
  const Statement statement = ReadStatement(ViewOf(text), ViewOf(database));
  const bool is_alone = (flags_ & (FL_STANDALONE | FL_COMPLETED_XA)) != 0;
  const bool is_end = is_alone || statement.verb == "COMMIT" || ViewOf(text) == "ROLLBACK";
  if ((flags_ & FL_DDL) != 0) {
    known_.clear();
    types_->OnDdlStatement(ViewOf(text));
  }
  if (!skips_) EVENTLOG_RETURN_IF_ERROR(CheckStatement(statement, is_end));
  if (is_end) return BinlogEvent{.kind = BinlogEvent::Kind::kEnd};
  return std::nullopt;
}

bool Binlog::Reads(std::string_view table) const {
  return !IsSystemTable(table) && tables_.Includes(table);
}

absl::Status Binlog::CheckStatement(const Statement& statement, bool is_end) const {
  if (statement.verb == "ROLLBACK" && has_changes_) {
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

absl::Status Binlog::ReadDescription() {
  const std::size_t begin = packet_->raw_data_ofs + kHeaderBytes;
  const std::size_t end = packet_->raw_data_size - (replica_->use_checksum != 0 ? 4 : 0);
  if (begin > end) return absl::DataLossError("the binlog contains a truncated event");
  const std::string_view description(reinterpret_cast<const char*>(packet_->raw_data) + begin,
                                     end - begin);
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
  numbered_[packet_->event.table_map.table_id] = known.table;
  return absl::OkStatus();
}

absl::Status Binlog::BeginRows() {
  const auto& rows = packet_->event.rows;
  const auto table = numbered_.find(rows.table_id);
  if (table == numbered_.end()) return absl::OkStatus();  // not a captured table
  table_ = table->second;
  has_changes_ = true;
  if ((flags_ & FL_PREPARED_XA) != 0) {
    return absl::UnimplementedError(
        fmt::format("{} was changed by an XA transaction, which is unsupported because its changes "
                    "appear in the binlog before it commits",
                    table_->table.name));
  }
  if (rows.column_count != table_->columns.size()) {
    return absl::DataLossError("the column count of rows in the binlog does not match table " +
                               table_->table.name);
  }
  rows_ = internal::ByteReader({static_cast<const char*>(rows.row_data), rows.row_data_size});
  return absl::OkStatus();
}

absl::StatusOr<BinlogEvent> Binlog::ReadChange() {
  const auto& rows = packet_->event.rows;
  const std::size_t bitmap_bytes = (table_->columns.size() + 7) / 8;
  const auto read = [&](const unsigned char* present, std::optional<Row>* row) {
    return ReadRow(*table_, {reinterpret_cast<const char*>(present), bitmap_bytes}, &charsets_,
                   &rows_, &row->value());
  };
  BinlogEvent event = {
      .kind = BinlogEvent::Kind::kChange, .table = &table_->table, .untyped = table_->untyped};
  if (rows.type != WRITE_ROWS) {
    event.before.emplace();
    EVENTLOG_RETURN_IF_ERROR(read(rows.column_bitmap, &event.before));
  }
  if (rows.type == WRITE_ROWS) {
    event.after.emplace();
    EVENTLOG_RETURN_IF_ERROR(read(rows.column_bitmap, &event.after));
  } else if (rows.type == UPDATE_ROWS) {
    event.after = event.before;  // binlog_row_image=FULL_NODUP logs only the changed columns
    EVENTLOG_RETURN_IF_ERROR(read(rows.column_update_bitmap, &event.after));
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
