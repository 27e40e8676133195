// The interface of LogTailer. Other classes use only this interface, so that the linker can omit
// the tailer from applications that open no read-only or shared log.
#pragma once

#include <cstdint>
#include <memory>
#include <string_view>

#include "absl/status/status.h"
#include "base/change_table.h"

namespace eventlog::inline v1::internal {

class TopicState;

// Keeps this process up to date with the files that another process writes. Thread-safe. Methods
// block on disk reads, and fail like inspect::LogTail.
class Tailer {
 public:
  virtual ~Tailer() = default;

  // Makes the topics, records and groups that have been written since the last call visible.
  virtual absl::Status Refresh() = 0;
  // Like Refresh, but reloads only the list of topics and their configs.
  virtual absl::Status RefreshTopics() = 0;
  // Like RefreshTopics, but also makes the new records of one partition visible, or of all the
  // topic's partitions if `partition` is kAnyPartition.
  virtual absl::Status RefreshPartition(const TopicState& topic, int32_t partition) = 0;
  // Like RefreshPartition, for the partitions that a lookup of the key may search.
  virtual absl::Status RefreshKey(const TopicState& topic, std::string_view key) = 0;
  // Returns the number of records that refreshes have made visible so far.
  virtual int64_t published_records() const = 0;
  // Lets a guest skip the files that its owner announces no change for. `changes` may be null.
  virtual void UseChangeTable(std::shared_ptr<const ChangeTable> changes) = 0;
  // Implements Log::RunMaintenance in a read-only log: refreshes now, without waiting for the next
  // periodic refresh.
  virtual absl::Status RunMaintenance() = 0;
  // Pauses or resumes tailing. The tailer is paused while this process is the owner and writes the
  // partitions itself.
  virtual void SetPaused(bool paused) = 0;
  // Interrupts any wait for the other process.
  virtual void Stop() = 0;
  // Closes all files. Afterwards only Stop may be called.
  virtual void Close() = 0;
};

}  // namespace eventlog::inline v1::internal
