// Appends points to a store. A point that could not be stored is retried unchanged, because the
// store may already have it.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "backup/cut.h"
#include "continuous_backup/log_differ.h"
#include "continuous_backup/object_format.h"
#include "continuous_backup/point_clock.h"
#include "eventlog/object_store.h"

namespace eventlog::inline v1::internal {

// Returns Aborted.
absl::Status FencedError(const ObjectStore& store);

struct NewPoint {
  const LogMetadataFiles& metadata;  // of the cut
  EndOffsets ends = {};
  uint64_t state_hash = 0;
  LogDifference difference = {};
  CutTime time = {};
  absl::Duration unchanged_until = {};  // see PointClock::Date
};

// Not thread-safe.
class PointWriter {
 public:
  // `start` is the start point that this process has stored.
  PointWriter(ObjectStore* store, Clock* clock, const PointHeader& start)
      : store_(store), clock_(clock, start), stored_(start), next_(start) {}

  // The newest point that is known to be stored.
  const PointHeader& stored() const { return stored_; }
  bool has_pending() const { return !pending_.empty(); }
  // The newest point that was added, which may be pending.
  const PointHeader& added() const { return next_; }
  const PointClock& clock() const { return clock_; }

  // Makes the next points continue the chain of an earlier writer, which has these parts.
  void ContinueChain(std::vector<ChunkRef> parts) { parts_ = std::move(parts); }
  // Makes the next points reference `base`, whose first_point is ignored. `restore_bytes` is the
  // size of the base and of its chain so far.
  void UseBase(const BaseRef& base, int64_t restore_bytes);
  // Adds the point that Flush stores. Requires !has_pending(). Returns a warning, or "".
  std::string Add(NewPoint point);
  // Stores the added point, if any, and returns its size. Aborted: another writer has taken over.
  absl::StatusOr<int64_t> Flush();

 private:
  void AddMetadata(const LogMetadataFiles& metadata, LogChanges* changes);
  EndOffsets EndsToStore(EndOffsets ends, bool has_checkpoint);

  ObjectStore* const store_;
  const PointClock clock_;
  PointHeader stored_;
  PointHeader next_;
  std::string pending_;
  std::vector<ChunkRef> parts_;    // of the chain
  EndOffsets ends_at_checkpoint_;  // at next_.checkpoint_point
  // A writer's and a base's first points have the catalog and the checkpoint, so that the next
  // writer needs no older point to continue the chain.
  bool needs_metadata_ = true;
};

}  // namespace eventlog::inline v1::internal
