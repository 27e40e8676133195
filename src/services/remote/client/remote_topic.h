// Implements Topic and ManagedTopic on a remote log.
#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "client/remote_handles.h"
#include "remote/client/link.h"

namespace eventlog::inline v1::remote {

class RemoteTopic final : public internal::RemoteTopicHandle {
 public:
  // `work_runner` implements the method of that name.
  RemoteTopic(std::shared_ptr<Link> link, const TopicFacts& facts,
              std::function<internal::WorkRunner*()> work_runner);

  // Fails with InvalidArgument (kWrongLog) unless the handle is a topic of this log.
  static absl::StatusOr<RemoteTopic*> Of(const std::shared_ptr<internal::TopicState>& topic,
                                         const Link& link);
  const TopicRef& ref() const { return ref_; }
  int32_t known_partitions() const { return partitions_.load(); }
  void Update(const TopicFacts& facts) const;
  absl::Status Refresh() const;
  // Like internal::CheckRecord. Asks the server before it rejects a record.
  absl::Status Check(const ProducerRecord& record) const;

  bool is_deleted() const override { return is_deleted_.load(); }
  int32_t partitions() const override;
  absl::StatusOr<RecordMetadata> Append(const ProducerRecord& record) override;
  absl::Status AppendAll(absl::Span<const ProducerRecord> records,
                         std::vector<RecordMetadata>* metadata) override;
  absl::StatusOr<Record> Latest(BytesView key) override;
  absl::Status History(BytesView key, int64_t from, ConsumerRecords* records) override;
  absl::StatusOr<Watermarks> GetWatermarks(int32_t partition) override;
  absl::StatusOr<std::vector<TopicPartitionOffset>> ListOffsets(const OffsetSpec& spec) override;
  absl::Status DeleteRecords(int32_t partition, int64_t offset) override;
  absl::Status Compact() override;
  absl::StatusOr<std::shared_ptr<const internal::JobQueueState>> OpenJobQueue(
      std::string_view group) override;
  absl::Status Read(ManagedRead* read, ConsumerRecords* records) override;
  absl::StatusOr<int64_t> Write(const ManagedWrite& write) override;
  absl::Status CheckErasable() override;
  absl::Status Erase(absl::Span<const int64_t> offsets) override;
  internal::WorkRunner* work_runner() override { return work_runner_(); }

 private:
  // Runs a call whose first argument is this topic, and which uses no other.
  template <auto kCall, typename... Arguments>
  ResultOf<kCall> Call(const Arguments&... arguments) const {
    ResultOf<kCall> result = link_->Call<kCall>(ref_, arguments...);
    if (ReasonOf(StatusOf(result)) == ErrorReason::kUnknownTopic) is_deleted_.store(true);
    return result;
  }

  const std::shared_ptr<Link> link_;
  const TopicRef ref_;
  const std::string topic_id_;
  const std::function<internal::WorkRunner*()> work_runner_;
  mutable std::atomic<int32_t> partitions_;
  mutable std::atomic<internal::KeyRules> key_rules_;
  mutable std::atomic<bool> is_deleted_ = false;
};

// Returns the elements of a batch, which may be null. Fails like Log::Write.
absl::StatusOr<WriteElements> ElementsFor(const Link& link, const internal::WriteBatchState* batch);
// Call it with the result of a write.
void RecordAccepted(Link* link, const WriteElements& write, const absl::Status& result);

}  // namespace eventlog::inline v1::remote
