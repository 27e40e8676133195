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
    queue->records.DropAllOf(process);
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

}  // namespace eventlog::inline v1::internal
