// Copies adjacent segments into a new one, omitting the records that compaction drops.
//
// Invariants:
// - The new segment's batches cover the same offsets, without gaps. Empty batches cover the offsets
//   whose records were all dropped. The leader epoch of an offset never increases.
// - Records keep their offsets, timestamps, headers, keys and values.
// - Batches with a producer ID keep their offset ranges, and each producer's last batch is kept
//   even if it becomes empty. Other small adjacent batches are merged.
// - Transaction markers are kept unchanged, except commit markers whose records are all gone.
//
// Memory use is a few batches plus the offsets to drop, regardless of the size of the segments.
#pragma once

#include <cstdint>
#include <iterator>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "eventlog/options.h"
#include "format/record.h"
#include "format/record_batch.h"
#include "format/record_views.h"
#include "io/file_cache.h"
#include "partition/tombstone_guard.h"
#include "segment/segment.h"
#include "segment/segment_draft.h"
#include "segment/segment_index.h"

namespace eventlog::inline v1::internal {

// A rolled segment, and the offsets of its records that have a newer record with the same key.
struct RewriteSource {
  std::shared_ptr<Segment> segment;
  std::vector<uint32_t> superseded = {};  // ascending deltas from the segment's base offset
};

struct RewriteRules {
  int64_t batch_bytes = 64 << 10;  // adjacent batches are merged up to this size
  CompressionType compression_type = CompressionType::kNone;  // for re-encoded batches
  int64_t now_ms = 0;                                         // in log time
  // How long tombstones are retained after the first compaction that encounters them.
  int64_t delete_retention_ms = 0;
  // Whether expired tombstones may be removed. Set it only if no older segment contains a value for
  // their keys, because that value would reappear.
  bool drop_tombstones = false;
  TombstoneGuard* guard = nullptr;  // if null, no expired tombstone is kept
  // If set, it replaces RewriteSource::superseded: only these sorted, disjoint offsets are kept.
  const std::vector<OffsetRange>* only = nullptr;
};

struct RewriteStats {
  int64_t records = 0;  // records in the sources
  int64_t dropped = 0;  // how many of those were dropped
};

// Not thread-safe.
class SegmentRewriter {
 public:
  // `sources` must be adjacent rolled segments, oldest first.
  SegmentRewriter(FileCache* files, std::vector<RewriteSource> sources, const RewriteRules& rules);
  // Removes the new file, unless Finish has returned it.
  ~SegmentRewriter();
  SegmentRewriter(const SegmentRewriter&) = delete;
  SegmentRewriter& operator=(const SegmentRewriter&) = delete;

  // Copies about `max_bytes` more. Returns true when everything is copied. After an error, the
  // rewriter can only be destroyed. ResourceExhausted; NotFound: a source was removed concurrently;
  // DataLoss (kCorruptData): a source is corrupt; Unimplemented (kNewerFormat).
  absl::StatusOr<bool> Copy(int64_t max_bytes);
  // Syncs the new segment and returns it. Call it after Copy has returned true. The file keeps its
  // temporary name until SegmentMaintenance::ReplaceSegments. Returns the same errors as Copy.
  absl::StatusOr<std::shared_ptr<Segment>> Finish();
  const RewriteStats& stats() const { return stats_; }
  // Returns the index of the source segment that Copy is reading, which identifies the segment that
  // caused an error.
  std::size_t reading() const { return current_; }

 private:
  // The records of a batch that compaction keeps. Their offset and timestamp deltas are still
  // relative to the original batch.
  struct Remains {
    std::string_view records = {};
    int32_t count = 0;
    int64_t max_timestamp_ms = 0;
    int64_t delete_horizon_ms = -1;
    bool unchanged = false;  // no record was removed, and the delete horizon is the same
  };
  // An output batch under construction. It combines the records of small adjacent batches, and also
  // covers the offsets of removed records. Its offset range extends to the start of the next batch.
  struct Merged {
    BatchHeader header = {};
    std::string records = {};
  };

  const Segment& source() const { return *sources_[current_].segment; }
  absl::Status Start();
  absl::Status Take(const StoredBatch& batch);
  absl::Status TakeOfWriter(const StoredBatch& batch, const Remains& remains);
  absl::Status TakeMarker(const StoredBatch& batch);
  absl::StatusOr<Remains> Select(const StoredBatch& batch);
  absl::StatusOr<Remains> SelectEach(const StoredBatch& batch);
  bool IsSuperseded(int64_t offset);
  bool HasSuperseded(int64_t end_offset) const;
  bool DropsTombstones(const BatchHeader& header) const;
  bool KeepsTombstone(const EncodedRecord& record, int64_t offset) const;
  int64_t DeleteHorizonMs(const BatchHeader& header) const;
  bool IsSmall(const Remains& remains) const {
    return std::ssize(remains.records) < rules_.batch_bytes / 2;
  }
  void BeginMerged(const BatchHeader& header);
  bool CanExtend(const BatchHeader& header) const;
  bool CanMerge(const BatchHeader& header, const Remains& remains) const;
  absl::Status Merge(const BatchHeader& header, const Remains& remains);
  // Removes all records of this batch. Its offsets become part of the merged output batch.
  absl::Status Skip(const BatchHeader& header);
  absl::StatusOr<bool> IsLastOfWriter(const BatchHeader& header);
  absl::Status FindLastOfWriters();
  absl::Status CopyWhole(const StoredBatch& batch);
  absl::Status Seal(const BatchHeader& header, std::string_view records);
  absl::Status SealMerged();

  FileCache* const files_;
  const std::vector<RewriteSource> sources_;
  const RewriteRules rules_;
  const SegmentPlace place_;  // location and name of the new segment
  const uint64_t seed_;
  SegmentDraft draft_;
  SegmentIndex index_;
  bool started_ = false;
  bool finished_ = false;
  RewriteStats stats_;

  std::size_t current_ = 0;          // the source that is being read
  std::size_t next_superseded_ = 0;  // index into that source's `superseded` list
  int64_t next_offset_;              // base offset of the next batch to copy
  int64_t next_position_;            // file position of that batch in the source
  std::string selected_;             // storage for Remains::records
  std::optional<Merged> merged_;
  // Maps each producer ID to the base offset of its last batch. Loaded on first use.
  std::map<int64_t, int64_t> last_of_writers_;
  // IDs of the producers that have no surviving batch after their last transaction marker.
  std::set<int64_t> idle_writers_;
};

}  // namespace eventlog::inline v1::internal
