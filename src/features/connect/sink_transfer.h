// Transfers records from the log to a SinkTask.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "base/mutex.h"
#include "connect/paused_partitions.h"
#include "connect/shared_log.h"
#include "connect/sink_position.h"
#include "connect/transfer.h"
#include "eventlog/connector.h"
#include "eventlog/consumer.h"

namespace eventlog::inline v1::internal {

// The consumer group with the connector's name stores the offsets up to which all records are
// durable in the target system. The sink resumes from these offsets only if the target stores no
// offsets itself. In that case the group also stores the topic IDs and the result of
// SinkTask::Naming, as the offset metadata of a pseudo-topic.
class SinkTransfer : public Transfer {
 public:
  SinkTransfer(Log& log, std::unique_ptr<SinkTask> task, ConnectorOptions options);

  // Creates the consumer that Open uses, for the topics that exist. Fails with InvalidArgument
  // (kInvalidOption), or with NotFound (kUnknownTopic) if none exists.
  absl::StatusOr<Consumer> NewReader();
  void CompleteContext(TaskContext* context) override;
  absl::Status Open(const Consumer* member) override EVENTLOG_LOCKS(mutex_);
  absl::Status Move(absl::Duration timeout, MoveResult* moved) override EVENTLOG_LOCKS(mutex_);
  absl::Status Trouble() const override;
  void Stop() override;
  void BeginCatchUp() override;
  void WakeReader() override;
  void Wakeup() override;
  int64_t Lag() override;

 private:
  bool IsMissing(const std::string& topic);
  absl::Status SeekToStoredOffsets() EVENTLOG_LOCKS(mutex_);
  // Loads the topic IDs and the naming scheme, which the connector's group holds in addition to
  // offsets, and stores the scheme if the task changes it.
  absl::Status LoadMetadata(const OffsetMap& kept);
  void AddMetadata(int32_t partition, std::string text, WriteBatch* batch);
  // `kept` is null if neither the target nor the group has an offset for this partition.
  absl::Status SeekPartition(const TopicPartition& partition, const TopicPartitionOffset* kept)
      EVENTLOG_LOCKS(mutex_);
  OffsetLocation location() const {
    return target_keeps_offsets_ ? OffsetLocation::kTarget : OffsetLocation::kGroup;
  }
  absl::StatusOr<std::string> TopicId(const std::string& topic) EVENTLOG_LOCKS(mutex_);
  absl::Status PollAndPut(absl::Duration timeout, MoveResult* moved) EVENTLOG_LOCKS(mutex_);
  // Returns the record of polled_ as the sink's topic had it, even if Redrive has delivered it.
  Record Original(std::size_t index) const;
  void Transform();
  // The parameters `begin`, `end` and `record` of the next methods are indexes into kept_. Put and
  // HandleFailure return false if they have paused a partition, which ends the batch.
  absl::StatusOr<bool> Put(std::size_t begin, std::size_t end, MoveResult* moved)
      EVENTLOG_LOCKS(mutex_);
  absl::StatusOr<bool> HandleFailure(std::size_t record, absl::Status why, bool is_isolable,
                                     MoveResult* moved) EVENTLOG_LOCKS(mutex_);
  absl::Status RewindTo(std::size_t record);
  absl::Status NoteStored(std::size_t begin, std::size_t end,
                          absl::Span<const TopicPartitionOffset> next) EVENTLOG_LOCKS(mutex_);
  absl::Status SkipRejected(std::size_t record, const absl::Status& why, MoveResult* moved)
      EVENTLOG_LOCKS(mutex_);
  absl::StatusOr<std::vector<TopicPartitionOffset>> NextOffsets(std::size_t begin, std::size_t end)
      EVENTLOG_LOCKS(mutex_);
  absl::Status WriteDeadLetter(std::size_t record, const absl::Status& why);
  void ResetRejectionCounts(std::size_t begin, std::size_t end);
  void SkipTransactionMarkers();
  absl::Status CommitDurable() EVENTLOG_LOCKS(mutex_);
  absl::StatusOr<bool> HasCaughtUp() EVENTLOG_LOCKS(mutex_);

  SharedLog log_;
  const std::unique_ptr<SinkTask> task_;
  const ConnectorOptions options_;
  const std::string redrive_topic_;
  const Consumer* member_ = nullptr;
  std::vector<std::string> missing_;  // the topics that the reader lacks
  bool has_named_missing_ = false;
  bool target_keeps_offsets_ = false;
  TopicIds stored_ids_;  // the topic IDs that the connector's group stores

  ConsumerRecords polled_;
  std::vector<Record> kept_;                 // the records of polled_ that the transform kept
  std::vector<std::size_t> polled_indexes_;  // index in polled_ of each record of kept_
  OffsetMap put_;                            // offsets after all records passed to the target
  OffsetMap committed_;                  // offsets after the records that are durable in the target
  bool has_put_ = false;                 // Put was called since the last empty poll
  std::map<std::string, int> rejected_;  // consecutive rejected records, by topic
  PausedPartitions paused_;
  bool catching_up_ = false;
  std::optional<std::vector<TopicPartitionOffset>> ends_;  // end offsets when the catch-up began

  Mutex mutex_;
  // A consumer without a group. Only Open replaces it, and holds mutex_ to do so because Wakeup
  // uses it from other threads.
  Consumer reader_;
  TopicIds topic_ids_ ABSL_GUARDED_BY(mutex_);  // IDs of all topics that the sink reads
  // A copy of committed_ that Lag uses if the log is read-only, because such a log cannot store
  // committed offsets.
  OffsetMap stored_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace eventlog::inline v1::internal
