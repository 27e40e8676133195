// The state of idempotent producers: the sequence numbers of each producer's last batches, which
// are used to deduplicate retries. Stored batches include their sequence numbers, so the state is
// rebuilt after a restart from the end of the partition, and from its snapshot (see
// ProducerSnapshots). As in Kafka, a producer is forgotten after a day without use.
//
// A sequence number advances before its batch is durable, so a duplicate of a pending batch waits
// for the original. After a batch is rolled back, the producer's later batches are rejected until
// it retries that batch.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "base/mutex.h"
#include "engine/topics/topic_state.h"
#include "engine/transactions/producer_snapshots.h"
#include "format/record_batch.h"
#include "kafka/protocol/cluster_messages.h"
#include "kafka/protocol/error_code.h"

namespace eventlog::inline v1::kafka {

// Thread-safe.
class Producers {
 public:
  struct Result {
    ErrorCode code = ErrorCode::kNone;
    internal::Appended appended = {};  // may not be acknowledged yet
  };
  // Appends the batch, unless the producer's previous append, `after`, was rolled back.
  using BeginAppend = absl::FunctionRef<Result(const internal::Appended& after)>;
  // Calls `append`, unless the batch's sequence shows that it is a duplicate or that an earlier
  // batch is missing. For a duplicate, returns the original's append. Idempotent batches are
  // appended one at a time per partition. If `begins_at_zero` is set, a producer that is new to the
  // partition must start at sequence 0.
  Result Append(const std::shared_ptr<internal::TopicState>& topic, int32_t partition,
                const internal::BatchHeader& batch, bool begins_at_zero, BeginAppend append)
      EVENTLOG_LOCKS(mutex_);
  // Appends the marker that ends a producer's transaction in the partition. Later batches with a
  // lower epoch are rejected. Errors as for Appender::AppendEncoded.
  absl::Status AppendMarker(const std::shared_ptr<internal::TopicState>& topic, int32_t partition,
                            const internal::WriterIdentity& writer, bool commits)
      EVENTLOG_LOCKS(mutex_);
  // Returns whether `writer` is fenced, because the partition has seen a higher epoch for its
  // producer id.
  bool IsFenced(const std::shared_ptr<internal::TopicState>& topic, int32_t partition,
                const internal::WriterIdentity& writer) EVENTLOG_LOCKS(mutex_);
  // Returns the partition's end offset, after waiting for appends that are in progress.
  int64_t EndOf(const std::shared_ptr<internal::TopicState>& topic, int32_t partition)
      EVENTLOG_LOCKS(mutex_);
  std::vector<DescribeProducersResponse::Producer> Describe(
      const std::shared_ptr<internal::TopicState>& topic, int32_t partition) EVENTLOG_LOCKS(mutex_);

  // Extends the snapshots that are behind, and forgets the producers that have not been used for a
  // day. Blocks on disk I/O.
  void Expire(const internal::LogMoment& now) EVENTLOG_LOCKS(mutex_);

 private:
  static constexpr int64_t kNever = INT64_MIN;

  struct Sent {
    int32_t first_sequence = 0;
    int32_t last_sequence = 0;
    internal::Appended appended = {};
  };
  struct Producer {
    int16_t epoch = -1;
    int64_t last_timestamp_ms = -1;
    std::vector<Sent> sent = {};  // the producer's most recent batches, oldest first
    // The sequence number that the next batch must have. If unset, any sequence is accepted,
    // because none of the producer's batches were found in the log.
    std::optional<int32_t> next_sequence = {};
    int64_t used_ms = kNever;  // in log time; kNever if it is only known from stored batches
  };
  struct PartitionProducers {
    explicit PartitionProducers(std::weak_ptr<internal::TopicState> topic_state)
        : topic(std::move(topic_state)) {}
    void LoadOnce(const internal::TopicState& of, int32_t number)
        ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex);
    // Returns the number of producers that it has forgotten.
    std::size_t Expire(const internal::LogMoment& now) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex);
    // Adds the producer's batches from before `loaded_from`. Fails like a write.
    absl::Status LoadOlder(const internal::TopicState& of, int32_t number,
                           const internal::WriterIdentity& writer, Producer* producer)
        ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex);
    // Extends the snapshot if it is behind, so that the next server need not read those batches.
    void ExtendSnapshot(int32_t number) ABSL_LOCKS_EXCLUDED(mutex);

    const std::weak_ptr<internal::TopicState> topic;
    internal::Mutex mutex;  // held during an append
    // the partition's leader epoch when `producers` was loaded
    int32_t loaded_epoch ABSL_GUARDED_BY(mutex) = -1;
    int64_t loaded_from ABSL_GUARDED_BY(mutex) = 0;  // `producers` lacks the batches below it
    std::map<int64_t, Producer> producers ABSL_GUARDED_BY(mutex);
  };

  // Batches that end above `high_watermark` are never forgotten, because they may be rolled back.
  static void Note(const internal::BatchHeader& batch, internal::Appended appended,
                   int64_t high_watermark, Producer* producer);
  static void NoteStored(const internal::BatchHeader& batch,
                         std::map<int64_t, Producer>* producers);
  static void ForgetRolledBack(Producer* producer);
  static void NoteMarker(const internal::WriterIdentity& writer, Producer* producer);
  // Whether the producer may append this batch, which is not one of its known ones.
  static bool IsInOrder(const Producer& producer, const internal::BatchHeader& batch, bool is_new);
  static void Load(internal::Partition* partition, int64_t begin,
                   std::map<int64_t, Producer>* producers);
  std::shared_ptr<PartitionProducers> Find(const std::shared_ptr<internal::TopicState>& topic,
                                           int32_t partition) EVENTLOG_LOCKS(mutex_);

  internal::Mutex mutex_;
  std::map<std::pair<int32_t, int32_t>, std::shared_ptr<PartitionProducers>> partitions_
      ABSL_GUARDED_BY(mutex_);  // by topic id and partition
};

}  // namespace eventlog::inline v1::kafka
