// Makes an erasure reach every replica. Each replica rewrites its own segments, which may take
// long, so an erasure is not a replicated change. Instead the leader appends a request
// (format/erasure_request.h), which each replica executes in the background.
#pragma once

#include <cstdint>

#include "absl/status/status.h"
#include "absl/types/span.h"
#include "format/erasure_request.h"

namespace eventlog::inline v1::internal {

class Appender;
class Checkpointer;
class Compactor;
class Eraser;
class LogTime;
class Notifier;
class OpenTopics;
class Replicas;
class TopicManager;
class TopicState;

// The parts of the log that the ReplicaErasures use. They must outlive them.
struct ErasuresEnvironment {
  const LogTime* time = nullptr;
  Notifier* notifier = nullptr;
  Replicas* replicas = nullptr;
  const OpenTopics* topics = nullptr;
  const Appender* appender = nullptr;
  Checkpointer* checkpointer = nullptr;
  TopicManager* topic_manager = nullptr;
  Eraser* eraser = nullptr;
  Compactor* compactor = nullptr;
};

// Thread-safe. Only for replicated logs. The caller of a method holds a Call, and no lock.
class ReplicaErasures {
 public:
  explicit ReplicaErasures(const ErasuresEnvironment& environment) : environment_(environment) {}

  // --- In the leader. These wait for all in-sync replicas, and fail like a write and like
  // Replicas::AwaitErasure.
  absl::Status Compact(const TopicState& topic) const;
  absl::Status Remove(const TopicState& topic, absl::Span<const int64_t> offsets) const;
  // Call it after a deletion. Reports an error to the observer, because the deletion has succeeded.
  void EraseLeftovers() const;

  // --- In every replica
  // Returns the offset after the last request. Does not block.
  int64_t end() const;
  // Executes the requests in [begin, end). The log must have all records that preceded them. After
  // an error, it still executes the other requests. Fails like Topic::Compact.
  absl::Status Execute(int64_t begin, int64_t end) const;
  // Compacts the topics with max.compaction.lag.ms, unless they also have a minimum. Call it after
  // a full copy, whose tombstones would otherwise count as new. Fails like Topic::Compact.
  absl::Status MeetDeadlines() const;
  // Deletes the requests of a log that has been standalone since. A repair may have reused their
  // offsets for other records.
  absl::Status DropRequests() const;

 private:
  absl::Status Request(absl::Span<const ErasureRequest> requests) const;
  absl::Status Execute(absl::Span<const ErasureRequest> requests) const;
  absl::Status Execute(const ErasureRequest& request) const;

  const ErasuresEnvironment environment_;
};

}  // namespace eventlog::inline v1::internal
