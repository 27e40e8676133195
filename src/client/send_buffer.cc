#include "client/send_buffer.h"

#include <utility>

#include "base/callback_scope.h"
#include "base/error.h"
#include "engine/call.h"
#include "eventlog/clock.h"
#include "fmt/format.h"
#include "format/record.h"

namespace eventlog::inline v1::internal {

absl::StatusOr<SendBuffer::Space> SendBuffer::Reserve(const ProducerRecord& record) {
  const auto bytes = static_cast<int64_t>(MaxEncodedRecordBytes(record));
  if (bytes > capacity_) {
    return MakeError(
        ErrorReason::kRecordTooLarge,
        fmt::format("the record needs up to {} bytes, but buffer_bytes is {}", bytes, capacity_));
  }
  const absl::Duration deadline = Clock::System()->Monotonic() + max_block_;
  MutexLock lock(&mutex_);
  while (!is_closed_ && bytes_ + bytes > capacity_) {
    if (max_block_ == absl::ZeroDuration() || CallbackScope::Active()) {
      return MakeError(ErrorReason::kBufferFull, "the producer's buffer is full");
    }
    const absl::Duration left = deadline - Clock::System()->Monotonic();
    if (left <= absl::ZeroDuration()) {
      return MakeError(ErrorReason::kTimedOut,
                       "no space in the producer's buffer within max_block");
    }
    changed_.WaitFor(&mutex_, left);
  }
  if (is_closed_) return ClosedError("the producer");
  bytes_ += bytes;
  ++in_flight_[flushes_];
  return Space{bytes, flushes_};
}

SendCallback SendBuffer::Track(const Space& space, SendCallback done) {
  return [self = shared_from_this(), done = std::move(done),
          space = space](const absl::StatusOr<RecordMetadata>& result) mutable {
    {
      MutexLock lock(&self->mutex_);  // the callback may send another record in its place
      self->bytes_ -= std::exchange(space.bytes, 0);
      self->changed_.NotifyAll();
    }
    if (done) {
      std::move(done)(result);
    } else if (!result.ok()) {
      MutexLock lock(&self->mutex_);
      self->failure_.Update(OwnCopy(result.status()));
    }
    self->Release(space);
  };
}

void SendBuffer::Release(const Space& space) {
  MutexLock lock(&mutex_);
  bytes_ -= space.bytes;
  const auto found = in_flight_.find(space.flush);
  if (--found->second == 0) in_flight_.erase(found);
  changed_.NotifyAll();
}

absl::Status SendBuffer::Await(absl::Duration timeout) {
  const absl::Duration deadline = Clock::System()->Monotonic() + timeout;
  MutexLock lock(&mutex_);
  const uint64_t flush = flushes_++;
  while (!in_flight_.empty() && in_flight_.begin()->first <= flush) {
    const absl::Duration left = deadline - Clock::System()->Monotonic();
    if (left <= absl::ZeroDuration()) {
      return MakeError(ErrorReason::kTimedOut, "timed out waiting for records to be acknowledged");
    }
    changed_.WaitFor(&mutex_, left);
  }
  return std::exchange(failure_, absl::OkStatus());
}

void SendBuffer::Close() {
  MutexLock lock(&mutex_);
  is_closed_ = true;
  changed_.NotifyAll();
}

}  // namespace eventlog::inline v1::internal
