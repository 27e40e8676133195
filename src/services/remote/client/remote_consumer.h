// Implements Consumer on a remote log. The server has the positions. The filter and automatic
// commits run here, so that nothing is committed that the application has not received.
#pragma once

#include <atomic>
#include <memory>
#include <vector>

#include "engine/cluster_handles.h"
#include "remote/client/link.h"

namespace eventlog::inline v1::remote {

class RemoteConsumer final : public internal::ClusterConsumer {
 public:
  // Fails like Log::NewConsumer.
  static absl::StatusOr<Consumer> Create(std::shared_ptr<Link> link, ConsumerOptions options);
  RemoteConsumer(std::shared_ptr<Link> link, ConsumerOptions options)
      : link_(std::move(link)), options_(std::move(options)) {}
  ~RemoteConsumer() override;
  RemoteConsumer(const RemoteConsumer&) = delete;
  RemoteConsumer& operator=(const RemoteConsumer&) = delete;

  absl::Status Poll(absl::Duration timeout, ConsumerRecords* records) override;
  void Wakeup() override;
  absl::StatusOr<int> ReadyFd() override;
  absl::Status CommitPositions() override;
  absl::Status Commit(absl::Span<const TopicPartitionOffset> offsets) override;
  absl::StatusOr<std::vector<TopicPartitionOffset>> Committed() override;
  ConsumerGroupMetadata GroupMetadata() override { return member_; }
  absl::Status CheckMembership() override;
  absl::Status Rejoin() override;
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
  absl::Status CheckOpen() const;
  // Creates the server's consumer, and replaces the previous one.
  absl::Status Join(ConsumerImage image);
  void Record(HandleId id, absl::StatusOr<ConsumerReply>* reply);
  template <auto kCall, typename... Arguments>
  absl::StatusOr<ConsumerReply> Call(const Arguments&... arguments);
  // These set *ends if the poll must return.
  absl::Status PollStep(absl::Duration deadline, ConsumerRecords* records, bool* ends);
  absl::Status Fetch(ConsumerRecords* records, bool* ends);
  absl::Status RecoverGroup(ConsumerRecords* records, bool* ends);
  bool has_to_commit() const {
    return is_uncommitted_ && options_.auto_commit_interval != absl::InfiniteDuration();
  }

  const std::shared_ptr<Link> link_;
  const ConsumerOptions options_;
  const std::shared_ptr<ReadySignal> ready_ = std::make_shared<ReadySignal>();
  HandleId id_ = 0;  // 0: closed
  ConsumerGroupMetadata member_;
  bool must_fetch_ = false;  // otherwise a waiting poll needs the signal
  bool is_uncommitted_ = false;
  absl::Duration next_commit_;
  bool has_reported_loss_ = false;
  absl::Status replaced_;  // set if Rejoin has found another consumer in the group
  std::atomic<bool> is_woken_ = false;
};

}  // namespace eventlog::inline v1::remote
