// Brings a log's files and its state in memory into agreement: creates a new log, recovers an
// existing one, or reopens one after a failure. Each of these starts a new generation.
#pragma once

#include <cstdint>
#include <optional>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "base/mutex.h"
#include "engine/maintenance/eraser.h"
#include "engine/notifier.h"
#include "engine/storage/log_storage.h"
#include "engine/storage/recovery.h"
#include "engine/topics/open_topics.h"
#include "engine/topics/topic_manager.h"

namespace eventlog::inline v1::internal {

class Checkpointer;

// The parts of the log that the LogLoader uses. They must outlive it.
struct LoaderEnvironment {
  const LogOptions* options = nullptr;
  LogTime* time = nullptr;
  Notifier* notifier = nullptr;
  const LogStorage* storage = nullptr;
  const OpenTopics* topics = nullptr;
  CheckpointedTopics checkpointed = {};
  Checkpointer* checkpointer = nullptr;
  TopicManager* topic_manager = nullptr;
  Eraser* eraser = nullptr;
};

// report() is thread-safe. The other methods require that no other thread uses the log, block on
// disk I/O, and fail like Log::Open.
class LogLoader {
 public:
  explicit LogLoader(const LoaderEnvironment& environment) : environment_(environment) {}

  // Recovers the log, or creates it if the directory has none and the options allow that.
  absl::Status OpenOrCreate() EVENTLOG_LOCKS(mutex_);
  absl::Status CreateLog() EVENTLOG_LOCKS(mutex_);
  absl::Status Recover(RecoveryMode mode) EVENTLOG_LOCKS(mutex_);
  // Reopens the log after a failed journal write. Can be retried if the disk is full.
  absl::Status ReopenFromMemory() EVENTLOG_LOCKS(mutex_);

  // What the last recovery found.
  RecoveryReport report() const;

 private:
  Journal* journal() const { return environment_.storage->journal(); }
  TopicCatalog* catalog() const { return environment_.storage->catalog(); }
  absl::Status CreateFiles(Checkpoint* first) const;
  // Starts the journal and the arena for the checkpoint's generation, and points the checkpoint at
  // the journal's first group. The caller must then write the checkpoint.
  absl::Status StartGeneration(Checkpoint* checkpoint) const;
  // Calls StartGeneration for a checkpoint that recovery has already made durable, and writes the
  // checkpoint again so that it references the first journal group.
  absl::Status StartRecovered(Checkpoint* checkpoint) const;
  // Initializes the state in memory from a recovered or newly created log.
  absl::Status InstallRecovered(RecoveredLog* recovered, absl::Duration took)
      EVENTLOG_LOCKS(mutex_);
  void SetReport(const RecoveryReport& report) EVENTLOG_LOCKS(mutex_);
  void ReportRecovery(const RecoveryReport& report, uint64_t generation, absl::Duration took) const;

  const LoaderEnvironment environment_;
  // Set by ReopenFromMemory: the last journal group if its records must be kept, or 0 if they are
  // discarded. Stored here so that a retry makes the same decision.
  std::optional<uint64_t> kept_group_;
  mutable Mutex mutex_;
  RecoveryReport report_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace eventlog::inline v1::internal
