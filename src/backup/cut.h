// Finds a consistent cut of a log by reading its files. A cut is an end offset for each partition.
// The writing process is not involved, and may be running, suspended or no longer exist.
//
// 1. Scan the arena and the segments. This finds all acknowledged records that bypassed the
//    journal.
// 2. Read the checkpoint and the journal. An atomic write is journaled before any of its records
//    reach a segment, so this step completes every atomic write that step 1 saw in part.
// 3. Extend each partition to its last journal frame and its last watermark note. The notes cover
//    all records that were acknowledged earlier than any record found in steps 1 and 2 (R22).
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "backup/live_journal.h"
#include "backup/partition_contents.h"
#include "eventlog/file_system.h"
#include "format/arena_contents.h"
#include "format/catalog_file.h"
#include "format/checkpoint.h"
#include "format/file_names.h"

namespace eventlog::inline v1::internal {

class CutCache;

struct LogMetadataFiles {
  Checkpoint checkpoint = {};
  CatalogFile catalog = {};  // read after the checkpoint, so it is at least as new
};

// Reads the checkpoint and the catalog. Safe to call while a writer replaces these files. Errors:
// NotFound, DataLoss (kCorruptData), Unimplemented.
absl::StatusOr<LogMetadataFiles> ReadMetadataFiles(FileSystem* file_system,
                                                   const std::string& log_directory);
absl::StatusOr<Checkpoint> ReadLiveCheckpoint(FileSystem* file_system,
                                              const std::string& log_directory);

// Returns all partitions in the catalog, each with the end offset that the checkpoint records for
// it.
absl::StatusOr<std::map<PartitionKey, PartitionCut>> CheckpointedPartitions(
    const std::string& log_directory, const LogMetadataFiles& metadata);

struct LogCut {
  LogMetadataFiles metadata = {};
  std::map<PartitionKey, PartitionCut> partitions = {};
  // The frames in `partitions` point into the buffers of these two members.
  JournalTail journal = {};
  ArenaContents arena = {};
};

// Runs the given function while checkpoints and topic changes are blocked. A backup that runs
// outside the writer's process cannot block them, so it retries when they occur.
using HoldMetadata = std::function<void(absl::FunctionRef<void()>)>;

struct CutSource {
  FileSystem* file_system = nullptr;
  std::string log_directory = {};
  HoldMetadata hold_metadata = {};
  // Topics with this ID or a higher one were created after the backup run started. They are often
  // short-lived, so they are read first, and their deletion does not restart the search for a cut.
  int32_t first_new_topic_id = 0;
  // Partitions in which the log deleted a segment before an earlier attempt had read it.
  std::set<PartitionKey> short_lived = {};
  // Whether to fill PartitionCut::listed, which ReadPartitionContents needs.
  bool lists_segments = true;
  bool is_replica = false;
  CutCache* cache = nullptr;  // optional
};

// Finds a consistent cut. Returns Unavailable if the log changed concurrently, or is a replica that
// is not settled (see replica_state.h); the caller should retry. A concurrent change can also cause
// NotFound or DataLoss, so these errors are final only if a retry returns them again. Also returns
// Unimplemented (kNewerFormat) and FileSystem errors.
absl::StatusOr<LogCut> FindCut(const CutSource& source);

// Checks that the partition's records, which were found up to `end_offset`, reach the end of the
// cut. Records can be missing for three reasons: the log made a newer checkpoint and deleted a
// segment, power loss truncated a `process` partition, or the log is corrupt.
// These are Unavailable, OK and DataLoss (kDurableDataMissing).
absl::Status CheckComplete(const CutSource& source, const LogCut& cut,
                           const PartitionCut& partition, int64_t end_offset);

}  // namespace eventlog::inline v1::internal
