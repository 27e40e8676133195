// Decides whether the owner steps down for a guest, and keeps what the engine has prepared for it.
//
// The owner steps down for a guest that starts a Kafka server. It waits up to a second for running
// calls (see Engine::PrepareStepDown), tells the guests which of them is the successor, closes its
// writable files and releases the lock. The other processes leave the lock to the successor for 2
// s, and reconnect as after a failover. The former owner does so too, which is why an owner also
// registers its own consumers. Each ownership has a new owner ID, so that a suspended guest notices
// that it has missed one.
#pragma once

#include <memory>
#include <utility>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "base/gate.h"
#include "base/mutex.h"
#include "engine/engine.h"
#include "engine/tailing/log_tailer.h"

namespace eventlog::inline v1::internal::multiprocess {

// Thread-safe.
class StepDown {
 public:
  // The engine must outlive this object. `synced` is as for Engine::OpenAsGuest. `first_backoff` is
  // how long to reject requests after a long call has prevented one.
  StepDown(Engine* engine, inspect::SyncedByWriter synced, absl::Duration first_backoff)
      : engine_(engine), synced_(std::move(synced)), first_backoff_(first_backoff) {}

  // Calls Engine::PrepareStepDown. Errors are for the guest, and as for KafkaServer::Start.
  absl::Status Prepare(Gate* requests) EVENTLOG_LOCKS(mutex_);
  // Returns the argument for Engine::StepDown, or null unless Prepare has succeeded.
  std::unique_ptr<LogTailer> TakePrepared();

 private:
  Engine* const engine_;
  const inspect::SyncedByWriter synced_;
  const absl::Duration first_backoff_;

  Mutex mutex_;  // acquired before the engine's locks
  std::unique_ptr<LogTailer> prepared_ ABSL_GUARDED_BY(mutex_);
  // Each attempt blocks the calls of all processes while it waits for a long one.
  absl::Duration backoff_ ABSL_GUARDED_BY(mutex_) = first_backoff_;
  absl::Duration next_attempt_ ABSL_GUARDED_BY(mutex_) = -absl::InfiniteDuration();
  absl::Status why_not_ ABSL_GUARDED_BY(mutex_);  // until next_attempt_
};

}  // namespace eventlog::inline v1::internal::multiprocess
