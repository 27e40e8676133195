#include "kafka_client/kafka_producer.h"

#include <utility>

#include "base/callback_scope.h"
#include "base/error.h"
#include "client/handle_access.h"

namespace eventlog::inline v1::kafka_client {

using internal::MakeError;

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

absl::Status KafkaProducer::Send(const Topic& topic, const ProducerRecord& record,
                                 SendCallback done) {
  const SessionCall call(session_.get());
  EVENTLOG_RETURN_IF_ERROR(call.status());
  const KafkaTopic* const to = KafkaTopicOf(internal::HandleAccess::State(topic), *session_);
  if (to == nullptr) {
    return MakeError(ErrorReason::kWrongLog, "the topic does not belong to the producer's log");
  }
  EVENTLOG_ASSIGN_OR_RETURN(const ProducerRecord routed, Route(*to, record));
  EVENTLOG_ASSIGN_OR_RETURN(const auto space, buffer_->Reserve(record));
  absl::Status sent =
      to->sender()->Send(to->name(), routed, buffer_->Track(space, std::move(done)));
  if (!sent.ok()) buffer_->Release(space);
  return sent;
}

absl::Status KafkaProducer::Flush(absl::Duration timeout) {
  EVENTLOG_RETURN_IF_ERROR(internal::CheckNotInCallback("Producer::Flush"));
  const SessionCall call(session_.get());
  EVENTLOG_RETURN_IF_ERROR(call.status());
  return buffer_->Await(timeout);
}

absl::Status KafkaProducer::Close(absl::Duration timeout) {
  if (session_->Forked()) return session_->Enter();
  EVENTLOG_RETURN_IF_ERROR(internal::CheckNotInCallback("Producer::Close"));
  buffer_->Close();
  return buffer_->Await(timeout);
}

}  // namespace eventlog::inline v1::kafka_client
