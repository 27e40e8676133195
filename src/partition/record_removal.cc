#include "partition/record_removal.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "base/error.h"
#include "fmt/format.h"
#include "partition/segment_maintenance.h"

namespace eventlog::inline v1::internal {

absl::Status RecordRemoval::BeginRewrite() {
  const PartitionConfig config = partition_->config();
  const std::vector<std::shared_ptr<Segment>> all = partition_->maintenance().ReplaceableSegments();
  const auto holder = std::find_if(all.begin(), all.end(), [this](const auto& segment) {
    return segment->next_offset() > offsets_.front();
  });
  if (holder == all.end() || (*holder)->base_offset() > offsets_.front()) {
    return Corrupt(partition_->name().directory,
                   fmt::format("no rolled segment has offset {}", offsets_.front()));
  }
  // Erasing a recent record rolls the active segment early. Merging segments of similar size keeps
  // the number of such small segments logarithmic.
  auto first = holder;
  for (int64_t bytes = (*holder)->end_position(); first != all.begin(); --first) {
    const Segment& older = **std::prev(first);
    if (older.end_position() > std::min(2 * bytes, config.segment_bytes - bytes) ||
        (*holder)->next_offset() - older.base_offset() > kMaxKeyedOffsets) {
      break;
    }
    bytes += older.end_position();
  }
  old_.assign(first, std::next(holder));
  std::vector<RewriteSource> sources;
  sources.reserve(old_.size());
  for (const auto& segment : old_) sources.push_back({segment});
  for (; !offsets_.empty() && offsets_[0] < (*holder)->next_offset(); offsets_.remove_prefix(1)) {
    sources.back().superseded.push_back(
        static_cast<uint32_t>(offsets_[0] - (*holder)->base_offset()));
  }
  rewriter_ = std::make_unique<SegmentRewriter>(
      files_, std::move(sources),
      RewriteRules{.batch_bytes = config.batch_bytes, .compression_type = config.compression_type});
  return absl::OkStatus();
}

absl::Status RecordRemoval::Step(int64_t max_bytes) {
  if (rewriter_ == nullptr) EVENTLOG_RETURN_IF_ERROR(BeginRewrite());
  EVENTLOG_ASSIGN_OR_RETURN(const bool copied, rewriter_->Copy(max_bytes));
  if (!copied) return absl::OkStatus();
  EVENTLOG_ASSIGN_OR_RETURN(const std::shared_ptr<Segment> rewritten, rewriter_->Finish());
  rewriter_.reset();
  // Build the key index first. Otherwise every lookup would wait for it, and other processes would
  // build their own. If that fails, it is built on demand.
  rewritten->Keys()->BuildFromDraft().IgnoreError();
  return partition_->maintenance().ReplaceSegments(old_, rewritten);
}

}  // namespace eventlog::inline v1::internal
