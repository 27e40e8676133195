// Removes given records from the segments of a managed topic, by the procedure of compaction (R21).
#pragma once

#include <cstdint>
#include <memory>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/types/span.h"
#include "partition/partition.h"
#include "partition/segment_rewriter.h"

namespace eventlog::inline v1::internal {

// Not thread-safe. At most one may exist per partition.
class RecordRemoval {
 public:
  // `offsets` must be ascending and lie in SegmentMaintenance::ReplaceableSegments. The arguments
  // must outlive this object.
  RecordRemoval(Partition* partition, FileCache* files, absl::Span<const int64_t> offsets)
      : partition_(partition), files_(files), offsets_(offsets) {}

  bool done() const { return offsets_.empty() && rewriter_ == nullptr; }
  // Copies about `max_bytes`. Fails like Compaction::Step.
  absl::Status Step(int64_t max_bytes);

 private:
  absl::Status BeginRewrite();

  Partition* const partition_;
  FileCache* const files_;
  absl::Span<const int64_t> offsets_;          // those that follow the current rewrite
  std::vector<std::shared_ptr<Segment>> old_;  // the sources of rewriter_
  std::unique_ptr<SegmentRewriter> rewriter_;
};

}  // namespace eventlog::inline v1::internal
