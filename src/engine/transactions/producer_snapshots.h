// Keeps the last batches of a partition's idempotent producers, like Kafka's producer snapshots. A
// restarted server then recognizes a retry whose original was deleted, or lies far before the end
// of the partition.
//
// A snapshot is a note (see format/offset_commit.h) of the group "__log", so it is replicated and
// backed up. Its name is "__:producers:" + topic, and it covers the partition's batches that end at
// or below its `offset`. Its `metadata` is a sequence of record batches without records, oldest
// first. Their checksums are seeded with the topic's ID, and delete_horizon_ms is the log time at
// which a batch expires.
//
// Only the topics that idempotent producers use have snapshots, and a memory log has none.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "base/log_time.h"
#include "base/mutex.h"
#include "eventlog/options.h"
#include "format/offset_commit.h"
#include "format/record_batch.h"

namespace eventlog::inline v1::internal {

class GroupOffsets;
class LogRole;
class Partition;
class TopicState;

inline constexpr std::string_view kProducersNote = "__:producers:";
// The number of batches remembered per producer: the most that a client may have in flight.
inline constexpr std::size_t kBatchesPerProducer = 5;
inline constexpr int64_t kProducerExpiryMs = 86'400'000;  // Kafka's producer.id.expiration.ms
// A snapshot may lag by this much, because a server reads the end of a partition anyway.
inline constexpr int64_t kSnapshotLagBytes = 16 << 20;

// Visits the batches of a partition that end above `begin` and at or below `end`, including those
// in the tail. Skips what it cannot read.
void VisitBatchHeaders(Partition* partition, int64_t begin, int64_t end,
                       absl::FunctionRef<void(const BatchHeader&)> visit);

// The producers' last batches from an offset on, in any order.
struct KnownBatches {
  int64_t from = kMaxOffset;
  std::vector<BatchHeader> batches = {};
};

// The parts of the log that ProducerSnapshots uses. They must outlive it.
struct ProducerSnapshotsEnvironment {
  const LogOptions* options = nullptr;
  const LogTime* time = nullptr;
  const LogRole* role = nullptr;
  GroupOffsets* groups = nullptr;
};

// Thread-safe. The methods that return a status block on disk I/O if they change a snapshot, and
// fail like a write.
class ProducerSnapshots {
 public:
  explicit ProducerSnapshots(const ProducerSnapshotsEnvironment& environment)
      : environment_(environment) {}

  // Creates the partition's snapshot, unless it exists. Must precede a producer's first batch.
  absl::Status Create(const TopicState& topic, int32_t partition) EVENTLOG_LOCKS(mutex_);
  // Makes an existing snapshot cover the batches up to `end`, which is at most the high watermark.
  // Reads those that are not `known`.
  absl::Status Extend(Partition* partition, int64_t end, KnownBatches known = {})
      EVENTLOG_LOCKS(mutex_);
  // Whether the partition has a snapshot that lags by more than kSnapshotLagBytes.
  bool IsBehind(const Partition& partition) const;
  // Returns the batches of this producer and epoch, oldest first.
  std::vector<BatchHeader> Find(const Partition& partition, const WriterIdentity& writer) const;

 private:
  std::optional<OffsetCommitValue> NoteOf(const Partition& partition) const;

  const ProducerSnapshotsEnvironment environment_;
  Mutex mutex_;  // held while a snapshot is changed
};

}  // namespace eventlog::inline v1::internal
