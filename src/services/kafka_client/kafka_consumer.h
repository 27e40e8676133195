// Implements Consumer on a Kafka cluster. librdkafka prefetches on its own threads, and puts
// records and rebalance events into one queue, which Poll reads.
#pragma once

#include <atomic>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "absl/types/span.h"
#include "client/losses.h"
#include "engine/cluster_handles.h"
#include "eventlog/clock.h"
#include "group/subscription.h"
#include "io/event_fd.h"
#include "kafka_client/admin_request.h"
#include "kafka_client/session.h"

namespace eventlog::inline v1::kafka_client {

class KafkaConsumer final : public internal::ClusterConsumer {
 public:
  // Creates the consumer and blocks until it gets its first partition assignment. That assignment
  // may be incomplete if other group members must revoke partitions first.
  static absl::StatusOr<std::unique_ptr<KafkaConsumer>> Create(std::shared_ptr<Session> session,
                                                               ConsumerOptions options);
  ~KafkaConsumer() override;  // NOLINT(bugprone-exception-escape): see the definition

  absl::Status Poll(absl::Duration timeout, ConsumerRecords* records) override;
  void Wakeup() override;
  absl::StatusOr<int> ReadyFd() override;
  absl::Status CommitPositions() override;
  absl::Status Commit(absl::Span<const TopicPartitionOffset> offsets) override;
  absl::StatusOr<std::vector<TopicPartitionOffset>> Committed() override;
  ConsumerGroupMetadata GroupMetadata() override;
  absl::Status SeekAll(const OffsetSpec& to) override;
  absl::Status Seek(const TopicPartition& partition, const OffsetSpec& to) override;
  absl::Status SeekTo(absl::Span<const TopicPartitionOffset> offsets) override;
  absl::StatusOr<int64_t> Position(const TopicPartition& partition) override;
  absl::StatusOr<std::vector<TopicPartitionOffset>> ListOffsets(const OffsetSpec& spec) override;
  absl::StatusOr<int64_t> Lag() override;
  absl::Status Assign(std::vector<TopicPartition> partitions) override;
  std::vector<TopicPartition> Assignment() override;
  absl::Status SetPaused(absl::Span<const TopicPartition> partitions, bool paused) override;
  absl::Status Close() override;

 private:
  // State of an assigned partition.
  struct PartitionState {
    std::optional<int64_t> position = {};  // unset: the group's committed offset, not fetched yet
    std::optional<int64_t> until = {};
    std::optional<int64_t> end = {};  // set when the end of the partition was reached
    bool paused = false;
    bool stopped = false;  // librdkafka found no valid position; see stops()
  };
  using PartitionStates = std::map<TopicPartition, PartitionState>;
  // A record, and the event that owns its bytes.
  struct Arrived {
    const rd_kafka_message_t* message = nullptr;
    PartitionStates::iterator state;
    std::shared_ptr<rd_kafka_event_t> event;
  };

  static absl::Duration Now() { return Clock::System()->Monotonic(); }
  KafkaConsumer(std::shared_ptr<Session> session, ConsumerOptions options);
  bool has_group() const { return !options_.group.empty(); }
  bool is_member() const { return has_group() && !options_.topics.empty(); }
  // Whether the start offset of a partition is resolved when it is assigned. librdkafka does that
  // later, and kLatest would then skip the records that were appended in between. It also cannot
  // tell a missing offset from a deleted one.
  bool resolves_start() const {
    return !has_group() || options_.auto_offset_reset == AutoOffsetReset::kLatest ||
           internal::ReportsLosses(options_.auto_offset_reset);
  }
  // Whether librdkafka stops a partition that has no valid position, instead of resetting it.
  bool stops() const { return !internal::SkipsLosses(options_.auto_offset_reset); }
  absl::Status CheckOpen() const;
  Configs OwnConfigs() const;
  absl::Status Start();

  // --- assignment (consumer_partitions.cc)
  // Updates the subscription to the topics that exist now. If the consumer has no group, also
  // assigns new partitions and chooses their start offsets.
  absl::Status UpdateSubscription(bool is_first);
  absl::Status AwaitGroup();
  // Leaves the group, so that its partitions are reassigned without waiting for the session
  // timeout.
  void LeaveGroup();
  void AwaitFetches();
  void OnRebalance(rd_kafka_event_t* event);
  // Unassigns the partitions in revoked_.
  void Release();
  OffsetSpec StartWithoutGroup() const;
  // Assigns `partitions` and starts reading them at `*from`. If `from` is null, librdkafka
  // looks up the group's committed offsets in the background.
  absl::Status Add(const std::vector<TopicPartition>& partitions, const OffsetSpec* from);
  absl::Status Remove(const std::vector<TopicPartition>& partitions);
  // Assigns a partition again, at an offset. Only this restarts a stopped partition.
  absl::Status Reassign(const TopicPartitionOffset& to);
  void Forget(const TopicPartition& partition);
  absl::StatusOr<PartitionStates::iterator> Find(const TopicPartition& partition);

  // --- polling (kafka_consumer.cc)
  // Handles one event, waiting for it up to `timeout`. Returns false if there was none.
  bool TakeEvent(absl::Duration timeout);
  void OnRecord(Event event);
  void OnError(rd_kafka_event_t* event);
  // Handles events, adding records to arrived_, until Poll has something to return or `timeout`
  // expires.
  void Collect(absl::Duration timeout);
  void Deliver(ConsumerRecords* records);
  absl::Status CheckClusterReachable();
  bool caught_up() const;
  bool reads_committed() const {
    return options_.isolation_level == IsolationLevel::kReadCommitted;
  }
  bool is_held_back() const;
  bool has_stopped_partition() const;
  void UpdateReadiness();

  // --- positions (consumer_positions.cc)
  absl::Status MoveTo(PartitionStates::iterator state, int64_t offset);
  absl::StatusOr<int64_t> Lookup(const TopicPartition& partition, const OffsetSpec& spec);
  // Returns the committed offset, or else the offset that auto_offset_reset selects.
  absl::StatusOr<int64_t> CommittedOrReset(const TopicPartition& partition);
  // Fails if the position of a stopped partition is still invalid, and otherwise restarts it. A
  // consumer that reports losses also restarts it after deleted records, and fails once.
  absl::Status RestartStoppedPartitions();
  absl::Status CommitWhenDue();

  const std::shared_ptr<Session> session_;
  const ConsumerOptions options_;
  const internal::Subscription subscription_;
  // The group.instance.id, which lets a restarted consumer replace this group member immediately.
  std::string instance_;
  std::shared_ptr<Client> client_;  // also held by records that Poll has returned
  Queue queue_;
  PartitionStates assigned_;
  std::vector<std::string> subscribed_;
  std::vector<Arrived> arrived_;         // received, but not yet returned by Poll
  absl::Status failure_;                 // returned by the next poll that has no records
  std::vector<TopicPartition> revoked_;  // revoked partitions that the next Poll unassigns
  bool has_reported_revoked_ = false;    // Poll has told the caller about revoked_
  bool is_cooperative_ = true;
  bool has_joined_ = false;
  bool closed_ = false;
  bool uncommitted_ = false;
  bool had_records_ = false;  // in the previous Poll
  absl::Duration next_commit_ = absl::InfiniteDuration();
  absl::Duration next_subscription_update_ = absl::ZeroDuration();
  absl::Duration next_check_ = absl::ZeroDuration();
  std::atomic<bool> woken_up_{false};
  std::optional<internal::EventFd> ready_;
};

}  // namespace eventlog::inline v1::kafka_client
