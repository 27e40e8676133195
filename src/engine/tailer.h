// The interface of LogTailer. Other classes use only this interface, so that the linker can omit
// the tailer from applications that open no read-only or shared log.
#pragma once

#include "absl/status/status.h"

namespace eventlog::inline v1::internal {

// Keeps this process up to date with the files that another process writes. Thread-safe. Methods
// block on disk reads, and fail like inspect::LogTail.
class Tailer {
 public:
  virtual ~Tailer() = default;

  // Makes the topics, records and groups that have been written since the last call visible.
  virtual absl::Status Refresh() = 0;
  // Like Refresh, but reloads only the list of topics and their configs.
  virtual absl::Status RefreshTopics() = 0;
  // Implements Log::RunMaintenance in a read-only log: refreshes now, without waiting for the next
  // periodic refresh.
  virtual absl::Status RunMaintenance() = 0;
  // Pauses or resumes tailing. The tailer is paused while this process is the owner and writes the
  // partitions itself.
  virtual void SetPaused(bool paused) = 0;
  // Interrupts any wait for the other process.
  virtual void Stop() = 0;
};

}  // namespace eventlog::inline v1::internal
