#include "partition/thinning.h"

#include <algorithm>
#include <limits>
#include <utility>

#include "base/error.h"
#include "partition/segment_maintenance.h"
#include "partition/segment_rewriter.h"

namespace eventlog::inline v1::internal {

Thinning::~Thinning() = default;

Thinning::Thinning(std::shared_ptr<Partition> partition, FileCache* files, int64_t end,
                   std::vector<OffsetRange> needed, RecordCounts* counts)
    : partition_(std::move(partition)),
      files_(files),
      needed_(std::move(needed)),
      counts_(counts),
      segments_(partition_->maintenance().ReplaceableSegments()) {
  const int64_t first = needed_.empty() ? end : needed_.front().begin;
  std::erase_if(segments_, [=](const auto& segment) {
    return segment->next_offset() <= first || segment->next_offset() > end;
  });
  RecordCounts current;
  for (const auto& segment : segments_) current.insert(counts_->extract(segment->name()));
  *counts_ = std::move(current);
}

int64_t Thinning::CountNeeded(int64_t begin, int64_t end) const {
  int64_t count = 0;
  for (auto range = FirstEndingAfter(needed_, begin); range != needed_.end() && range->begin < end;
       ++range) {
    count += std::min(range->end, end) - std::max(range->begin, begin);
  }
  return count;
}

// A segment is rewritten when that removes at least half of its records, so each record is copied
// about once on average.
bool Thinning::FindWork() {
  for (; current_ < segments_.size(); ++current_) {
    const Segment& segment = *segments_[current_];
    int64_t records = segment.next_offset() - segment.base_offset();
    if (segment.name().is_replacement()) {
      const auto known = counts_->find(segment.name());
      if (known == counts_->end()) return true;
      records = known->second;
    }
    const int64_t needed = CountNeeded(segment.base_offset(), segment.next_offset());
    if (records > 0 && 2 * needed <= records) return true;
  }
  return false;
}

absl::StatusOr<bool> Thinning::Step(int64_t max_bytes) {
  if (rewriter_ == nullptr) {
    if (!FindWork()) return true;
    const SegmentName& name = segments_[current_]->name();
    if (name.is_replacement() && !counts_->contains(name)) {
      EVENTLOG_RETURN_IF_ERROR(CountRecords(max_bytes));
      return false;
    }
    BeginRewrite();
  }
  EVENTLOG_RETURN_IF_ERROR(Rewrite(max_bytes));
  return false;
}

// Transaction markers do not count, because a rewrite may keep them.
absl::Status Thinning::CountRecords(int64_t max_bytes) {
  Segment* const segment = segments_[current_].get();
  std::vector<StoredBatch> batches;
  EVENTLOG_RETURN_IF_ERROR(segment->Read(std::max(counted_end_, segment->base_offset()),
                                         /*position_hint=*/-1, max_bytes, &batches));
  if (batches.empty()) return Corrupt(segment->path(), "records are missing");
  for (const StoredBatch& batch : batches) {
    if ((batch.header.attributes & kControlBatch) == 0) counted_ += batch.header.record_count;
  }
  counted_end_ = batches.back().header.next_offset();
  if (counted_end_ >= segment->next_offset()) {
    (*counts_)[segment->name()] = std::exchange(counted_, 0);
    counted_end_ = 0;
  }
  return absl::OkStatus();
}

// Small predecessors are merged into the result, so that the number of files stays small.
void Thinning::BeginRewrite() {
  constexpr int64_t kSmallBytes = 1 << 20;
  const int64_t end = segments_[current_]->next_offset();
  int64_t bytes = 0;
  for (first_merged_ = current_; first_merged_ > 0; --first_merged_) {
    const Segment& older = *segments_[first_merged_ - 1];
    bytes += older.end_position();
    if (bytes > kSmallBytes || end - older.base_offset() > std::numeric_limits<uint32_t>::max() ||
        CountNeeded(older.base_offset(), end) > kMaxKeyedOffsets) {
      break;
    }
  }
  std::vector<RewriteSource> sources;
  for (std::size_t i = first_merged_; i <= current_; ++i) sources.push_back({segments_[i]});
  const PartitionConfig config = partition_->config();
  rewriter_ =
      std::make_unique<SegmentRewriter>(files_, std::move(sources),
                                        RewriteRules{.batch_bytes = config.batch_bytes,
                                                     .compression_type = config.compression_type,
                                                     .only = &needed_});
}

absl::Status Thinning::Rewrite(int64_t max_bytes) {
  EVENTLOG_ASSIGN_OR_RETURN(const bool is_copied, rewriter_->Copy(max_bytes));
  if (!is_copied) return absl::OkStatus();
  EVENTLOG_ASSIGN_OR_RETURN(const std::shared_ptr<Segment> rewritten, rewriter_->Finish());
  rewriter_.reset();
  const auto old = absl::MakeConstSpan(segments_).first(current_ + 1).subspan(first_merged_);
  EVENTLOG_RETURN_IF_ERROR(partition_->maintenance().ReplaceSegments(old, rewritten));
  const auto first = segments_.begin() + static_cast<std::ptrdiff_t>(first_merged_);
  *segments_.erase(first, first + std::ssize(old) - 1) = rewritten;
  current_ = first_merged_ + 1;
  return absl::OkStatus();
}

}  // namespace eventlog::inline v1::internal
