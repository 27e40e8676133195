#include "segment/summary_listing.h"

#include <algorithm>

#include "absl/types/span.h"

namespace eventlog::inline v1::internal {
namespace {

constexpr std::size_t kMinListedSegments = 3;
constexpr std::size_t kMaxListedRecords = 8;  // per segment

}  // namespace

void SummaryListing::Add(const SummaryItem& item) {
  if (!segments_.empty() && segments_.back().entry >> 16 != item.entry >> 16) Flush();
  if (segments_.empty() || segments_.back().entry != item.entry) {
    segments_.push_back({item.entry, records_.size()});
  }
  Segment& segment = segments_.back();
  if (!segment.is_listed) return;
  segment.is_listed =
      item.record.has_value() && records_.size() - segment.first_record < kMaxListedRecords;
  if (!segment.is_listed) return records_.resize(segment.first_record);
  // Two keys can share an entry, so records may arrive in any order, or twice.
  const auto older = std::find_if(
      records_.begin() + static_cast<std::ptrdiff_t>(segment.first_record), records_.end(),
      [&](const SummaryRecord& other) { return other.offset_delta <= item.record->offset_delta; });
  if (older == records_.end() || *older != *item.record) records_.insert(older, *item.record);
}

void SummaryListing::Flush() {
  for (std::size_t i = 0; i < segments_.size(); ++i) {
    const std::size_t begin = segments_[i].first_record;
    const std::size_t end =
        i + 1 < segments_.size() ? segments_[i + 1].first_record : records_.size();
    const std::size_t count = segments_.size() < kMinListedSegments ? 0 : end - begin;
    encoder_->Add(segments_[i].entry, absl::MakeConstSpan(records_).subspan(begin, count));
  }
  segments_.clear();
  records_.clear();
}

}  // namespace eventlog::inline v1::internal
