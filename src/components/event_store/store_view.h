// Determines which events are visible: those of complete commits that no erasure has begun to
// remove.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "base/mutex.h"
#include "eventlog/event_store/event.h"
#include "eventlog/managed_topic.h"

namespace eventlog::inline v1::event_store_internal {

// A set of erasures.
struct ErasureNotices {
  using Notices = std::map<std::string, int64_t, std::less<>>;  // the last notice of each name
  Notices streams;
  Notices tags;

  void Add(const Erasure& erasure, int64_t position);
  // Whether one of them includes this event.
  bool Include(const EventView& event) const;
  std::vector<Erasure> List() const;
};

// The store as of one position. What was read through it is valid only if a view from after the
// read has the same last_erasure, because a later erasure may have removed some of its events.
struct StoreView {
  int64_t head = kStartPosition;                          // the last position of a commit
  int64_t last_erasure = kStartPosition;                  // the position of the last erasure notice
  std::shared_ptr<const ErasureNotices> unfinished = {};  // null if there are none
  int64_t tombstones_end = 0;  // the cache topic has the finished erasures below this offset
};

// Returns the erasures that began between two views. May block on disk reads.
absl::StatusOr<ErasureNotices> ErasuresBetween(const ManagedTopic& topic, const StoreView& earlier,
                                               const StoreView& later);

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
