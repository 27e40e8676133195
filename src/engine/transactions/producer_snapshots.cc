#include "engine/transactions/producer_snapshots.h"

#include <algorithm>
#include <map>
#include <string>
#include <utility>

#include "engine/maintenance/expired_records.h"
#include "engine/offsets/group_offsets.h"
#include "engine/role.h"
#include "engine/topics/topic_state.h"
#include "eventlog/status_macros.h"
#include "format/runner_notes.h"
#include "partition/partition.h"
#include "partition/sealed_batches.h"

namespace eventlog::inline v1::internal {
namespace {

// Every checkpoint contains the snapshots, so they must stay small.
constexpr std::size_t kMaxSnapshotBatches = 1000 * kBatchesPerProducer;

// Keeps the last batches of each producer, and of those the newest `limit`.
class LastBatches {
 public:
  explicit LastBatches(std::size_t limit) : limit_(limit) {}

  // The batches must be added in offset order.
  void Add(const BatchHeader& batch) {
    batches_.push_back(batch);
    if (batches_.size() >= 2 * limit_) Prune();
  }
  std::vector<BatchHeader> Take() && {
    Prune();
    return std::move(batches_);
  }

 private:
  void Prune() {
    std::map<int64_t, std::size_t> counts;
    std::vector<BatchHeader> kept;
    for (auto each = batches_.rbegin(); each != batches_.rend() && kept.size() < limit_; ++each) {
      if (++counts[each->writer.producer_id] <= kBatchesPerProducer) kept.push_back(*each);
    }
    batches_.assign(kept.rbegin(), kept.rend());
  }

  const std::size_t limit_;
  std::vector<BatchHeader> batches_;
};

// Finds no batch in the snapshot of a deleted topic that had the same name.
std::vector<BatchHeader> DecodeSnapshot(const Partition& partition, std::string_view bytes) {
  std::vector<BatchHeader> batches;
  for (; bytes.size() >= kBatchHeaderBytes; bytes.remove_prefix(kBatchHeaderBytes)) {
    const auto batch = DecodeBatchHeader(bytes, static_cast<uint64_t>(partition.name().topic_id));
    if (!batch.ok()) break;
    batches.push_back(*batch);
  }
  return batches;
}

TopicPartitionOffset EncodeSnapshot(const Partition& partition, int64_t end,
                                    const std::vector<BatchHeader>& batches) {
  const PartitionName& name = partition.name();
  TopicPartitionOffset note = {.topic = std::string(kProducersNote) + name.topic,
                               .partition = name.identity.partition,
                               .offset = end};
  for (const BatchHeader& batch : batches) {
    note.metadata += SealStoredBody(batch, "", static_cast<uint64_t>(name.topic_id)).head();
  }
  return note;
}

}  // namespace

void VisitBatchHeaders(Partition* partition, int64_t begin, int64_t end,
                       absl::FunctionRef<void(const BatchHeader&)> visit) {
  constexpr int64_t kMaxReadBytes = 1 << 20;
  const auto visit_once = [&](const BatchHeader& batch) {
    if (batch.next_offset() <= begin || batch.next_offset() > end) return;
    begin = batch.next_offset();
    visit(batch);
  };
  const int64_t visible_end = std::min(end, partition->high_watermark());
  const auto sealed_end = VisitSealed(*partition, begin, end, kMaxReadBytes, visit_once);
  FetchCursor cursor;
  for (int64_t offset = std::max(begin, sealed_end.value_or(end)); offset < visible_end;) {
    std::vector<StoredBatch> batches;
    if (!partition->Read(offset, kMaxReadBytes, &cursor, &batches).ok() || batches.empty()) break;
    for (const StoredBatch& batch : batches) visit_once(batch.header);
    offset = batches.back().header.next_offset();
  }
}

std::optional<OffsetCommitValue> ProducerSnapshots::NoteOf(const Partition& partition) const {
  const PartitionName& name = partition.name();
  return environment_.groups->store()->Committed(
      OffsetCommitKey{std::string(kLineageGroup), std::string(kProducersNote) + name.topic,
                      name.identity.partition});
}

absl::Status ProducerSnapshots::Create(const TopicState& topic, int32_t partition) {
  // The neighboring partitions share the fsync. This many fit into the smallest max_write_bytes.
  constexpr int32_t kPartitionsPerWrite = 100;
  // With `process` durability, a snapshot can outlive the last records that it covers.
  const auto is_usable = [this](const Partition& each) {
    const std::optional<OffsetCommitValue> note = NoteOf(each);
    return note.has_value() && note->offset <= each.high_watermark();
  };
  if (environment_.options->memory || is_usable(*topic.partition(partition))) {
    return absl::OkStatus();
  }
  EVENTLOG_RETURN_IF_ERROR(environment_.role->CheckWritable());
  MutexLock lock(&mutex_);
  const int32_t first = partition - partition % kPartitionsPerWrite;
  const int32_t end =
      std::min(first + kPartitionsPerWrite, static_cast<int32_t>(topic.partitions().size()));
  std::vector<TopicPartitionOffset> notes;
  for (int32_t number = first; number < end; ++number) {
    const Partition& each = *topic.partition(number);
    if (!is_usable(each)) notes.push_back(EncodeSnapshot(each, each.high_watermark(), {}));
  }
  return environment_.groups->ChangeNotes(kLineageGroup, notes);
}

absl::Status ProducerSnapshots::Extend(Partition* partition, int64_t end, KnownBatches known) {
  std::optional<OffsetCommitValue> note = NoteOf(*partition);
  if (!note.has_value() || note->offset >= end) return absl::OkStatus();
  EVENTLOG_RETURN_IF_ERROR(environment_.role->CheckWritable());
  MutexLock lock(&mutex_);
  note = NoteOf(*partition);
  if (!note.has_value()) return absl::OkStatus();
  const LogTime& time = *environment_.time;
  const int64_t unexpired =
      std::min(ExpiredBelow(partition, {.retention_ms = kProducerExpiryMs}, time).value_or(0),
               OffsetBeforeEnd(*partition, kSnapshotLagBytes));
  const int64_t begin = std::max({note->offset, partition->log_start_offset(), unexpired});
  if (begin >= end) return absl::OkStatus();

  const int64_t now_ms = time.NowMs();
  const auto max_bytes = static_cast<std::size_t>(environment_.options->max_write_bytes / 2);
  LastBatches last(std::min(kMaxSnapshotBatches, max_bytes / kBatchHeaderBytes));
  for (const BatchHeader& batch : DecodeSnapshot(*partition, note->metadata)) {
    if (batch.delete_horizon_ms > now_ms) last.Add(batch);
  }
  const auto add = [&](const BatchHeader& batch) {
    if (batch.writer.producer_id < 0 || batch.base_sequence < 0) return;
    last.Add({.base_offset = batch.base_offset,
              .max_timestamp_ms = batch.max_timestamp_ms,
              .delete_horizon_ms = std::max<int64_t>(now_ms + kProducerExpiryMs, 0),
              .writer = batch.writer,
              .base_sequence = batch.base_sequence,
              .last_offset_delta = batch.last_offset_delta});
  };
  if (begin < known.from) VisitBatchHeaders(partition, begin, std::min(known.from, end), add);
  std::ranges::sort(known.batches, {}, &BatchHeader::base_offset);
  for (const BatchHeader& batch : known.batches) {
    if (batch.next_offset() > std::max(begin, known.from) && batch.next_offset() <= end) add(batch);
  }
  const TopicPartitionOffset extended = EncodeSnapshot(*partition, end, std::move(last).Take());
  return environment_.groups->ChangeNotes(kLineageGroup, {&extended, 1});
}

bool ProducerSnapshots::IsBehind(const Partition& partition) const {
  const std::optional<OffsetCommitValue> note = NoteOf(partition);
  return note.has_value() && note->offset < OffsetBeforeEnd(partition, kSnapshotLagBytes);
}

std::vector<BatchHeader> ProducerSnapshots::Find(const Partition& partition,
                                                 const WriterIdentity& writer) const {
  const std::optional<OffsetCommitValue> note = NoteOf(partition);
  if (!note.has_value()) return {};
  std::vector<BatchHeader> batches = DecodeSnapshot(partition, note->metadata);
  std::erase_if(batches, [&writer](const BatchHeader& batch) { return batch.writer != writer; });
  return batches;
}

}  // namespace eventlog::inline v1::internal
