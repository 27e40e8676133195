// The sink that implements KafkaMirror. Each Put is one Kafka transaction. It contains the records,
// the translated consumer group offsets, and the mirror's progress, which is stored in its
// positions topic (see positions.h).
//
// On startup, a mirror ends any transaction that the previous mirror with its name left open. It
// then writes a record to the positions topic, and reads that topic up to this record. If two
// mirrors have the same name, they share a transactional ID, so Kafka fences the older one. The
// fenced mirror resumes once the positions topic has not grown for a minute.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "absl/types/span.h"
#include "connect/shared_log.h"
#include "eventlog/clock.h"
#include "eventlog/connector.h"
#include "eventlog/kafka_mirror.h"
#include "kafka_client/group_client.h"
#include "kafka_client/mirrored_groups.h"
#include "kafka_client/mirrored_topic.h"
#include "kafka_client/positions.h"
#include "kafka_client/retention_watch.h"
#include "kafka_client/skipped_topics.h"
#include "kafka_client/transactional_producer.h"

namespace eventlog::inline v1::kafka_client {

class MirrorTask final : public SinkTask {
 public:
  // These objects are shared with KafkaMirror. It reads the status of `groups` and `retention`, and
  // filters out the records of `skipped` topics before they reach Put.
  MirrorTask(Log& log, KafkaMirrorOptions options, std::shared_ptr<MirroredGroups> groups,
             std::shared_ptr<RetentionWatch> retention, std::shared_ptr<SkippedTopics> skipped);

  absl::Status CheckOptions() const override;
  absl::StatusOr<std::optional<std::vector<TopicPartitionOffset>>> Open() override;
  absl::Status Put(absl::Span<const Record> records,
                   absl::Span<const TopicPartitionOffset> next) override;
  absl::Status PreCommit(std::vector<TopicPartitionOffset>* offsets) override;
  absl::Status Flush() override;
  absl::Status Idle() override;
  absl::Status Trouble() const override { return skipped_->status(); }
  void Stop() override;
  void Wakeup() override { is_ending_ = true; }

 private:
  absl::Status Connect();
  // Returns Aborted while a newer mirror with this name is active. `end` is the end offset of the
  // positions topic.
  absl::Status CheckNoNewerMirror(int64_t end);
  // Whether the positions in the cluster were stored by a mirror of this log or of its replicas.
  bool AreOwnPositions() const;
  // Checks that mirroring of this partition can resume: the cluster still has the records that were
  // copied, and the log still has the next offset. Seeks `reader` to that offset.
  absl::Status PreparePartition(const TopicPartition& partition, Consumer* reader);
  // Returns the offset at which to resume a partition that was mirrored before.
  TopicPartitionOffset ResumeOffset(const TopicPartition& partition) const;
  // Creates the topic in the cluster, or adds partitions to it, if necessary.
  absl::Status Prepare(const std::string& topic);
  absl::Status FetchLimits(const TopicDescription& local);
  // Whether the error affects only one topic, rather than the whole cluster.
  bool IsTopicError(const absl::Status& error) const;
  // Returns an error when it is time to retry the skipped topics. The error makes the connector
  // reopen this task, which performs the retry.
  absl::Status CheckRetryDue() const;
  // Fails with DataLoss if the cluster has lost records that the mirror has written to this
  // partition.
  absl::Status CheckEnd(const TopicPartition& partition) const;
  absl::Status LostError(const TopicPartition& partition, int64_t end) const;

  std::vector<MirroredGroups::Move> FindMoves(bool now);
  // Begins a transaction and adds the consumer group offsets in `moves` to it. Groups whose offsets
  // the cluster rejects are removed from `moves`.
  absl::Status BeginWith(std::vector<MirroredGroups::Move>* moves);
  // Begins a transaction, sends the records, and waits until the cluster has acknowledged them.
  absl::Status Send(absl::Span<const Record> records, std::vector<MirroredGroups::Move>* moves);
  // Called after Send has failed. If the cluster has acknowledged the heartbeat but not the records
  // of some topics, marks those topics as skipped.
  void SkipUnresponsiveTopics(absl::Span<const Record> records, const absl::Status& why);
  absl::Status Transact(absl::Span<const Record> records,
                        absl::Span<const TopicPartitionOffset> next,
                        std::vector<MirroredGroups::Move> moves);
  absl::Status SendPositions();
  // Returns `status` unchanged. Sets is_fenced_ if the status means that this mirror was fenced.
  absl::Status TrackFencing(absl::Status status);
  absl::Duration Now() const { return log_->options().clock->Monotonic(); }

  mutable internal::SharedLog log_;
  const KafkaMirrorOptions options_;
  const std::string id_;  // the transactional ID, and the name of the positions topic
  const std::shared_ptr<MirroredGroups> groups_;
  GroupClient group_client_;
  const std::shared_ptr<RetentionWatch> retention_;
  const std::shared_ptr<SkippedTopics> skipped_;
  std::atomic<bool> is_ending_ = false;

  // Reset by Open.
  std::unique_ptr<TransactionalProducer> producer_;
  Positions positions_;
  std::map<std::string, int32_t> remote_partitions_;  // partition count in the cluster, by topic
  std::map<std::string, RemoteTopicLimits> remote_limits_;

  std::size_t first_record_ = 0;  // index of the first data record in the transaction
  absl::Duration last_commit_ = -absl::InfiniteDuration();
  absl::Duration last_check_ = -absl::InfiniteDuration();  // last check of groups and retention
  // when all group offsets were last recommitted
  absl::Duration last_refresh_ = -absl::InfiniteDuration();

  bool is_fenced_ = false;   // fenced by a newer mirror with this name
  int64_t newest_end_ = -1;  // end of the positions topic, as last seen while fenced
  absl::Duration grown_at_ = absl::ZeroDuration();
};

}  // namespace eventlog::inline v1::kafka_client
