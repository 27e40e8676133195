// Sets of erasure notices, which hide the matching events before them.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "absl/time/time.h"
#include "eventlog/event_store/event.h"

namespace eventlog::inline v1::event_store_internal {

// Returns when the removal of the events that were hidden at `time` begins without a call: late, so
// that it covers many erasures, but early enough to end by the deadline, even after retries.
absl::Time RemovalStart(absl::Time time, absl::Time deadline);

struct ErasureNotices {
  struct Notice {
    int64_t position = kStartPosition;             // of the last notice of the name
    absl::Time deadline = absl::InfiniteFuture();  // the earliest one
    absl::Time start = absl::InfiniteFuture();     // the earliest RemovalStart
  };
  using Notices = std::map<std::string, Notice, std::less<>>;
  Notices streams;
  Notices tags;

  std::size_t size() const { return streams.size() + tags.size(); }
  void Add(const Erasure& erasure, const Notice& notice);
  void AddAll(const ErasureNotices& other);
  // Returns the position of the last notice that includes this event, or kStartPosition.
  int64_t NoticeOf(const EventView& event) const;
  bool Include(const EventView& event) const { return NoticeOf(event) != kStartPosition; }
  // Returns the erasures whose deadline is at or before `time`.
  std::vector<Erasure> DueAt(absl::Time time) const;
  absl::Time FirstDeadline() const;
};

// The erasures whose events may still be in files. Thousands can wait for their deadline, and every
// view has a copy. So copies share immutable layers, each less than half as large as the last.
class UnfinishedErasures {
 public:
  bool empty() const { return layers_.empty(); }
  void Add(ErasureNotices added);
  // Removes the notices up to `position`.
  void Finish(int64_t position);
  int64_t NoticeOf(const EventView& event) const;
  bool Include(const EventView& event) const {
    return !empty() && NoticeOf(event) != kStartPosition;
  }
  absl::Time FirstStart() const;
  ErasureNotices All() const;

 private:
  std::vector<std::shared_ptr<const ErasureNotices>> layers_;
};

}  // namespace eventlog::inline v1::event_store_internal
