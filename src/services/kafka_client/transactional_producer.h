// Sends records and group offsets in Kafka transactions.
#pragma once

#include <atomic>
#include <cstdint>
#include <deque>
#include <memory>
#include <string>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/types/span.h"
#include "base/clock_reading.h"
#include "eventlog/consumer.h"
#include "eventlog/record.h"
#include "kafka_client/client.h"

namespace eventlog::inline v1::kafka_client {

// After any method has failed, call only Abort or the destructor. The destructor does not abort an
// open transaction; the next producer with this transactional ID does. Not thread-safe.
//
// Methods fail with the errors in error_codes.h, or with DeadlineExceeded (kTimedOut) if the
// cluster aborted the transaction because it timed out.
class TransactionalProducer {
 public:
  // Returns the configs that users cannot override.
  static Configs OwnConfigs(const std::string& id);
  // Connects in the background. Setting `*is_ending` interrupts the wait for an unreachable
  // cluster.
  static absl::StatusOr<std::unique_ptr<TransactionalProducer>> Open(
      const KafkaClientOptions& options, const std::string& id, const std::atomic<bool>* is_ending);

  // Aborts an open transaction, and waits up to a second for that.
  ~TransactionalProducer();
  TransactionalProducer(const TransactionalProducer&) = delete;
  TransactionalProducer& operator=(const TransactionalProducer&) = delete;

  const Client& client() const { return client_; }

  // Fences all older producers with this ID and ends their open transaction. Call it once.
  absl::Status Init();
  absl::Status Begin();
  // Copies the record. `max_message_bytes` is the topic's batch size limit.
  absl::Status Send(const std::string& topic, const ProducerRecord& record,
                    int64_t max_message_bytes);
  // Number of records sent since Begin.
  std::size_t sent() const { return deliveries_.size(); }
  // Waits until all sent records are acknowledged. If the cluster has rejected any, returns the
  // error of the first one.
  absl::Status Flush();
  // Whether the cluster has acknowledged sent record `i`.
  bool IsDelivered(std::size_t i) const { return deliveries_[i].metadata.offset >= 0; }
  // Returns the metadata of sent record `i`. Valid after Flush.
  const RecordMetadata& MetadataOf(std::size_t i) const { return deliveries_[i].metadata; }
  absl::Status SendOffsets(const ConsumerGroupMetadata& group,
                           absl::Span<const TopicPartitionOffset> next);
  absl::Status Commit();
  absl::Status Abort();

 private:
  // The delivery report of a record.
  struct Delivery {
    rd_kafka_resp_err_t error = RD_KAFKA_RESP_ERR_NO_ERROR;
    RecordMetadata metadata = {.offset = -1};  // −1: not acknowledged
  };

  TransactionalProducer() = default;
  static void NoteDelivery(rd_kafka_t* client, const rd_kafka_message_t* message, void* opaque);
  // Waits until no record is in flight, or a record of the open transaction is rejected.
  absl::Status AwaitDeliveries();
  // Returns the report of the first record that the cluster has rejected, or null.
  const Delivery* FirstRejected() const;
  // If `status` is Aborted because the transaction timed out, returns kTimedOut. Otherwise returns
  // `status` unchanged.
  absl::Status Explain(absl::Status status) const;
  // Calls `wait` with a short timeout, and repeats it as long as its error is retriable, up to a
  // limit.
  absl::Status Await(std::string_view call, absl::FunctionRef<rd_kafka_error_t*(int ms)> wait);

  const std::atomic<bool>* is_ending_ = nullptr;
  bool is_in_transaction_ = false;
  int64_t batch_bytes_ = 0;  // librdkafka's batch.size
  // Bytes in flight to topics whose batch size limit is below batch_bytes_.
  int64_t limited_bytes_ = 0;
  int64_t timeout_ms_ = 0;        // transaction.timeout.ms
  internal::ClockReading begun_;  // when the transaction began
  // One entry per sent record. A deque keeps their addresses stable for librdkafka, which fills
  // them in. Must outlive client_.
  std::deque<Delivery> deliveries_;
  Client client_;
};

}  // namespace eventlog::inline v1::kafka_client
