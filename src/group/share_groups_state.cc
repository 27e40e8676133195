// The methods of ShareGroups that no poll needs: loading, saving and removing the queues.
#include <utility>

#include "base/error.h"
#include "group/share_groups.h"

namespace eventlog::inline v1::internal {

void ShareGroups::ForgetTopic(int32_t topic_id) {
  MutexLock lock(&mutex_);
  std::erase_if(queues_,
                [topic_id](const auto& entry) { return entry.first.topic_id == topic_id; });
}

void ShareGroups::ForgetUntouched(std::string_view group) {
  MutexLock lock(&mutex_);
  ForgetUntouchedLocked(group);
}

void ShareGroups::ForgetUntouchedLocked(std::string_view group) {
  std::erase_if(queues_, [group](const auto& entry) {
    if (entry.first.group != group || entry.second.use_count() > 1) return false;
    MutexLock queue_lock(&entry.second->mutex);
    return entry.second->records.untouched();
  });
}

void ShareGroups::Start(const std::vector<ShareSnapshot>& snapshots, const Ends& upto) {
  {
    MutexLock lock(&mutex_);
    for (const auto& [key, queue] : queues_) {
      MutexLock queue_lock(&queue->mutex);
      queue->before = std::exchange(queue->records, SharePartition());
    }
  }
  for (const ShareSnapshot& snapshot : snapshots) {
    const std::shared_ptr<ShareQueue> queue = Open(snapshot.key);
    MutexLock queue_lock(&queue->mutex);
    queue->records.Restore(snapshot.unfinished);
  }
  MutexLock lock(&applied_mutex_);
  for (std::size_t log = 0; log < upto.size(); ++log) applied_[log].Start(upto[log]);
}

bool ShareGroups::Finish(absl::FunctionRef<std::optional<int64_t>(const ShareStateKey&)> end) {
  bool was_ahead = false;
  MutexLock lock(&mutex_);
  std::erase_if(queues_, [&](const auto& entry) {
    const std::optional<int64_t> its_end = end(entry.first);
    if (!its_end.has_value()) return true;
    ShareQueue* const queue = entry.second.get();
    MutexLock queue_lock(&queue->mutex);
    was_ahead = queue->records.CutTo(*its_end) || was_ahead;
    queue->before.CutTo(*its_end);
    queue->records.KeepHolders(std::exchange(queue->before, SharePartition()));
    return queue->records.untouched() && entry.second.use_count() == 1;
  });
  return was_ahead;
}

absl::Status ShareGroups::ApplyRecord(ShareLog log, std::string_view key,
                                      std::optional<std::string_view> value, int64_t offset) {
  EVENTLOG_ASSIGN_OR_RETURN(const ShareStateKey decoded_key, DecodeShareStateKey(key));
  if (!value.has_value()) return Corrupt("share group state", "a record has no value");
  EVENTLOG_ASSIGN_OR_RETURN(const std::vector<ShareRange> changes, DecodeShareRanges(*value));
  const std::shared_ptr<ShareQueue> queue = Open(decoded_key);
  {
    MutexLock lock(&queue->mutex);
    queue->records.Apply(changes);
  }
  NoteApplied(log, offset, 1);
  return absl::OkStatus();
}

ShareGroups::Ends ShareGroups::Snapshot(std::vector<ShareSnapshot>* snapshots) const {
  snapshots->clear();
  // Read upto() before copying the queues, so that the copies include every state record below
  // those offsets.
  const Ends ends = {upto(ShareLog::kAcknowledgements), upto(ShareLog::kDeliveries)};
  MutexLock lock(&mutex_);
  for (const auto& [key, queue] : queues_) {
    MutexLock queue_lock(&queue->mutex);
    if (!queue->records.untouched()) snapshots->push_back({key, queue->records.Unfinished()});
  }
  return ends;
}

}  // namespace eventlog::inline v1::internal
