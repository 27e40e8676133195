#include "engine/transactions/transaction_log.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "engine/topics/replay.h"
#include "engine/topics/topic_state.h"
#include "partition/segment_maintenance.h"

namespace eventlog::inline v1::internal {

std::shared_ptr<TopicState> TransactionLog::FindTopicOf(const TopicPartition& partition) const {
  auto found = topics_->Find(partition.topic);
  const bool exists = found.ok() && (*found)->FindPartition(partition.partition).ok();
  return exists ? *std::move(found) : nullptr;
}

absl::StatusOr<TransactionLog::Ids> TransactionLog::Read() const {
  Ids ids;
  const auto topic = topics_->Find(kTransactionStateTopic);
  if (!topic.ok()) return ids;
  Partition* const partition = (*topic)->partition(0).get();
  NewestValues stored;
  EVENTLOG_RETURN_IF_ERROR(Replay(partition, partition->high_watermark(), &stored));
  for (const auto& [name, value] : stored.values) {
    EVENTLOG_ASSIGN_OR_RETURN(ids[name], TransactionalId::Decode(value));
  }
  return ids;
}

absl::Status TransactionLog::Recover(const LogMoment& now, Ids* ids) {
  for (auto& [name, id] : *ids) {
    if (!id.is_decided()) continue;
    EVENTLOG_RETURN_IF_ERROR(WriteMissingMarkers(id));
    id.Complete();
  }
  return FindOpen(now, ids);
}

// A producer begins a transaction without storing it, which saves an fsync. Its start is therefore
// only known to precede the last append to each of its partitions. That bound is stored, or else a
// series of short-lived processes that append would move it forward forever.
absl::Status TransactionLog::FindOpen(const LogMoment& now, Ids* ids) {
  std::map<std::string, int64_t> ages_ms;  // of the transactions that are not stored as open
  for (const auto& [topic_name, topic] : topics_->all()) {
    for (const auto& partition : topic->partitions()) {
      if (partition->transactions().first_open() == PartitionTransactions::kNoneOpen) continue;
      const int32_t number = partition->name().identity.partition;
      const int64_t age_ms =
          now.log_ms - partition->maintenance().retention_view().newest_append_ms;
      for (const OpenTransaction& open : partition->transactions().ListOpen()) {
        const auto known = std::find_if(ids->begin(), ids->end(), [&open](const auto& entry) {
          return entry.second.producer().producer_id == open.producer_id;
        });
        if (known == ids->end()) {
          EVENTLOG_RETURN_IF_ERROR(
              AppendMarker(topic, number, {open.producer_id, 0}, /*commits=*/false));
          continue;
        }
        known->second.Add({topic_name, number});
        if (known->second.is_open()) continue;
        int64_t& oldest_ms = ages_ms[known->first];
        oldest_ms = std::max(oldest_ms, age_ms);
      }
    }
  }
  for (const auto& [name, age_ms] : ages_ms) {
    TransactionalId& id = ids->at(name);
    id.Begin({now.wall_ms - age_ms, now.log_ms - age_ms});
    Put({}, name, id.Encode()).IgnoreError();  // the transaction then only expires later
  }
  return absl::OkStatus();
}

// Also stores the current end offset of each partition. Records at or above those offsets belong to
// the producer's next transaction.
absl::Status TransactionLog::StoreOutcome(std::string_view name,
                                          absl::Span<const OffsetCommits> commits,
                                          TransactionalId* id) {
  for (const auto& [partition, unknown] : TransactionalId::Partitions(id->partitions())) {
    const auto topic = FindTopicOf(partition);
    if (topic == nullptr) continue;  // the topic was deleted concurrently
    id->SetEnd(partition, {EndOf(topic, partition.partition), topic->id()});
  }
  id->offsets().clear();
  return Put(commits, name, id->Encode());
}

absl::Status TransactionLog::WriteMissingMarkers(const TransactionalId& id) {
  const WriterIdentity& writer = id.marker_writer();
  std::vector<std::pair<std::shared_ptr<TopicState>, int32_t>> missing;
  for (const auto& each : id.partitions()) {
    const TopicPartition& partition = each.first;
    const TransactionalId::PartitionEnd& end = each.second;
    const auto topic = FindTopicOf(partition);
    if (topic == nullptr || (end.topic_id >= 0 && end.topic_id != topic->id())) continue;
    const auto opens = topic->partition(partition.partition)->transactions().ListOpen();
    const bool is_open = std::any_of(opens.begin(), opens.end(), [&](const auto& open) {
      return open.producer_id == writer.producer_id && open.first_offset < end.offset;
    });
    // The partition already has its marker, or the transaction wrote no records to it.
    if (!is_open) continue;
    missing.emplace_back(topic, partition.partition);
  }
  return RunTasks(overlap_, missing.size(), [&](std::size_t i) {
    return AppendMarker(missing[i].first, missing[i].second, writer, id.commits());
  });
}

}  // namespace eventlog::inline v1::internal
