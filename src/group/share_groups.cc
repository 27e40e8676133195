#include "group/share_groups.h"

#include <algorithm>
#include <utility>

#include "base/error.h"

namespace eventlog::inline v1::internal {
namespace {

absl::Status InconsistentProtocol(std::string_view group, std::string_view what) {
  return MakeError(ErrorReason::kInconsistentGroupProtocol,
                   "group " + std::string(group) + " " + std::string(what));
}

}  // namespace

// --- members

bool ShareGroups::HasQueue(std::string_view group) const {
  const auto first = queues_.lower_bound({std::string(group), 0, 0});
  return first != queues_.end() && first->first.group == group;
}

absl::Status ShareGroups::JoinWhenFree(std::string_view group) {
  absl::Status joined;
  do {
    offsets_->AwaitBriefMembers(group);
    joined = Join(group);
  } while (absl::IsUnavailable(joined));
  return joined;
}

absl::Status ShareGroups::Join(std::string_view group) {
  MutexLock lock(&mutex_);
  auto members = members_.find(group);
  if (members == members_.end()) {
    if (!HasQueue(group) && !offsets_->Committed(group).empty()) {
      return InconsistentProtocol(group, "commits offsets, so it cannot be a share group");
    }
    EVENTLOG_RETURN_IF_ERROR(offsets_->Join(group));
    members = members_.emplace(group, 0).first;
  }
  ++members->second;
  return absl::OkStatus();
}

void ShareGroups::Leave(std::string_view group) {
  MutexLock lock(&mutex_);
  const auto members = members_.find(group);
  if (--members->second > 0) return;
  members_.erase(members);
  offsets_->Leave(group);
  ForgetUntouchedLocked(group);
}

absl::Status ShareGroups::CheckHasOffsets(std::string_view group) const {
  MutexLock lock(&mutex_);
  if (!members_.contains(group) && !HasQueue(group)) return absl::OkStatus();
  return InconsistentProtocol(group, "is a share group, which commits no offsets");
}

bool ShareGroups::HasJobs(WorkerProcessId process) const {
  MutexLock lock(&mutex_);
  return std::any_of(queues_.begin(), queues_.end(), [process](const auto& entry) {
    MutexLock queue_lock(&entry.second->mutex);
    return entry.second->records.has_holders(process);
  });
}

void ShareGroups::DropJobsOf(WorkerProcessId process) {
  MutexLock lock(&mutex_);
  for (const auto& [key, queue] : queues_) {
    MutexLock queue_lock(&queue->mutex);
    for (const HeldOffset& held : queue->records.HeldBy(process)) {
      queue->records.Drop(held.offset, held.holder, {.backoff_ms = 0});
    }
  }
}

void ShareGroups::LoseJobsOf(
    WorkerProcessId process,
    absl::FunctionRef<void(const ShareStateKey&, const HeldOffset&)> lost) {
  MutexLock lock(&mutex_);
  for (const auto& [key, queue] : queues_) {
    MutexLock queue_lock(&queue->mutex);
    for (const HeldOffset& held : queue->records.HeldBy(process)) {
      queue->records.Lose(held.offset, held.holder);
      lost(key, held);
    }
  }
}

// --- queues

std::shared_ptr<ShareQueue> ShareGroups::Open(const ShareStateKey& key) {
  MutexLock lock(&mutex_);
  std::shared_ptr<ShareQueue>& queue = queues_[key];
  if (queue == nullptr) queue = std::make_shared<ShareQueue>(key, &isolation_);
  return queue;
}

std::vector<std::shared_ptr<ShareQueue>> ShareGroups::QueuesOf(std::string_view group) const {
  std::vector<std::shared_ptr<ShareQueue>> queues;
  MutexLock lock(&mutex_);
  for (auto queue = queues_.lower_bound({std::string(group), 0, 0});
       queue != queues_.end() && queue->first.group == group; ++queue) {
    queues.push_back(queue->second);
  }
  return queues;
}

std::vector<std::shared_ptr<ShareQueue>> ShareGroups::QueuesOf(int32_t topic_id,
                                                               int32_t partition) const {
  std::vector<std::shared_ptr<ShareQueue>> queues;
  MutexLock lock(&mutex_);
  for (const auto& [key, queue] : queues_) {
    if (key.topic_id == topic_id && key.partition == partition) queues.push_back(queue);
  }
  return queues;
}

std::shared_ptr<ShareQueue> ShareGroups::Find(const ShareStateKey& key) const {
  MutexLock lock(&mutex_);
  const auto queue = queues_.find(key);
  return queue == queues_.end() ? nullptr : queue->second;
}

std::vector<std::string> ShareGroups::Groups() const {
  std::vector<std::string> groups;
  MutexLock lock(&mutex_);
  for (const auto& [key, queue] : queues_) {
    if (groups.empty() || groups.back() != key.group) groups.push_back(key.group);
  }
  return groups;
}

std::optional<int64_t> ShareGroups::StartOf(const ShareStateKey& key) const {
  MutexLock lock(&mutex_);
  const auto queue = queues_.find(key);
  if (queue == queues_.end()) return std::nullopt;
  MutexLock queue_lock(&queue->second->mutex);
  return queue->second->records.start();
}

int64_t ShareGroups::CountUnfinished(const ShareStateKey& key, int64_t begin, int64_t end) const {
  MutexLock lock(&mutex_);
  const auto queue = queues_.find(key);
  if (queue == queues_.end()) return SharePartition().CountUnfinished(begin, end);
  MutexLock queue_lock(&queue->second->mutex);
  return queue->second->records.CountUnfinished(begin, end);
}

// --- the stored state

void ShareGroups::NoteApplied(ShareLog log, int64_t offset, std::size_t count) {
  MutexLock lock(&applied_mutex_);
  for (std::size_t i = 0; i < count; ++i) {
    applied_[static_cast<std::size_t>(log)].Add(offset + static_cast<int64_t>(i), Nothing(),
                                                [](Nothing) {});
  }
}

void ShareGroups::SkipTo(ShareLog log, int64_t upto) {
  MutexLock lock(&applied_mutex_);
  applied_[static_cast<std::size_t>(log)].SkipTo(upto, [](Nothing) {});
}

int64_t ShareGroups::upto(ShareLog log) const {
  MutexLock lock(&applied_mutex_);
  return applied_[static_cast<std::size_t>(log)].upto();
}

void ShareGroups::ForgetTopic(int32_t topic_id) {
  MutexLock lock(&mutex_);
  std::erase_if(queues_,
                [topic_id](const auto& entry) { return entry.first.topic_id == topic_id; });
}

void ShareGroups::ForgetUntouched(std::string_view group) {
  MutexLock lock(&mutex_);
  ForgetUntouchedLocked(group);
}

void ShareGroups::ForgetDeleted(std::string_view group, std::optional<int32_t> topic_id) {
  MutexLock lock(&mutex_);
  if (members_.contains(group)) return ForgetUntouchedLocked(group);
  std::erase_if(queues_, [&](const auto& entry) {
    const ShareStateKey& key = entry.first;
    if (key.group != group || key.topic_id != topic_id.value_or(key.topic_id)) return false;
    MutexLock queue_lock(&entry.second->mutex);
    return entry.second->records.untouched();
  });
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
