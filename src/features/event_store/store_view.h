// Determines which events are visible: those of complete commits that no erasure has begun to
// remove.
#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "base/mutex.h"
#include "event_store/erasure_notices.h"
#include "eventlog/event_store/event.h"
#include "eventlog/managed_topic.h"

namespace eventlog::inline v1::event_store_internal {

// The positions that a restore has skipped: those between these two.
struct RestoreGap {
  int64_t last_kept = kStartPosition;
  int64_t marker = 0;
};

// The store as of one position. What was read through it is valid only if a view from after the
// read has the same last_erasure, because a later erasure may have removed some of its events, or
// if the range that was read still has all its records.
struct StoreView {
  int64_t head = kStartPosition;          // the last position of a commit
  int64_t last_erasure = kStartPosition;  // the position of the last erasure notice
  UnfinishedErasures unfinished = {};
  int64_t tombstones_end = 0;  // the cache topic has the finished erasures below this offset
  std::vector<RestoreGap> gaps = {};

  // Returns the gap that contains the position, or null.
  const RestoreGap* GapAt(int64_t position) const;
  // Fails with OutOfRange (kLogTruncated) if a restore has discarded the position. `what` names it.
  absl::Status CheckKept(std::string_view what, int64_t position) const;
  // Like CheckKept. Also InvalidArgument, and OutOfRange (kBeyondHighWatermark).
  absl::Status CheckPosition(std::string_view what, int64_t position) const;
  // Moves a read past the gaps that it would begin with, including their markers.
  void SkipGaps(ManagedRead* read) const;
};

// Returns the erasures that began between two views. May block on disk reads.
absl::StatusOr<ErasureNotices> ErasuresBetween(const ManagedTopic& topic, const StoreView& earlier,
                                               const StoreView& later);

// Returns whether every position in [begin, end) has a record. If so, no erasure has affected an
// earlier read of them. Reads them all, so the range should be short. May block on disk reads.
absl::StatusOr<bool> HasAllRecords(const ManagedTopic& topic, int64_t begin, int64_t end);

// Thread-safe.
class ViewTracker {
 public:
  // The arguments must outlive this object.
  ViewTracker(const Log& log, const ManagedTopic& topic) : log_(log), topic_(topic) {}

  // Returns the current view. `commit_end` is an offset at which a commit is known to end. May
  // block on disk reads.
  absl::StatusOr<StoreView> Current(int64_t commit_end = 0);

 private:
  absl::StatusOr<int64_t> LastCompleteCommit(int64_t position) const;
  absl::Status Advance(int64_t head, StoreView* view) const;

  const Log& log_;
  const ManagedTopic& topic_;
  internal::Mutex mutex_;
  StoreView newest_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace eventlog::inline v1::event_store_internal
