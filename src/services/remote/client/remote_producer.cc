#include "remote/client/remote_producer.h"

#include <utility>

#include "base/callback_scope.h"
#include "engine/call.h"
#include "fmt/format.h"

namespace eventlog::inline v1::remote {

using internal::MutexLock;

absl::Status RemoteSender::Start() {
  {
    MutexLock lock(&mutex_);
    if (is_stopping_) return internal::ClosedError("the log");
  }
  MutexLock lock(&thread_mutex_);
  return thread_.joinable() ? absl::OkStatus() : thread_.Start("eventlog-send", [this] { Run(); });
}

absl::Status RemoteSender::Add(const Topic& topic, const ProducerRecord& record,
                               const internal::SendBuffer* producer, SendCallback done) {
  const std::size_t bytes = internal::MaxEncodedRecordBytes(record);
  MutexLock lock(&mutex_);
  if (is_stopping_) return internal::ClosedError("the log");
  if (batches_.size() == (is_sending_ ? 1U : 0U) ||
      batches_.back().records.bytes() + bytes > kPieceBytes / 2) {
    batches_.emplace_back();
    added_.NotifyOne();
  }
  batches_.back().records.Append(internal::HandleAccess::State(topic), record);
  batches_.back().pending.push_back({producer, std::move(done)});
  return absl::OkStatus();
}

void RemoteSender::Run() {
  for (absl::Status outage;;) {
    const internal::WriteBatchState* records = nullptr;
    {
      MutexLock lock(&mutex_);
      if (batches_.empty()) outage = absl::OkStatus();
      while (batches_.empty() && !is_stopping_) added_.Wait(&mutex_);
      if (batches_.empty()) return;
      is_sending_ = true;
      records = &batches_.front().records;
    }
    // The batches behind one that has timed out have waited as long, and must not overtake it.
    const absl::StatusOr<SendResults> results =
        outage.ok() ? link_->Call<calls::SendAll>(*ElementsFor(*link_, records)) : outage;
    if (ReasonOf(results.status()) == ErrorReason::kTimedOut) outage = results.status();
    for (std::size_t i = 0; results.ok() && i < records->records().size(); ++i) {
      if (i > 0 && records->records()[i].topic == records->records()[i - 1].topic) continue;
      const RemoteTopic* const topic = *RemoteTopic::Of(records->records()[i].topic, *link_);
      for (const TopicFacts& facts : results->topics) {
        if (facts.ref.id == topic->ref().id) topic->Update(facts);
      }
    }
    Complete(results);
  }
}

void RemoteSender::Complete(const absl::StatusOr<SendResults>& results) {
  const absl::StatusOr<RecordMetadata> missing =
      results.ok() ? internal::Corrupt("the server's response", "a result is missing")
                   : results.status();
  for (std::size_t i = 0;; ++i) {
    SendCallback done;
    {
      MutexLock lock(&mutex_);
      if (i == batches_.front().pending.size()) {
        batches_.pop_front();
        is_sending_ = false;
        return;
      }
      done = std::exchange(batches_.front().pending[i].done, nullptr);
    }
    const internal::CallbackScope scope;
    const bool has_result = results.ok() && i < results->records.size();
    if (done) std::exchange(done, nullptr)(has_result ? results->records[i] : missing);
  }
}

void RemoteSender::GiveUp(const internal::SendBuffer* producer) {
  std::vector<SendCallback> callbacks;
  {
    MutexLock lock(&mutex_);
    for (Batch& batch : batches_) {
      for (Pending& pending : batch.pending) {
        if (pending.producer != producer || !pending.done) continue;
        callbacks.push_back(std::exchange(pending.done, nullptr));
      }
    }
  }
  const internal::CallbackScope scope;
  for (SendCallback& done : callbacks) std::move(done)(UnknownOutcome("the producer was closed"));
}

void RemoteSender::Stop() {
  {
    MutexLock lock(&mutex_);
    is_stopping_ = true;
    added_.NotifyOne();
  }
  MutexLock lock(&thread_mutex_);
  if (thread_.joinable()) thread_.Join();
}

RemoteProducer::~RemoteProducer() {
  // Close waits, which a callback must not do. The other callbacks then run later.
  if (!internal::CallbackScope::Active()) Close(absl::InfiniteDuration()).IgnoreError();
}

absl::Status RemoteProducer::Send(const Topic& topic, const ProducerRecord& record,
                                  SendCallback done) {
  EVENTLOG_RETURN_IF_ERROR(link_->Check());
  EVENTLOG_ASSIGN_OR_RETURN(const RemoteTopic* const to,
                            RemoteTopic::Of(internal::HandleAccess::State(topic), *link_));
  ProducerRecord routed = record;
  if (record.partition == kAnyPartition && options_.partitioner) {
    const internal::CallbackScope scope;
    routed.partition = options_.partitioner(topic.name(), record, to->known_partitions());
    if (routed.partition == kAnyPartition) {
      return internal::MakeError(ErrorReason::kUnknownPartition,
                                 fmt::format("topic {} has no partition -1", topic.name()));
    }
  }
  EVENTLOG_RETURN_IF_ERROR(to->Check(routed));
  EVENTLOG_ASSIGN_OR_RETURN(const auto space, buffer_->Reserve(record));
  absl::Status added =
      sender_->Add(topic, routed, buffer_.get(), buffer_->Track(space, std::move(done)));
  if (!added.ok()) buffer_->Release(space);
  return added;
}

absl::Status RemoteProducer::Flush(absl::Duration timeout) {
  EVENTLOG_RETURN_IF_ERROR(internal::CheckNotInCallback("Producer::Flush"));
  EVENTLOG_RETURN_IF_ERROR(link_->Check());
  return is_closed_.load() ? internal::ClosedError("the producer") : buffer_->Await(timeout);
}

absl::Status RemoteProducer::Close(absl::Duration timeout) {
  if (link_->is_forked()) return link_->Check();
  EVENTLOG_RETURN_IF_ERROR(internal::CheckNotInCallback("Producer::Close"));
  is_closed_.store(true);
  buffer_->Close();
  absl::Status flushed = buffer_->Await(timeout);
  sender_->GiveUp(buffer_.get());
  buffer_->Await(absl::InfiniteDuration()).IgnoreError();  // for a running callback
  return flushed;
}

}  // namespace eventlog::inline v1::remote
