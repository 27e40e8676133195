#include "connect/sqlite/outbox_source.h"

#include <algorithm>
#include <utility>

#include "eventlog/clock.h"
#include "eventlog/errors.h"
#include "eventlog/status_macros.h"
#include "fmt/format.h"

namespace eventlog::inline v1::sqlite {
namespace {

absl::Duration Now() { return Clock::System()->Monotonic(); }

}  // namespace

OutboxSource::OutboxSource(SqliteOutboxOptions options, int64_t max_bytes, internal::EventFd wake)
    : options_(std::move(options)),
      max_bytes_(max_bytes),
      commits_(std::move(wake)),
      cleaner_(options_.database, options_.delete_relayed) {}

absl::Status OutboxSource::Start(std::string_view position) {
  EVENTLOG_ASSIGN_OR_RETURN(position_, OutboxPosition::FromText(position));
  has_stored_position_ = !position.empty();
  EVENTLOG_RETURN_IF_ERROR(OpenReader());
  is_started_ = true;
  context_.is_adopting = false;
  EVENTLOG_ASSIGN_OR_RETURN(const int64_t deleted, CountDeletedRows(reader_->database()));
  cleaner_.Start(deleted, position_);
  warning_.clear();
  if (position_.id > 0 || deleted == 0 || internal::IsMemoryOwner(context_.lineage)) {
    return absl::OkStatus();
  }
  warning_ = fmt::format(
      "this log has no position for the outbox, but its first {} rows are deleted; their events "
      "are missing here if the log is new or was restored from a backup",
      deleted);
  return absl::OkStatus();
}

void OutboxSource::Stop() {
  if (std::exchange(is_started_, false) && internal::IsMemoryOwner(context_.lineage) &&
      reader_.has_value() && !reader_->IsReplaced()) {
    NoteLastRow(options_.database, claim_).IgnoreError();  // as if it had never been closed
  }
  Disconnect();
}

void OutboxSource::Disconnect() {
  cleaner_.Disconnect();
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
  return ClaimTable();
}

// Writes only if the claim changes or the table is missing.
absl::Status OutboxSource::ClaimTable() {
  context_.has_position = position_.id > 0;
  claim_.Request(internal::RequestOf(context_, "outbox", kOutboxTable, kOutboxTable));
  Schema schema(reader_->database());
  EVENTLOG_ASSIGN_OR_RETURN(const internal::TableState table,
                            InspectOutbox(reader_->database(), claim_));
  EVENTLOG_ASSIGN_OR_RETURN(const internal::ClaimDecision decision, claim_.Decide(schema, table));
  if (!table.exists) EVENTLOG_RETURN_IF_ERROR(ClaimOutbox(options_.database, &claim_));
  EVENTLOG_RETURN_IF_ERROR(reader_->Prepare());
  const absl::Status checked = reader_->Check(position_);
  if (context_.is_adopting && ReasonOf(checked) == ErrorReason::kDurableDataMissing) {
    position_ = {};
  } else {
    EVENTLOG_RETURN_IF_ERROR(checked);
  }
  const bool is_claimed =
      !table.exists || decision.action == internal::ClaimDecision::Action::kKeep;
  return is_claimed ? absl::OkStatus() : ClaimOutbox(options_.database, &claim_);
}

absl::Status OutboxSource::Poll(absl::Duration timeout, SourceRecords* out) {
  out->warning = std::exchange(warning_, {});
  for (const absl::Duration end = Now() + timeout;;) {
    if (reader_->IsReplaced()) {
      Disconnect();
      EVENTLOG_RETURN_IF_ERROR(OpenReader());
    }
    // The log has stored `position_`, because the connector restarts the source after a failure.
    EVENTLOG_RETURN_IF_ERROR(cleaner_.DeleteIfDue(position_, context_.lineage));
    EVENTLOG_RETURN_IF_ERROR(reader_->Read(claim_, max_bytes_, &position_, out));
    absl::Duration left = end - Now();
    if (!commits_.is_watching()) left = std::min(left, options_.poll_interval);
    if (!out->records.empty() || left <= absl::ZeroDuration()) break;
    if (!commits_.Wait(left) || Now() >= end) break;
  }
  if (out->caught_up && !out->records.empty()) {
    EVENTLOG_RETURN_IF_ERROR(cleaner_.NoteLastBatch(reader_->database()));
  }
  if (position_.id > 0 || has_stored_position_) out->position = position_.ToText();
  return absl::OkStatus();
}

}  // namespace eventlog::inline v1::sqlite
