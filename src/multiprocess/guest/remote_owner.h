// Forwards a guest's write operations to the owner as requests. If the owner exits before it
// responds, the receipt shows which records were stored, and the rest is sent to the next owner.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string_view>
#include <vector>

#include "engine/engine.h"
#include "engine/sharing.h"
#include "multiprocess/guest/consumer_registry.h"
#include "multiprocess/guest/guest_write.h"
#include "multiprocess/guest/owner_link.h"
#include "multiprocess/protocol/messages.h"

namespace eventlog::inline v1::internal::multiprocess {

class RemoteOwner final : public OwnerClient {
 public:
  // The pointers must outlive this object.
  RemoteOwner(Engine* engine, OwnerLink* link, ConsumerRegistry* consumers)
      : engine_(engine), link_(link), consumers_(consumers) {}

  absl::Status CheckWritable() const override;
  absl::Status PrepareSend(int64_t /*journal_bytes*/) override { return CheckWritable(); }
  absl::StatusOr<int64_t> Append(const TopicState& topic, int32_t partition,
                                 const ProducerRecord& record, const LogMoment& now) override;
  absl::Status AppendParts(absl::Span<GuestPart> parts, int64_t wall_ms) override;
  absl::Status AppendAll(const TopicState& topic, absl::Span<const int32_t> partitions,
                         absl::Span<const ProducerRecord> records, const LogMoment& now,
                         std::vector<RecordMetadata>* metadata) override;
  absl::Status Write(const WriteBatchState& batch, std::vector<RecordMetadata>* metadata) override;

  absl::StatusOr<std::shared_ptr<TopicState>> OpenTopic(std::string_view name,
                                                        const TopicOptions& options,
                                                        bool must_be_new) override;
  absl::Status AlterTopic(std::string_view name, const TopicOptions& options,
                          const AlterTopicOptions& how) override;
  absl::Status DeleteTopic(std::string_view name) override;
  absl::Status DeleteRecords(const TopicState& topic, int32_t partition, int64_t offset) override;
  absl::Status Compact(const TopicState& topic) override;
  absl::Status EraseRecords(const TopicState& topic, absl::Span<const int64_t> offsets) override;
  absl::Status RunMaintenance(absl::Duration budget) override;
  absl::Status Reopen() override;
  absl::Status TakeOver() override;
  WriteLimits OwnerLimits() const override { return link_->limits(); }

  absl::Status Commit(const ConsumerGroupMetadata& member,
                      std::vector<TopicPartitionOffset> offsets, WaitPolicy wait_policy) override;
  absl::Status AlterOffsets(std::string_view group,
                            absl::Span<const TopicPartitionOffset> offsets) override;
  absl::Status DeleteGroup(std::string_view group) override;
  absl::Status ChangeNotes(std::string_view group,
                           absl::Span<const TopicPartitionOffset> changes) override;
  absl::StatusOr<GroupDescription> DescribeGroup(std::string_view group) override;
  absl::StatusOr<std::unique_ptr<ConsumerRegistration>> Join(
      const ConsumerOptions& options, absl::Span<const std::shared_ptr<TopicState>> named,
      Membership* member) override;

  absl::StatusOr<std::unique_ptr<WorkerRegistration>> Join(
      const ShareConsumerOptions& options) override;
  absl::Status Accept(const HeldRecord& job) override;
  absl::Status Release(const HeldRecord& job, const ShareRetries& retries,
                       absl::Duration delay) override;
  absl::Status Reject(const HeldRecord& job, const RecordView& record,
                      std::string_view dead_letter_topic, const Rejection& why) override;
  absl::Status GiveBack(const HeldRecord& job, absl::Duration delay) override;
  absl::Status Exempt(const HeldRecord& job) override;
  absl::StatusOr<std::vector<JobRange>> ListJobs(const JobQuery& query,
                                                 const TopicState& topic) override;
  absl::StatusOr<int64_t> CancelJobs(std::string_view group,
                                     const std::shared_ptr<TopicState>& topic, int32_t partition,
                                     absl::Span<const NamedJob> jobs) override;

 private:
  // Sends a request that the owner applies atomically, and retries it after a failover unless it
  // was already applied. On success the reply contains an OK response. `parts` is the maximum
  // number of partitions that the request appends to.
  absl::StatusOr<Reply> Change(const Request& request, OwnerLink::Prepare prepare,
                               std::size_t parts, WaitPolicy wait_policy);
  // Like the above, for any request except WriteElements.
  absl::StatusOr<Reply> Change(const Request& request);
  // Asks the new owner how many records of each receipt part were stored. See CountStored for the
  // special values.
  absl::StatusOr<std::vector<int32_t>> Count(const std::vector<ReceiptPart>& parts,
                                             OwnerLink::Wait* wait);
  absl::Status SendWrite(GuestWrite* write, std::vector<RecordMetadata>* metadata,
                         WaitPolicy wait_policy);
  absl::StatusOr<GuestWrite> ElementsOf(const WriteBatchState& batch);
  absl::StatusOr<JobRef> RefOf(const HeldRecord& job) const;
  absl::StatusOr<TopicRef> FindTopic(std::string_view name);
  absl::Status ReportEvents(const absl::StatusOr<Reply>& reply);

  Engine* const engine_;
  OwnerLink* const link_;
  ConsumerRegistry* const consumers_;
};

}  // namespace eventlog::inline v1::internal::multiprocess
