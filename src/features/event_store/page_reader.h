// Fills an EventPage with the visible events that match a query.
#pragma once

#include <cstddef>
#include <cstdint>

#include "event_store/store.h"

namespace eventlog::inline v1::event_store_internal {

// Not thread-safe. Methods block on disk reads.
class PageReader {
 public:
  // A poll includes erasure notices, and ends with a complete commit.
  enum class Mode { kRead, kPoll };

  // The arguments must outlive this object.
  PageReader(Store* store, absl::Span<const RecordSelector> any, EventPage* page,
             Mode mode = Mode::kRead)
      : store_(store), any_(any), page_(page), mode_(mode) {}

  static void Clear(EventPage* page);
  static EventView ViewOf(const RecordView& record) { return EventView(&record); }
  static const RecordView& RecordOf(const EventView& event) { return *event.record_; }
  // Reads the current events. After an error the page is empty.
  absl::Status Read(const EventRange& range);
  // Reads through `view`, and leaves it to the caller to check that the view is still valid.
  absl::Status ReadAt(const StoreView& view, const EventRange& range);

 private:
  absl::Status ReadCurrent(const EventRange& range);
  // Turns a page that was read through `view` into one of the later view `now`. Returns false if
  // the caller must check that `now` is still valid.
  absl::StatusOr<bool> Update(const StoreView& view, const StoreView& now, const EventRange& range);
  absl::Status AppendNewer(const StoreView& view, EventRange newer);
  absl::Status PrependNewer(const StoreView& view, const EventRange& newer);
  // Fills a page that has no events, and keeps the records that it holds.
  absl::Status Fill(const StoreView& view, const EventRange& range);
  absl::Status ReadChunk(const StoreView& view, ManagedRead* read);

  Store* const store_;
  const absl::Span<const RecordSelector> any_;
  EventPage* const page_;
  const Mode mode_;
  std::size_t chunks_ = 0;  // how many of the page's ConsumerRecords are in use
  std::size_t bytes_ = 0;
};

// Returns the position of the last selected event after `after`, or -1. See PageReader::ReadAt.
absl::StatusOr<int64_t> LastPosition(Store* store, const StoreView& view,
                                     absl::Span<const RecordSelector> any, int64_t after);

}  // namespace eventlog::inline v1::event_store_internal
