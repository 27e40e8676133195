#include "kafka_client/transactional_producer.h"

#include <algorithm>
#include <cstddef>

#include "base/error.h"
#include "eventlog/clock.h"
#include "fmt/format.h"
#include "kafka_client/groups.h"
#include "kafka_client/produce.h"

namespace eventlog::inline v1::kafka_client {
namespace {

constexpr int kWaitMs = 200;
constexpr int kMaxWaits = 150;  // 30 s in total, enough for a broker failover
constexpr char kSending[] = "sending records to the cluster";

}  // namespace

Configs TransactionalProducer::OwnConfigs(const std::string& id) {
  // Leave the record size check to the cluster.
  return {{"transactional.id", id},
          {"message.max.bytes", "1000000000"},
          {"partitioner", "murmur2_random"}};
}

absl::StatusOr<std::unique_ptr<TransactionalProducer>> TransactionalProducer::Open(
    const KafkaClientOptions& options, const std::string& id, const std::atomic<bool>* is_ending) {
  std::unique_ptr<TransactionalProducer> producer(new TransactionalProducer());
  producer->is_ending_ = is_ending;
  EVENTLOG_ASSIGN_OR_RETURN(
      producer->client_, Client::Open(RD_KAFKA_PRODUCER, options, OwnConfigs(id), &NoteDelivery));
  producer->batch_bytes_ = producer->client_.ConfigOf("batch.size");
  producer->timeout_ms_ = producer->client_.ConfigOf("transaction.timeout.ms");
  return producer;
}

// librdkafka 2.0 fails an assertion if it is destroyed while it registers a partition with the
// transaction. An abort ends the registrations, and does not keep read_committed consumers waiting.
TransactionalProducer::~TransactionalProducer() {
  constexpr int kAbortMs = 1000;
  if (!is_in_transaction_) return;
  if (rd_kafka_error_t* const error = rd_kafka_abort_transaction(client_.get(), kAbortMs)) {
    rd_kafka_error_destroy(error);
  }
}

// Kafka reports the same fencing error whether the transaction has timed out or a newer producer
// has taken over the transactional ID. Use the age of the transaction to distinguish the two cases.
absl::Status TransactionalProducer::Explain(absl::Status status) const {
  const internal::ClockReading now = internal::ReadClock(Clock::System());
  // Check both clocks, because the monotonic clock stops while the machine is suspended.
  const int64_t open_ms =
      std::max(now.wall_ms - begun_.wall_ms, now.monotonic_ms - begun_.monotonic_ms);
  if (!absl::IsAborted(status) || begun_.wall_ms == 0 || open_ms < timeout_ms_) return status;
  return internal::MakeError(ErrorReason::kTimedOut,
                             fmt::format("the cluster aborted a transaction that was open for {} "
                                         "ms, longer than transaction.timeout.ms={}",
                                         open_ms, timeout_ms_));
}

void TransactionalProducer::NoteDelivery(rd_kafka_t* /*client*/, const rd_kafka_message_t* message,
                                         void* /*opaque*/) {
  *static_cast<Delivery*>(message->_private) = {message->err, kafka_client::MetadataOf(message)};
}

absl::Status TransactionalProducer::Await(std::string_view call,
                                          absl::FunctionRef<rd_kafka_error_t*(int ms)> wait) {
  for (int i = 1;; ++i) {
    rd_kafka_error_t* const error = wait(kWaitMs);
    if (error == nullptr) return absl::OkStatus();
    const bool may_help = rd_kafka_error_is_retriable(error) != 0 ||
                          rd_kafka_error_code(error) == RD_KAFKA_RESP_ERR__TIMED_OUT;
    if (!may_help || i == kMaxWaits || *is_ending_) return Explain(client_.StatusOf(error, call));
    rd_kafka_error_destroy(error);
  }
}

absl::Status TransactionalProducer::Init() {
  return Await("initializing transactions in the cluster",
               [this](int ms) { return rd_kafka_init_transactions(client_.get(), ms); });
}

absl::Status TransactionalProducer::Begin() {
  deliveries_.clear();
  limited_bytes_ = 0;
  is_in_transaction_ = true;
  begun_ = internal::ReadClock(Clock::System());
  return Explain(
      client_.StatusOf(rd_kafka_begin_transaction(client_.get()), "beginning a transaction"));
}

absl::Status TransactionalProducer::Send(const std::string& topic, const ProducerRecord& record,
                                         int64_t max_message_bytes) {
  if (max_message_bytes < batch_bytes_) {
    const int64_t bytes = BatchBytesOf(record);
    if (limited_bytes_ + bytes > max_message_bytes) {
      EVENTLOG_RETURN_IF_ERROR(AwaitDeliveries());
      limited_bytes_ = 0;
    }
    limited_bytes_ += bytes;
  }
  Delivery* const delivery = &deliveries_.emplace_back();
  while (true) {
    rd_kafka_error_t* const error = Produce(client_.get(), topic, record, delivery);
    if (error == nullptr) return absl::OkStatus();
    const rd_kafka_resp_err_t code = rd_kafka_error_code(error);
    if (code != RD_KAFKA_RESP_ERR__QUEUE_FULL || *is_ending_) {
      deliveries_.pop_back();
      const absl::Status failed = Explain(client_.StatusOf(error, kSending));
      // The transaction accepts no more records if an earlier record was rejected. Report the error
      // of that earlier record.
      const absl::Status cause = code == RD_KAFKA_RESP_ERR__STATE ? Flush() : absl::OkStatus();
      return cause.ok() ? failed : cause;
    }
    rd_kafka_error_destroy(error);
    rd_kafka_poll(client_.get(), kWaitMs);
  }
}

// When a record is rejected, librdkafka purges its queues and sends nothing more. A record that was
// being enqueued at that moment gets no delivery report until the transaction is aborted.
absl::Status TransactionalProducer::AwaitDeliveries() {
  return Await(kSending, [this](int ms) {
    const rd_kafka_resp_err_t error = rd_kafka_flush(client_.get(), ms);
    return error == RD_KAFKA_RESP_ERR_NO_ERROR || (is_in_transaction_ && FirstRejected() != nullptr)
               ? nullptr
               : rd_kafka_error_new(error, "%s", rd_kafka_err2str(error));
  });
}

// When one record is rejected, librdkafka fails all other records with a purge error.
const TransactionalProducer::Delivery* TransactionalProducer::FirstRejected() const {
  const auto is_cause = [](const Delivery& delivery) {
    return delivery.error != RD_KAFKA_RESP_ERR_NO_ERROR &&
           delivery.error != RD_KAFKA_RESP_ERR__PURGE_QUEUE &&
           delivery.error != RD_KAFKA_RESP_ERR__PURGE_INFLIGHT;
  };
  const auto rejected = std::find_if(deliveries_.begin(), deliveries_.end(), is_cause);
  return rejected == deliveries_.end() ? nullptr : &*rejected;
}

absl::Status TransactionalProducer::Flush() {
  EVENTLOG_RETURN_IF_ERROR(AwaitDeliveries());
  if (const Delivery* const rejected = FirstRejected()) {
    return Explain(client_.StatusOf(rejected->error, kSending));
  }
  const auto is_lost = [](const Delivery& delivery) { return delivery.metadata.offset < 0; };
  const bool has_all = std::none_of(deliveries_.begin(), deliveries_.end(), is_lost);
  return has_all ? absl::OkStatus() : client_.StatusOf(RD_KAFKA_RESP_ERR__PURGE_QUEUE, kSending);
}

absl::Status TransactionalProducer::SendOffsets(const ConsumerGroupMetadata& group,
                                                absl::Span<const TopicPartitionOffset> next) {
  const PartitionList list = ListOf(next);
  rd_kafka_consumer_group_metadata_t* metadata = nullptr;
  if (group.member_id.empty()) {
    metadata = rd_kafka_consumer_group_metadata_new(group.group.c_str());
  } else {
    EVENTLOG_RETURN_IF_ERROR(
        client_.StatusOf(rd_kafka_consumer_group_metadata_read(&metadata, group.member_id.data(),
                                                               group.member_id.size()),
                         "decoding the consumer group metadata"));
  }
  const absl::Status sent = Explain(client_.StatusOf(
      rd_kafka_send_offsets_to_transaction(client_.get(), list.get(), metadata,
                                           kMaxWaits * kWaitMs),
      fmt::format("committing the offsets of group {} in the cluster", group.group)));
  rd_kafka_consumer_group_metadata_destroy(metadata);
  return sent;
}

// A timeout of -1 means the remaining time of the transaction. librdkafka expects callers not to
// pass a shorter timeout.
absl::Status TransactionalProducer::Commit() {
  EVENTLOG_RETURN_IF_ERROR(Explain(client_.StatusOf(rd_kafka_commit_transaction(client_.get(), -1),
                                                    "committing a transaction")));
  is_in_transaction_ = false;
  return absl::OkStatus();
}

absl::Status TransactionalProducer::Abort() {
  EVENTLOG_RETURN_IF_ERROR(Explain(
      client_.StatusOf(rd_kafka_abort_transaction(client_.get(), -1), "aborting a transaction")));
  is_in_transaction_ = false;
  return AwaitDeliveries();
}

}  // namespace eventlog::inline v1::kafka_client
