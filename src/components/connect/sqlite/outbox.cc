#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "base/error.h"
#include "base/mutex.h"
#include "base/validation_errors.h"
#include "connect/shared_log.h"
#include "connect/source_transfer.h"
#include "connect/sqlite/outbox_reader.h"
#include "connect/sqlite/statement.h"
#include "eventlog/sqlite_outbox.h"

namespace eventlog::inline v1 {

using internal::Mutex;
using internal::MutexLock;
using sqlite::OutboxPosition;
using sqlite::OutboxReader;
using sqlite::Statement;

namespace {

// After an Append, the application is about to commit its transaction. The relay thread therefore
// polls the table at this short interval for the duration of one poll_interval.
constexpr absl::Duration kFastPollInterval = absl::Milliseconds(1);

absl::Status CheckOutboxOptions(const SqliteOutboxOptions& options) {
  internal::ValidationErrors errors;
  errors.Require(!options.database.empty(), "the option 'database' must not be empty");
  errors.Require(!options.name.empty(), "name must not be empty");
  errors.Require(
      options.poll_interval >= absl::Milliseconds(1) && options.poll_interval <= absl::Minutes(1),
      "poll_interval must be 1 ms to 1 min");
  return errors.Check("SqliteOutboxOptions");
}

// State shared between the threads that call Append and the relay thread, which copies outbox rows
// to the log.
class Relay {
 public:
  explicit Relay(absl::Duration poll_interval) : poll_interval_(poll_interval) {}

  void NoteAppend() {
    MutexLock lock(&mutex_);
    fast_polls_left_ = poll_interval_ / kFastPollInterval;
    changed_.NotifyAll();
  }
  void Wakeup() {
    MutexLock lock(&mutex_);
    woken_ = true;
    changed_.NotifyAll();
  }
  // Waits until the next poll is due, at most for `timeout`. Returns the remaining timeout.
  absl::Duration Wait(absl::Duration timeout) {
    MutexLock lock(&mutex_);
    if (std::exchange(woken_, false)) return absl::ZeroDuration();
    const bool soon = fast_polls_left_ > 0;
    if (soon) --fast_polls_left_;
    const absl::Duration wait = std::min(timeout, soon ? kFastPollInterval : poll_interval_);
    changed_.WaitFor(&mutex_, wait);
    return std::exchange(woken_, false) ? absl::ZeroDuration() : timeout - wait;
  }

  // Sets the position of the last outbox row that the log has stored.
  void SetPosition(const OutboxPosition& stored_position) {
    MutexLock lock(&mutex_);
    position_ = stored_position;
  }
  OutboxPosition stored_position() {
    MutexLock lock(&mutex_);
    return position_;
  }

 private:
  const absl::Duration poll_interval_;
  Mutex mutex_;
  internal::CondVar changed_;
  int64_t fast_polls_left_ ABSL_GUARDED_BY(mutex_) = 0;
  bool woken_ ABSL_GUARDED_BY(mutex_) = false;
  OutboxPosition position_ ABSL_GUARDED_BY(mutex_);
};

class OutboxSource : public SourceTask {
 public:
  OutboxSource(const SqliteOutboxOptions& options, int64_t max_bytes, std::shared_ptr<Relay> relay)
      : options_(options), max_bytes_(max_bytes), relay_(std::move(relay)) {}

  absl::Status Start(std::string_view position) override {
    EVENTLOG_ASSIGN_OR_RETURN(position_, OutboxPosition::FromText(position));
    return OpenReader();
  }
  void Stop() override { reader_.reset(); }
  absl::Status Poll(absl::Duration timeout, SourceRecords* out) override {
    for (;;) {
      if (reader_->IsReplaced()) {
        reader_.reset();
        EVENTLOG_RETURN_IF_ERROR(OpenReader());
      }
      EVENTLOG_RETURN_IF_ERROR(reader_->Read(max_bytes_, &position_, out));
      if (!out->records.empty() || timeout <= absl::ZeroDuration()) break;
      timeout = relay_->Wait(timeout);
    }
    if (position_.id > 0) out->position = position_.ToText();
    return absl::OkStatus();
  }
  absl::Status Commit(std::string_view /*position*/) override {
    relay_->SetPosition(position_);
    return absl::OkStatus();
  }
  void Wakeup() override { relay_->Wakeup(); }

 private:
  absl::Status OpenReader() {
    if (!reader_.has_value()) {
      EVENTLOG_ASSIGN_OR_RETURN(reader_, OutboxReader::Open(options_.database, options_.name));
    }
    EVENTLOG_RETURN_IF_ERROR(reader_->Check(position_));
    relay_->SetPosition(position_);
    return absl::OkStatus();
  }

  const SqliteOutboxOptions options_;
  const int64_t max_bytes_;
  const std::shared_ptr<Relay> relay_;
  std::optional<OutboxReader> reader_;
  OutboxPosition position_;
};

}  // namespace

struct SqliteOutbox::State {
  explicit State(Log& host) : log(host) {}

  internal::SharedLog log;
  std::shared_ptr<Relay> relay;
  Connector connector;
};

absl::StatusOr<SqliteOutbox> SqliteOutbox::Open(Log& log, const SqliteOutboxOptions& options) {
  EVENTLOG_RETURN_IF_ERROR(CheckOutboxOptions(options));
  SqliteOutbox outbox;
  outbox.state_ = std::make_unique<State>(log);
  State& state = *outbox.state_;
  const absl::Status writable = log.CheckWritable();
  if (ReasonOf(writable) == ErrorReason::kReadOnly) return writable;
  // Hold the name while the position is compared with the database. A running relay would advance
  // both, which looks like a restore.
  EVENTLOG_ASSIGN_OR_RETURN(Consumer name, log.NewConsumer({.group = options.name}));
  EVENTLOG_ASSIGN_OR_RETURN(const std::string position,
                            internal::StoredPosition(&state.log, options.name));
  state.relay = std::make_shared<Relay>(options.poll_interval);
  // Use half of the size limit of Log::Write, and leave the rest for the log's overhead.
  auto source = std::make_unique<OutboxSource>(options, state.log->options().max_write_bytes / 2,
                                               state.relay);
  // A follower's position may be stale. Its connector checks the position at a promotion.
  const bool follows = ReasonOf(writable) == ErrorReason::kNotLeader;
  const absl::Status started = source->Start(follows ? "" : position);
  EVENTLOG_RETURN_IF_ERROR(name.CheckMembership());
  EVENTLOG_RETURN_IF_ERROR(started);
  EVENTLOG_RETURN_IF_ERROR(name.Close());
  EVENTLOG_ASSIGN_OR_RETURN(state.connector,
                            Connector::Start(log, std::move(source), {.name = options.name}));
  return outbox;
}

SqliteOutbox::SqliteOutbox() = default;
SqliteOutbox::~SqliteOutbox() = default;
SqliteOutbox::SqliteOutbox(SqliteOutbox&&) noexcept = default;
SqliteOutbox& SqliteOutbox::operator=(SqliteOutbox&&) noexcept = default;

absl::Status SqliteOutbox::Append(sqlite3* database, std::string_view topic,
                                  const ProducerRecord& record) {
  if (state_ == nullptr) return internal::MakeError(ErrorReason::kClosed, "the outbox is closed");
  if (record.partition != kAnyPartition || record.expected_version != kAnyOffset ||
      record.expected_offset != kAnyOffset) {
    return internal::MakeError(
        ErrorReason::kInvalidOption,
        "outbox records must not set partition, expected_version or expected_offset");
  }
  EVENTLOG_RETURN_IF_ERROR(state_->log.Check(topic, record));
  EVENTLOG_RETURN_IF_ERROR(DeleteRelayed(database));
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
  state_->relay->NoteAppend();
  return absl::OkStatus();
}

absl::Status SqliteOutbox::DeleteRelayed(sqlite3* database) {
  if (state_ == nullptr) return internal::MakeError(ErrorReason::kClosed, "the outbox is closed");
  // Delete the rows before the last one that the log has stored. Matching that row's random token
  // ensures that nothing is deleted if `database` is a different database.
  EVENTLOG_ASSIGN_OR_RETURN(
      Statement remove,
      Statement::Prepare(database,
                         "DELETE FROM eventlog_outbox WHERE id < "
                         "(SELECT id FROM eventlog_outbox WHERE id = ? AND token = ?)"));
  const OutboxPosition stored_position = state_->relay->stored_position();
  remove.Bind(0, stored_position.id);
  remove.BindBlob(1, stored_position.token);
  return remove.Step().status();
}

Connector& SqliteOutbox::connector() { return state_->connector; }

}  // namespace eventlog::inline v1
