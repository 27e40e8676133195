#include "event_store/erasure_check.h"

#include <algorithm>

#include "eventlog/status_macros.h"

namespace eventlog::inline v1::event_store_internal {

absl::StatusOr<bool> ErasureCheck::AddPage(const EventPage& page, const StoreView& now) {
  if (now.last_erasure < last_erasure_) return false;  // a repair has truncated the store
  for (const EventView& event : page) {
    streams_.emplace(event.stream());
    for (const std::string_view tag : event.tags()) tags_.emplace(tag);
  }
  EVENTLOG_RETURN_IF_ERROR(FindErasures(store_->topic(), last_erasure_, now, &later_));
  last_erasure_ = now.last_erasure;
  const auto are_disjoint = [](const ErasureNotices::Notices& erased, const auto& read) {
    return std::none_of(erased.begin(), erased.end(),
                        [&read](const auto& notice) { return read.contains(notice.first); });
  };
  return are_disjoint(later_.streams, streams_) && are_disjoint(later_.tags, tags_);
}

}  // namespace eventlog::inline v1::event_store_internal
