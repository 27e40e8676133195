#include "kafka_client/writer.h"

#include "base/error.h"
#include "base/text.h"
#include "engine/topics/topic_state.h"
#include "fmt/format.h"
#include "kafka_client/kafka_topic.h"

namespace eventlog::inline v1::kafka_client {
namespace {

using internal::MakeError;
using internal::ToStd;
using internal::WriteBatchState;

constexpr int kMaxCommitAttempts = 5;  // attempts per transaction, each waiting up to a minute

// Maximum number of retries of a discarded transaction. More than one is needed because, after a
// rejected record, librdkafka 2.0 also discards the next record.
constexpr int kMaxRetries = 2;

// Returns the error for a producer that can no longer be used.
absl::Status Broken(const absl::Status& error, const std::string& id) {
  if (absl::IsAborted(error)) {
    return MakeError(
        ErrorReason::kLocked,
        fmt::format("another process has opened the cluster with the same transactional ID {}",
                    id));
  }
  return MakeError(ErrorReason::kPoisoned,
                   fmt::format("{}; call Log::Reopen", ToStd(error.message())));
}

}  // namespace

absl::StatusOr<std::unique_ptr<Writer>> Writer::Open(const KafkaClientOptions& options,
                                                     const std::string& name) {
  std::unique_ptr<Writer> writer(new Writer(options, name));
  internal::MutexLock lock(&writer->mutex_);
  EVENTLOG_RETURN_IF_ERROR(writer->Start());
  return writer;
}

absl::Status Writer::Start() {
  producer_.reset();
  EVENTLOG_ASSIGN_OR_RETURN(producer_, TransactionalProducer::Open(options_, id_, &is_ending_));
  return producer_->Init();
}

absl::Status Writer::Reopen() {
  internal::MutexLock lock(&mutex_);
  if (broken_.ok()) return absl::OkStatus();
  EVENTLOG_RETURN_IF_ERROR(Start());
  broken_ = absl::OkStatus();
  return absl::OkStatus();
}

absl::Status Writer::Fill(const WriteBatchState& batch) {
  EVENTLOG_RETURN_IF_ERROR(producer_->Begin());
  for (const auto& entry : batch.records()) {
    const auto* const topic = static_cast<KafkaTopic*>(internal::ClusterOf(entry.topic));
    EVENTLOG_RETURN_IF_ERROR(
        producer_->Send(topic->name(), batch.View(entry), topic->max_message_bytes()));
  }
  EVENTLOG_RETURN_IF_ERROR(producer_->Flush());
  const auto& commits = batch.commits();
  for (auto begin = commits.begin(); begin != commits.end();) {
    std::vector<TopicPartitionOffset> offsets;
    auto end = begin;
    for (; end != commits.end() && end->group.group == begin->group.group; ++end) {
      offsets.push_back(end->offset);
    }
    EVENTLOG_RETURN_IF_ERROR(producer_->SendOffsets(begin->group, offsets));
    begin = end;
  }
  return absl::OkStatus();
}

// Commits the transaction. Retries if the cluster does not respond, because it would otherwise be
// unknown whether the commit took effect.
absl::Status Writer::Commit() {
  absl::Status committed;
  for (int i = 0; i < kMaxCommitAttempts; ++i) {
    committed = producer_->Commit();
    if (!absl::IsUnavailable(committed)) break;
  }
  return committed;
}

absl::Status Writer::WriteOnce(const WriteBatchState& batch) {
  absl::Status written = Fill(batch);
  if (written.ok()) written = Commit();
  if (written.ok()) return absl::OkStatus();
  absl::Status aborted = producer_->Abort();
  // If the producer ID has expired, the cluster cannot abort the transaction, so start a new
  // producer instead.
  if (absl::IsCancelled(written) && absl::IsInternal(aborted)) aborted = Start();
  if (aborted.ok()) return written;
  // The producer may have been fenced although the write failed with another error. Only the abort
  // reveals the fencing in that case.
  const bool was_fenced = absl::IsAborted(aborted) || ReasonOf(aborted) == ErrorReason::kTimedOut;
  broken_ = Broken(was_fenced ? aborted : written, id_);
  return internal::OwnCopy(broken_);
}

absl::Status Writer::Write(const WriteBatchState& batch, std::vector<RecordMetadata>* metadata) {
  internal::MutexLock lock(&mutex_);
  if (!broken_.ok()) return internal::OwnCopy(broken_);
  absl::Status written = WriteOnce(batch);
  // Retry a transaction that was discarded. This happens, for example, when Kafka has expired the
  // producer ID after a week of inactivity.
  for (int i = 0; i < kMaxRetries && absl::IsCancelled(written); ++i) written = WriteOnce(batch);
  EVENTLOG_RETURN_IF_ERROR(written);
  for (std::size_t i = 0; metadata != nullptr && i < batch.records().size(); ++i) {
    metadata->push_back(producer_->MetadataOf(i));
  }
  return absl::OkStatus();
}

}  // namespace eventlog::inline v1::kafka_client
