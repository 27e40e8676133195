// A Produce request whose batches are appended, but may not be acknowledged yet.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "engine/engine.h"
#include "engine/topics/topic_state.h"
#include "kafka/protocol/data_messages.h"
#include "partition/append_wait.h"

namespace eventlog::inline v1::kafka {

// Not thread-safe. The caller of each method must hold a Call.
class PendingProduce {
 public:
  // The bytes of decompressed records that all pending requests hold.
  using Decompressed = std::shared_ptr<std::atomic<int64_t>>;

  PendingProduce(internal::Engine* engine, Decompressed decompressed)
      : engine_(engine),
        generation_(engine->generation()),
        decompressed_(std::move(decompressed)) {}

  // The response reports success for the pending batches, until Finish corrects it.
  ProduceResponse& response() { return response_; }
  // Makes the response's last partition depend on this append.
  void Add(std::shared_ptr<internal::TopicState> topic, internal::Appended appended,
           int64_t decompressed_bytes);
  bool IsAcknowledged() const;
  // Appends the batches to wait for to `appends`.
  void Collect(std::vector<internal::PendingAppend>* appends) const;
  // Sets the errors of the batches that are not acknowledged. `awaited` is the result of waiting.
  void Finish(const absl::Status& awaited);
  // Waits for the batches and finishes them. More may be added afterwards.
  void Await();

 private:
  struct Batch {
    std::size_t topic_index = 0;  // in the response
    std::size_t partition_index = 0;
    std::shared_ptr<internal::TopicState> topic;
    internal::PendingAppend append;
    std::shared_ptr<void> counted = {};  // subtracts the batch from `decompressed_` when released
  };
  // After Log::Reopen, the offsets of the batches may belong to other records.
  bool was_reopened() const { return engine_->generation() != generation_; }
  absl::Status ResultOf(const Batch& batch, const absl::Status& awaited) const;

  internal::Engine* engine_;
  uint64_t generation_;
  Decompressed decompressed_;
  ProduceResponse response_;
  std::vector<Batch> batches_;
};

}  // namespace eventlog::inline v1::kafka
