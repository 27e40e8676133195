// Copies neighbouring segments into a new one and leaves out the records that compaction drops.
//
// Invariants:
// - The new segment's batches cover the same offsets, without gaps. Batches without records stand
//   for offsets that have none left. No offset gets a higher leader epoch than it had.
// - Records keep their offsets, timestamps, headers, keys and values.
// - Batches with a writer keep their bounds, and the last one of each writer stays, if need be
//   without records. Small neighbours of the others are merged.
// - The markers of transactions stay as they are, but for commits of which nothing is left.
//
// Memory: some batches and the offsets to drop, whatever the size of the segments.
#pragma once

#include <cstdint>
#include <functional>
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
#include "io/file_cache.h"
#include "segment/segment.h"
#include "segment/segment_draft.h"
#include "segment/segment_index.h"

namespace eventlog::inline v1::internal {

// A finished segment, and the offsets of its records that have a newer record with the same key.
struct RewriteSource {
  std::shared_ptr<Segment> segment;
  std::vector<uint32_t> superseded = {};  // deltas against the segment's base offset, rising
};

// Whether the tombstone of this key must outlast its delete horizon.
using TombstoneGuard = std::function<bool(std::string_view key)>;

struct RewriteRules {
  int64_t batch_bytes = 64 << 10;  // neighbouring batches are merged up to this size
  CompressionType compression_type = CompressionType::kNone;  // of the batches that are made anew
  int64_t now_ms = 0;                                         // in the log's time
  // How long tombstones stay after the first compaction that has met them.
  int64_t delete_retention_ms = 0;
  // Whether tombstones may be dropped after that time. Only when no segment below the sources has
  // an older record of a key that has a tombstone here: it would come back to life.
  bool drop_tombstones = false;
  TombstoneGuard keeps_tombstone = {};  // null: none is kept
};

struct RewriteFigures {
  int64_t records = 0;  // in the sources
  int64_t dropped = 0;  // of them
};

// One caller at a time.
class SegmentRewriter {
 public:
  // `sources` are neighbours, oldest first. They take no more batches.
  SegmentRewriter(FileCache* files, std::vector<RewriteSource> sources, const RewriteRules& rules);
  // Removes the new file, unless Finish has returned it.
  ~SegmentRewriter();
  SegmentRewriter(const SegmentRewriter&) = delete;
  SegmentRewriter& operator=(const SegmentRewriter&) = delete;

  // Copies about this many bytes more. True: everything is copied. After an error the rewriter can
  // only be destroyed. ResourceExhausted; NotFound: a source was removed meanwhile; DataLoss
  // (kCorruptData): a source is damaged; Unimplemented (kNewerFormat).
  absl::StatusOr<bool> Copy(int64_t max_bytes);
  // Syncs the new segment, after everything was copied. Its file gets its name from
  // Partition::ReplaceSegments. Errors as Copy.
  absl::StatusOr<std::shared_ptr<Segment>> Finish();
  const RewriteFigures& figures() const { return figures_; }
  // The number of the source that Copy is reading, for its errors.
  std::size_t reading() const { return current_; }

 private:
  // What a batch has left, with deltas against its base offset and base timestamp.
  struct Remains {
    std::string_view records = {};
    int32_t count = 0;
    int64_t max_timestamp_ms = 0;
    int64_t delete_horizon_ms = -1;
    bool unchanged = false;  // nothing was dropped, and the horizon is the same
  };
  // A batch that takes the records of small neighbours, and offsets without a record. It ends where
  // the next batch begins.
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
  bool KeepsTombstone(const EncodedRecord& record) const;
  int64_t DeleteHorizonMs(const BatchHeader& header) const;
  bool IsSmall(const Remains& remains) const {
    return std::ssize(remains.records) < rules_.batch_bytes / 2;
  }
  void BeginMerged(const BatchHeader& header);
  bool CanExtend(const BatchHeader& header) const;
  bool CanMerge(const BatchHeader& header, const Remains& remains) const;
  absl::Status Merge(const BatchHeader& header, const Remains& remains);
  // Leaves the offsets of this batch without records.
  absl::Status Skip(const BatchHeader& header);
  absl::StatusOr<bool> IsLastOfWriter(const BatchHeader& header);
  absl::Status FindLastOfWriters();
  absl::Status CopyWhole(const StoredBatch& batch);
  absl::Status Seal(const BatchHeader& header, std::string_view records);
  absl::Status SealMerged();

  FileCache* const files_;
  const std::vector<RewriteSource> sources_;
  const RewriteRules rules_;
  const Segment::Place place_;  // of the new segment
  const uint64_t seed_;
  SegmentDraft draft_;
  SegmentIndex index_;
  bool started_ = false;
  bool finished_ = false;
  RewriteFigures figures_;

  std::size_t current_ = 0;          // the source that is being read
  std::size_t next_superseded_ = 0;  // the first of its dropped offsets that was not met yet
  int64_t next_offset_;              // where the next batch begins, in the sources and in the draft
  int64_t next_position_;            // of that batch in the source
  std::string selected_;             // what Remains::records may refer to
  std::optional<Merged> merged_;
  std::map<int64_t, int64_t> last_of_writers_;  // producer id, base offset; empty: not known yet
  std::set<int64_t> idle_writers_;  // producer ids: the new segment has nothing behind their marker
};

}  // namespace eventlog::inline v1::internal
