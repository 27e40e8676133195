// Sends records outside of transactions. A dedicated thread runs the delivery callbacks.
#pragma once

#include <atomic>
#include <cstddef>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "base/mutex.h"
#include "base/thread.h"
#include "eventlog/producer.h"
#include "eventlog/record.h"
#include "kafka_client/client.h"

namespace eventlog::inline v1::kafka_client {

// Thread-safe. Records that one thread sends to one partition remain in order.
class Sender {
 public:
  // `batch_bytes` limits the size of a batch, unless a single record is larger.
  static absl::StatusOr<std::unique_ptr<Sender>> Open(const KafkaClientOptions& options,
                                                      int64_t batch_bytes);
  // Blocks until the callbacks of all in-flight records have run.
  ~Sender();

  // Copies the record and queues it for sending. Blocks while librdkafka's queue is full. If Send
  // returns OK, `done` runs exactly once on this object's thread; see SendCallback for its errors.
  // After a fatal librdkafka error, fails with FailedPrecondition (kPoisoned) until Reopen.
  absl::Status Send(const std::string& topic, const ProducerRecord& record, SendCallback done);
  // Waits until no record is in flight. Fails with DeadlineExceeded (kTimedOut) after `timeout`.
  absl::Status Flush(absl::Duration timeout);
  // Replaces the librdkafka client if it had a fatal error (kPoisoned), and otherwise does nothing.
  // Must not be called from a callback.
  absl::Status Reopen();

 private:
  explicit Sender(KafkaClientOptions options) : options_(std::move(options)) {}
  static void OnDelivery(rd_kafka_t* client, const rd_kafka_message_t* message, void* opaque);
  absl::Status Start();
  void Stop();
  void Run();
  // Returns kPoisoned after a fatal librdkafka error.
  absl::Status CheckNoFatalError() const;
  absl::Status StatusOf(rd_kafka_resp_err_t error) const;

  const KafkaClientOptions options_;
  internal::Mutex reopen_mutex_;
  Client client_;  // replaced only while no record is in flight
  std::atomic<bool> ends_{false};
  internal::Thread thread_;
  internal::Mutex mutex_;
  internal::CondVar changed_;
  int64_t in_flight_ ABSL_GUARDED_BY(mutex_) = 0;
  absl::Status closed_ ABSL_GUARDED_BY(mutex_);  // the error that blocks further sends
};

// Collects the send results of a fixed number of records, so that a synchronous append can wait for
// them.
class SentRecords {
 public:
  explicit SentRecords(std::size_t count) : results_(count) {}
  // Returns the callback for record `i`. This object must outlive it.
  SendCallback CallbackFor(std::size_t i);
  // Sets the result of record `i`, which could not be sent.
  void Fail(std::size_t i, const absl::Status& why) EVENTLOG_LOCKS(mutex_) { Take(i, why); }
  // Waits for all results.
  std::vector<absl::StatusOr<RecordMetadata>> Await();

 private:
  void Take(std::size_t i, const absl::StatusOr<RecordMetadata>& result) EVENTLOG_LOCKS(mutex_);

  internal::Mutex mutex_;
  internal::CondVar changed_;
  std::size_t taken_ ABSL_GUARDED_BY(mutex_) = 0;
  std::vector<absl::StatusOr<RecordMetadata>> results_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace eventlog::inline v1::kafka_client
