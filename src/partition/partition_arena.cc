// Acquires arena chunks for appends with `process` durability. Records in a chunk survive a process
// crash without the journal and are visible immediately. Segment space is reserved before a chunk
// is used, so its records can always be written to the segment.
//
// When no chunk is free, the partition that has held a chunk the longest writes its records to its
// segment, which frees that chunk. These appends bypass the arena, and become bulk writes or are
// journaled without an fsync:
// - appends that do not fit into a chunk, and appends to a partition whose earlier records are
//   still waiting to be journaled;
// - appends that the arena cannot store, because it is off or the disk is full.
#include <algorithm>
#include <utility>

#include "base/error.h"
#include "journal/arena.h"
#include "journal/watermark_tracker.h"
#include "partition/partition.h"
#include "partition/segment_maintenance.h"

namespace eventlog::inline v1::internal {

// The whole capacity is reserved in the segment. A chunk as large as the segment would therefore
// roll it for every batch, however few records the batch has.
std::size_t ChunkCapacity(const PartitionConfig& config) {
  const std::size_t most = std::clamp(static_cast<std::size_t>(config.segment_bytes / 4),
                                      Arena::kSmallChunkBytes, Arena::kLargeChunkBytes);
  return std::min(static_cast<std::size_t>(config.batch_bytes), most);
}

bool Partition::MayAppendVisible(std::size_t bytes) const {
  const Arena& arena = *environment_.arena;
  return config_.acknowledgement == Acknowledgement::kProcess && !arena.is_off() &&
         bytes <= ChunkCapacity(config_) &&
         (bytes <= Arena::kSmallChunkBytes || !arena.is_scarce()) && atomic_.hold == Hold::kNone &&
         ends_.high_watermark() == ends_.log_end() &&
         !bulk_.in_flight.load(std::memory_order_relaxed);
}

std::unique_ptr<ArenaChunk> Partition::BeginChunk(int64_t base_timestamp_ms) {
  ArenaChunkHeader header;
  header.topic_id = name_.topic_id;
  header.partition = name_.identity.partition;
  header.base_offset = ends_.log_end();
  header.base_timestamp_ms = base_timestamp_ms;
  header.leader_epoch = leader_epoch_.load(std::memory_order_relaxed);
  spare_chunk_->Begin(header);
  bypass_->TrackUntil(WatermarkSource::kOpenEnded);
  return std::move(spare_chunk_);
}

absl::StatusOr<bool> Partition::GetChunk() {
  for (const bool first : {true, false}) {
    EVENTLOG_ASSIGN_OR_RETURN(const ChunkSearch found, PrepareChunk());
    if (found != ChunkSearch::kNoneFree) return found == ChunkSearch::kRetry;
    if (!first) break;
    const std::shared_ptr<ArenaUser> longest = environment_.arena->LongestUser();
    if (longest == nullptr || !longest->SpillChunks().ok()) break;
  }
  return false;
}

absl::StatusOr<Partition::ChunkSearch> Partition::PrepareChunk() {
  EVENTLOG_RETURN_IF_ERROR(SyncBeforeSealing());
  MutexLock segment_lock(&segment_mutex_);
  {
    MutexLock lock(&mutex_);
    // Make the caller retry if another thread has already acquired a chunk, or if earlier records
    // are still waiting to become visible.
    if (deleted_ || spare_chunk_ != nullptr || !MayAppendVisible(0)) return ChunkSearch::kRetry;
  }
  absl::Status status = WriteBeforeChunk();
  if (!status.ok() && !IsRefusal(status)) return status;
  std::unique_ptr<ArenaChunk> chunk = environment_.arena->Take(weak_from_this());
  if (chunk == nullptr) return ChunkSearch::kNoneFree;
  status = ReserveForChunk(chunk->capacity());
  if (IsRefusal(status)) return ChunkSearch::kNoSpace;
  EVENTLOG_RETURN_IF_ERROR(status);
  MutexLock lock(&mutex_);
  if (!deleted_) spare_chunk_ = std::move(chunk);
  return ChunkSearch::kRetry;
}

// Writes the closed batches to the segment before a new chunk is acquired. If arena chunks are
// scarce, also closes and writes the open batch.
absl::Status Partition::WriteBeforeChunk() {
  {
    MutexLock lock(&mutex_);
    if (environment_.arena->is_scarce() && tail_.HasVisibleBatch()) tail_.CloseOpenBatch();
    if (!environment_.arena->is_scarce() && !tail_.has_closed()) return absl::OkStatus();
  }
  return WriteClosedLocked();
}

// Reserves space in one segment for everything in the tail and one more chunk.
absl::Status Partition::ReserveForChunk(std::size_t chunk_bytes) {
  int64_t bytes = static_cast<int64_t>(kBatchHeaderBytes);
  int64_t base_offset = 0;
  int64_t append_ms = environment_.time->NowMs();
  PartitionConfig config;
  {
    MutexLock lock(&mutex_);
    config = config_;
    bytes += tail_.bytes() + static_cast<int64_t>(std::min(ChunkCapacity(config), chunk_bytes));
    base_offset = tail_.empty() ? ends_.log_end() : tail_.oldest().base_offset();
    if (!tail_.empty()) append_ms = tail_.oldest().append_ms();
  }
  absl::Status reserved = Reserve(bytes, base_offset, append_ms, config);
  return reserved.ok() ? reserved : SegmentFailed(reserved);
}

absl::Status Partition::SpillChunks() {
  {
    MutexLock lock(&mutex_);
    spare_chunk_.reset();
  }
  EVENTLOG_RETURN_IF_ERROR(SealAll());
  maintenance_->TrimIfIdle();
  return absl::OkStatus();
}

}  // namespace eventlog::inline v1::internal
