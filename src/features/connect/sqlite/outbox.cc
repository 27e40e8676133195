#include <algorithm>
#include <atomic>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "base/error.h"
#include "base/validation_errors.h"
#include "connect/shared_log.h"
#include "connect/source_transfer.h"
#include "connect/sqlite/outbox_source.h"
#include "connect/sqlite/statement.h"
#include "eventlog/health.h"
#include "eventlog/lineage.h"
#include "eventlog/sqlite_outbox.h"
#include "fmt/format.h"

namespace eventlog::inline v1 {

using sqlite::OutboxPosition;
using sqlite::Statement;

namespace {

constexpr int64_t kRowsDeletedByAppend = 1'000;

absl::Status CheckOutboxOptions(const SqliteOutboxOptions& options) {
  internal::ValidationErrors errors;
  errors.Require(!options.database.empty(), "the option 'database' must not be empty");
  errors.Require(!options.name.empty(), "name must not be empty");
  errors.Require(
      options.poll_interval >= absl::Milliseconds(1) && options.poll_interval <= absl::Minutes(1),
      "poll_interval must be 1 ms to 1 min");
  return errors.Check("SqliteOutboxOptions");
}

// For a process that does not relay now, but may append. A table that has had a position is never
// created again, because that would hide its loss.
absl::Status PrepareToAppend(internal::SharedLog* log, const SqliteOutboxOptions& options) {
  EVENTLOG_ASSIGN_OR_RETURN(const sqlite::OutboxReader reader, sqlite::OutboxReader::Open(options));
  EVENTLOG_ASSIGN_OR_RETURN(const bool exists,
                            sqlite::Schema(reader.database()).HasTable(sqlite::kOutboxTable));
  if (exists) return absl::OkStatus();
  EVENTLOG_ASSIGN_OR_RETURN(const std::string position,
                            internal::StoredPosition(log, options.name));
  return position.empty() ? sqlite::CreateOutbox(options.database) : absl::OkStatus();
}

absl::Status StartSource(internal::SharedLog* log, const SqliteOutboxOptions& options,
                         SourceTask* source) {
  const std::string& name = options.name;
  EVENTLOG_ASSIGN_OR_RETURN(const std::string position, internal::StoredPosition(log, name));
  TaskContext context = {.name = name, .has_position = !position.empty()};
  EVENTLOG_ASSIGN_OR_RETURN(context.lineage, LineageOf(**log));
  EVENTLOG_ASSIGN_OR_RETURN(context.is_adopting, IsAdopting(**log, name));
  source->Initialize(context);
  const absl::Status started = source->Start(position);
  switch (ReasonOf(started)) {
    // The connector reports it, and appends reach the table's log. Those of a test must not.
    case ErrorReason::kWrongLog:
      return internal::IsMemoryOwner(context.lineage) ? started : absl::OkStatus();
    case ErrorReason::kDurableDataMissing:  // with standbys, only some workers would fail
      return options.standby ? absl::OkStatus() : absl::FailedPreconditionError(started.message());
    default:
      return started;
  }
}

// Fails if the relay that has the name works on another database, and so leaves this one's rows.
absl::Status CheckSameTable(internal::SharedLog* log, const SqliteOutboxOptions& options) {
  EVENTLOG_ASSIGN_OR_RETURN(const std::vector<RunnerHealth> runners, DescribeHealth(**log));
  const auto relay = std::find_if(runners.begin(), runners.end(), [&options](const auto& each) {
    return each.report.name == options.name && each.report.state == HealthReport::State::kRunning;
  });
  if (relay == runners.end() || relay->report.table_id.empty()) return absl::OkStatus();
  EVENTLOG_ASSIGN_OR_RETURN(const sqlite::OutboxReader reader, sqlite::OutboxReader::Open(options));
  sqlite::Schema schema(reader.database());
  internal::Claim claim;
  claim.Request({.kind = "outbox", .name = sqlite::kOutboxTable});
  EVENTLOG_ASSIGN_OR_RETURN(const auto stored, claim.Read(schema));
  if (stored.has_value() && stored->detail == relay->report.table_id) return absl::OkStatus();
  return internal::MakeError(
      ErrorReason::kGroupActive,
      fmt::format("the relay {} is running on another database than {}; give the outbox of each "
                  "database its own name",
                  options.name, options.database));
}

// Claims the table before the first append, and lets Open report a restore.
absl::Status CheckDatabase(internal::SharedLog* log, const SqliteOutboxOptions& options,
                           SourceTask* source) {
  // Hold the name while comparing. A running relay would advance both, which looks like a restore.
  absl::StatusOr<Consumer> name = (*log)->NewConsumer({.group = options.name});
  const bool is_standby = options.standby && ReasonOf(name.status()) == ErrorReason::kGroupActive;
  if (!is_standby) EVENTLOG_RETURN_IF_ERROR(name.status());
  if (is_standby) EVENTLOG_RETURN_IF_ERROR(CheckSameTable(log, options));
  // A follower's position may be stale. Its connector checks the position at a promotion.
  if (is_standby || ReasonOf((*log)->CheckWritable()) == ErrorReason::kNotLeader) {
    return PrepareToAppend(log, options);
  }
  const absl::Status started = StartSource(log, options, source);
  const absl::Status held = name->CheckMembership();
  return held.ok() ? started : options.standby ? absl::OkStatus() : held;
}

absl::Status OutboxClosedError() {
  return internal::MakeError(ErrorReason::kClosed, "the outbox is closed");
}

}  // namespace

struct SqliteOutbox::State {
  State(const Log& opened, std::string outbox_name) : log(opened), name(std::move(outbox_name)) {}

  // Any process may be the relay, so this reads the position from the log.
  absl::Status DeleteRelayed(sqlite3* database, int64_t limit) {
    const absl::StatusOr<std::string> text = internal::StoredPosition(&log, name);
    if (!text.ok() || text->empty()) return absl::OkStatus();  // a later call deletes the rows
    const absl::StatusOr<std::string> lineage = LineageOf(*log);
    if (!lineage.ok()) return absl::OkStatus();
    EVENTLOG_ASSIGN_OR_RETURN(const OutboxPosition position, OutboxPosition::FromText(*text));
    return sqlite::DeleteRowsBefore(database, position, *lineage, limit).status();
  }

  internal::SharedLog log;
  const std::string name;
  Connector connector;
  std::atomic<bool> is_closed = false;
};

absl::StatusOr<SqliteOutbox> SqliteOutbox::Open(Log& log, const SqliteOutboxOptions& options) {
  EVENTLOG_RETURN_IF_ERROR(CheckOutboxOptions(options));
  const absl::Status writable = log.CheckWritable();
  if (ReasonOf(writable) == ErrorReason::kReadOnly) return writable;
  SqliteOutbox outbox;
  outbox.state_ = std::make_unique<State>(log, options.name);
  State& state = *outbox.state_;
  if (!options.relay) {
    EVENTLOG_RETURN_IF_ERROR(PrepareToAppend(&state.log, options));
    return outbox;
  }
  EVENTLOG_ASSIGN_OR_RETURN(internal::EventFd wake, internal::EventFd::Create());
  // Use half of the size limit of Log::Write, and leave the rest for the log's overhead.
  auto source = std::make_unique<sqlite::OutboxSource>(
      options, state.log->options().max_write_bytes / 2, std::move(wake));
  EVENTLOG_RETURN_IF_ERROR(CheckDatabase(&state.log, options, source.get()));
  EVENTLOG_ASSIGN_OR_RETURN(state.connector,
                            Connector::Start(log, std::move(source),
                                             {.name = options.name,
                                              .dead_letter_topic = options.dead_letter_topic,
                                              .standby = options.standby}));
  return outbox;
}

SqliteOutbox::SqliteOutbox() = default;
SqliteOutbox::~SqliteOutbox() = default;
SqliteOutbox::SqliteOutbox(SqliteOutbox&&) noexcept = default;
SqliteOutbox& SqliteOutbox::operator=(SqliteOutbox&&) noexcept = default;

absl::Status SqliteOutbox::Append(sqlite3* database, std::string_view topic,
                                  const ProducerRecord& record) {
  if (state_ == nullptr || state_->is_closed) return OutboxClosedError();
  if (record.partition != kAnyPartition || record.expected_version != kAnyOffset ||
      record.expected_offset != kAnyOffset) {
    return internal::MakeError(
        ErrorReason::kInvalidOption,
        "outbox records must not set partition, expected_version or expected_offset");
  }
  EVENTLOG_RETURN_IF_ERROR(state_->log.Check(topic, record));
  // Preserve last_insert_rowid, which the application may read for its own last row.
  const sqlite3_int64 last_row = sqlite3_last_insert_rowid(database);
  const std::string headers = sqlite::EncodeHeaders(record.headers);
  EVENTLOG_ASSIGN_OR_RETURN(
      Statement insert,
      Statement::Prepare(database,
                         record.timestamp.has_value()
                             ? "INSERT INTO eventlog_outbox(topic, key, value, headers, timestamp) "
                               "VALUES(?, ?, ?, ?, ?)"
                             : "INSERT INTO eventlog_outbox(topic, key, value, headers) "
                               "VALUES(?, ?, ?, ?)"));
  insert.BindText(0, topic);
  insert.BindBlob(1, record.key);
  insert.BindBlob(2, record.value);
  if (!headers.empty()) insert.BindBlob(3, headers);
  if (record.timestamp.has_value()) insert.Bind(4, absl::ToUnixMillis(*record.timestamp));
  EVENTLOG_RETURN_IF_ERROR(insert.Step().status());
  sqlite3_set_last_insert_rowid(database, last_row);
  // This reads, so it comes second: after a read, SQLite does not wait for the write lock.
  const bool is_committed = sqlite3_get_autocommit(database) != 0;
  const absl::Status deleted = state_->DeleteRelayed(database, kRowsDeletedByAppend);
  return is_committed ? absl::OkStatus() : deleted;
}

absl::Status SqliteOutbox::DeleteRelayed(sqlite3* database) {
  if (state_ == nullptr || state_->is_closed) return OutboxClosedError();
  return state_->DeleteRelayed(database, INT64_MAX);
}

Connector& SqliteOutbox::connector() { return state_->connector; }

absl::Status SqliteOutbox::Close() {
  if (state_ == nullptr) return absl::OkStatus();
  state_->is_closed = true;
  return state_->connector.Close();
}

}  // namespace eventlog::inline v1
