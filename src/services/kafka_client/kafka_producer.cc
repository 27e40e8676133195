#include "kafka_client/kafka_producer.h"

#include <utility>

#include "base/callback_scope.h"
#include "base/error.h"
#include "client/handle_access.h"
#include "engine/call.h"
#include "eventlog/clock.h"
#include "fmt/format.h"
#include "format/record.h"

namespace eventlog::inline v1::kafka_client {

using internal::MakeError;
using internal::MutexLock;

KafkaProducer::~KafkaProducer() {
  // Close blocks, which is not allowed inside a callback, so skip it in that case. The callbacks of
  // in-flight records then run after the producer is destroyed.
  if (!internal::CallbackScope::Active()) static_cast<void>(Close(absl::InfiniteDuration()));
}

absl::StatusOr<ProducerRecord> KafkaProducer::Route(const KafkaTopic& topic,
                                                    const ProducerRecord& record) const {
  ProducerRecord routed = record;
  if (record.partition == kAnyPartition && options_.partitioner) {
    const internal::CallbackScope scope;
    routed.partition = options_.partitioner(topic.name(), record, topic.partitions());
    EVENTLOG_RETURN_IF_ERROR(topic.CheckPartition(routed.partition));
  }
  EVENTLOG_RETURN_IF_ERROR(topic.Check(routed));
  return routed;
}

absl::StatusOr<uint64_t> KafkaProducer::Reserve(int64_t bytes) {
  const absl::Duration deadline = Clock::System()->Monotonic() + options_.max_block;
  MutexLock lock(&buffer_->mutex);
  while (!buffer_->closed && buffer_->bytes + bytes > options_.buffer_bytes) {
    if (options_.max_block == absl::ZeroDuration() || internal::CallbackScope::Active()) {
      return MakeError(ErrorReason::kBufferFull, "the producer's buffer is full");
    }
    const absl::Duration left = deadline - Clock::System()->Monotonic();
    if (left <= absl::ZeroDuration()) {
      return MakeError(ErrorReason::kTimedOut,
                       "no space in the producer's buffer within max_block");
    }
    buffer_->changed.WaitFor(&buffer_->mutex, left);
  }
  if (buffer_->closed) return internal::ClosedError("the producer");
  buffer_->bytes += bytes;
  ++buffer_->in_flight[buffer_->flushes];
  return buffer_->flushes;
}

void KafkaProducer::Release(Buffer* buffer, int64_t bytes, uint64_t flush) {
  MutexLock lock(&buffer->mutex);
  buffer->bytes -= bytes;
  const auto found = buffer->in_flight.find(flush);
  if (--found->second == 0) buffer->in_flight.erase(found);
  buffer->changed.NotifyAll();
}

absl::Status KafkaProducer::Send(const Topic& topic, const ProducerRecord& record,
                                 SendCallback done) {
  const SessionCall call(session_.get());
  EVENTLOG_RETURN_IF_ERROR(call.status());
  const KafkaTopic* const to = KafkaTopicOf(internal::HandleAccess::State(topic), *session_);
  if (to == nullptr) {
    return MakeError(ErrorReason::kWrongLog, "the topic does not belong to the producer's log");
  }
  EVENTLOG_ASSIGN_OR_RETURN(const ProducerRecord routed, Route(*to, record));
  const auto bytes = static_cast<int64_t>(internal::MaxEncodedRecordBytes(record));
  if (bytes > options_.buffer_bytes) {
    return MakeError(ErrorReason::kRecordTooLarge,
                     fmt::format("the record needs up to {} bytes, but buffer_bytes is {}", bytes,
                                 options_.buffer_bytes));
  }
  EVENTLOG_ASSIGN_OR_RETURN(const uint64_t flush, Reserve(bytes));
  const absl::Status sent =
      to->sender()->Send(to->name(), routed,
                         [buffer = buffer_, done = std::move(done), bytes,
                          flush](const absl::StatusOr<RecordMetadata>& result) mutable {
                           if (done) {
                             std::move(done)(result);
                           } else if (!result.ok()) {
                             MutexLock lock(&buffer->mutex);
                             buffer->failure.Update(internal::OwnCopy(result.status()));
                           }
                           Release(buffer.get(), bytes, flush);
                         });
  if (!sent.ok()) Release(buffer_.get(), bytes, flush);
  return sent;
}

absl::Status KafkaProducer::Await(absl::Duration timeout) {
  const absl::Duration deadline = Clock::System()->Monotonic() + timeout;
  MutexLock lock(&buffer_->mutex);
  const uint64_t flush = buffer_->flushes++;
  while (!buffer_->in_flight.empty() && buffer_->in_flight.begin()->first <= flush) {
    const absl::Duration left = deadline - Clock::System()->Monotonic();
    if (left <= absl::ZeroDuration()) {
      return MakeError(ErrorReason::kTimedOut, "timed out waiting for records to be acknowledged");
    }
    buffer_->changed.WaitFor(&buffer_->mutex, left);
  }
  return std::exchange(buffer_->failure, absl::OkStatus());
}

absl::Status KafkaProducer::Flush(absl::Duration timeout) {
  EVENTLOG_RETURN_IF_ERROR(internal::CheckNotInCallback("Producer::Flush"));
  const SessionCall call(session_.get());
  EVENTLOG_RETURN_IF_ERROR(call.status());
  return Await(timeout);
}

absl::Status KafkaProducer::Close(absl::Duration timeout) {
  if (session_->Forked()) return session_->Enter();
  EVENTLOG_RETURN_IF_ERROR(internal::CheckNotInCallback("Producer::Close"));
  {
    MutexLock lock(&buffer_->mutex);
    buffer_->closed = true;
    buffer_->changed.NotifyAll();
  }
  return Await(timeout);
}

}  // namespace eventlog::inline v1::kafka_client
