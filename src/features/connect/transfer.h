// The interface that sources and sinks implement to move records. ConnectorRunner schedules its
// calls.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "eventlog/connector.h"
#include "eventlog/consumer.h"
#include "eventlog/health.h"

namespace eventlog::inline v1::internal {

// The outcome of one Transfer::Move. It is valid even if the call has failed.
struct MoveResult {
  int64_t records = 0;
  int64_t dead_letters = 0;
  bool caught_up = false;  // all records that existed at the last BeginCatchUp are stored
  // No records were available, and the task may have returned without blocking. The runner may
  // sleep before the next step.
  bool may_pause = false;
  std::string warning = {};  // see SourceRecords::warning and SinkTask::TakeWarning
  std::optional<SourceBacklog> backlog = {};          // unset: unknown
  absl::Duration retry_after = absl::ZeroDuration();  // see PutFailure
  // The records that caused the error of Move or Trouble, if known. Each failed Move counts as a
  // try.
  std::vector<FailingRecord> failing = {};
};

// Moves records between the log and an external system. One thread at a time may call the methods,
// except for WakeReader, Wakeup and Lag, which are thread-safe.
class Transfer {
 public:
  virtual ~Transfer() = default;
  // Sets the fields that only this transfer can provide. Called before each Open.
  virtual void CompleteContext(TaskContext* /*context*/) {}
  // Connects to the external system and the log, and finds the position at which to resume. Called
  // again after every error, and after `member` has rejoined. `member` holds the connector's name
  // and fences its writes. It must stay valid until Stop.
  virtual absl::Status Open(const Consumer* member) = 0;
  // Moves one batch, or waits for one up to `timeout`.
  virtual absl::Status Move(absl::Duration timeout, MoveResult* moved) = 0;
  // See SinkTask::Trouble.
  virtual absl::Status Trouble() const { return absl::OkStatus(); }
  // Disconnects what Open has connected. Also called after Open has failed.
  virtual void Stop() = 0;
  // Starts a catch-up: Move sets MoveResult::caught_up once all records that exist now are stored.
  virtual void BeginCatchUp() {}
  // Interrupts a wait for records, but not a write to the target.
  virtual void WakeReader() = 0;
  // Interrupts any blocking call.
  virtual void Wakeup() = 0;
  // See ConnectorDescription::lag.
  virtual int64_t Lag() { return 0; }
};

}  // namespace eventlog::inline v1::internal
