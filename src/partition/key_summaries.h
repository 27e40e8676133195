// Manages the key summaries of one partition (format/key_summary_file.h): it tracks which segments
// each summary covers, and decides when to merge them. With summaries, a key lookup reads at most
// one page per summary instead of searching every segment. The number of summaries is logarithmic
// in the number of segments: the indexes of every eight rolled segments are merged, and 1,250
// segments need two summaries. The Bloom filters of about 45 million keys fit into memory
// (key_index_cache.h). With more keys, a lookup reads a page of each summary whose filter does not.
//
// Only the process that writes the log's files builds summaries, in its background thread or in
// Log::RunMaintenance. Read-only logs and guests use its files. If appends outpace indexing, the
// next lookup builds the missing key indexes before it returns.
//
// Invariants:
// - A summary is used for a segment only if it was built from that segment's current key index.
//   This is checked whenever the segment list changes, so any process may change segments without
//   updating the summaries.
// - Summaries are optional. Segments that no valid summary covers are searched individually.
//
// A merge writes the new summary before it deletes the old ones, so summaries temporarily need up
// to twice their usual space: 13 to 26 bytes for each distinct key of a segment (13 if every record
// has a different key), and 28 for each listed record.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "base/mutex.h"
#include "io/file_cache.h"
#include "partition/segment_set.h"
#include "segment/key_summary.h"
#include "segment/key_summary_builder.h"

namespace eventlog::inline v1::internal {

// An immutable snapshot of a partition's segments and summaries.
struct KeyCoverage {
  uint64_t version = 0;                            // SegmentSet::version
  std::vector<std::shared_ptr<Segment>> segments;  // oldest first
  // Partitions the rolled segments into ranges with at most one summary each, newest first.
  std::vector<SegmentRange> ranges;
};

// Thread-safe. Lock order: merge_mutex_, mutex_, the lock of a key index or summary.
class KeySummaries {
 public:
  // `cache` may be null. `request_merge` schedules calls to Merge, and is called with no lock held.
  KeySummaries(FileCache* files, KeyIndexCache* cache, const SegmentSet* segments,
               std::function<void()> request_merge)
      : files_(files),
        cache_(cache),
        segments_(segments),
        request_merge_(std::move(request_merge)) {}

  // Returns the current snapshot. Reads files if the segments have changed since the last call.
  std::shared_ptr<const KeyCoverage> Coverage() EVENTLOG_LOCKS(mutex_);
  // Stops using a summary that could not be read. Merge rebuilds it.
  void Reject(const KeySummary& summary, const absl::Status& error) EVENTLOG_LOCKS(mutex_);

  // Performs one step of merging key indexes into a summary, if a merge is due. Only segments whose
  // key indexes are already built are merged. Returns whether the caller should call again. After
  // an error, such as a full disk, the merge is abandoned, and a later call restarts it. Only the
  // process that writes the log may call this.
  bool Merge() EVENTLOG_LOCKS(mutex_);
  // Stops merging, and waits for a running Merge call. No file is written afterwards.
  void Stop();

 private:
  std::shared_ptr<const KeyCoverage> Refresh(bool* reloaded) EVENTLOG_LOCKS(mutex_);
  SegmentRange LoadRange(const std::vector<std::shared_ptr<Segment>>& segments, std::size_t end)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  // Evicts the cached key filters of the segments and summaries that the snapshot `next` no longer
  // searches.
  void DropFilters(const KeyCoverage& next) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void Exclude(const KeySummary& summary, const absl::Status& error) EVENTLOG_LOCKS(mutex_);
  // Starts using a newly built summary, and deletes the summaries that it supersedes. Returns false
  // if the new summary is unusable.
  bool Install(const KeySummaryBuilder& built) EVENTLOG_LOCKS(mutex_);

  FileCache* const files_;
  KeyIndexCache* const cache_;
  const SegmentSet* const segments_;
  const std::function<void()> request_merge_;

  Mutex merge_mutex_;
  bool stopped_ ABSL_GUARDED_BY(merge_mutex_) = false;
  std::unique_ptr<KeySummaryBuilder> builder_ ABSL_GUARDED_BY(merge_mutex_);  // null when idle
  // SegmentSet::version when builder_ was created.
  uint64_t planned_version_ ABSL_GUARDED_BY(merge_mutex_) = 0;

  Mutex mutex_ ABSL_ACQUIRED_AFTER(merge_mutex_);
  std::shared_ptr<const KeyCoverage> coverage_ ABSL_GUARDED_BY(mutex_);
  bool is_stale_ ABSL_GUARDED_BY(mutex_) = true;
  // The table_hash of each summary that could not be read and must not be used again.
  std::vector<uint64_t> rejected_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace eventlog::inline v1::internal
