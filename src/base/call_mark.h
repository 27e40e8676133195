// Tells a destructor that its thread is in the middle of a call of the same log. That happens if a
// signal handler calls exit: the call never continues, so its locks are never released.
#pragma once

#include <utility>

#include "base/callback_scope.h"

namespace eventlog::inline v1::internal {

// Marks the calling thread as inside a call of `log` for the lifetime of this object. Marks may
// nest, and only the innermost counts. A null `log` marks a wait during which no lock is held.
class CallMark {
 public:
  // Stands for every log that is backed by a Kafka cluster.
  static constexpr char kCluster = 0;

  explicit CallMark(const void* log) : outer_(std::exchange(innermost_, log)) {}
  ~CallMark() { innermost_ = outer_; }
  CallMark(const CallMark&) = delete;
  CallMark& operator=(const CallMark&) = delete;

  // Whether the calling thread is inside a call of `log`, but not in one of its callbacks.
  static bool IsInside(const void* log) { return innermost_ == log && !CallbackScope::Active(); }

 private:
  static inline thread_local constinit const void* innermost_ = nullptr;

  const void* const outer_;
};

}  // namespace eventlog::inline v1::internal
