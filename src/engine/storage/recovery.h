// Recovers a whole log, in the same way after a clean close, a kill or power loss (rules R14 to
// R17). Recovery starts from the checkpoint and reads only the data written after it. Its result
// takes effect atomically when it writes a new checkpoint.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "catalog/checkpoint_file.h"
#include "catalog/topic_catalog.h"
#include "eventlog/file_system.h"
#include "eventlog/log.h"
#include "format/checkpoint.h"
#include "format/file_names.h"
#include "io/concurrent_tasks.h"
#include "io/durable_file.h"
#include "io/file_cache.h"
#include "journal/journal.h"
#include "partition/partition.h"

namespace eventlog::inline v1::internal {

struct RecoveryInput {
  FileCache* files = nullptr;
  std::string directory = {};
  ReplacedFile* checkpoint_file = nullptr;
  const TopicCatalog* catalog = nullptr;
  RecoveryMode mode = RecoveryMode::kRefuse;
  LogTime* time = nullptr;
  LogKind kind = LogKind::kDisk;  // for kReplicated, the leader epoch is not incremented
  Random* random = nullptr;       // for the first leader epoch of a restored log
  Overlap overlap = Overlap::kNever;
};

struct RecoveredLog {
  Checkpoint checkpoint;  // already durable; has the new generation and leader epoch
  std::map<PartitionKey, RecoveredPartition> partitions;
  RecoveryReport report;
};

// Recovers the log. Errors: DataLoss (the message names the missing or corrupt data; no records
// were changed), Unimplemented (kNewerFormat), ResourceExhausted (kDiskFull: nothing is lost, and
// recovery can be retried with more space).
absl::StatusOr<RecoveredLog> RecoverLog(const RecoveryInput& input);

// Makes the next recovery start at this journal position.
void StartFrom(const Journal::Mark& mark, Checkpoint* checkpoint);

// Returns a partition's identifiers and the directory of its files.
PartitionName NameOfPartition(const std::string& log_directory, const CatalogTopic& topic,
                              int32_t partition);
PartitionConfig ConfigOfPartition(const TopicConfig& config, LogKind kind);

}  // namespace eventlog::inline v1::internal
