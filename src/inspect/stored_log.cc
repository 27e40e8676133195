#include "inspect/stored_log.h"

#include <algorithm>
#include <array>
#include <optional>
#include <utility>

#include "absl/functional/function_ref.h"
#include "base/did_you_mean.h"
#include "base/error.h"
#include "fmt/format.h"
#include "group/offset_store.h"

namespace eventlog::inline v1::inspect {
namespace {

using internal::MakeError;

// Maximum number of attempts to read the committed offsets or the work queue state. An attempt
// fails if the checkpoint is replaced during the read.
constexpr int kAttempts = 1000;

// Calls `apply` for each keyed record of an internal topic's partition, starting at `offset`.
absl::Status ApplyFrom(
    int64_t offset, StoredPartition* partition,
    absl::FunctionRef<absl::Status(std::string_view, std::optional<std::string_view>, int64_t)>
        apply) {
  while (offset < partition->end_offset()) {
    EVENTLOG_ASSIGN_OR_RETURN(const StoredRecords read, partition->Read(offset));
    for (const StoredRecord& record : read.records) {
      if (record.key.is_null()) continue;
      std::optional<std::string_view> value;
      if (!record.value.is_null()) value = record.value.view();
      EVENTLOG_RETURN_IF_ERROR(apply(record.key.view(), value, record.offset));
    }
    offset = read.next_offset;
  }
  return absl::OkStatus();
}

// Adds the records of `range` that exist in the partition to the counts in *state.
void Count(const internal::ShareRange& range, const StoredPartition& partition,
           StoredLog::QueueState* state) {
  const int64_t records = std::min(range.end, partition.end_offset()) -
                          std::max(range.begin, partition.log_start_offset());
  if (records <= 0) return;
  if (range.deliveries == 0) {
    state->waiting += records;
  } else {
    // 1 marks a job that its worker still held, or had dropped, when the log was closed.
    const bool is_held = range.not_before_ms == 0 || range.not_before_ms == 1;
    (is_held ? state->held : state->failed) += records;
  }
}

}  // namespace

StoredLog::StoredLog(std::shared_ptr<LogMetadata> metadata)
    : tail_(std::make_shared<LogTail>(std::move(metadata), /*clock=*/nullptr)) {
  TakeCatalog();
}

absl::StatusOr<StoredLog> StoredLog::Read(FileSystem* file_system, const std::string& directory) {
  EVENTLOG_ASSIGN_OR_RETURN(auto metadata, LogMetadata::Open(file_system, directory));
  return StoredLog(std::move(metadata));
}

absl::StatusOr<StoredLog> StoredLog::ReadOnce(FileSystem* file_system,
                                              const std::string& directory) {
  EVENTLOG_ASSIGN_OR_RETURN(StoredLog log, Read(file_system, directory));
  EVENTLOG_RETURN_IF_ERROR(log.Refresh());
  log.keeps_tail_ = true;
  return log;
}

absl::Status StoredLog::Refresh() {
  EVENTLOG_RETURN_IF_ERROR(tail_->Refresh());
  if (catalog_version_ != tail_->metadata()->catalog_version()) TakeCatalog();
  return absl::OkStatus();
}

void StoredLog::TakeCatalog() {
  catalog_ = tail_->metadata()->catalog();
  catalog_version_ = tail_->metadata()->catalog_version();
}

std::vector<const internal::CatalogTopic*> StoredLog::Topics() const {
  std::vector<const internal::CatalogTopic*> topics;
  for (const internal::CatalogTopic& topic : catalog_.topics) {
    if (!internal::IsReservedTopic(topic.name)) topics.push_back(&topic);
  }
  std::sort(topics.begin(), topics.end(),
            [](const auto* left, const auto* right) { return left->name < right->name; });
  return topics;
}

absl::StatusOr<const internal::CatalogTopic*> StoredLog::FindTopic(std::string_view name) const {
  for (const internal::CatalogTopic& topic : catalog_.topics) {
    if (topic.name == name) return &topic;
  }
  std::vector<std::string> names;
  for (const internal::CatalogTopic* const topic : Topics()) names.push_back(topic->name);
  return MakeError(ErrorReason::kUnknownTopic,
                   fmt::format("there is no topic {}{}", name, internal::DidYouMean(name, names)));
}

absl::StatusOr<StoredPartition> StoredLog::OpenPartition(const internal::CatalogTopic& topic,
                                                         int32_t partition) const {
  if (partition < 0 || partition >= topic.partitions) {
    return MakeError(ErrorReason::kUnknownPartition,
                     fmt::format("topic {} has no partition {}; its partitions are 0 to {}",
                                 topic.name, partition, topic.partitions - 1));
  }
  // An internal topic continues the state in the newest checkpoint, so its tail must not be older.
  return StoredPartition::Open(tail_, topic, partition,
                               keeps_tail_ && !internal::IsReservedTopic(topic.name));
}

absl::Status StoredLog::LoadOffsets(internal::OffsetStore* offsets, bool applies_deletions) const {
  const auto apply = [&](std::string_view key, std::optional<std::string_view> value, int64_t at) {
    if (value.has_value() || applies_deletions) return offsets->ApplyRecord(key, value, at);
    offsets->SkipTo(at + 1);
    return absl::OkStatus();
  };
  for (int i = 0; i < kAttempts; ++i) {
    EVENTLOG_RETURN_IF_ERROR(tail_->metadata()->Refresh());
    const internal::Checkpoint& checkpoint = tail_->metadata()->checkpoint();
    const int64_t upto = checkpoint.offsets_upto;
    offsets->Start(checkpoint.offsets, upto);
    // The offsets topic does not exist until the first offset commit.
    const auto topic = FindTopic(internal::kConsumerOffsetsTopic);
    if (!topic.ok()) return absl::OkStatus();
    EVENTLOG_ASSIGN_OR_RETURN(StoredPartition partition, OpenPartition(**topic, 0));
    absl::Status applied = ApplyFrom(upto, &partition, apply);
    // The writer has made a newer checkpoint and deleted the commit records that it includes.
    // Retry with that checkpoint.
    if (ReasonOf(applied) == ErrorReason::kBelowLogStart) continue;
    offsets->SkipTo(partition.end_offset());  // a repair leaves gaps
    return applied;
  }
  return absl::UnavailableError("committed offsets change faster than they can be read");
}

absl::Status StoredLog::LoadShares(internal::ShareGroups* groups) const {
  for (int i = 0; i < kAttempts; ++i) {
    EVENTLOG_RETURN_IF_ERROR(tail_->metadata()->Refresh());
    const std::array<int64_t, 2> upto = tail_->metadata()->checkpoint().shares_upto;
    groups->Start(tail_->metadata()->checkpoint().shares, upto);
    absl::Status applied;
    // The share state topic does not exist until the first work queue is created.
    const auto topic = FindTopic(internal::kShareStateTopic);
    const int32_t logs = topic.ok() ? std::min<int32_t>((*topic)->partitions, upto.size()) : 0;
    for (int32_t number = 0; applied.ok() && number < logs; ++number) {
      EVENTLOG_ASSIGN_OR_RETURN(StoredPartition partition, OpenPartition(**topic, number));
      const auto log = static_cast<internal::ShareLog>(number);
      applied =
          ApplyFrom(upto.at(static_cast<std::size_t>(number)), &partition,
                    [groups, log](auto... record) { return groups->ApplyRecord(log, record...); });
    }
    // Otherwise, retry with the newer checkpoint.
    if (ReasonOf(applied) != ErrorReason::kBelowLogStart) return applied;
  }
  return absl::UnavailableError("the state of queues changes faster than it can be read");
}

absl::StatusOr<StoredLog::Groups> StoredLog::ReadGroups() const {
  internal::OffsetStore offsets;
  EVENTLOG_RETURN_IF_ERROR(LoadOffsets(&offsets, /*applies_deletions=*/true));
  Groups groups;
  for (const std::string& group : offsets.Groups()) groups[group] = offsets.Committed(group);
  return groups;
}

absl::StatusOr<StoredLog::Queues> StoredLog::ReadQueues() const {
  internal::OffsetStore offsets;
  internal::ShareGroups groups(&offsets);
  EVENTLOG_RETURN_IF_ERROR(LoadOffsets(&offsets, /*applies_deletions=*/true));
  EVENTLOG_RETURN_IF_ERROR(LoadShares(&groups));
  for (const auto& [group, name] : internal::DeclaredQueues(offsets)) {
    if (const auto topic = FindTopic(name); topic.ok()) groups.Open({group, (*topic)->id, 0});
  }
  return DescribeQueues(&groups);
}

absl::Status StoredLog::ReadHolds(
    absl::FunctionRef<absl::Status(const internal::Holds&)> use) const {
  internal::OffsetStore offsets;
  internal::ShareGroups groups(&offsets);
  EVENTLOG_RETURN_IF_ERROR(LoadOffsets(&offsets, /*applies_deletions=*/true));
  EVENTLOG_RETURN_IF_ERROR(LoadShares(&groups));
  return use(internal::Holds(&offsets, &groups));
}

absl::StatusOr<std::vector<internal::CommittedOffset>> StoredLog::ReadOffsets(
    bool applies_deletions) const {
  internal::OffsetStore store;
  EVENTLOG_RETURN_IF_ERROR(LoadOffsets(&store, applies_deletions));
  std::vector<internal::CommittedOffset> offsets;
  store.Snapshot(/*now_ms=*/0, &offsets);
  return offsets;
}

absl::StatusOr<std::vector<internal::ShareSnapshot>> StoredLog::ReadShares() const {
  internal::OffsetStore offsets;
  internal::ShareGroups groups(&offsets);
  EVENTLOG_RETURN_IF_ERROR(LoadShares(&groups));
  std::vector<internal::ShareSnapshot> shares;
  groups.Snapshot(&shares);
  return shares;
}

absl::StatusOr<StoredLog::Queues> StoredLog::DescribeQueues(internal::ShareGroups* groups) const {
  Queues queues;
  for (const std::string& group : groups->Groups()) {
    const auto touched = groups->QueuesOf(group);
    for (const internal::CatalogTopic* const topic : Topics()) {
      const bool is_read = std::any_of(touched.begin(), touched.end(), [topic](const auto& queue) {
        return queue->key.topic_id == topic->id;
      });
      // Report all partitions of a topic that the share group reads, including those from which it
      // has not received records yet.
      for (int32_t number = 0; is_read && number < topic->partitions; ++number) {
        const auto partition = OpenPartition(*topic, number);
        // the topic was deleted
        if (ReasonOf(partition.status()) == ErrorReason::kUnknownTopic) break;
        EVENTLOG_RETURN_IF_ERROR(partition);
        const auto queue = groups->Open({group, topic->id, number});
        QueueState state = {topic->name, number};
        internal::MutexLock lock(&queue->mutex);
        state.start = queue->records.start();
        for (const internal::ShareRange& range : queue->records.Unfinished()) {
          Count(range, *partition, &state);
        }
        queues[group].push_back(std::move(state));
      }
    }
  }
  return queues;
}

}  // namespace eventlog::inline v1::inspect
