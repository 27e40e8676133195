// Deletes the objects that no point within the retention period needs, a few at a time.
//
// The oldest retained point references some base. Later points reference only chunks of that base,
// and chunks that were uploaded after the base's own point. So the other chunks are garbage,
// whatever happens later, and even a writer that was fenced long ago deletes nothing that its
// successor needs. Start points are never deleted, because they are the fence.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "continuous_backup/history.h"
#include "eventlog/object_store.h"

namespace eventlog::inline v1::internal {

// Not thread-safe.
class Expiry {
 public:
  // Retains the state as of the steady time `cutoff_ms`, and all later points up to `newest`.
  static absl::StatusOr<Expiry> Plan(ObjectStore* store, int64_t newest, int64_t cutoff_ms);

  // Deletes the next objects. Returns false if none was left.
  absl::StatusOr<bool> Advance(std::size_t parallelism);

 private:
  explicit Expiry(ObjectStore* store) : store_(store) {}
  absl::Status FindPoints(int64_t newest, int64_t oldest_garbage);
  absl::StatusOr<bool> IsStartPoint(const ListedPoint& point);

  ObjectStore* store_;
  int64_t start_ = INT64_MAX;  // the listed points after this one are not start points
  // The names of the objects to delete, oldest first.
  std::deque<std::string> points_;
  std::deque<std::string> chunks_;
};

}  // namespace eventlog::inline v1::internal
