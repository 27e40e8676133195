// The calls of a guest that change the log. Each becomes a request. When the owner ends before it
// has answered, the receipt tells what is stored, and the next owner gets the rest.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string_view>
#include <vector>

#include "engine/engine.h"
#include "engine/sharing.h"
#include "shared/messages.h"
#include "shared/owner_link.h"
#include "shared/seats.h"

namespace eventlog::inline v1::internal::shared {

class RemoteOwner final : public Owner {
 public:
  // The pointers must outlive this object.
  RemoteOwner(Engine* engine, OwnerLink* link, Seats* seats)
      : engine_(engine), link_(link), seats_(seats) {}

  absl::Status Append(absl::Span<GuestPart> parts, int64_t wall_ms) override;
  absl::Status AppendAll(const TopicState& topic, absl::Span<const int32_t> partitions,
                         absl::Span<const ProducerRecord> records, int64_t wall_ms,
                         std::vector<RecordMetadata>* metadata) override;
  absl::Status Write(const WriteBatchState& batch, std::vector<RecordMetadata>* metadata,
                     Patience patience) override;

  absl::Status OpenTopic(std::string_view name, const TopicOptions& options,
                         bool must_be_new) override;
  absl::Status AlterTopic(std::string_view name, const TopicOptions& options) override;
  absl::Status DeleteTopic(std::string_view name) override;
  absl::Status DeleteRecords(const TopicState& topic, int32_t partition, int64_t offset) override;
  absl::Status Compact(const TopicState& topic) override;
  absl::Status AlterOffsets(std::string_view group,
                            absl::Span<const TopicPartitionOffset> offsets) override;
  absl::Status DeleteGroup(std::string_view group) override;
  absl::StatusOr<GroupDescription> DescribeGroup(std::string_view group) override;
  absl::Status RunMaintenance(absl::Duration budget) override;
  absl::Status Reopen() override;
  absl::Status CheckWritable() const override;

  absl::StatusOr<std::unique_ptr<ConsumerSeat>> Join(
      const ConsumerOptions& options, absl::Span<const std::shared_ptr<TopicState>> named,
      Membership* member) override;
  absl::StatusOr<std::unique_ptr<WorkerSeat>> Join(const ShareConsumerOptions& options) override;
  absl::Status Release(const HeldRecord& job, const ShareRetries& retries,
                       absl::Duration delay) override;
  absl::Status Reject(const HeldRecord& job, std::string_view dead_letter_topic,
                      std::string_view reason) override;

 private:
  // Makes a change that is there as a whole or not at all, and returns the reply with an answer
  // that is OK. `parts` as for OwnerLink::Ask.
  absl::StatusOr<Reply> Change(const Request& request, std::size_t parts = 1,
                               Patience patience = Patience::kOfCall);
  // For each part how many of its records are stored, as CountStored has it.
  absl::StatusOr<std::vector<int32_t>> Count(const std::vector<ReceiptPart>& parts,
                                             OwnerLink::Wait* wait);
  absl::Status SendWrite(Request write, std::vector<RecordMetadata>* metadata, Patience patience);
  absl::StatusOr<WriteElements> ElementsOf(const WriteBatchState& batch);
  absl::StatusOr<JobRef> RefOf(const HeldRecord& job) const;
  absl::StatusOr<TopicRef> FindTopic(std::string_view name);
  absl::Status TellEvents(const absl::StatusOr<Reply>& reply);

  Engine* const engine_;
  OwnerLink* const link_;
  Seats* const seats_;
};

}  // namespace eventlog::inline v1::internal::shared
