#include "partition/sealed_batches.h"

#include <algorithm>
#include <vector>

#include "segment/segment.h"

namespace eventlog::inline v1::internal {

int64_t OffsetBeforeEnd(const Partition& partition, int64_t bytes) {
  const auto segments = partition.segments();
  if (segments.empty()) return partition.log_start_offset();
  auto first = segments.end();
  while (first != segments.begin() && bytes > 0) bytes -= (*--first)->end_position();
  return (*first)->OffsetAt(std::max<int64_t>(-bytes, 0)).value_or((*first)->base_offset());
}

std::optional<int64_t> VisitSealed(const Partition& partition, int64_t begin, int64_t end,
                                   int64_t read_bytes,
                                   absl::FunctionRef<void(const BatchHeader&)> visit) {
  std::optional<int64_t> reached = partition.log_start_offset();
  const auto segments = partition.segments();
  std::vector<StoredBatch> batches;
  for (auto segment = segments.begin(); segment != segments.end(); ++segment) {
    if (segment + 1 != segments.end() && segment[1]->base_offset() <= begin) continue;
    int64_t offset = std::max(begin, (*segment)->base_offset());
    for (int64_t position = -1; offset < end;) {
      batches.clear();
      const absl::Status read = (*segment)->Read(offset, position, read_bytes, &batches);
      partition.RecordCorruption(read);
      reached = read.ok() ? std::optional(offset) : std::nullopt;
      if (!read.ok() || batches.empty()) break;
      for (const StoredBatch& batch : batches) {
        if (batch.header.next_offset() <= end) visit(batch.header);
      }
      offset = batches.back().header.next_offset();
      position = batches.back().position + batches.back().header.batch_bytes();
    }
  }
  return reached;
}

bool IsRewrittenFrom(const Partition& partition, int64_t offset) {
  return std::ranges::any_of(partition.segments(), [offset](const auto& segment) {
    return segment->name().is_replacement() && segment->next_offset() > offset;
  });
}

}  // namespace eventlog::inline v1::internal
