#include "connect/sqlite/outbox_reader.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "base/bytes.h"
#include "base/error.h"
#include "base/text.h"
#include "connect/sqlite/write_lock.h"
#include "eventlog/file_system.h"
#include "eventlog/status_macros.h"
#include "fmt/format.h"
#include "io/absolute_path.h"

namespace eventlog::inline v1::sqlite {
namespace {

using internal::ToAbsl;

constexpr int kMaxRows = 1000;  // maximum number of rows per write to the log

constexpr char kPositionQuery[] =
    "SELECT (SELECT token FROM eventlog_outbox WHERE id = ?), "
    "(SELECT seq FROM sqlite_sequence WHERE name = 'eventlog_outbox')";

// Selects the next rows. Converts text timestamps, such as CURRENT_TIMESTAMP, which tables created
// by older eventlog releases accept.
constexpr char kRows[] = R"(SELECT id, topic, key, value, headers,
  CASE WHEN typeof(timestamp) IN ('integer', 'real') THEN timestamp
       ELSE CAST(round((julianday(timestamp) - 2440587.5) * 86400000) AS INTEGER) END,
  token FROM eventlog_outbox WHERE id > ? ORDER BY id LIMIT ?)";

// Values of the byte between a header's key and its value, which marks whether the value is null.
constexpr char kNullValue = 0;
constexpr char kHasValue = 1;

absl::StatusOr<Headers> DecodeHeaders(std::string_view bytes) {
  Headers headers;
  for (internal::ByteReader reader(bytes); reader.remaining() > 0;) {
    const std::string_view key = reader.ReadString();
    const bool is_null = reader.Read<char>() == kNullValue;
    const std::string_view value = reader.ReadString();
    if (!reader.ok())
      return absl::DataLossError("cannot decode the headers of an outbox row: data is truncated");
    headers.Add(key, is_null ? BytesView() : BytesView(value));
  }
  return headers;
}

}  // namespace

absl::StatusOr<OutboxReader> OutboxReader::Open(const SqliteOutboxOptions& options) {
  const std::string& path = options.database;
  OutboxReader reader;
  reader.group_ = options.name;
  reader.adds_id_ = options.add_id;
  // Record the file's identity before opening it, so that no replacement of the file is missed.
  reader.Watch(internal::AbsolutePath(path));
  EVENTLOG_ASSIGN_OR_RETURN(reader.database_,
                            OpenDatabase(path, SQLITE_OPEN_READONLY, kWaitForWriters));
  sqlite3* const database = reader.database_.get();
  reader.path_ = sqlite3_db_filename(database, "main");  // with symbolic links resolved
  // The first statement opens the -wal and -shm files.
  for (const char* suffix : {"", "-wal", "-shm"}) reader.Watch(reader.path_ + suffix);
  {
    EVENTLOG_ASSIGN_OR_RETURN(Statement mode, Statement::Prepare(database, "PRAGMA journal_mode"));
    EVENTLOG_RETURN_IF_ERROR(mode.Step().status());
    if (mode.Bytes(0) != "wal") {
      return absl::FailedPreconditionError(path +
                                           " is not in WAL mode: execute PRAGMA journal_mode=WAL");
    }
  }
  AvoidWriteLock(database);
  // The application may have just created the -wal file without syncing its directory.
  const std::string directory = reader.path_.substr(0, reader.path_.rfind('/') + 1);
  EVENTLOG_RETURN_IF_ERROR(FileSystem::Posix()->SyncDirectory(directory));
  return reader;
}

absl::Status OutboxReader::Prepare() {
  EVENTLOG_ASSIGN_OR_RETURN(position_query_, Statement::Prepare(database(), kPositionQuery));
  EVENTLOG_ASSIGN_OR_RETURN(rows_, Statement::Prepare(database(), kRows));
  return absl::OkStatus();
}

void OutboxReader::Watch(std::string path) {
  const std::optional<internal::FileIdentity> file = internal::IdentityOf(path);
  names_.push_back({std::move(path), file});
}

// SQLite itself never deletes or renames these files while the database is open.
bool OutboxReader::IsReplaced() const {
  return std::any_of(names_.begin(), names_.end(),
                     [](const Name& name) { return internal::IdentityOf(name.path) != name.file; });
}

absl::Status OutboxReader::Check(const OutboxPosition& position, bool may_be_deleted) {
  position_query_.Reset();
  position_query_.Bind(0, position.id);
  EVENTLOG_RETURN_IF_ERROR(position_query_.Step().status());
  last_id_ = position_query_.Integer(1);
  const bool token_matches = position.id == 0 || position_query_.Bytes(0) == position.token;
  const bool was_deleted = position_query_.IsNull(0) && last_id_ >= position.id;
  position_query_.Reset();
  if (token_matches || (was_deleted && may_be_deleted)) return absl::OkStatus();
  return internal::MakeError(
      ErrorReason::kDurableDataMissing,
      fmt::format(
          "{}: the log contains the events up to id {}, but {}. To send all events now in the "
          "outbox, "
          "including any that the log already contains, run `eventlog connector adopt LOG {}`",
          path_, position.id,
          was_deleted
              ? "that row was deleted: the log was restored from a backup, or the table was emptied"
              : "the database is older: it was recreated or restored from a backup, or lost its "
                "last transactions",
          group_));
}

absl::Status OutboxReader::Read(const internal::Claim& claim, int64_t max_bytes,
                                OutboxPosition* position, SourceRecords* out) {
  // Read and fsync within one read transaction, so that a SQLite checkpoint cannot overwrite the
  // rows' data before it is fsynced.
  EVENTLOG_RETURN_IF_ERROR(Execute(database_.get(), "BEGIN"));
  OutboxPosition end = *position;
  absl::Status read = Check(*position, /*may_be_deleted=*/true);
  Schema schema(database());
  if (read.ok()) read = claim.Check(schema).status();
  if (read.ok()) read = ReadRows(max_bytes, &end, out);
  if (read.ok() && !out->records.empty()) read = Sync();
  const absl::Status ended = Execute(database_.get(), "COMMIT");
  EVENTLOG_RETURN_IF_ERROR(read);
  EVENTLOG_RETURN_IF_ERROR(ended);
  out->remaining = out->caught_up ? 0 : std::max<int64_t>(last_id_ - end.id, 0);
  *position = std::move(end);
  return absl::OkStatus();
}

absl::Status OutboxReader::ReadRows(int64_t max_bytes, OutboxPosition* position,
                                    SourceRecords* out) {
  rows_.Reset();
  rows_.Bind(0, position->id);
  rows_.Bind(1, kMaxRows);
  int64_t bytes = 0;
  while (bytes < max_bytes) {
    EVENTLOG_ASSIGN_OR_RETURN(const bool has_row, rows_.Step());
    if (!has_row) {
      out->caught_up = out->records.size() < kMaxRows;
      break;
    }
    AddRecord(out);
    *position = {rows_.Integer(0), std::string(rows_.Bytes(6))};
    bytes += static_cast<int64_t>(rows_.Bytes(2).size() + rows_.Bytes(3).size() +
                                  rows_.Bytes(4).size() + rows_.Bytes(1).size());
  }
  rows_.Reset();
  return absl::OkStatus();
}

void OutboxReader::AddRecord(SourceRecords* out) {
  const auto optional = [this](int column) {
    return rows_.IsNull(column) ? std::nullopt : std::optional(std::string(rows_.Bytes(column)));
  };
  Record record = {.topic = std::string(rows_.Bytes(1)),
                   .offset = rows_.Integer(0),
                   .key = optional(2),
                   .value = optional(3)};
  if (absl::StatusOr<Headers> headers = HeadersOf(rows_, 4); headers.ok()) {
    record.headers = *std::move(headers);
  } else {
    record.headers.Add("headers", rows_.Bytes(4));
    out->errors[out->records.size()] = headers.status();
  }
  if (adds_id_ && !record.headers.view().Last("id").has_value()) {
    record.headers.Add(
        "id", absl::StrCat(record.offset, "-", absl::BytesToHexString(ToAbsl(rows_.Bytes(6)))));
  }
  // If a text timestamp is invalid or out of range, the record gets the current time.
  const int64_t time_ms = rows_.Integer(5);
  if (!rows_.IsNull(5) && time_ms >= 0) record.timestamp = absl::FromUnixMillis(time_ms);
  out->records.push_back(std::move(record));
}

absl::StatusOr<Headers> OutboxReader::HeadersOf(const Statement& row, int column) {
  Headers headers;
  if (row.IsNull(column)) return headers;
  if (row.IsBlob(column)) return DecodeHeaders(row.Bytes(column));
  EVENTLOG_ASSIGN_OR_RETURN(
      Statement members,
      Statement::Prepare(database_.get(), "SELECT key, value FROM json_each(?)"));
  members.BindText(0, row.Bytes(column));
  for (;;) {
    EVENTLOG_ASSIGN_OR_RETURN(const bool has_member, members.Step());
    if (!has_member) return headers;
    headers.Add(members.Bytes(0), members.IsNull(1) ? BytesView() : BytesView(members.Bytes(1)));
  }
}

// Fsyncs the database and its WAL. If the application uses synchronous=FULL, the data is already
// durable and there is nothing to flush.
absl::Status OutboxReader::Sync() {
  for (const int which : {SQLITE_FCNTL_FILE_POINTER, SQLITE_FCNTL_JOURNAL_POINTER}) {
    sqlite3_file* file = nullptr;
    if (sqlite3_file_control(database_.get(), "main", which, &file) != SQLITE_OK ||
        file == nullptr || file->pMethods == nullptr ||
        file->pMethods->xSync(file, SQLITE_SYNC_NORMAL) != SQLITE_OK) {
      return absl::InternalError(path_ + ": cannot sync the database");
    }
  }
  return absl::OkStatus();
}

std::string EncodeHeaders(const HeadersView& headers) {
  std::string bytes;
  for (const Header& header : headers) {
    internal::AppendString(&bytes, header.key);
    bytes.push_back(header.value.is_null() ? kNullValue : kHasValue);
    internal::AppendString(&bytes, header.value.view());
  }
  return bytes;
}

}  // namespace eventlog::inline v1::sqlite
