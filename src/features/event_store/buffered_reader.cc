#include "event_store/buffered_reader.h"

#include <algorithm>
#include <utility>

#include "event_store/page_reader.h"
#include "eventlog/status_macros.h"

namespace eventlog::inline v1::event_store_internal {
namespace {

constexpr std::size_t kMaxBufferedBytes = std::size_t{1} << 30;
constexpr std::size_t kBufferedEventOverhead = 256;

}  // namespace

absl::StatusOr<bool> BufferedReader::Read(absl::Span<const RecordSelector> any, int64_t after,
                                          absl::Span<const RecordSelector> earlier, StoreView* view,
                                          Events* events) {
  StoreView through = *view;
  std::size_t bytes = 0;
  for (EventRange range = {.after = after};; range = events->pages.back().next()) {
    EventPage& page = events->pages.emplace_back();
    EVENTLOG_RETURN_IF_ERROR(PageReader(store_, any, &page).ReadAt(through, range));
    for (const EventView& event : page) bytes += event.data().size() + kBufferedEventOverhead;
    if (bytes > kMaxBufferedBytes) {
      return absl::ResourceExhaustedError(
          "a command can read at most 1 GiB of events while erasures run; use a subscription");
    }
    if (page.caught_up() && !earlier.empty()) {
      EVENTLOG_ASSIGN_OR_RETURN(const int64_t added,
                                LastPosition(store_, through, earlier, view->head));
      if (added >= 0) return false;
    }
    EVENTLOG_ASSIGN_OR_RETURN(StoreView now, store_->View());
    if (now.last_erasure < through.last_erasure) return false;  // a repair has truncated the store
    if (now.last_erasure > through.last_erasure) {
      through = std::move(now);
    } else if (page.caught_up()) {
      break;
    }
  }
  EVENTLOG_ASSIGN_OR_RETURN(const ErasureNotices erased,
                            ErasuresBetween(store_->topic(), *view, through));
  if (HasRead(erased)) return false;
  *view = std::move(through);
  for (const EventPage& page : events->pages) {
    for (const EventView& event : page) {
      if (erased.Include(event)) continue;
      events->visible.push_back(event);
      streams_.emplace(event.stream());
      for (const std::string_view tag : event.tags()) tags_.emplace(tag);
    }
  }
  return true;
}

bool BufferedReader::HasRead(const ErasureNotices& erased) const {
  const auto overlap = [](const ErasureNotices::Notices& notices, const auto& read) {
    return std::any_of(notices.begin(), notices.end(),
                       [&read](const auto& notice) { return read.contains(notice.first); });
  };
  return overlap(erased.streams, streams_) || overlap(erased.tags, tags_);
}

}  // namespace eventlog::inline v1::event_store_internal
