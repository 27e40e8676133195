// Ends the Kafka transactions that a server has left behind, so that readers do not wait for them
// forever. It completes those that were decided, and aborts the others after their timeout.
#pragma once

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "base/log_time.h"
#include "base/mutex.h"
#include "engine/maintenance/scheduler.h"
#include "eventlog/options.h"

namespace eventlog::inline v1::internal {

class Appender;
class GroupOffsets;
class LogRole;
class LogStorage;
class OpenTopics;

// The parts of the log that TransactionExpiry uses. They must outlive it.
struct TransactionExpiryEnvironment {
  const LogOptions* options = nullptr;
  const LogTime* time = nullptr;
  Scheduler* scheduler = nullptr;
  const LogRole* role = nullptr;
  const LogStorage* storage = nullptr;
  const OpenTopics* topics = nullptr;
  const Appender* appender = nullptr;
  GroupOffsets* groups = nullptr;
};

// Thread-safe.
class TransactionExpiry {
 public:
  explicit TransactionExpiry(const TransactionExpiryEnvironment& environment);

  // Ends the transactions that are due, and schedules a run for the others, or a retry after an
  // error. Blocks on disk I/O only if a partition has an open transaction.
  void Run() EVENTLOG_LOCKS(mutex_);
  // Schedules Run.
  void Schedule() { environment_.scheduler->Schedule(task_, absl::ZeroDuration()); }
  // Between these calls Run does nothing, because a server's coordinator owns the transactions.
  // Suspend waits for a Run in progress.
  void Suspend() EVENTLOG_LOCKS(mutex_);
  void Resume() EVENTLOG_LOCKS(mutex_);
  bool HasOpenTransactions() const;
  // Ends all transactions, whatever their timeout. The log must have no server.
  absl::Status EndAll() EVENTLOG_LOCKS(mutex_);

 private:
  // Returns the time until the next transaction expires.
  absl::StatusOr<absl::Duration> EndDue(bool all = false) const;

  const TransactionExpiryEnvironment environment_;
  const Scheduler::TaskId task_;
  Mutex mutex_;  // held during Run
  int coordinators_ ABSL_GUARDED_BY(mutex_) = 0;
};

}  // namespace eventlog::inline v1::internal
