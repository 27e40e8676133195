#include "connect/sqlite/outbox_source.h"

#include <algorithm>
#include <utility>

#include "eventlog/clock.h"
#include "eventlog/status_macros.h"
#include "fmt/format.h"

namespace eventlog::inline v1::sqlite {
namespace {

constexpr absl::Duration kCleanupInterval = absl::Seconds(1);
constexpr absl::Duration kCleanupBusyTimeout = absl::Milliseconds(20);
constexpr int64_t kCleanupRows = 5'000;  // limits how long the cleanup holds the write lock

absl::Duration Now() { return Clock::System()->Monotonic(); }

}  // namespace

OutboxSource::OutboxSource(SqliteOutboxOptions options, int64_t max_bytes, internal::EventFd wake)
    : options_(std::move(options)), max_bytes_(max_bytes), commits_(std::move(wake)) {}

absl::Status OutboxSource::Start(std::string_view position) {
  EVENTLOG_ASSIGN_OR_RETURN(position_, OutboxPosition::FromText(position));
  EVENTLOG_RETURN_IF_ERROR(OpenReader());
  EVENTLOG_ASSIGN_OR_RETURN(const int64_t deleted, reader_->CountDeletedRows());
  warning_.clear();
  if (position_.id > 0 || deleted == 0) return absl::OkStatus();
  warning_ = fmt::format(
      "this log has no position for the outbox, but its first {} rows are deleted; their events "
      "are missing here if the log is new or was restored from a backup",
      deleted);
  return absl::OkStatus();
}

void OutboxSource::Stop() {
  cleaner_.reset();
  reader_.reset();
}

absl::Status OutboxSource::OpenReader() {
  if (!reader_.has_value()) {
    EVENTLOG_ASSIGN_OR_RETURN(reader_, OutboxReader::Open(options_));
    // Reopen now if Open created the files. In Poll, the application could get SQLITE_BUSY from it.
    if (reader_->IsReplaced()) {
      reader_.reset();
      EVENTLOG_ASSIGN_OR_RETURN(reader_, OutboxReader::Open(options_));
    }
    commits_.Watch(reader_->wal_path());
  }
  return reader_->Check(position_);
}

absl::Status OutboxSource::Poll(absl::Duration timeout, SourceRecords* out) {
  out->warning = std::exchange(warning_, {});
  for (const absl::Duration end = Now() + timeout;;) {
    if (reader_->IsReplaced()) {
      Stop();
      EVENTLOG_RETURN_IF_ERROR(OpenReader());
    }
    EVENTLOG_RETURN_IF_ERROR(DeleteRelayedIfDue());
    EVENTLOG_RETURN_IF_ERROR(reader_->Read(max_bytes_, &position_, out));
    const absl::Duration left = std::min(end - Now(), options_.poll_interval);
    if (!out->records.empty() || left <= absl::ZeroDuration() || !commits_.Wait(left)) break;
  }
  if (position_.id > 0) out->position = position_.ToText();
  return absl::OkStatus();
}

// The log has stored `position_`, because the connector restarts the source after a failed write.
absl::Status OutboxSource::DeleteRelayedIfDue() {
  const bool is_due = position_.id - cleaned_id_ >= kCleanupRows || Now() >= next_cleanup_;
  if (!options_.delete_relayed || position_.id == cleaned_id_ || !is_due) return absl::OkStatus();
  next_cleanup_ = Now() + kCleanupInterval;
  if (cleaner_ == nullptr) {
    EVENTLOG_ASSIGN_OR_RETURN(
        cleaner_, OpenDatabase(options_.database, SQLITE_OPEN_READWRITE, kCleanupBusyTimeout));
  }
  const absl::Status deleted = DeleteRowsBefore(cleaner_.get(), position_, kCleanupRows);
  if (absl::IsUnavailable(deleted)) return absl::OkStatus();  // another connection is writing
  if (deleted.ok() && sqlite3_changes(cleaner_.get()) < kCleanupRows) cleaned_id_ = position_.id;
  return deleted;
}

}  // namespace eventlog::inline v1::sqlite
