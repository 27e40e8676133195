// Detects whether an erasure has invalidated a read. Erasures of other events do not.
#pragma once

#include <cstdint>
#include <string>
#include <unordered_set>

#include "event_store/store.h"

namespace eventlog::inline v1::event_store_internal {

// Keeps each stream name and tag that was read in memory. Not thread-safe.
class ErasureCheck {
 public:
  // The pages are read through `view`. The store must outlive this object.
  ErasureCheck(Store* store, const StoreView& view)
      : store_(store), last_erasure_(view.last_erasure) {}

  // Returns whether this page and all earlier ones are still valid. `now` is a view from after the
  // page was read. May block on disk reads.
  absl::StatusOr<bool> AddPage(const EventPage& page, const StoreView& now);

 private:
  Store* const store_;
  int64_t last_erasure_;
  ErasureNotices later_;  // the erasures after the view, up to last_erasure_
  std::unordered_set<std::string> streams_;
  std::unordered_set<std::string> tags_;
};

}  // namespace eventlog::inline v1::event_store_internal
