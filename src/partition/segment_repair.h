// Writes recovered records to segments, and implements the two repair modes of recovery.
//
// A repair that must change a rolled segment copies it first, because a backup may have a hard link
// to the same file.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "eventlog/options.h"
#include "format/checkpoint.h"
#include "format/journal_group.h"
#include "io/file_cache.h"
#include "partition/open_batch.h"
#include "partition/partition.h"
#include "partition/segment_set.h"
#include "partition/tail.h"

namespace eventlog::inline v1::internal {

// Seals a batch and appends it, starting a new segment if necessary. Does not sync.
absl::Status AppendBatch(SegmentSet* segments, const OpenBatch& batch,
                         const PartitionConfig& config, uint64_t identity_seed, int64_t now_ms);
// Returns an empty batch for the offsets from `from` up to `to`, or for as many as one batch
// covers.
SealedBatch SealFiller(int64_t from, int64_t to, uint64_t identity_seed);
// Appends empty filler batches for the offsets [from, to), whose records are lost. This keeps the
// offsets in segments contiguous, so that any gap indicates corruption. Does nothing if the range
// is empty.
absl::Status AppendFiller(SegmentSet* segments, int64_t from, int64_t to,
                          const PartitionConfig& config, uint64_t identity_seed, int64_t now_ms);

// Appends the frame's records with offsets in [from, to) to `tail`, which re-encodes them (R5).
// A Kafka client's batch keeps its producer fields.
// Returns the number of records appended, or DataLoss (kCorruptData).
absl::StatusOr<int64_t> ReplayFrame(const JournalFrame& frame, int64_t from, int64_t to,
                                    int64_t batch_bytes, int64_t now_ms, Tail* tail);

struct RepairInput {
  FileCache* files = nullptr;
  PartitionName name = {};
  PartitionConfig config = {};
  // This partition's journal and arena frames, sorted by first offset.
  std::vector<const JournalFrame*> frames = {};
  RecoveryMode mode = RecoveryMode::kTruncate;
  int64_t now_ms = 0;
};

struct RepairFindings {
  std::vector<std::string> notes;  // one human-readable line per repair
  int64_t bytes_cut = 0;           // corrupt bytes, and the bytes truncated after them
  int64_t records_replayed = 0;    // from the journal
};

// Verifies every segment of a partition and repairs corruption, so that a normal recovery succeeds.
// kTruncate truncates the partition at the first corruption. kSkipDamaged rewrites each corrupt
// segment. It replaces a corrupt range with the same records from the journal or, if the journal
// lacks them, with empty filler batches.
//
// Updates the checkpoint entry *proven to describe the repaired segments, and reports the repairs
// in *findings. Takes time proportional to the size of the partition. Unimplemented (kNewerFormat):
// a batch has a newer format. That is not corruption, and nothing is changed.
absl::Status RepairSegments(const RepairInput& input, PartitionCheckpoint* proven,
                            RepairFindings* findings);

}  // namespace eventlog::inline v1::internal
