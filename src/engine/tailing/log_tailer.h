// Exposes the topics, records and groups that another process writes, in a read-only log and in a
// guest. It modifies no file.
//
// A topic's partitions are filled only when a call first needs that topic; until then, only the
// positions of its journal groups are kept. Writes are rejected by LogRole::CheckWritable, and
// again by ReadOnlyFiles.
#pragma once

#include <memory>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "base/gate.h"
#include "engine/maintenance/scheduler.h"
#include "engine/notifier.h"
#include "engine/storage/log_storage.h"
#include "engine/tailing/partition_tailer.h"
#include "engine/tailing/refresh_coalescer.h"
#include "engine/tailing/tailer.h"
#include "engine/topics/open_topics.h"
#include "engine/topics/topic_manager.h"

namespace eventlog::inline v1::internal {

class Checkpointer;

// The parts of the log that the LogTailer uses. They must outlive it.
struct TailerEnvironment {
  const LogOptions* options = nullptr;
  Gate* gate = nullptr;
  Scheduler* scheduler = nullptr;
  Notifier* notifier = nullptr;
  LogStorage* storage = nullptr;
  OpenTopics* topics = nullptr;
  CheckpointedTopics checkpointed = {};
  Checkpointer* checkpointer = nullptr;
  TopicManager* topic_manager = nullptr;
};

class LogTailer final : public Tailer {
 public:
  // A guest passes `synced` (see inspect::LogTail). Fails like inspect::LogMetadata.
  static absl::StatusOr<std::unique_ptr<LogTailer>> Open(const TailerEnvironment& environment,
                                                         inspect::SyncedByWriter synced = nullptr);

  // Connects the log's topics to this tailer. Call it first, while no other thread uses them.
  void Attach();
  // Schedules the task that keeps a read-only log up to date. A guest has no such task, because the
  // owner notifies it of changes.
  void StartTask();

  absl::Status Refresh() override;
  absl::Status RefreshTopics() override;
  absl::Status RefreshPartition(const TopicState& topic, int32_t partition) override;
  absl::Status RefreshKey(const TopicState& topic, std::string_view key) override;
  int64_t published_records() const override { return partitions_->published_records(); }
  void UseChangeTable(std::shared_ptr<const ChangeTable> changes) override {
    partitions_->UseChangeTable(std::move(changes));
  }
  absl::Status RunMaintenance() override;
  void SetPaused(bool paused) override { partitions_->SetPaused(paused); }
  void Stop() override { partitions_->Stop(); }
  void Close() override { partitions_->Close(); }

 private:
  LogTailer(const TailerEnvironment& environment, std::unique_ptr<PartitionTailer> partitions);
  bool has_background_thread() const { return *environment_.options->background_thread; }
  void TailWriter();
  absl::Status RefreshOnce(const TopicManager::Guard& no_topic_change);
  absl::Status AdoptCatalog(const TopicManager::Guard& no_topic_change);

  const TailerEnvironment environment_;
  const std::unique_ptr<PartitionTailer> partitions_;
  RefreshCoalescer refreshes_;
  Scheduler::TaskId task_ = 0;
};

}  // namespace eventlog::inline v1::internal
