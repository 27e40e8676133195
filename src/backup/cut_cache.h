// Lets a process that finds many cuts of one log read each journal group and each batch only once.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "backup/live_journal.h"
#include "backup/log_opening.h"
#include "eventlog/file_system.h"
#include "format/checkpoint.h"

namespace eventlog::inline v1::internal {

// Not thread-safe.
class CutCache {
 public:
  CutCache(FileSystem* file_system, const std::string& log_directory)
      : journal_(file_system, log_directory) {}

  LiveJournal& journal() { return journal_; }
  // Returns, for each partition, the position up to which its segments were scanned. The caller
  // updates it. It is emptied when the log has been reopened, which may have truncated segments,
  // and after a checkpoint, which covers most of the scanned batches.
  std::map<PartitionKey, PartitionCheckpoint>& ScannedUnder(const Checkpoint& checkpoint);

 private:
  LiveJournal journal_;
  LogOpening opening_;     // of scanned_
  uint64_t sequence_ = 0;  // of the checkpoint that scanned_ extends
  std::map<PartitionKey, PartitionCheckpoint> scanned_;
};

}  // namespace eventlog::inline v1::internal
