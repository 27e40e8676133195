// Removes the expired records that follow an unfinished job, which keeps retention from advancing
// the log start. It rewrites segments by the procedure of compaction (R21), so offsets are stable.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <vector>

#include "absl/status/statusor.h"
#include "format/file_names.h"
#include "format/record_views.h"
#include "partition/partition.h"

namespace eventlog::inline v1::internal {

class SegmentRewriter;

// The number of records in rewritten segments of one partition.
using RecordCounts = std::map<SegmentName, int64_t>;

// Not thread-safe. At most one Thinning or Compaction may exist per partition.
class Thinning {
 public:
  // Works on the segments that lie below `end` and do not precede the first of the `needed`
  // offsets, which are sorted and disjoint. `counts` saves reading, and must outlive this object.
  Thinning(std::shared_ptr<Partition> partition, FileCache* files, int64_t end,
           std::vector<OffsetRange> needed, RecordCounts* counts);
  ~Thinning();

  // Reads about `max_bytes`, and returns whether the work is complete. Fails like Compaction::Step.
  absl::StatusOr<bool> Step(int64_t max_bytes);
  // Returns whether Step has anything to do.
  bool FindWork();

 private:
  using Segments = std::vector<std::shared_ptr<Segment>>;

  int64_t CountNeeded(int64_t begin, int64_t end) const;
  absl::Status CountRecords(int64_t max_bytes);
  void BeginRewrite();
  absl::Status Rewrite(int64_t max_bytes);

  const std::shared_ptr<Partition> partition_;
  FileCache* const files_;
  const std::vector<OffsetRange> needed_;
  RecordCounts* const counts_;
  Segments segments_;
  std::size_t current_ = 0;
  std::size_t first_merged_ = 0;  // the rewrite replaces the segments from it to the current one
  int64_t counted_end_ = 0;       // how far the current segment has been counted
  int64_t counted_ = 0;
  std::unique_ptr<SegmentRewriter> rewriter_;
};

}  // namespace eventlog::inline v1::internal
