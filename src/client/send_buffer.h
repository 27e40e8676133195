// The buffer limit and the flushes of a producer whose records another process stores.
#pragma once

#include <cstdint>
#include <map>
#include <memory>

#include "base/mutex.h"
#include "eventlog/producer.h"

namespace eventlog::inline v1::internal {

// Thread-safe. The callbacks of its records keep it alive.
class SendBuffer : public std::enable_shared_from_this<SendBuffer> {
 public:
  // The space of one record.
  struct Space {
    int64_t bytes = 0;
    uint64_t flush = 0;  // the number of earlier flushes, which do not wait for the record
  };

  explicit SendBuffer(const ProducerOptions& options)
      : capacity_(options.buffer_bytes), max_block_(options.max_block) {}

  // Waits for space, and fails like Producer::Send. Pass the result to Track or Release.
  absl::StatusOr<Space> Reserve(const ProducerRecord& record);
  // Returns a callback that releases the space and runs `done`, which may be null.
  SendCallback Track(const Space& space, SendCallback done);
  void Release(const Space& space);
  // Waits and fails like Producer::Flush.
  absl::Status Await(absl::Duration timeout);
  // Makes Reserve fail.
  void Close();

 private:
  const int64_t capacity_;
  const absl::Duration max_block_;
  Mutex mutex_;
  CondVar changed_;
  bool is_closed_ ABSL_GUARDED_BY(mutex_) = false;
  int64_t bytes_ ABSL_GUARDED_BY(mutex_) = 0;
  std::map<uint64_t, int64_t> in_flight_ ABSL_GUARDED_BY(mutex_);  // counts by Space::flush
  uint64_t flushes_ ABSL_GUARDED_BY(mutex_) = 0;
  absl::Status failure_ ABSL_GUARDED_BY(mutex_);  // the first error that no callback received
};

}  // namespace eventlog::inline v1::internal
