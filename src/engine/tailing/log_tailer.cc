#include "engine/tailing/log_tailer.h"

#include <utility>

#include "base/error.h"
#include "engine/maintenance/checkpointer.h"
#include "engine/topics/topic_state.h"

namespace eventlog::inline v1::internal {
namespace {

// Whether tailing can continue after a refresh with this status. That is the case if it is OK, if
// the writer changed the files during the read, or if the process ran out of file descriptors.
bool IsTransient(const absl::Status& status) {
  return status.ok() || absl::IsUnavailable(status) || absl::IsResourceExhausted(status);
}

}  // namespace

absl::StatusOr<std::unique_ptr<LogTailer>> LogTailer::Open(const TailerEnvironment& environment,
                                                           inspect::SyncedByWriter synced) {
  const LogOptions& options = *environment.options;
  EVENTLOG_ASSIGN_OR_RETURN(auto partitions,
                            PartitionTailer::Open(environment.storage->files(), options.directory,
                                                  options.clock, std::move(synced)));
  return std::unique_ptr<LogTailer>(new LogTailer(environment, std::move(partitions)));
}

LogTailer::LogTailer(const TailerEnvironment& environment,
                     std::unique_ptr<PartitionTailer> partitions)
    : environment_(environment), partitions_(std::move(partitions)) {}

void LogTailer::Attach() {
  environment_.storage->SetExternalWriter(partitions_.get());
  environment_.topics->ReadOnUse([this](const TopicState& topic) { partitions_->Follow(topic); });
}

void LogTailer::StartTask() {
  task_ = environment_.scheduler->Add([this] { TailWriter(); }, Scheduler::Runs::kInAnyRole);
  environment_.scheduler->Schedule(task_, absl::ZeroDuration());
}

// The task that keeps a read-only log up to date. On a background thread, it waits for a file
// change and then refreshes. Without a background thread, it refreshes once and reschedules itself,
// to be run by a caller that is waiting for records.
void LogTailer::TailWriter() {
  if (has_background_thread()) partitions_->Wait();
  const absl::Status read = Refresh();
  if (!IsTransient(read)) {
    environment_.gate->Shut(read, absl::ZeroDuration());  // every later call returns this error
    environment_.notifier->sleepers()->Notify();
    return;
  }
  environment_.scheduler->Schedule(
      task_, has_background_thread() ? absl::ZeroDuration() : FileWatch::kMinInterval);
}

// Without a background thread, refresh by running the scheduled task. That also postpones the
// task's next run, so that the application's event loop can sleep until then.
absl::Status LogTailer::RunMaintenance() {
  if (has_background_thread()) return Refresh();
  environment_.scheduler->RunNow(task_);
  return environment_.gate->Check();
}

absl::Status LogTailer::Refresh() {
  return refreshes_.Run(RefreshCoalescer::Scope::kEverything, [this] {
    const TopicManager::Guard no_topic_change(environment_.topic_manager);
    // The writer may delete the records of an internal topic while they are being read. It has then
    // made a newer checkpoint, which has their state.
    for (int attempt = 0; attempt < kMaxReadAttempts; ++attempt) {
      absl::Status refreshed = RefreshOnce(no_topic_change);
      if (ReasonOf(refreshed) != ErrorReason::kBelowLogStart) return refreshed;
    }
    return absl::OkStatus();
  });
}

absl::Status LogTailer::RefreshOnce(const TopicManager::Guard& no_topic_change) {
  EVENTLOG_RETURN_IF_ERROR(partitions_->Refresh());
  EVENTLOG_RETURN_IF_ERROR(AdoptCatalog(no_topic_change));
  if (auto checkpoint = partitions_->TakeNewCheckpoint(); checkpoint.has_value()) {
    environment_.checkpointer->SetGeneration(checkpoint->generation);
    // If the state in memory is older than the checkpoint, load it from the checkpoint. It cannot
    // be replayed, because the writer may already have deleted those records.
    bool is_ahead = false;
    for (CheckpointedTopic* each : environment_.checkpointed) {
      if (each->IsBehind(*checkpoint))
        EVENTLOG_RETURN_IF_ERROR(each->Load(&*checkpoint, &is_ahead));
    }
  }
  return CatchUp(environment_.checkpointed);
}

absl::Status LogTailer::RefreshTopics() {
  return refreshes_.Run(RefreshCoalescer::Scope::kTopics, [this] {
    const TopicManager::Guard no_topic_change(environment_.topic_manager);
    EVENTLOG_RETURN_IF_ERROR(partitions_->RefreshMetadata());
    return AdoptCatalog(no_topic_change);
  });
}

// Thread-safety analysis cannot see that the guard holds the TopicManager's lock.
absl::Status LogTailer::AdoptCatalog(const TopicManager::Guard& /*no_topic_change*/)
    ABSL_NO_THREAD_SAFETY_ANALYSIS {
  const auto follow = [this](const TopicState& topic) { partitions_->FollowNew(topic); };
  const PartitionTailer::NewCatalog catalog = partitions_->TakeNewCatalog();
  absl::Status adopted;
  if (catalog.whole.has_value())
    adopted = environment_.topic_manager->AdoptCatalog(*catalog.whole, follow);
  for (const CatalogChange& change : catalog.changes) {
    if (adopted.ok()) adopted = environment_.topic_manager->AdoptChange(change, follow);
  }
  if (!adopted.ok()) partitions_->ForgetCatalog();
  return adopted;
}

absl::Status LogTailer::RefreshPartition(const TopicState& topic, int32_t partition) {
  EVENTLOG_RETURN_IF_ERROR(RefreshTopics());
  if (partition != kAnyPartition) return partitions_->Refresh(topic.id(), partition, partition);
  return partitions_->Refresh(topic.id(), 0, topic.size().partitions - 1);
}

absl::Status LogTailer::RefreshKey(const TopicState& topic, std::string_view key) {
  EVENTLOG_RETURN_IF_ERROR(RefreshTopics());
  const auto count = static_cast<int32_t>(topic.partitions().size());
  if (count == 1 || !topic.key_decides_partition()) {
    return partitions_->Refresh(topic.id(), 0, count - 1);
  }
  // The topic may have grown from one partition. Partition 0 then has older records of every key.
  EVENTLOG_RETURN_IF_ERROR(partitions_->Refresh(topic.id(), 0, 0));
  const int32_t home = PartitionForKey(key, count);
  return partitions_->Refresh(topic.id(), home, home);
}

}  // namespace eventlog::inline v1::internal
