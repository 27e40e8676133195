#include "event_store/stream_version.h"

#include <algorithm>
#include <string>

#include "event_store/event_format.h"
#include "event_store/page_reader.h"
#include "eventlog/status_macros.h"

namespace eventlog::inline v1::event_store_internal {

absl::StatusOr<int64_t> LastPositionOf(Store* store, const StoreView& view,
                                       std::string_view stream) {
  return LastPosition(store, view, {SelectorOfStream(stream)}, kStartPosition);
}

absl::StatusOr<int64_t> VersionOf(const Store& store, const StoreView& view,
                                  std::string_view stream, int64_t position) {
  if (position == kNoStream || view.last_erasure < position) return position;
  int64_t version = position;
  const auto include = [&](int64_t notice) {
    if (notice <= view.head) version = std::max(version, notice);
    return absl::OkStatus();
  };
  // An erasure appends its records before it removes the events, so read the events first.
  if (!view.unfinished.empty()) {
    const RecordSelector events = SelectorOfStream(stream);
    EVENTLOG_RETURN_IF_ERROR(ForEachRecord(
        store.topic(), {{&events, 1}, 0, view.last_erasure}, [&](const RecordView& event) {
          return include(view.unfinished.NoticeOf(PageReader::ViewOf(event)));
        }));
  }
  const std::string text = std::to_string(position);
  const RecordSelector records = {Header{kOutdatedHeader, text}};
  EVENTLOG_RETURN_IF_ERROR(
      ForEachRecord(store.topic(), {{&records, 1}, position}, [&](const RecordView& record) {
        return include(NumberIn(record.headers(), kPositionHeader).value_or(kStartPosition));
      }));
  return version;
}

}  // namespace eventlog::inline v1::event_store_internal
