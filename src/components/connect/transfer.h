// One direction of a connector. The runner decides when it works.
#pragma once

#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "absl/time/time.h"

namespace eventlog::inline v1::internal {

// What one Transfer::Move has done, also when it has ended with an error.
struct Moved {
  int64_t records = 0;
  int64_t dead_letters = 0;
  bool caught_up = false;    // everything that was there at the last BeginCatchUp is stored
  bool may_pause = false;    // nothing was there, and the task may not have waited for it
  std::string warning = {};  // see SourceRecords::warning and SinkTask::TakeWarning
};

// Between two systems, of which one is the log. One thread at a time calls the methods, but those
// that wake and Lag, which are thread-safe.
class Transfer {
 public:
  virtual ~Transfer() = default;
  // Connects both sides and finds the position. Called again after every error.
  virtual absl::Status Open() = 0;
  // Moves one batch, or waits for one up to `timeout`.
  virtual absl::Status Move(absl::Duration timeout, Moved* moved) = 0;
  // See SinkTask::Trouble.
  virtual absl::Status Trouble() const { return absl::OkStatus(); }
  // Disconnects what Open has connected, also after an error of it.
  virtual void Stop() = 0;
  // Moved::caught_up is about what is there now.
  virtual void BeginCatchUp() {}
  // Ends a wait for records, but nothing that a target is doing with some.
  virtual void WakeReader() = 0;
  // Ends any call that waits.
  virtual void Wakeup() = 0;
  // See ConnectorDescription::lag.
  virtual int64_t Lag() { return 0; }
};

}  // namespace eventlog::inline v1::internal
