// Implements Producer on a Kafka cluster.
#pragma once

#include <cstdint>
#include <map>
#include <memory>

#include "absl/base/thread_annotations.h"
#include "base/mutex.h"
#include "engine/cluster_handles.h"
#include "kafka_client/kafka_topic.h"
#include "kafka_client/session.h"

namespace eventlog::inline v1::kafka_client {

class KafkaProducer final : public internal::ClusterProducer {
 public:
  KafkaProducer(std::shared_ptr<Session> session, ProducerOptions options)
      : session_(std::move(session)), options_(std::move(options)) {}
  ~KafkaProducer() override;

  absl::Status Send(const Topic& topic, const ProducerRecord& record, SendCallback done) override;
  absl::Status Flush(absl::Duration timeout) override;
  absl::Status Close(absl::Duration timeout) override;

 private:
  // State shared with the delivery callbacks. It stays alive until the last callback has run, even
  // if the producer is destroyed first.
  struct Buffer {
    internal::Mutex mutex;
    internal::CondVar changed;
    bool closed ABSL_GUARDED_BY(mutex) = false;
    int64_t bytes ABSL_GUARDED_BY(mutex) = 0;
    // Number of in-flight records, keyed by the value of `flushes` when they were sent. A Flush
    // waits only for the records that were sent before it began.
    std::map<uint64_t, int64_t> in_flight ABSL_GUARDED_BY(mutex);
    uint64_t flushes ABSL_GUARDED_BY(mutex) = 0;
    absl::Status failure ABSL_GUARDED_BY(mutex);  // first send error that no callback received
  };

  absl::StatusOr<ProducerRecord> Route(const KafkaTopic& topic, const ProducerRecord& record) const;
  // Waits for buffer space and reserves it. Returns the record's key in Buffer::in_flight.
  absl::StatusOr<uint64_t> Reserve(int64_t bytes);
  static void Release(Buffer* buffer, int64_t bytes, uint64_t flush);
  absl::Status Await(absl::Duration timeout);

  const std::shared_ptr<Session> session_;
  const ProducerOptions options_;
  const std::shared_ptr<Buffer> buffer_ = std::make_shared<Buffer>();
};

}  // namespace eventlog::inline v1::kafka_client
