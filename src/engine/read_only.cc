// A log that was opened with OpenMode::kReadOnly. It has the topics, records and groups that
// another process stores, and changes nothing.
#include <map>
#include <memory>
#include <set>
#include <utility>

#include "base/error.h"
#include "engine/call.h"
#include "engine/engine.h"
#include "engine/log_follower.h"
#include "engine/topic_state.h"
#include "inspect/reader_sync.h"
#include "io/read_only_files.h"

namespace eventlog::inline v1::internal {
namespace {

// Whether the next look may find what this one could not: the writer was too fast, or there are no
// descriptors left.
bool MayPass(const absl::Status& status) {
  return status.ok() || absl::IsUnavailable(status) || absl::IsResourceExhausted(status);
}

}  // namespace

absl::Status Engine::OpenToRead() {
  if (!inspect::ReaderSync::MaySync()) {
    return MakeError(absl::StatusCode::kUnimplemented,
                     "OpenMode::kReadOnly needs Linux 4.13: before, a reader could take the error "
                     "of a failed sync from the process that writes");
  }
  MutexLock lifecycle(&lifecycle_mutex_);
  own_file_system_ = std::make_unique<ReadOnlyFiles>(options_.file_system);
  MakeParts(own_file_system_.get());
  EVENTLOG_ASSIGN_OR_RETURN(auto opened,
                            LogFollower::Open(files_.get(), options_.directory, clock()));
  LogFollower* const follower = UseFollower(std::move(opened));
  read_written_ = [this, follower] { return ReadNow(follower); };
  EVENTLOG_RETURN_IF_ERROR(ReadWritten(follower));
  follow_task_ = scheduler_->Add([this, follower] { FollowWriter(follower); });
  scheduler_->Schedule(follow_task_, absl::ZeroDuration());
  EVENTLOG_RETURN_IF_ERROR(scheduler_->Start());
  open_ = true;
  return absl::OkStatus();
}

LogFollower* Engine::UseFollower(std::unique_ptr<LogFollower> follower) {
  LogFollower* const used = follower.get();
  writer_ = std::move(follower);
  topics_.ReadOnUse([used](const TopicState& topic) { used->Follow(topic); });
  return used;
}

// On the log's thread it waits for changes. Without one it looks when it is due and a caller waits.
void Engine::FollowWriter(LogFollower* follower) {
  if (has_background_thread()) follower->Wait();
  const absl::Status read = ReadWritten(follower);
  if (!MayPass(read)) {
    gate_.Shut(read, absl::ZeroDuration());  // every call says why
    sleepers_.Notify();
    return;
  }
  scheduler_->Schedule(follow_task_,
                       has_background_thread() ? absl::ZeroDuration() : FileWatch::kRest);
}

// Without a thread the next look is due only later then, so that a loop can sleep in between.
absl::Status Engine::ReadNow(LogFollower* follower) {
  if (has_background_thread()) return ReadWritten(follower);
  scheduler_->RunNow(follow_task_);
  const Call call(this);
  return call.status();
}

absl::Status Engine::ReadWritten(LogFollower* follower) {
  MutexLock changing(&topic_change_mutex_);
  EVENTLOG_RETURN_IF_ERROR(follower->Refresh());
  if (const auto catalog = follower->TakeNewCatalog(); catalog.has_value()) {
    EVENTLOG_RETURN_IF_ERROR(TakeTopics(*catalog, follower));
  }
  if (auto checkpoint = follower->TakeNewCheckpoint(); checkpoint.has_value()) {
    generation_ = checkpoint->generation;
    // Records that the checkpoint covers may be deleted.
    bool is_ahead = false;
    for (FoldedTopic* each : folded_) {
      if (each->IsBehind(*checkpoint))
        EVENTLOG_RETURN_IF_ERROR(each->Load(&*checkpoint, &is_ahead));
    }
  }
  const absl::Status folded = FoldNew();
  return ReasonOf(folded) == ErrorReason::kBelowLogStart ? absl::OkStatus() : folded;
}

absl::Status Engine::TakeTopics(const CatalogFile& catalog, LogFollower* follower) {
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
    // Its files stay, because they are the writer's.
    for (const auto& partition : topic->partitions()) partition->Delete().IgnoreError();
  }
  for (const CatalogTopic& stored : catalog.topics) {
    const TopicConfig config = *FromConfigPairs(stored.partitions, stored.configs);
    std::shared_ptr<TopicState>& topic = known[stored.id];
    if (topic == nullptr) topic = MakeTopicState(stored);
    EVENTLOG_RETURN_IF_ERROR(Show(topic, stored, config));
    topic->SetConfig(config);
    follower->FollowNew(*topic);
  }
  sleepers_.Notify();
  return absl::OkStatus();
}

}  // namespace eventlog::inline v1::internal
