// The offsets that open transactions are going to commit. As in Kafka, the offset that a group was
// sent last wins, whichever transaction ends first.
#include <algorithm>
#include <list>
#include <utility>

#include "engine/topics/topic_state.h"
#include "kafka/transactions/transaction_coordinator.h"

namespace eventlog::inline v1::kafka {

using internal::MutexLock;

int64_t TransactionCoordinator::CommittedMs(const PendingKey& key) const {
  const auto committed =
      engine_->offsets()->Committed({key.group, key.partition.topic, key.partition.partition});
  return committed.has_value() ? committed->commit_ms : -1;
}

bool TransactionCoordinator::HasTopic(const PendingKey& key, const PendingOffset& offset) const {
  const auto topic = FindTopicOf(key.partition);
  return topic != nullptr && (offset.topic_id < 0 || offset.topic_id == topic->id());
}

void TransactionCoordinator::AddPending(const internal::OffsetCommits& commits,
                                        TransactionalId* id) const {
  for (const TopicPartitionOffset& offset : commits.offsets) {
    const PendingKey key = {commits.group, {offset.topic, offset.partition}};
    const auto topic = FindTopicOf(key.partition);
    if (topic == nullptr) continue;  // it was deleted concurrently
    PendingOffset added = {offset.offset, offset.leader_epoch, CommittedMs(key), offset.metadata,
                           topic->id()};
    for (const auto& [name, entry] : with_offsets_) {
      const auto rival = entry->id.offsets().find(key);
      if (rival == entry->id.offsets().end() || entry->id.producer() == id->producer()) continue;
      added.rank = std::max(added.rank, rival->second.rank + 1);
    }
    id->offsets()[key] = std::move(added);
  }
}

std::vector<internal::OffsetCommits> TransactionCoordinator::OffsetsToCommit(
    const TransactionalId& id) const {
  std::vector<internal::OffsetCommits> commits;
  for (const auto& [key, offset] : id.offsets()) {
    if (offset.rank == PendingOffset::kSuperseded || !HasTopic(key, offset)) continue;
    // The commit time reveals commits that have bypassed the server. It is compared for equality,
    // because the wall clock may have been set back. With a rank, a rival may have changed it.
    const int64_t now_ms = CommittedMs(key);
    if (offset.rank == 0 && now_ms >= 0 && now_ms != offset.before_ms) continue;
    if (commits.empty() || commits.back().group != key.group) commits.push_back({key.group, {}});
    commits.back().offsets.push_back({key.partition.topic, key.partition.partition, offset.offset,
                                      offset.leader_epoch, offset.metadata});
  }
  return commits;
}

bool TransactionCoordinator::HasPendingOffset(const PendingKey& key) const {
  // The state is not loaded yet, so assume that an offset is pending.
  if (!has_ids_.load()) return true;
  MutexLock lock(&mutex_);
  return std::ranges::any_of(with_offsets_, [&](const auto& each) {
    const auto found = each.second->id.offsets().find(key);
    return found != each.second->id.offsets().end() && HasTopic(key, found->second);
  });
}

std::set<std::string> TransactionCoordinator::GroupsWithPendingOffsets() const {
  std::set<std::string> groups;
  MutexLock lock(&mutex_);
  for (const auto& [name, entry] : with_offsets_) {
    for (const auto& [key, offset] : entry->id.offsets()) groups.insert(key.group);
  }
  return groups;
}

ErrorCode TransactionCoordinator::Override(Fate fate, Matches matches,
                                           absl::FunctionRef<ErrorCode()> write,
                                           std::string_view except) {
  Load().IgnoreError();  // `write` then fails for the same reason, or is safe by its commit time
  const auto is_hit = [&](const auto& each) {
    return (fate == Fate::kDeleted || each.second.rank != PendingOffset::kSuperseded) &&
           matches(each.first, each.second);
  };
  std::map<std::string, EntryPtr> affected;
  {
    MutexLock lock(&mutex_);
    for (const auto& each : with_offsets_) {
      if (each.first != except && std::ranges::any_of(each.second->id.offsets(), is_hit)) {
        affected.insert(each);
      }
    }
  }
  if (affected.empty()) return write();
  MutexLock overriding(&override_mutex_);
  std::list<MutexLock> unchanged;  // so that none stores its offsets concurrently
  for (const auto& [name, entry] : affected) unchanged.emplace_back(&entry->change_mutex);
  if (const ErrorCode code = write(); code != ErrorCode::kNone) return code;
  for (const auto& [name, entry] : affected) {
    {
      MutexLock lock(&mutex_);
      auto& offsets = entry->id.offsets();
      if (fate == Fate::kDeleted) std::erase_if(offsets, is_hit);
      for (auto& each : offsets) {
        if (is_hit(each)) each.second.rank = PendingOffset::kSuperseded;
      }
    }
    // A decided transaction stores its own state. After an error, the change is only in memory.
    const TransactionalId id = Copy(*entry);
    if (id.is_open()) state_topic_.Put(name, id.Encode()).IgnoreError();
  }
  return ErrorCode::kNone;
}

ErrorCode TransactionCoordinator::OverrideEarlier(const std::string& transactional_id,
                                                  absl::FunctionRef<ErrorCode()> commit) {
  Load().IgnoreError();  // `commit` reports it
  std::map<PendingKey, int32_t> ranks;
  {
    MutexLock lock(&mutex_);
    if (const auto own = with_offsets_.find(transactional_id); own != with_offsets_.end()) {
      for (const auto& [key, offset] : own->second->id.offsets()) {
        if (offset.rank > 0) ranks[key] = offset.rank;
      }
    }
  }
  if (ranks.empty()) return commit();
  const auto is_earlier = [&ranks](const PendingKey& key, const PendingOffset& offset) {
    const auto own = ranks.find(key);
    return own != ranks.end() && offset.rank < own->second;
  };
  return Override(Fate::kSuperseded, is_earlier, commit, transactional_id);
}

}  // namespace eventlog::inline v1::kafka
