#include "kafka/topics/pending_produce.h"

#include <algorithm>
#include <string>

#include "base/error.h"

namespace eventlog::inline v1::kafka {

void PendingProduce::Add(std::shared_ptr<internal::TopicState> topic, internal::Appended appended,
                         int64_t decompressed_bytes) {
  const auto& partitions = response_.topics.back().partitions;
  internal::PendingAppend append = {topic->partition(partitions.back().index), std::move(appended)};
  batches_.push_back(
      {response_.topics.size() - 1, partitions.size() - 1, std::move(topic), std::move(append)});
  if (decompressed_bytes == 0) return;
  *decompressed_ += decompressed_bytes;
  batches_.back().counted = {
      nullptr, [all = decompressed_, decompressed_bytes](void*) { *all -= decompressed_bytes; }};
}

void PendingProduce::Await() {
  std::vector<internal::PendingAppend> appends;
  Collect(&appends);
  Finish(IsAcknowledged() ? absl::OkStatus()
                          : internal::AwaitResolved(engine_->journal(), appends));
}

bool PendingProduce::IsAcknowledged() const {
  return std::all_of(batches_.begin(), batches_.end(), [](const Batch& batch) {
    return batch.append.partition->IsAcknowledged(batch.append.appended);
  });
}

void PendingProduce::Collect(std::vector<internal::PendingAppend>* appends) const {
  if (was_reopened()) return;
  for (const Batch& batch : batches_) appends->push_back(batch.append);
}

absl::Status PendingProduce::ResultOf(const Batch& batch, const absl::Status& awaited) const {
  if (was_reopened()) {
    return internal::MakeError(ErrorReason::kPoisoned,
                               "the log was reopened before the batch was acknowledged");
  }
  EVENTLOG_RETURN_IF_ERROR(batch.append.Outcome(awaited));
  internal::WriteClosed(batch.append.partition.get());
  return engine_->replicator().CheckReplicated(*batch.topic);
}

void PendingProduce::Finish(const absl::Status& awaited) {
  for (const Batch& batch : std::exchange(batches_, {})) {
    const absl::Status result = ResultOf(batch, awaited);
    if (result.ok()) continue;
    auto& answer = response_.topics[batch.topic_index].partitions[batch.partition_index];
    answer = {.index = answer.index, .error_code = CodeOf(result)};
    answer.error_message = std::string(result.message());
  }
}

}  // namespace eventlog::inline v1::kafka
