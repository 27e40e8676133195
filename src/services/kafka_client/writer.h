// Implements Log::Write on a Kafka cluster. Each WriteBatch is one Kafka transaction, and
// transactions run one at a time.
#pragma once

#include <atomic>
#include <memory>
#include <string>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "base/mutex.h"
#include "engine/append/write_batch_state.h"
#include "eventlog/record.h"
#include "kafka_client/transactional_producer.h"

namespace eventlog::inline v1::kafka_client {

// Thread-safe.
class Writer {
 public:
  // Fences any older writer with this name, and ends its open transaction.
  static absl::StatusOr<std::unique_ptr<Writer>> Open(const KafkaClientOptions& options,
                                                      const std::string& name);

  // Writes a batch whose elements are already validated. Fails like Log::Write, or with
  // FailedPrecondition (kLocked) if another process has called OpenKafka with the same name.
  absl::Status Write(const internal::WriteBatchState& batch, std::vector<RecordMetadata>* metadata);
  // Creates a new producer after kPoisoned or kLocked, and otherwise does nothing.
  absl::Status Reopen();

 private:
  Writer(const KafkaClientOptions& options, const std::string& name)
      : options_(options), id_("eventlog-" + name) {}
  absl::Status Start() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  // Begins the transaction and sends all elements, but does not commit.
  absl::Status Fill(const internal::WriteBatchState& batch) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  // Makes one attempt to write the batch in a transaction. After a failure, the cluster has stored
  // no part of the batch.
  absl::Status WriteOnce(const internal::WriteBatchState& batch)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  absl::Status Commit() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  const KafkaClientOptions options_;
  const std::string id_;
  std::atomic<bool> is_ending_{false};
  internal::Mutex mutex_;
  std::unique_ptr<TransactionalProducer> producer_ ABSL_GUARDED_BY(mutex_);
  absl::Status broken_ ABSL_GUARDED_BY(mutex_);  // the error that blocks new transactions
};

}  // namespace eventlog::inline v1::kafka_client
