// Keeps segments open that the log is likely to delete before a backup has read them. An open file
// remains readable after its deletion.
//
// These are the segments of topics that were created during the run, and of partitions that lost a
// segment in an earlier attempt. They are opened just before the journal is read. An event store's
// segments are opened after that, so that a backup never has both a finished erasure and the erased
// events.
#pragma once

#include <cstddef>
#include <map>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "backup/cut.h"

namespace eventlog::inline v1::internal {

// Selects the partitions of new topics and CutSource::short_lived. Those with the fewest segments
// come first, until kMaxOpen files or an eighth of the process's limit are open. Not thread-safe.
class SegmentOpener {
 public:
  static constexpr std::size_t kMaxOpen = 128;

  explicit SegmentOpener(const CutSource& source);

  // Lists and opens the segments of the selected partitions. Call it before the checkpoint of the
  // cut is read: that checkpoint covers all records that an earlier compaction has considered.
  absl::Status OpenBeforeCut();
  // Moves the results into `cut`, and opens the segments that are still missing.
  absl::Status OpenAfterCut(LogCut* cut);

 private:
  using Partitions = std::map<PartitionKey, PartitionCut>;

  bool IsSelected(const PartitionKey& key) const;
  // Returns the selected partitions, in the order in which they get descriptors.
  std::vector<PartitionCut*> Select(Partitions* partitions) const;
  // Opens the listed segments, if there are enough descriptors for all. Returns false if the log
  // has deleted one.
  absl::StatusOr<bool> OpenListed(PartitionCut* partition);

  const CutSource& source_;
  std::size_t descriptors_;  // that are still available
  Partitions opened_;
};

}  // namespace eventlog::inline v1::internal
