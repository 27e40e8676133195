#include "connect/sqlite/outbox_cleaner.h"

#include "eventlog/clock.h"
#include "eventlog/status_macros.h"

namespace eventlog::inline v1::sqlite {
namespace {

constexpr absl::Duration kCleanupInterval = absl::Seconds(1);
constexpr absl::Duration kCleanupBusyTimeout = absl::Milliseconds(20);
constexpr int64_t kCleanupRows = 5'000;  // limits how long the cleanup holds the write lock
constexpr int64_t kManyRows = 1'000;
// The appends of a batch may have run before the previous two were stored, and the last relayed row
// is never deleted.
constexpr int kBatchesWithoutDeletion = 8;

}  // namespace

void OutboxCleaner::Start(int64_t deleted, const OutboxPosition& position) {
  deleted_ = deleted;
  batches_ = 0;
  has_many_ = position.id - deleted > kManyRows;
  cleaned_id_ = 0;
}

absl::Status OutboxCleaner::NoteLastBatch(sqlite3* reader) {
  if (deletes_.has_value()) return absl::OkStatus();
  EVENTLOG_ASSIGN_OR_RETURN(const int64_t deleted, CountDeletedRows(reader));
  batches_ = std::exchange(deleted_, deleted) == deleted ? batches_ + 1 : 0;
  if (batches_ >= kBatchesWithoutDeletion) deletes_ = true;
  return absl::OkStatus();
}

absl::Status OutboxCleaner::DeleteIfDue(const OutboxPosition& position, std::string_view lineage) {
  const absl::Duration now = Clock::System()->Monotonic();
  const bool is_due = position.id - cleaned_id_ >= kCleanupRows || now >= next_cleanup_;
  if (!deletes_.value_or(has_many_) || position.id == cleaned_id_ || !is_due) {
    return absl::OkStatus();
  }
  next_cleanup_ = now + kCleanupInterval;
  if (database_ == nullptr) {
    EVENTLOG_ASSIGN_OR_RETURN(database_,
                              OpenDatabase(path_, SQLITE_OPEN_READWRITE, kCleanupBusyTimeout));
  }
  const absl::StatusOr<int64_t> deleted =
      DeleteRowsBefore(database_.get(), position, lineage, kCleanupRows);
  if (absl::IsUnavailable(deleted.status())) return absl::OkStatus();  // another one is writing
  if (deleted.ok() && *deleted < kCleanupRows) {
    cleaned_id_ = position.id;
    has_many_ = false;
  }
  return deleted.status();
}

}  // namespace eventlog::inline v1::sqlite
