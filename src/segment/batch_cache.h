// Caches recently read, verified batches, so that a log's readers can share them.
//
// The unit of caching is a "run": the consecutive batches that one segment read returned.
//
// Invariants:
// - A run belongs to one Segment object. Written bytes never change, and recovery creates new
//   Segment objects, so data from before a truncation is never returned.
// - All cached runs and their record views use at most `capacity_bytes`, including runs that
//   readers still hold.
// - Only runs that no reader holds are evicted. Runs that were requested only once are evicted
//   first if they use more than a quarter of the capacity. A reader that scans the whole log
//   therefore does not displace the runs that several readers share.
// - Once a run has been requested three times, its records are decoded into views that later
//   readers share. This is done only if the views fit into the free space, plus the space of runs
//   that have not been requested since this run was added.
#pragma once

#include <cstdint>
#include <list>
#include <map>
#include <memory>
#include <utility>
#include <vector>

#include "base/mutex.h"
#include "eventlog/record.h"
#include "segment/batch_reader.h"

namespace eventlog::inline v1::internal {

// Thread-safe. Performs no I/O under its lock.
class BatchCache {
 public:
  // A capacity of 0 caches nothing.
  explicit BatchCache(int64_t capacity_bytes) : capacity_bytes_(capacity_bytes) {}

  // Appends to *batches the cached batch that starts at `position`, and the following batches that
  // were read together with it. Returns false on a cache miss.
  bool Find(uint64_t segment, int64_t position, std::vector<StoredBatch>* batches)
      EVENTLOG_LOCKS(mutex_);
  // Caches the batches that one ReadBatches call returned, and appends them to *batches. `run` must
  // not be empty.
  void Add(uint64_t segment, std::vector<StoredBatch> run, std::vector<StoredBatch>* batches);
  int64_t bytes() const;

 private:
  using BatchViews = std::vector<std::vector<RecordView>>;  // one list of views for each batch
  struct Run {
    std::vector<StoredBatch> batches;
    int64_t views_bytes = 0;  // upper bound on the memory that `views` needs
    BatchViews views = {};    // built lazily under the lock, then constant
  };
  using Place = std::pair<uint64_t, int64_t>;  // segment, position of the first batch
  struct Entry {
    std::shared_ptr<Run> run;
    int64_t bytes = 0;
    int64_t requests = 1;  // number of requests, including the first read
    uint64_t added = 0;    // request_clock_ when it was added
    uint64_t used = 0;     // request_clock_ at the last request
    std::list<Place>::iterator lru_position = {};

    bool again() const { return requests > 1; }  // true: listed in again_; false: in once_
  };
  using Entries = std::map<Place, Entry>;

  using Runs = std::vector<std::shared_ptr<Run>>;

  // The result of a lookup. `run` is null on a cache miss.
  struct Hit {
    Place place;
    std::shared_ptr<Run> run;
    const BatchViews* views = nullptr;  // null when the run has none
    bool wants_views = false;           // the caller should build the views
  };

  Hit LookUp(const Place& place) EVENTLOG_LOCKS(mutex_);
  static BatchViews MakeViews(const Run& run);
  // Whether the cache has room for the decoded record views of this entry.
  bool HasRoomForViews(const Entry& entry) const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  // Stores the decoded record views with the cached batches, and returns them. Returns null if the
  // batches are no longer cached or the views do not fit.
  const BatchViews* KeepViews(const Hit& hit, BatchViews views) EVENTLOG_LOCKS(mutex_);
  // Appends the cached batches of `hit` to *batches, starting at index `first`. Each appended batch
  // keeps the whole cache entry's memory alive.
  static void Append(const Hit& hit, std::size_t first, std::vector<StoredBatch>* batches);
  // Inserts a run into the cache. Evicted runs are moved to *dropped, so that the caller can free
  // them after releasing the lock.
  void Keep(const Place& place, const std::shared_ptr<Run>& run, int64_t bytes, Runs* dropped)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  // Evicts runs until `bytes` more fit. Returns false if that is impossible because readers still
  // hold the remaining runs.
  bool EvictFor(int64_t bytes, Runs* dropped) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  // Evicts the least recently used run that no reader holds, from again_ or once_. Only runs whose
  // last request was before `used_before`, a value of request_clock_, qualify. Returns whether a
  // run was evicted.
  bool DropOldest(bool again, uint64_t used_before, Runs* dropped)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void Drop(Entries::iterator entry, Runs* dropped) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  const int64_t capacity_bytes_;
  mutable Mutex mutex_;
  Entries entries_ ABSL_GUARDED_BY(mutex_);
  std::list<Place> once_ ABSL_GUARDED_BY(mutex_);   // requested once, newest first
  std::list<Place> again_ ABSL_GUARDED_BY(mutex_);  // requested repeatedly, most recent first
  int64_t bytes_ ABSL_GUARDED_BY(mutex_) = 0;
  int64_t once_bytes_ ABSL_GUARDED_BY(mutex_) = 0;      // total size of the runs in once_
  uint64_t request_clock_ ABSL_GUARDED_BY(mutex_) = 0;  // counts requests and additions
};

}  // namespace eventlog::inline v1::internal
