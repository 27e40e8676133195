#include "backup/announced_erasures.h"

#include <algorithm>
#include <utility>

#include "base/error.h"

namespace eventlog::inline v1::internal {

AnnouncedErasures::AnnouncedErasures(FileSystem* file_system, const PartitionCut& partition,
                                     std::vector<SegmentName> segments)
    : file_system_(file_system), partition_(partition), unread_(std::move(segments)) {
  Fingerprints journaled(0, INT64_MAX, /*is_managed=*/true);
  for (const JournalFrame& frame : partition.frames) journaled.AddFrame(frame);
  Add(journaled);
}

void AnnouncedErasures::Add(const Fingerprints& records) {
  for (const auto& [offset, term] : records.erased_terms()) {
    int64_t& below = erased_below_[term];
    below = std::max(below, offset);
  }
}

absl::StatusOr<bool> AnnouncedErasures::Includes(const Fingerprints& records, int64_t offset) {
  const Fingerprints::Terms& terms = records.terms();
  const auto first = std::lower_bound(terms.begin(), terms.end(), std::pair(offset, uint64_t{0}));
  for (;; unread_.pop_back()) {
    for (auto term = first; term != terms.end() && term->first == offset; ++term) {
      const auto erased = erased_below_.find(term->second);
      if (erased != erased_below_.end() && erased->second > offset) return true;
    }
    if (unread_.empty()) return false;
    Fingerprints segment(0, INT64_MAX, /*is_managed=*/true);
    EVENTLOG_RETURN_IF_ERROR(segment.AddSegment(file_system_,
                                                SegmentPath(partition_.directory, unread_.back()),
                                                partition_.identity.Seed()));
    Add(segment);
  }
}

}  // namespace eventlog::inline v1::internal
