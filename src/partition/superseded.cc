#include "partition/superseded.h"

#include <algorithm>
#include <bit>
#include <functional>
#include <iterator>

#include "base/error.h"
#include "format/segment_header.h"
#include "segment/segment.h"

namespace eventlog::inline v1::internal {
namespace {

constexpr std::size_t kBufferedPages = 1600;  // total for all key indexes; 16 MB
constexpr std::size_t kMaxPagesPerRead = 64;  // maximum size of one key index read
constexpr int64_t kScanStepBytes = 4 << 20;   // bytes scanned per FindAborted call

// Sorts distinct numbers. They are usually dense enough that a bitmap is faster than a comparison
// sort.
void SortOffsets(std::vector<uint32_t>* offsets) {
  constexpr uint32_t kBits = 64;
  if (offsets->empty()) return;
  const uint32_t largest = *std::max_element(offsets->begin(), offsets->end());
  if (largest / kBits > offsets->size()) return std::sort(offsets->begin(), offsets->end());
  std::vector<uint64_t> words(largest / kBits + 1);
  for (const uint32_t offset : *offsets) words[offset / kBits] |= uint64_t{1} << (offset % kBits);
  auto next = offsets->begin();
  for (std::size_t i = 0; i < words.size(); ++i) {
    for (uint64_t left = words[i]; left != 0; left &= left - 1) {
      *next++ = static_cast<uint32_t>(i) * kBits + static_cast<uint32_t>(std::countr_zero(left));
    }
  }
}

}  // namespace

SupersededRecords::SupersededRecords(const std::vector<std::shared_ptr<Segment>>& segments,
                                     const Transactions* transactions, int64_t replacing_end)
    : transactions_(transactions), replacing_end_(replacing_end) {
  sources_.reserve(segments.size());
  for (const auto& segment : segments) {
    sources_.push_back({.segment = segment, .index = segment->Keys()});
  }
}

absl::StatusOr<bool> SupersededRecords::FindAborted(Source* source) const {
  Segment* const segment = source->segment.get();
  if (source->scanned_to < 0) {
    // A segment written by compaction contains no aborted records.
    const bool has_any =
        !segment->name().is_replacement() &&
        !transactions_->AbortedIn(segment->base_offset(), segment->next_offset()).empty();
    source->scanned_to = has_any ? segment->base_offset() : segment->next_offset();
    source->scanned_position = kSegmentHeaderBytes;
  }
  if (source->scanned_to >= segment->next_offset()) return true;
  std::vector<StoredBatch> batches;
  EVENTLOG_RETURN_IF_ERROR(
      segment->Read(source->scanned_to, source->scanned_position, kScanStepBytes, &batches));
  if (batches.empty()) return true;  // SegmentRewriter reports the missing records
  for (const StoredBatch& batch : batches) {
    if (!transactions_->IsAborted(batch.header)) continue;
    source->aborted.emplace_back(batch.header.base_offset - segment->base_offset(),
                                 batch.header.next_offset() - segment->base_offset());
  }
  source->scanned_to = batches.back().header.next_offset();
  source->scanned_position = batches.back().position + batches.back().header.batch_bytes();
  return source->scanned_to >= segment->next_offset();
}

bool SupersededRecords::IsAborted(const Source& source, uint32_t offset_delta) {
  const auto next =
      std::upper_bound(source.aborted.begin(), source.aborted.end(), offset_delta,
                       [](int64_t delta, const Range& range) { return delta < range.first; });
  return next != source.aborted.begin() && offset_delta < std::prev(next)->second;
}

// Opens the key index of the next segment. Returns false if it first had to build that index or
// scan part of the segment. That is enough work for one step, so the caller returns and calls again
// later.
absl::StatusOr<bool> SupersededRecords::OpenNext() {
  Source& source = sources_[opened_];
  EVENTLOG_ASSIGN_OR_RETURN(const bool built, source.index->Prepare());
  if (built) return false;
  EVENTLOG_ASSIGN_OR_RETURN(const bool scanned, FindAborted(&source));
  if (!scanned) return false;
  EVENTLOG_ASSIGN_OR_RETURN(const int64_t entries, source.index->CountEntries());
  source.is_superseded.resize(static_cast<std::size_t>(entries));
  source.cursor.emplace(
      source.index, std::clamp<std::size_t>(kBufferedPages / sources_.size(), 1, kMaxPagesPerRead));
  EVENTLOG_ASSIGN_OR_RETURN(source.entries, source.cursor->Next());
  if (!source.entries.empty()) {
    heads_.push_back({source.entries.front().key(), opened_});
    std::push_heap(heads_.begin(), heads_.end(), std::greater<Head>());
  }
  ++opened_;
  return true;
}

absl::Status SupersededRecords::Advance() {
  Source& source = sources_[heads_[0].source];
  source.entries.remove_prefix(1);
  ++source.merged;
  if (source.entries.empty()) {
    EVENTLOG_ASSIGN_OR_RETURN(source.entries, source.cursor->Next());
  }
  Head moved = heads_[0];
  if (source.entries.empty()) {
    source.cursor.reset();  // frees its buffer
    moved = heads_.back();
    heads_.pop_back();
    if (heads_.empty()) return absl::OkStatus();
  } else {
    moved.key = source.entries.front().key();
  }
  // Sift the entry down by hand, which is cheaper than std::pop_heap followed by std::push_heap.
  std::size_t at = 0;
  for (std::size_t child = 1; child < heads_.size(); child = 2 * at + 1) {
    if (child + 1 < heads_.size() && heads_[child + 1] < heads_[child]) ++child;
    if (moved <= heads_[child]) break;
    heads_[at] = heads_[child];
    at = child;
  }
  heads_[at] = moved;
  return absl::OkStatus();
}

absl::StatusOr<bool> SupersededRecords::Find(int64_t max_entries) {
  while (opened_ < sources_.size()) {
    EVENTLOG_ASSIGN_OR_RETURN(const bool opened, OpenNext());
    if (!opened) return false;
  }
  for (; max_entries > 0 && !heads_.empty(); --max_entries) {
    const Head next = heads_[0];
    Source& source = sources_[next.source];
    if (!source.aborted.empty() && IsAborted(source, source.entries.front().offset_delta)) {
      source.is_superseded[source.merged] = true;
      ++source.superseded;
      EVENTLOG_RETURN_IF_ERROR(Advance());
      continue;
    }
    if (any_merged_ && next.key == last_.key &&
        source.segment->base_offset() + source.entries.front().offset_delta < replacing_end_) {
      Source& older = sources_[last_.source];
      older.is_superseded[last_entry_] = true;
      ++older.superseded;
    }
    last_ = next;
    last_entry_ = source.merged;
    any_merged_ = true;
    EVENTLOG_RETURN_IF_ERROR(Advance());
  }
  return heads_.empty();
}

absl::StatusOr<std::vector<uint32_t>> SupersededRecords::OffsetsOf(std::size_t segment) const {
  const Source& source = sources_[segment];
  std::vector<uint32_t> offsets;
  offsets.reserve(static_cast<std::size_t>(source.superseded));
  KeyIndex::Cursor cursor(source.index, kMaxPagesPerRead);
  for (std::size_t number = 0; std::ssize(offsets) < source.superseded;) {
    EVENTLOG_ASSIGN_OR_RETURN(const auto entries, cursor.Next());
    if (entries.empty()) break;
    for (const KeyEntry& entry : entries) {
      if (source.is_superseded[number++]) offsets.push_back(entry.offset_delta);
    }
  }
  SortOffsets(&offsets);
  return offsets;
}

}  // namespace eventlog::inline v1::internal
