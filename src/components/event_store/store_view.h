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
  bool Include(const RecordView& event) const;
  std::vector<Erasure> List() const;
};

// The store as of one position. What was read through it is valid only if no erasure that began
// before the end of the read includes one of its events, because it may have removed others.
struct StoreView {
  int64_t head = kStartPosition;                          // the last position of a commit
  int64_t last_erasure = kStartPosition;                  // the position of the last erasure notice
  std::shared_ptr<const ErasureNotices> unfinished = {};  // null if there are none
};

// Adds the erasures whose notices are after `after`, and known to `view`. May block on disk reads.
absl::Status FindErasures(const ManagedTopic& topic, int64_t after, const StoreView& view,
                          ErasureNotices* found);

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
