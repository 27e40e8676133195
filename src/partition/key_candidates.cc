// The KeyLookup methods that search the indexes, without reading records.
#include <algorithm>
#include <limits>
#include <utility>

#include "partition/key_lookup.h"
#include "partition/key_summaries.h"
#include "segment/partial_key_index.h"
#include "segment/segment.h"

namespace eventlog::inline v1::internal {
namespace {

// Appends the slot's records in `window` to *found, until that has window.max_records.
absl::Status AddListed(const KeySummary& summary, const SummarySlot& slot, int64_t base_offset,
                       const KeyWindow& window, KeySummary::RecordCursor* cursor,
                       std::vector<KeyCandidate>* found) {
  for (uint64_t i = 0; i < slot.record_count && found->size() < window.max_records; ++i) {
    const uint64_t number = slot.first_record + (window.backwards ? i : slot.record_count - 1 - i);
    EVENTLOG_ASSIGN_OR_RETURN(const SummaryRecord record, cursor->At(summary, number));
    const int64_t offset = base_offset + record.offset_delta;
    if (offset >= window.begin && offset < window.end) found->push_back({offset, record.place});
  }
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<KeyLookup::Match> KeyLookup::SearchSegments(int64_t from, int64_t end,
                                                           Search search) {
  if (from >= end) return Match::kOtherKey;
  coverage_ = partition_->keys()->summaries()->Coverage();
  const std::vector<std::shared_ptr<Segment>>& segments = coverage_->segments;
  absl::StatusOr<Match> match = Match::kOtherKey;
  if (partial_ != nullptr && !segments.empty() && segments.back()->base_offset() < end) {
    match = segments.back() == partial_->segment
                ? SearchIndex(segments.size() - 1, search)
                : IndexFailed({segments.size() - 1}, absl::OkStatus());  // after a recovery
  }
  for (const SegmentRange& range : coverage_->ranges) {
    if (!match.ok() || *match != Match::kOtherKey) break;
    if (segments[range.begin]->base_offset() >= end) continue;
    if (segments[range.end]->base_offset() <= from) break;
    match = range.summary != nullptr ? SearchSummary(range, from, end, search)
                                     : SearchIndex(range.begin, search);
  }
  return match;
}

absl::StatusOr<KeyLookup::Match> KeyLookup::SearchIndex(std::size_t segment, Search search) {
  const Source source = {segment};
  const absl::StatusOr<bool> may_have =
      IndexOf(source)->MayHave(hash_, partition_->keys()->index_cache());
  if (!may_have.ok()) return IndexFailed(source, may_have.status());
  return *may_have ? search(source) : Match::kOtherKey;
}

absl::StatusOr<KeyLookup::Match> KeyLookup::SearchSummary(const SegmentRange& range, int64_t from,
                                                          int64_t end, Search search) {
  const std::vector<std::shared_ptr<Segment>>& segments = coverage_->segments;
  absl::StatusOr<Match> match = Match::kOtherKey;
  const auto search_segment = [&](const SummarySlot& slot) {
    const std::size_t age = AgeOfSummaryEntry(slot.entry);
    if (age >= range.size()) return false;  // that segment was deleted or compacted
    const std::size_t index = range.end - 1 - age;
    if (segments[index + 1]->base_offset() <= from) return false;
    if (segments[index]->base_offset() < end) match = search({index, range.summary.get(), slot});
    return match.ok() && *match == Match::kOtherKey;
  };
  const absl::StatusOr<bool> may_have =
      range.summary->MayHave(hash_, partition_->keys()->index_cache());
  const absl::Status read =
      may_have.value_or(false) ? range.summary->Find(hash_, search_segment) : may_have.status();
  if (read.ok()) return match;
  partition_->keys()->summaries()->Reject(*range.summary, read);
  return Match::kRestart;
}

KeyIndex* KeyLookup::IndexOf(const Source& source) const {
  const bool is_active = source.segment + 1 == coverage_->segments.size();
  return is_active ? partial_->keys.get() : coverage_->segments[source.segment]->Keys().get();
}

absl::StatusOr<KeyLookup::Match> KeyLookup::IndexFailed(const Source& source,
                                                        const absl::Status& error) const {
  if (source.segment + 1 == coverage_->segments.size()) {
    partition_->keys()->Reject(*partial_);
    return Match::kRestart;
  }
  if (partition_->segment_set().IsGone(coverage_->segments[source.segment], error)) {
    return Match::kRestart;
  }
  partition_->RecordCorruption(error);
  return error;
}

absl::StatusOr<std::vector<KeyCandidate>> KeyLookup::FindCandidates(const KeyWindow& window) {
  for (;;) {
    EVENTLOG_ASSIGN_OR_RETURN(
        const NewestWithKey newest,
        partition_->keys()->FindInMemory(hash_.hash, std::numeric_limits<int64_t>::max()));
    partial_ = newest.partial;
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
  const bool is_one_step = window.backwards || window.max_records == SIZE_MAX;
  int64_t step = is_one_step ? window.end - window.begin : 4096;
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
    for (const int64_t offset : offsets) found->push_back({offset, {}, true});
  }
  return true;
}

absl::StatusOr<bool> KeyLookup::AddIndexed(const KeyWindow& window,
                                           std::vector<KeyCandidate>* found) {
  std::vector<KeyEntry> entries;
  KeySummary::RecordCursor listed;
  const auto add = [&](const Source& source) -> absl::StatusOr<Match> {
    const int64_t base_offset = coverage_->segments[source.segment]->base_offset();
    if (source.slot.record_count > 0) {
      const absl::Status read =
          AddListed(*source.summary, source.slot, base_offset, window, &listed, found);
      if (!read.ok()) {
        partition_->keys()->summaries()->Reject(*source.summary, read);
        return Match::kRestart;
      }
    } else {
      KeyWindow rest = window;
      rest.max_records -= found->size();
      const absl::Status read =
          IndexOf(source)->FindIn(hash_, rest, partition_->keys()->index_cache(), &entries);
      if (!read.ok()) return IndexFailed(source, read);
      for (const KeyEntry& entry : entries) {
        found->push_back({base_offset + entry.offset_delta, entry.place});
      }
    }
    return found->size() == window.max_records ? Match::kFound : Match::kOtherKey;
  };
  std::vector<Source> deferred;  // SearchSegments starts with the newest
  const auto search = [&](const Source& source) -> absl::StatusOr<Match> {
    if (window.backwards) return add(source);
    deferred.push_back(source);
    return Match::kOtherKey;
  };
  EVENTLOG_ASSIGN_OR_RETURN(Match match, SearchSegments(window.begin, window.end, search));
  for (; match == Match::kOtherKey && !deferred.empty(); deferred.pop_back()) {
    EVENTLOG_ASSIGN_OR_RETURN(match, add(deferred.back()));
  }
  return match != Match::kRestart;
}

}  // namespace eventlog::inline v1::internal
