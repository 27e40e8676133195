// The work of a continuous backup that must not delay points: uploading a new base, checking that
// the store still has the newest point's objects, and expiry.
#pragma once

#include <cstdint>
#include <optional>
#include <set>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "base/mutex.h"
#include "continuous_backup/base_uploader.h"
#include "continuous_backup/chunk_writer.h"
#include "continuous_backup/expiry.h"
#include "continuous_backup/point_writer.h"

namespace eventlog::inline v1::internal {

// One thread at a time may call Advance. The other methods are thread-safe, and do not block.
class Maintenance {
 public:
  // Objects of the newest point that have disappeared, or are truncated.
  struct Loss {
    int64_t first_point = 0;  // of that point's base
    std::set<ChunkRef> chunks = {};
  };

  Maintenance(Clock* clock, ChunkWriter* writer, BaseUploader* bases)
      : clock_(clock), writer_(writer), bases_(bases) {}

  // Call it before and after a point is stored. Until the first call, there is no maintenance.
  void NotePoints(const PointWriter& points) EVENTLOG_LOCKS(mutex_);
  // Makes the next check and expiry due within this time.
  void RunWithin(absl::Duration delay) EVENTLOG_LOCKS(mutex_);
  // If the store is full, expiry may free the space.
  void NoteError(const absl::Status& error) EVENTLOG_LOCKS(mutex_);
  // Whether a base has failed so recently that the next one should wait.
  bool DefersBase() const EVENTLOG_LOCKS(mutex_);
  std::optional<Loss> TakeLoss() EVENTLOG_LOCKS(mutex_);

  // Does a small part of the work that is due. Returns false if there is none. Aborted: the backup
  // was fenced.
  absl::StatusOr<bool> Advance() EVENTLOG_LOCKS(mutex_);

 private:
  struct Points {
    PointHeader stored;
    int64_t added = 0;  // the highest number that this writer may have stored
    PointClock clock;
  };

  std::optional<Points> points() const EVENTLOG_LOCKS(mutex_);
  absl::StatusOr<bool> AdvanceBase() EVENTLOG_LOCKS(mutex_);
  absl::StatusOr<bool> AdvanceExpiry(const Points& known) EVENTLOG_LOCKS(mutex_);
  bool TakeDueExpiry(const Points& known) EVENTLOG_LOCKS(mutex_);
  absl::Status PlanExpiry(const Points& known) EVENTLOG_LOCKS(mutex_);

  Clock* const clock_;
  ChunkWriter* const writer_;
  BaseUploader* const bases_;
  std::optional<Expiry> expiry_;

  mutable Mutex mutex_;
  std::optional<Points> points_ ABSL_GUARDED_BY(mutex_);
  std::optional<Loss> loss_ ABSL_GUARDED_BY(mutex_);
  absl::Duration next_base_ ABSL_GUARDED_BY(mutex_) = -absl::InfiniteDuration();
  absl::Duration next_expiry_ ABSL_GUARDED_BY(mutex_) = -absl::InfiniteDuration();
};

}  // namespace eventlog::inline v1::internal
