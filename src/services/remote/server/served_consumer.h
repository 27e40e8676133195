// The consumer that a server runs for a client's consumer.
#pragma once

#include <functional>
#include <memory>
#include <vector>

#include "absl/functional/function_ref.h"
#include "client/consumer_state.h"
#include "remote/protocol/calls.h"

namespace eventlog::inline v1::remote {

// Thread-safe.
class ServedConsumer final : private internal::Waiter {
 public:
  // `on_ready` is called when a poll may return something, if the last reply has denied that. It
  // runs under locks of the log.
  ServedConsumer(Consumer consumer, const ConsumerOptions& options, std::function<void()> on_ready);
  ~ServedConsumer();
  ServedConsumer(const ServedConsumer&) = delete;
  ServedConsumer& operator=(const ServedConsumer&) = delete;

  const std::string& group() const { return group_; }
  bool is_exclusive() const { return is_exclusive_; }
  // Runs a method of the consumer, and completes the reply with its state.
  absl::StatusOr<ConsumerReply> Use(
      absl::FunctionRef<absl::Status(Consumer&, ConsumerReply*)> method);

 private:
  bool OnNotify(internal::Wakeups* wakeups) override;
  void StopWatching() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  const std::string group_;
  const bool is_exclusive_;
  const std::function<void()> on_ready_;
  internal::Mutex mutex_;
  Consumer consumer_ ABSL_GUARDED_BY(mutex_);
  std::vector<ConsumerPlace> sent_places_ ABSL_GUARDED_BY(mutex_);
  std::vector<internal::WaitSet*> watched_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace eventlog::inline v1::remote
