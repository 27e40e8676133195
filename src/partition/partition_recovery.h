// Recovers one partition (R15, R16). Scans its segments from the checkpointed position to the first
// missing or invalid batch (a "hole"), then replays the records that follow without a gap from the
// journal and the arena. Recovery fails only if the resulting end offset is below the offset that
// is known to have been durable. Any data beyond the resulting end is removed before new records
// are written.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "eventlog/options.h"
#include "format/checkpoint.h"
#include "format/journal_group.h"
#include "io/file_cache.h"
#include "journal/arena_reader.h"
#include "partition/partition.h"
#include "partition/partition_config.h"

namespace eventlog::inline v1::internal {

struct PartitionRecoveryInput {
  FileCache* files = nullptr;
  PartitionName name = {};
  PartitionConfig config = {};
  PartitionCheckpoint checkpoint = {};           // default values when the checkpoint has no entry
  std::vector<const JournalFrame*> frames = {};  // this partition's journal frames, in order
  // Frames that the recovery mode discards. They are used only to report the lost offsets.
  std::vector<const JournalFrame*> lost_frames = {};
  std::vector<const JournalFrame*> chunks = {};  // this partition's arena chunks, unordered
  // This partition's arena chunks that failed verification.
  std::vector<const ArenaContents::Damaged*> damaged_chunks = {};
  int32_t leader_epoch = 0;  // the checkpoint's epoch; no valid batch has a higher one
  RecoveryMode mode = RecoveryMode::kRefuse;
  int64_t now_ms = 0;
  bool is_parent_synced = false;  // if the partition's directory exists, it is durable
  int32_t restore_gap = 0;        // how many offsets to skip at the end; see restore_gap.h
};

struct PartitionRecoveryResult {
  RecoveredPartition partition;
  PartitionCheckpoint checkpoint;  // the entry for the next checkpoint
  int64_t records_replayed = 0;    // from the journal and the arena
  int64_t bytes_cut = 0;           // bytes truncated from files
  // One human-readable line per repair. A repair may have dropped acknowledged records.
  std::vector<std::string> notes = {};
};

// Recovers a partition in two steps. The caller examines all partitions before it finishes any, so
// that no files are modified if one partition is corrupt.
class PartitionRecovery {
 public:
  virtual ~PartitionRecovery() = default;
  // Determines the partition's contents. Call it only once. Modifies no files, except in the repair
  // modes.
  // - DataLoss (kDurableDataMissing, kCorruptData): records that were known to be durable are
  //   missing, or the files are newer than the checkpoint. The message includes the file, offsets
  //   and byte position.
  // - Unimplemented (kNewerFormat).
  // - ResourceExhausted: nothing is lost; retry after freeing space.
  virtual absl::Status Examine() = 0;
  // Truncates the segments and writes the replayed records to them. Call it once, after Examine.
  // After ResourceExhausted, nothing is lost; retry after freeing space.
  virtual absl::Status Finish() = 0;
  // Complete once Finish has succeeded.
  virtual PartitionRecoveryResult& result() = 0;
};

std::unique_ptr<PartitionRecovery> NewPartitionRecovery(PartitionRecoveryInput input);

// Runs Examine and Finish.
absl::StatusOr<PartitionRecoveryResult> RecoverPartition(const PartitionRecoveryInput& input);

}  // namespace eventlog::inline v1::internal
