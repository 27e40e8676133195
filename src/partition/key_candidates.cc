// The KeyLookup methods that page through the records of a hash, for selector_search.h.
#include <algorithm>
#include <limits>
#include <utility>

#include "partition/key_lookup.h"
#include "partition/key_summaries.h"
#include "segment/segment.h"

namespace eventlog::inline v1::internal {

absl::StatusOr<std::vector<KeyCandidate>> KeyLookup::FindCandidates(const KeyWindow& window) {
  for (;;) {
    EVENTLOG_ASSIGN_OR_RETURN(
        const NewestWithKey newest,
        partition_->keys()->FindInMemory(hash_.hash, std::numeric_limits<int64_t>::max()));
    KeyWindow indexed = window;
    indexed.end = std::min(window.end, newest.known_from);
    KeyWindow recent = window;
    recent.begin = std::max(window.begin, newest.known_from);
    recent.end = std::min(window.end, newest.found.offset + 1);
    std::vector<KeyCandidate> found;
    bool is_valid = true;
    for (const bool is_recent : {window.backwards, !window.backwards}) {
      if (!is_valid || found.size() == window.max_records) break;
      EVENTLOG_ASSIGN_OR_RETURN(
          is_valid, is_recent ? AddRecent(recent, &found) : AddIndexed(indexed, &found));
    }
    if (is_valid) return found;
  }
}

absl::StatusOr<bool> KeyLookup::AddRecent(const KeyWindow& window,
                                          std::vector<KeyCandidate>* found) {
  std::vector<int64_t> offsets;
  // The key table lists the newest records first. A forward search therefore proceeds in growing
  // steps, so that it need not list all records of a frequent hash.
  constexpr int64_t kGrowth = 8;
  int64_t step = window.backwards ? window.end - window.begin : 4096;
  for (int64_t begin = window.begin; begin < window.end && found->size() < window.max_records;
       begin += std::exchange(step, kGrowth * step)) {
    const std::size_t wanted = window.max_records - found->size();
    offsets.clear();
    EVENTLOG_ASSIGN_OR_RETURN(
        const int64_t known_from,
        partition_->keys()->FindAllInMemory(hash_.hash, begin, std::min(window.end, begin + step),
                                            &offsets, window.backwards ? wanted : SIZE_MAX));
    if (known_from > begin) return false;
    if (!window.backwards) std::reverse(offsets.begin(), offsets.end());
    offsets.resize(std::min(offsets.size(), wanted));
    for (const int64_t offset : offsets) found->push_back({offset});
  }
  return true;
}

absl::StatusOr<bool> KeyLookup::AddIndexed(const KeyWindow& window,
                                           std::vector<KeyCandidate>* found) {
  std::vector<KeyEntry> entries;
  const auto add = [&](const std::shared_ptr<Segment>& segment) -> absl::StatusOr<Match> {
    KeyWindow rest = window;
    rest.max_records -= found->size();
    const absl::Status read =
        segment->Keys()->FindIn(hash_, rest, partition_->keys()->index_cache(), &entries);
    if (!read.ok()) return IndexFailed(segment, read);
    for (const KeyEntry& entry : entries) {
      found->push_back({segment->base_offset() + entry.offset_delta, entry.place});
    }
    return found->size() == window.max_records ? Match::kFound : Match::kOtherKey;
  };
  std::vector<std::shared_ptr<Segment>> deferred;  // SearchSegments starts with the newest
  const auto search = [&](const std::shared_ptr<Segment>& segment) -> absl::StatusOr<Match> {
    if (window.backwards) return add(segment);
    deferred.push_back(segment);
    return Match::kOtherKey;
  };
  EVENTLOG_ASSIGN_OR_RETURN(Match match, SearchSegments(window.begin, window.end, search));
  for (; match == Match::kOtherKey && !deferred.empty(); deferred.pop_back()) {
    EVENTLOG_ASSIGN_OR_RETURN(match, add(deferred.back()));
  }
  return match != Match::kRestart;
}

absl::Status KeyLookup::VisitAt(absl::Span<const KeyCandidate> candidates, Visit visit) {
  Candidates held;
  for (; !candidates.empty(); candidates.remove_prefix(held.offsets.size())) {
    const SegmentSet::Holder holder = partition_->segment_set().HolderOf(candidates.front().offset);
    held.offsets.clear();
    held.places.clear();
    for (const KeyCandidate& candidate : candidates) {
      if (candidate.offset >= holder.end_offset) break;
      held.offsets.push_back(candidate.offset);
      held.places.push_back(candidate.place);
    }
    const bool is_recent = held.places.front().position == 0;
    indexed_end_ = is_recent ? 0 : holder.end_offset;
    if (is_recent && holder.segment != nullptr) {
      holder.segment->Locator()->Find(held.offsets, absl::MakeSpan(held.places));
    }
    int64_t next = 0;
    EVENTLOG_RETURN_IF_ERROR(VisitCandidates(holder.segment.get(), held, &next, visit));
  }
  return absl::OkStatus();
}

}  // namespace eventlog::inline v1::internal
