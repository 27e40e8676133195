// Finds a consistent cut of a log, an end offset for each partition, by reading its files. The
// writer may be running, stopped or gone, and takes no part.
//
// 1. Scan the arena and the segments. This finds every acknowledged record that has bypassed the
//    journal.
// 2. Read the checkpoint and the journal. A Write is in the journal before any part of it is in a
//    segment, so each Write that step 1 saw is found whole.
// 3. Extend each partition to its last frame and its last watermark note. The notes cover all
//    records that were acknowledged before anything that steps 1 and 2 have found (R22).
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "backup/partition_contents.h"
#include "eventlog/file_system.h"
#include "format/catalog_file.h"
#include "format/checkpoint.h"
#include "format/file_names.h"
#include "journal/arena_reader.h"
#include "journal/journal_reader.h"

namespace eventlog::inline v1::internal {

struct LogMetadataFiles {
  Checkpoint checkpoint = {};
  CatalogFile catalog = {};  // at least as new as the checkpoint
};

// Safe while a writer replaces the files. NotFound; DataLoss (kCorruptData); Unimplemented.
absl::StatusOr<LogMetadataFiles> ReadMetadataFiles(FileSystem* file_system,
                                                   const std::string& log_directory);
absl::StatusOr<Checkpoint> ReadLiveCheckpoint(FileSystem* file_system,
                                              const std::string& log_directory);

// The partitions of the catalog, each ending where the checkpoint says.
absl::StatusOr<std::map<PartitionKey, PartitionCut>> CheckpointedPartitions(
    const std::string& log_directory, const LogMetadataFiles& metadata);

struct LogCut {
  LogMetadataFiles metadata = {};
  std::map<PartitionKey, PartitionCut> partitions = {};
  // These own the records of the partitions' frames.
  JournalContents journal = {};
  ArenaContents arena = {};
};

// Runs its argument while no checkpoint is made and no topic is changed. A reader outside the
// writer's process cannot prevent that, and retries instead.
using HoldMetadata = std::function<void(absl::FunctionRef<void()>)>;

struct CutSource {
  FileSystem* file_system = nullptr;
  std::string log_directory = {};
  HoldMetadata hold_metadata = {};
  // Topics from this id on are newer than the backup run. If one is deleted during the run, it is
  // left out. The deletion of an older topic requires a new cut, which has everything that was
  // acknowledged before the deletion.
  int32_t first_new_topic_id = 0;
};

// Unavailable: the log has changed, so retry. NotFound and DataLoss may have the same cause, and
// are real only if a retry returns them again. Unimplemented (kNewerFormat); other errors as
// FileSystem.
absl::StatusOr<LogCut> FindCut(const CutSource& source);

}  // namespace eventlog::inline v1::internal
