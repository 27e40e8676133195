// Finds the records that compaction removes: records that have a newer record with the same key,
// and records of aborted transactions.
//
// It merges the segments' key indexes and keeps one bit per record, so 10^8 records need 12 MiB.
// The indexes themselves are read from disk.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/types/span.h"
#include "format/key_index_file.h"
#include "format/record_batch.h"
#include "partition/transactions.h"
#include "segment/key_index.h"

namespace eventlog::inline v1::internal {

class Segment;

// Not thread-safe. Fails with the errors of KeyIndex.
class SupersededRecords {
 public:
  // `segments` must be rolled, oldest first, and contain no open transaction. `transactions` must
  // outlive this object. Only records below `replacing_end` supersede others.
  SupersededRecords(const std::vector<std::shared_ptr<Segment>>& segments,
                    const Transactions* transactions, int64_t replacing_end = kMaxOffset);

  // Examines up to `max_entries` more records, or builds one missing key index. Returns whether all
  // records have been examined. The methods below may be called only after that.
  absl::StatusOr<bool> Find(int64_t max_entries);

  // Returns the index in `segments` of the segment that caused an error in Find. May be called only
  // after Find has failed.
  std::size_t reading() const { return opened_ < sources_.size() ? opened_ : heads_[0].source; }

  // CountKept and CountSuperseded return how many keyed records of a segment compaction keeps and
  // removes. `segment` is an index into the constructor's `segments`.
  int64_t CountKept(std::size_t segment) const {
    return std::ssize(sources_[segment].is_superseded) - CountSuperseded(segment);
  }
  int64_t CountSuperseded(std::size_t segment) const { return sources_[segment].superseded; }
  // Returns the superseded offsets as ascending deltas from the base offset. Rereads the key index.
  absl::StatusOr<std::vector<uint32_t>> OffsetsOf(std::size_t segment) const;

 private:
  // A half-open range of offsets, relative to a segment's base offset.
  using Range = std::pair<int64_t, int64_t>;
  struct Source {
    std::shared_ptr<Segment> segment;
    std::shared_ptr<KeyIndex> index;
    std::vector<Range> aborted = {};  // the batches of aborted transactions
    int64_t scanned_to = -1;          // `aborted` is complete up to this offset; -1 initially
    int64_t scanned_position = 0;     // file position of the batch at scanned_to
    std::optional<KeyIndex::Cursor> cursor = {};
    absl::Span<const KeyEntry> entries = {};  // read but not yet merged
    std::size_t merged = 0;
    std::vector<bool> is_superseded = {};  // one flag per entry of the key index, in index order
    int64_t superseded = 0;
  };
  // The next unmerged key index entry of one segment.
  struct Head {
    KeyHash key;
    std::size_t source = 0;  // among equal keys, the oldest record sorts first
    friend auto operator<=>(const Head&, const Head&) = default;
  };

  absl::StatusOr<bool> OpenNext();
  // Scans the next part of the segment for aborted batches. Returns true once the whole segment has
  // been scanned.
  absl::StatusOr<bool> FindAborted(Source* source) const;
  static bool IsAborted(const Source& source, uint32_t offset_delta);
  // Consumes the smallest entry, heads_[0], and replaces it with the next entry of the same
  // segment.
  absl::Status Advance();

  const Transactions* const transactions_;
  const int64_t replacing_end_;
  std::vector<Source> sources_;
  std::size_t opened_ = 0;
  std::vector<Head> heads_;     // a min-heap
  Head last_;                   // the last merged entry that is not aborted
  std::size_t last_entry_ = 0;  // position of last_ in its segment's key index
  bool any_merged_ = false;
};

}  // namespace eventlog::inline v1::internal
