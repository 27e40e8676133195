#include "continuous_backup/maintenance.h"

#include <algorithm>
#include <utility>

#include "base/error.h"
#include "continuous_backup/audit.h"
#include "continuous_backup/history.h"

namespace eventlog::inline v1::internal {
namespace {

constexpr absl::Duration kMaintenanceRetry = absl::Minutes(1);
constexpr absl::Duration kBaseRetry = absl::Seconds(10);

}  // namespace

void Maintenance::NotePoints(const PointWriter& points) {
  MutexLock lock(&mutex_);
  points_ = {points.stored(), points.added().number, points.clock()};
}

std::optional<Maintenance::Points> Maintenance::points() const {
  MutexLock lock(&mutex_);
  return points_;
}

void Maintenance::RunWithin(absl::Duration delay) {
  const absl::Duration due = clock_->Monotonic() + delay;
  MutexLock lock(&mutex_);
  next_expiry_ = std::min(next_expiry_, due);
}

void Maintenance::NoteError(const absl::Status& error) {
  if (absl::IsResourceExhausted(error)) RunWithin(kMaintenanceRetry);
}

bool Maintenance::DefersBase() const {
  const absl::Duration now = clock_->Monotonic();
  MutexLock lock(&mutex_);
  return now < next_base_;
}

std::optional<Maintenance::Loss> Maintenance::TakeLoss() {
  MutexLock lock(&mutex_);
  return std::exchange(loss_, std::nullopt);
}

absl::StatusOr<bool> Maintenance::AdvanceBase() {
  if (DefersBase()) return false;
  auto advanced = bases_->Advance(BaseUploader::Uploader::kMaintenance);
  if (advanced.ok()) return advanced;
  NoteError(advanced.status());
  const absl::Duration due =
      clock_->Monotonic() +
      (absl::IsUnavailable(advanced.status()) ? kBaseRetry : kMaintenanceRetry);
  MutexLock lock(&mutex_);
  next_base_ = due;
  return advanced;
}

// Also notices lost objects of the newest point, and a fence while the log is idle.
absl::Status Maintenance::PlanExpiry(const Points& known) {
  ObjectStore* const store = writer_->store();
  EVENTLOG_ASSIGN_OR_RETURN(const auto newest, ListPoints(store, kMaxPointNumber, 1));
  // Points may have been added during the request.
  if (!newest.empty() && newest.front().number > points()->added) return FencedError(*store);
  if (!known.stored.is_start()) {
    EVENTLOG_ASSIGN_OR_RETURN(Audit audit, AuditPoint(store, known.stored));
    MutexLock lock(&mutex_);
    if (!audit.loss.ok()) loss_ = {known.stored.base.first_point, std::move(audit.lost_chunks)};
  }
  EVENTLOG_ASSIGN_OR_RETURN(
      expiry_, Expiry::Plan(store, known.stored.number, known.clock.CutoffMs(clock_->Monotonic())));
  return absl::OkStatus();
}

bool Maintenance::TakeDueExpiry(const Points& known) {
  const absl::Duration now = clock_->Monotonic();
  MutexLock lock(&mutex_);
  if (now < next_expiry_) return false;
  next_expiry_ = now + std::min(absl::Milliseconds(known.stored.keep_ms) / 4, absl::Hours(24));
  return true;
}

absl::StatusOr<bool> Maintenance::AdvanceExpiry(const Points& known) {
  absl::StatusOr<bool> has_more = true;
  if (expiry_.has_value()) {
    has_more = expiry_->Advance(writer_->parallelism());
  } else if (!TakeDueExpiry(known)) {
    return false;
  } else if (const absl::Status planned = PlanExpiry(known); !planned.ok()) {
    has_more = planned;
  }
  if (!has_more.value_or(false)) expiry_.reset();
  if (!has_more.ok()) RunWithin(kMaintenanceRetry);
  return has_more;
}

absl::StatusOr<bool> Maintenance::Advance() {
  const std::optional<Points> known = points();
  if (!known.has_value()) return false;
  EVENTLOG_ASSIGN_OR_RETURN(const bool has_base, AdvanceBase());
  EVENTLOG_ASSIGN_OR_RETURN(const bool has_expiry, AdvanceExpiry(*known));
  return has_base || has_expiry;
}

}  // namespace eventlog::inline v1::internal
