// A log opened with OpenMode::kReadOnly. It exposes the topics, records and groups that another
// process writes, and modifies nothing.
#include <map>
#include <memory>
#include <set>
#include <utility>

#include "base/error.h"
#include "engine/call.h"
#include "engine/engine.h"
#include "engine/log_tailer.h"
#include "engine/topic_state.h"
#include "inspect/reader_sync.h"
#include "io/read_only_files.h"

namespace eventlog::inline v1::internal {
namespace {

// Whether tailing can continue after a refresh with this status. That is the case if it is OK, if
// the writer changed the files during the read, or if the process ran out of file descriptors.
bool IsTransient(const absl::Status& status) {
  return status.ok() || absl::IsUnavailable(status) || absl::IsResourceExhausted(status);
}

}  // namespace

absl::Status Engine::OpenToRead() {
  if (!inspect::ReaderSync::MaySync()) {
    return MakeError(absl::StatusCode::kUnimplemented,
                     "OpenMode::kReadOnly requires Linux 4.13 or later: on older kernels, a "
                     "reader's fsync could hide an I/O error from the writer");
  }
  MutexLock lifecycle(&lifecycle_mutex_);
  own_file_system_ = std::make_unique<ReadOnlyFiles>(options_.file_system);
  MakeParts(own_file_system_.get());
  EVENTLOG_ASSIGN_OR_RETURN(auto opened,
                            LogTailer::Open(files_.get(), options_.directory, clock()));
  LogTailer* const tailer = UseTailer(std::move(opened));
  read_written_ = [this, tailer] { return ReadNow(tailer); };
  EVENTLOG_RETURN_IF_ERROR(ReadWritten(tailer));
  follow_task_ = scheduler_->Add([this, tailer] { TailWriter(tailer); });
  scheduler_->Schedule(follow_task_, absl::ZeroDuration());
  EVENTLOG_RETURN_IF_ERROR(scheduler_->Start());
  open_ = true;
  return absl::OkStatus();
}

LogTailer* Engine::UseTailer(std::unique_ptr<LogTailer> tailer) {
  LogTailer* const used = tailer.get();
  tailer_ = std::move(tailer);
  topics_.ReadOnUse([used](const TopicState& topic) { used->Follow(topic); });
  return used;
}

// The task that keeps a read-only log up to date. On a background thread, it waits for a file
// change and then refreshes. Without a background thread, it refreshes once and reschedules itself,
// to be run by a caller that is waiting for records.
void Engine::TailWriter(LogTailer* tailer) {
  if (has_background_thread()) tailer->Wait();
  const absl::Status read = ReadWritten(tailer);
  if (!IsTransient(read)) {
    gate_.Shut(read, absl::ZeroDuration());  // every later call returns this error
    sleepers_.Notify();
    return;
  }
  scheduler_->Schedule(follow_task_,
                       has_background_thread() ? absl::ZeroDuration() : FileWatch::kMinInterval);
}

// Without a background thread, refresh by running the scheduled task. That also postpones the
// task's next run, so that the application's event loop can sleep until then.
absl::Status Engine::ReadNow(LogTailer* tailer) {
  if (has_background_thread()) return ReadWritten(tailer);
  scheduler_->RunNow(follow_task_);
  const Call call(this);
  return call.status();
}

absl::Status Engine::ReadWritten(LogTailer* tailer) {
  MutexLock changing(&topic_change_mutex_);
  EVENTLOG_RETURN_IF_ERROR(tailer->Refresh());
  if (const auto catalog = tailer->TakeNewCatalog(); catalog.has_value()) {
    EVENTLOG_RETURN_IF_ERROR(TakeTopics(*catalog, tailer));
  }
  if (auto checkpoint = tailer->TakeNewCheckpoint(); checkpoint.has_value()) {
    generation_ = checkpoint->generation;
    // If the state in memory is older than the checkpoint, load it from the checkpoint. It cannot
    // be replayed, because the writer may already have deleted those records.
    bool is_ahead = false;
    for (CheckpointedTopic* each : checkpointed_) {
      if (each->IsBehind(*checkpoint))
        EVENTLOG_RETURN_IF_ERROR(each->Load(&*checkpoint, &is_ahead));
    }
  }
  const absl::Status folded = CatchUpInternalTopics();
  return ReasonOf(folded) == ErrorReason::kBelowLogStart ? absl::OkStatus() : folded;
}

absl::Status Engine::TakeTopics(const CatalogFile& catalog, LogTailer* tailer) {
  EVENTLOG_RETURN_IF_ERROR(catalog_->Take(catalog));
  std::set<int32_t> ids;
  for (const CatalogTopic& stored : catalog.topics) ids.insert(stored.id);
  std::map<int32_t, std::shared_ptr<TopicState>> known;
  for (const auto& [name, topic] : topics_.all()) {
    if (ids.contains(topic->id())) {
      known[topic->id()] = topic;
      continue;
    }
    topic->MarkDeleted();
    topics_.Remove(*topic);
    // The files are not removed, because they belong to the writer.
    for (const auto& partition : topic->partitions()) partition->Delete().IgnoreError();
  }
  for (const CatalogTopic& stored : catalog.topics) {
    const TopicConfig config = *FromConfigPairs(stored.partitions, stored.configs);
    std::shared_ptr<TopicState>& topic = known[stored.id];
    if (topic == nullptr) topic = MakeTopicState(stored);
    EVENTLOG_RETURN_IF_ERROR(Publish(topic, stored, config));
    topic->SetConfig(config);
    tailer->FollowNew(*topic);
  }
  sleepers_.Notify();
  return absl::OkStatus();
}

}  // namespace eventlog::inline v1::internal
