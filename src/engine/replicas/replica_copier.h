// Copies the whole log to a follower that is too far behind to catch up from the replication
// entries that the leader still retains. The leader first sends a LogCopy, which lists the topics
// and the start and end offsets of their partitions. The follower then fetches the missing records,
// partition by partition, while the leader keeps accepting writes. It receives those newer writes
// as normal replication entries.
//
// The copy skips records that the leader deletes during it, and is then finished only when the
// follower has all earlier writes.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "engine/replicas/replica_applier.h"
#include "engine/storage/log_storage.h"
#include "engine/topics/open_topics.h"
#include "engine/topics/topic_manager.h"
#include "format/catalog_file.h"
#include "format/checkpoint.h"
#include "format/file_names.h"

namespace eventlog::inline v1::internal {

class Checkpointer;

// The metadata that a replica needs to copy a log.
struct LogCopy {
  CatalogFile catalog = {};
  Checkpoint checkpoint = {};  // the offsets of each partition, and the state of groups
};

// The records of a partition that remain to be copied: from its high watermark to `end_offset`.
struct MissingRecords {
  std::shared_ptr<Partition> partition;
  PartitionKey key;
  int64_t end_offset = 0;
};

// Either batches in their stored form, or the offset below which the records were deleted.
struct CopiedRecords {
  std::string batches = {};
  int64_t deleted_below = 0;
};

// The parts of the log that the ReplicaCopier uses. They must outlive it.
struct CopierEnvironment {
  const LogOptions* options = nullptr;
  const LogStorage* storage = nullptr;
  const OpenTopics* topics = nullptr;
  CheckpointedTopics checkpointed = {};
  Checkpointer* checkpointer = nullptr;
  TopicManager* topic_manager = nullptr;
  const ReplicaApplier* applier = nullptr;
};

// Thread-safe. Methods block on disk I/O. They fail with Unavailable if the copy must be restarted.
class ReplicaCopier {
 public:
  explicit ReplicaCopier(const CopierEnvironment& environment) : environment_(environment) {}

  // --- In the replica that is copied
  absl::StatusOr<LogCopy> DescribeForCopy() const;
  // Returns whole batches in their stored form, starting with the one that contains `offset`: as
  // many as fit in `max_bytes`, and at least one.
  absl::StatusOr<CopiedRecords> ReadForCopy(const PartitionKey& key, int64_t offset,
                                            int64_t max_bytes) const;

  // --- In the follower
  // Creates, alters and deletes topics to match the leader's LogCopy, and returns the offset ranges
  // that this log lacks. The caller appends those records with Partition::AppendStored, beginning
  // with the last range, and then calls FinishCopy.
  absl::StatusOr<std::vector<MissingRecords>> BeginCopy(const LogCopy& copy) const;
  // Durably restarts each partition that ends below its new log start offset, empty, at that
  // offset.
  absl::Status SkipTo(absl::Span<const LogStart> log_starts) const;
  absl::Status FinishCopy(LogCopy copy) const;

 private:
  TopicCatalog* catalog() const { return environment_.storage->catalog(); }
  // Seals the partitions of __share_group_state and returns their end offsets.
  absl::StatusOr<std::map<PartitionKey, int64_t>> SealShareState() const;

  const CopierEnvironment environment_;
};

}  // namespace eventlog::inline v1::internal
