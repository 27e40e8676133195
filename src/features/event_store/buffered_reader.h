// Completes the reads of a command while erasures keep beginning. It collects the events of a query
// up to a view that no erasure has invalidated, drops those erased during the read, and moves
// the command to that view. That requires the command's earlier queries to have the same results.
//
// A command in a read-only log needs this, because it cannot make reservations. It buffers up to 1
// GiB. Read, a poll and an export do not restart either: they continue with the records that were
// appended concurrently, until a range of them has no gap.
#pragma once

#include <deque>
#include <string>
#include <unordered_set>
#include <vector>

#include "event_store/store.h"

namespace eventlog::inline v1::event_store_internal {

// Not thread-safe.
class BufferedReader {
 public:
  struct Events {
    std::deque<EventPage> pages;
    std::vector<EventView> visible;  // in `pages`
  };

  // The store must outlive this object.
  explicit BufferedReader(Store* store) : store_(store) {}

  // Reads the selected events after a position, and may advance `view`. Returns false if the result
  // of an `earlier` selector has changed. Blocks on disk reads. ResourceExhausted: too many events.
  absl::StatusOr<bool> Read(absl::Span<const RecordSelector> any, int64_t after,
                            absl::Span<const RecordSelector> earlier, StoreView* view,
                            Events* events);

 private:
  bool HasRead(const ErasureNotices& erased) const;

  Store* const store_;
  std::unordered_set<std::string> streams_;  // of the events that Read has returned
  std::unordered_set<std::string> tags_;
};

}  // namespace eventlog::inline v1::event_store_internal
