// Writes a cut of a log as a log directory of its own. If the source removes a file before it is
// copied, the next call with a newer cut keeps the segments that are already in place.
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
  // `target`: an empty directory. `previous`: the previous backup, or empty if there is none.
  LogCopier(const CutSource& source, std::string target, std::string previous, CopyPolicy policy)
      : source_(source),
        file_system_(source.file_system),
        target_(std::move(target)),
        previous_(std::move(previous)),
        policy_(std::move(policy)) {}

  // After OK the copy is complete, verified and durable. `started`: when the backup run began.
  // Errors as FindCut.
  absl::Status Copy(const LogCut& cut, const LogMoment& started);

  // Whether the copy shares this file with the previous backup.
  bool IsReused(const PartitionKey& partition, const SegmentName& segment) const;

 private:
  struct CopiedSegment {
    bool is_complete = false;
    bool is_reused = false;
    int64_t bytes = 0;  // as in SegmentExtent
    int64_t end_offset = 0;
  };
  using CopiedSegments = std::map<SegmentName, CopiedSegment>;

  std::vector<PartitionKey> CopyOrder(const LogCut& cut) const;
  absl::Status CopyPartitions(const LogCut& cut, CatalogFile* catalog);
  absl::Status CopyPartition(const LogCut& cut, const PartitionKey& key);
  absl::Status CheckComplete(const LogCut& cut, const PartitionCut& partition,
                             int64_t end_offset) const;
  absl::Status CopySegments(const LogCut& cut, const PartitionKey& key,
                            const std::vector<SegmentExtent>& segments);
  bool WasDeleted(int32_t topic_id) const;
  absl::Status RemoveOtherPartitions(const CatalogFile& catalog);
  absl::Status WriteJournal(Checkpoint* checkpoint);

  const CutSource& source_;
  FileSystem* const file_system_;
  const std::string target_;
  const std::string previous_;
  const CopyPolicy policy_;
  uint64_t generation_ = 0;  // of the source when `copied_` was filled
  std::map<PartitionKey, CopiedSegments> copied_;
  std::set<PartitionKey> overtaken_;   // the log has removed one of their files during an attempt
  std::vector<GroupBuilder> journal_;  // the records of this cut that no copied segment has
};

}  // namespace eventlog::inline v1::internal
