// The key summaries of one partition (format/key_summary_file.h): which segments each one covers,
// and when they are merged. With them a lookup reads at most one page per summary instead of
// searching every segment, and the number of summaries is logarithmic in the number of segments.
//
// Invariants:
// - A summary is used only for segments whose key indexes it was merged from, which is checked
//   whenever the segments change. So any process may change segments and ignore the summaries.
// - Summaries are optional. Lookups search the segments that no valid summary covers one by one.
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
  std::vector<SegmentRange> ranges;                // of all segments but the last, newest first
};

// Thread-safe. Lock order: merge_mutex_, mutex_, the lock of a key index or summary.
class KeySummaries {
 public:
  // `cache` may be null. `request_merge` asks for calls of Merge. It is called without a lock.
  KeySummaries(FileCache* files, KeyIndexCache* cache, const SegmentSet* segments,
               std::function<void()> request_merge)
      : files_(files),
        cache_(cache),
        segments_(segments),
        request_merge_(std::move(request_merge)) {}

  // The current snapshot. Reads files if the segments have changed since the last call.
  std::shared_ptr<const KeyCoverage> Coverage();
  // Stops using a summary that could not be read. Merge rebuilds it.
  void Reject(const KeySummary& summary, const absl::Status& error);

  // For the writer. Performs one step of a merge, if one is due among the segments whose key
  // indexes are prepared. Returns whether to call it again. After an error, such as a full disk,
  // the merge is abandoned, and a later call restarts it.
  bool Merge();
  // Waits for a running step. Afterwards no file is written.
  void Stop();

 private:
  std::shared_ptr<const KeyCoverage> Refresh(bool* reloaded);
  SegmentRange LoadRange(const std::vector<std::shared_ptr<Segment>>& segments, std::size_t end)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  // Frees the filters in coverage_ that `next` no longer needs.
  void DropFilters(const KeyCoverage& next) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void Exclude(const KeySummary& summary, const absl::Status& error);
  // Starts to use a new summary and deletes those that it supersedes. False: it is unusable.
  bool Install(const KeySummaryBuilder& built);

  FileCache* const files_;
  KeyIndexCache* const cache_;
  const SegmentSet* const segments_;
  const std::function<void()> request_merge_;

  Mutex merge_mutex_;
  bool stopped_ ABSL_GUARDED_BY(merge_mutex_) = false;
  std::unique_ptr<KeySummaryBuilder> builder_ ABSL_GUARDED_BY(merge_mutex_);  // null: no merge
  uint64_t planned_version_ ABSL_GUARDED_BY(merge_mutex_) = 0;  // of the segments, for builder_

  Mutex mutex_ ABSL_ACQUIRED_AFTER(merge_mutex_);
  std::shared_ptr<const KeyCoverage> coverage_ ABSL_GUARDED_BY(mutex_);
  bool is_stale_ ABSL_GUARDED_BY(mutex_) = true;
  std::vector<uint64_t> rejected_ ABSL_GUARDED_BY(mutex_);  // table hashes
};

}  // namespace eventlog::inline v1::internal
