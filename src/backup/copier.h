// Copies a log into a new log directory, up to a consistent cut (an end offset for each partition,
// see cut.h). If the log deletes a file before it is copied, the caller retries with a newer cut.
// The retry keeps the segments that were already copied.
//
// Records that are in no segment yet are written to a new journal. The copy's checkpoint covers all
// of its segments. A torn tail can only follow the checkpoint, so recovery never mistakes
// corruption in a backup for a torn tail.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "backup/cut.h"
#include "backup/segment_copier.h"
#include "format/journal_group.h"

namespace eventlog::inline v1::internal {

class LogCopier {
 public:
  // `target` must be an empty directory. `previous` is the directory of the previous backup, or an
  // empty string if there is none.
  LogCopier(const CutSource& source, std::string target, std::string previous, CopyPolicy policy)
      : source_(source),
        file_system_(source.file_system),
        target_(std::move(target)),
        previous_(std::move(previous)),
        policy_(std::move(policy)) {}

  // Copies the log up to `cut`. On success, the copy is complete, verified and durable. `started`
  // is the start time of the backup run, and `clock` its history. Returns the same errors as
  // FindCut.
  absl::Status Copy(const LogCut& cut, const LogMoment& started, const ClockHistory& clock);

  // See CutSource::short_lived.
  const std::set<PartitionKey>& short_lived() const { return short_lived_; }
  // Whether the copied segment is a hard link to the file in the previous backup.
  bool IsReused(const PartitionKey& partition, const SegmentName& segment) const;

 private:
  struct CopiedSegment {
    bool is_complete = false;
    bool is_reused = false;
    int64_t bytes = 0;  // see SegmentExtent::bytes
    int64_t end_offset = 0;
  };
  using CopiedSegments = std::map<SegmentName, CopiedSegment>;

  std::vector<PartitionKey> CopyOrder(const LogCut& cut) const;
  absl::Status CopyPartitions(const LogCut& cut);
  // These two may run concurrently for different partitions.
  absl::StatusOr<PartitionContents> CopyPartition(const LogCut& cut, const PartitionKey& key);
  absl::Status CopySegments(const LogCut& cut, const PartitionKey& key,
                            const std::vector<SegmentExtent>& segments);
  void AddToMetadata(const LogCut& cut, const PartitionKey& key, const PartitionContents& contents);
  absl::Status RemoveOtherPartitions(const CatalogFile& catalog);

  const CutSource& source_;
  FileSystem* const file_system_;
  const std::string target_;
  const std::string previous_;
  const CopyPolicy policy_;
  // The source log's generation at the time when the segments in `copied_` were copied.
  uint64_t generation_ = 0;
  // While partitions are copied, each has an entry, so that the map itself does not change.
  std::map<PartitionKey, CopiedSegments> copied_;
  std::set<PartitionKey> short_lived_;
  std::map<PartitionKey, PartitionCheckpoint> entries_;  // of the copy's checkpoint
  // The records of the cut that are in no copied segment. They become the journal of the copy.
  std::vector<GroupBuilder> journal_;
};

}  // namespace eventlog::inline v1::internal
