// Calls the handlers of a projection for the events of one transaction.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <utility>

#include "absl/types/span.h"
#include "eventlog/projection.h"

namespace eventlog::inline v1::event_store_internal {

// Not thread-safe.
class PageApplier {
 public:
  struct Result {
    absl::Status error = {};            // the caller must roll back
    const EventView* failed = nullptr;  // the cause of `error`, if a handler has returned it
    bool must_repeat = false;           // the caller must roll back, and pass the events again
    int64_t events = 0;
    int64_t skipped = 0;
  };

  // `options` must outlive this object. `dead_letters` is unused unless the options name it.
  PageApplier(const ProjectionOptions& options, std::string store, Topic dead_letters)
      : options_(options), store_(std::move(store)), dead_letters_(std::move(dead_letters)) {}

  Result Apply(absl::Span<const EventView> events, WriteBatch* batch);
  // Call it when the events up to `checkpoint` are committed.
  void Forget(int64_t checkpoint) {
    rejected_.erase(rejected_.begin(), rejected_.upper_bound(checkpoint));
  }
  // Call it when the checkpoint may have moved back.
  void Reset() {
    rejected_.clear();
    suspect_until_ = kStartPosition;
  }

 private:
  // These return how many events they have handled.
  std::size_t ApplyRun(absl::Span<const EventView> events, WriteBatch* batch, Result* result);
  std::size_t ApplyOne(const EventView& event, WriteBatch* batch, Result* result);
  void AddDeadLetter(const EventView& event, const absl::Status& why, WriteBatch* batch) const;

  const ProjectionOptions& options_;
  const std::string store_;
  const Topic dead_letters_;
  std::map<int64_t, absl::Status> rejected_;  // the events to skip, by position
  int64_t suspect_until_ = kStartPosition;    // `apply_page` receives these events one at a time
};

}  // namespace eventlog::inline v1::event_store_internal
