#include "kafka/groups/share_records.h"

#include <algorithm>
#include <optional>
#include <string_view>
#include <utility>

#include "catalog/topic_config.h"
#include "client/dead_letter_writer.h"
#include "engine/append/write_batch_state.h"
#include "engine/call.h"
#include "engine/local_mutations.h"
#include "engine/queues/acknowledgements.h"
#include "eventlog/dead_letter.h"
#include "eventlog/errors.h"
#include "eventlog/status_macros.h"
#include "format/record.h"
#include "kafka/protocol/batch.h"

namespace eventlog::inline v1::kafka {
namespace {

using internal::ShareRange;

// As in Kafka, a released record is available again immediately.
constexpr internal::ShareRetries kNoBackoff = {.backoff_ms = 0};
constexpr int64_t kBackoffAfterErrorMs = 1000;  // redelivery delay after a server-side error
constexpr int64_t kReadBytes = 256 << 10;
// When there are more groups than this, unused groups are removed from memory.
constexpr std::size_t kMaxKnownGroups = 1000;
// An idle queue is referenced only by ShareRecords and by the engine.
constexpr int64_t kIdleUseCount = 2;

std::vector<ShareFetchResponse::AcquiredRecords> AcquiredOf(
    const std::vector<ShareRange>& records) {
  std::vector<ShareFetchResponse::AcquiredRecords> acquired;
  for (const ShareRange& record : records) {
    const auto count = static_cast<int16_t>(std::min<int32_t>(record.deliveries, INT16_MAX));
    const bool follows = !acquired.empty() && acquired.back().last_offset + 1 == record.begin &&
                         acquired.back().delivery_count == count;
    if (follows) {
      ++acquired.back().last_offset;
    } else {
      acquired.push_back({record.begin, record.begin, count});
    }
  }
  return acquired;
}

// Returns the name of the group's dead-letter topic. If the group's name would make an invalid
// topic name, returns the common topic "dead-letters".
std::string DeadLetterTopicFor(std::string_view group) {
  std::string name = DeadLetter::TopicOf(group);
  return internal::CheckUserTopicName(name).ok() ? name : "dead-letters";
}

bool IsWellFormed(const AcknowledgementBatch& batch, bool can_renew) {
  const auto& types = batch.acknowledge_types;
  if (batch.first_offset < 0 || batch.last_offset < batch.first_offset || types.empty()) {
    return false;
  }
  const auto count = static_cast<uint64_t>(batch.last_offset - batch.first_offset) + 1;
  if (types.size() != 1 && types.size() != count) return false;
  const AcknowledgeType last = can_renew ? AcknowledgeType::kRenew : AcknowledgeType::kReject;
  return std::all_of(types.begin(), types.end(), [last](AcknowledgeType type) {
    return type >= AcknowledgeType::kGap && type <= last;
  });
}

}  // namespace

// --- locks

ShareLocks::~ShareLocks() {
  std::vector<int64_t> all;
  for (const auto& [offset, end] : ends_) all.push_back(offset);
  if (!all.empty()) Release(all);
}

std::size_t ShareLocks::CountBetween(int64_t first, int64_t last) const {
  return static_cast<std::size_t>(std::distance(ends_.lower_bound(first), ends_.upper_bound(last)));
}

void ShareLocks::Lock(int64_t offset, absl::Duration end) {
  ends_[offset] = end;
  earliest_end_ = std::min(earliest_end_, end);
}

void ShareLocks::Merge(ShareLocks more) {
  for (const auto& [offset, end] : std::exchange(more.ends_, {})) Lock(offset, end);
}

void ShareLocks::Release(const std::vector<int64_t>& offsets) {
  internal::Wakeups wakeups;
  internal::MutexLock lock(&of_.queue->mutex);
  for (const int64_t offset : offsets) {
    ends_.erase(offset);
    of_.queue->records.Drop(offset, holder_, kNoBackoff);
  }
  of_.queue->waiters.NotifyLocked(&wakeups);
}

void ShareLocks::Apply(const ShareAcks& acks, absl::Duration renewed_until) {
  for (const int64_t offset : acks.accepted) ends_.erase(offset);
  for (const int64_t offset : acks.rejected) ends_.erase(offset);
  for (const int64_t offset : acks.renewed) {
    if (ends_.contains(offset)) Lock(offset, renewed_until);
  }
  if (!acks.released.empty()) Release(acks.released);
}

void ShareLocks::ReleaseExpired(absl::Duration now) {
  if (now < earliest_end_) return;
  earliest_end_ = absl::InfiniteDuration();
  std::vector<int64_t> expired;
  for (const auto& [offset, end] : ends_) {
    if (end <= now) {
      expired.push_back(offset);
    } else {
      earliest_end_ = std::min(earliest_end_, end);
    }
  }
  if (!expired.empty()) Release(expired);
}

// --- acknowledgements

ErrorCode ParseAcks(const std::vector<AcknowledgementBatch>& batches, bool can_renew,
                    const ShareLocks* locks, ShareAcks* acks) {
  int64_t last = -1;
  for (const AcknowledgementBatch& batch : batches) {
    if (batch.first_offset <= last || !IsWellFormed(batch, can_renew)) {
      return ErrorCode::kInvalidRequest;
    }
    last = batch.last_offset;
  }
  if (locks == nullptr) return ErrorCode::kUnknownTopicOrPartition;
  internal::ShareQueue* const queue = locks->of().queue.get();
  internal::MutexLock lock(&queue->mutex);
  const int64_t start = queue->records.start();
  for (const AcknowledgementBatch& batch : batches) {
    // Records that are already finished may be acknowledged again.
    const int64_t first = std::max(batch.first_offset, start);
    if (first > batch.last_offset) continue;
    const auto count = static_cast<std::size_t>(batch.last_offset - first) + 1;
    if (locks->CountBetween(first, batch.last_offset) != count) {
      const int64_t untouched = queue->records.Unfinished().back().begin;
      return batch.last_offset >= untouched ? ErrorCode::kInvalidRequest
                                            : ErrorCode::kInvalidRecordState;
    }
    for (int64_t offset = first; offset <= batch.last_offset; ++offset) {
      const auto& types = batch.acknowledge_types;
      const auto at = types.size() == 1 ? 0 : static_cast<std::size_t>(offset - batch.first_offset);
      switch (types[at]) {
        case AcknowledgeType::kGap:
        case AcknowledgeType::kAccept:
          acks->accepted.push_back(offset);
          break;
        case AcknowledgeType::kRelease:
          acks->released.push_back(offset);
          break;
        case AcknowledgeType::kReject:
          acks->rejected.push_back(offset);
          break;
        case AcknowledgeType::kRenew:
          acks->renewed.push_back(offset);
          break;
      }
    }
  }
  return ErrorCode::kNone;
}

absl::Status ShareRecords::Accept(const Settled* first, const Settled* end) {
  internal::WriteBatchState batch;
  for (const Settled* partition = first; partition != end; ++partition) {
    for (const int64_t offset : partition->acks.accepted) {
      batch.Accept({partition->of.topic, partition->of.queue, offset, partition->holder});
    }
  }
  return engine_->Mutate([&](auto& mutations) { return mutations.Write(batch, nullptr); });
}

std::vector<ErrorCode> ShareRecords::Settle(const std::vector<Settled>& partitions) {
  const internal::Call call(engine_);
  std::vector<ErrorCode> codes(partitions.size(), CodeOf(call.status()));
  if (!call.status().ok()) return codes;
  // Write the acknowledgements of all partitions with one fsync. If that fails, retry each
  // partition separately, so that one failing partition does not fail the others.
  const Settled* const begin = partitions.data();
  const bool is_done = Accept(begin, begin + partitions.size()).ok();
  for (std::size_t i = 0; i < partitions.size(); ++i) {
    const Settled& partition = partitions[i];
    absl::Status status = is_done ? absl::OkStatus() : Accept(begin + i, begin + i + 1);
    for (const int64_t offset : partition.acks.rejected) {
      if (!status.ok()) break;
      status = internal::WriteDeadLetter(
          engine_->queues(), {partition.of.topic, partition.of.queue, offset, partition.holder},
          DeadLetterTopicFor(partition.of.queue->key.group), {"rejected by a client"});
    }
    codes[i] = CodeOf(status);
  }
  return codes;
}

// --- acquiring records

// Reads whole batches of one partition in Kafka's wire format.
class ShareRecords::Batches final : public internal::ShareReader {
 public:
  Batches(const SharedPartition& from, const Limits& limits)
      : partition_(from.partition()), group_(from.queue->key.group), limits_(limits) {}

  int64_t end() const override { return EndOf(*partition_, limits_.isolation_level); }
  absl::StatusOr<int64_t> Read(const internal::SharePartition::Offer& offer, std::size_t most,
                               std::vector<Found>* found) override {
    int64_t at = offer.begin;
    while (at < offer.end && found->size() < most) {
      EVENTLOG_ASSIGN_OR_RETURN(const std::optional<int64_t> next, Find(at));
      if (next.value_or(offer.end) >= offer.end) return offer.end;
      if (!AddBatch()) return *next;
      found->push_back({*next});
      at = *next + 1;
    }
    return at;
  }
  // Returns the concatenated batches that contain an acquired record.
  std::string Join() const {
    std::string all;
    for (const auto& [offset, batch] : added_) all += batch.bytes;
    return all;
  }

 private:
  struct Added {
    int64_t base_offset = 0;
    std::string bytes = {};  // in wire format
  };

  // Returns the offset of the first record at or after `offset`, or nullopt. Fast when the offsets
  // of successive calls increase.
  absl::StatusOr<std::optional<int64_t>> Find(int64_t offset) {
    if (offset < next_) {
      batches_.clear();
      cursor_ = {};
    }
    while (true) {
      for (; current_ < batches_.size(); Advance()) {
        const internal::BatchHeader& header = batches_[current_].header;
        if (header.next_offset() <= offset || IsHidden(header)) continue;
        while (!left_.empty()) {
          internal::EncodedRecord record;
          EVENTLOG_RETURN_IF_ERROR(internal::DecodeRecord(&left_, &record));
          next_ = header.base_offset + record.offset_delta + 1;
          if (next_ > offset) return next_ - 1;
        }
      }
      if (!batches_.empty()) offset = std::max(offset, batches_.back().header.next_offset());
      batches_.clear();
      current_ = 0;
      EVENTLOG_RETURN_IF_ERROR(partition_->Read(offset, kReadBytes, &cursor_, &batches_));
      if (batches_.empty()) return std::nullopt;
      for (internal::StoredBatch& batch : batches_) {
        EVENTLOG_RETURN_IF_ERROR(KeepOwnRecords(&group_, &batch));
      }
      left_ = batches_.front().records;
      next_ = 0;
    }
  }
  bool IsHidden(const internal::BatchHeader& header) const {
    return (header.attributes & internal::kControlBatch) != 0 ||
           (limits_.isolation_level == IsolationLevel::kReadCommitted &&
            partition_->transactions().IsAborted(header));
  }
  void Advance() {
    ++current_;
    if (current_ < batches_.size()) left_ = batches_[current_].records;
  }
  // Adds the batch of the record that Find last returned to the response. Returns false if it does
  // not fit, or overlaps another batch of the response.
  bool AddBatch() {
    const internal::StoredBatch& batch = batches_[current_];
    const internal::BatchHeader& header = batch.header;
    const auto size = static_cast<int64_t>(BatchBytes(batch));
    // An earlier read may have returned the same batch, or only some of its records.
    const auto known = added_.upper_bound(header.base_offset);
    if (known != added_.end() && known->second.base_offset < header.next_offset()) {
      return known->first == header.next_offset() && std::ssize(known->second.bytes) == size;
    }
    const bool is_first = limits_.allow_oversized && bytes_ == 0;
    if (bytes_ + size > limits_.max_bytes && !is_first) return false;
    bytes_ += size;
    Added& added = added_[header.next_offset()] = {header.base_offset};
    AppendBatch(batch, &added.bytes);
    return true;
  }

  internal::Partition* const partition_;
  const std::string& group_;
  const Limits& limits_;
  internal::FetchCursor cursor_;
  std::vector<internal::StoredBatch> batches_;
  std::size_t current_ = 0;
  std::string_view left_;           // unread part of the current batch
  int64_t next_ = 0;                // offset after the last decoded record
  std::map<int64_t, Added> added_;  // by the offset after the batch
  int64_t bytes_ = 0;               // total size of added_
};

absl::Status ShareRecords::Open(const std::string& group, const internal::TopicState& topic,
                                absl::Time from) {
  const internal::Call call(engine_);
  EVENTLOG_RETURN_IF_ERROR(call.status());
  // serializes concurrent calls, so that only one initializes the topic
  internal::MutexLock lock(&mutex_);
  const auto queues = engine_->shares()->QueuesOf(group);
  const bool is_known = std::any_of(queues.begin(), queues.end(), [&topic](const auto& queue) {
    return queue->key.topic_id == topic.id();
  });
  if (is_known) return absl::OkStatus();
  Queues queues_of_topic;
  absl::Status status;
  for (const auto& partition : topic.partitions()) {
    const auto queue =
        engine_->shares()->Open({group, topic.id(), partition->name().identity.partition});
    queues_of_topic.insert(queue);
    if (from == absl::InfinitePast()) continue;
    int64_t start = partition->high_watermark();
    if (from != absl::InfiniteFuture()) {
      const auto found = partition->OffsetForTimestamp(absl::ToUnixMillis(from));
      status.Update(found.status());
      start = found.value_or(0);
    }
    if (start == 0) continue;
    {
      internal::MutexLock queue_lock(&queue->mutex);
      queue->records.Skip(0, start);
    }
    // Persist the group's start offset so that it survives a restart. If a checkpoint is made
    // between the Skip above and this write, it already includes the skipped range.
    status.Update(
        engine_->queues()->CountDeliveries(*queue, {{0, start, ShareRange::kFinished, 0}}));
  }
  // roll back, so that the next call initializes the group's start offsets again
  if (!status.ok()) {
    for (const auto& queue : queues_of_topic) {
      internal::MutexLock queue_lock(&queue->mutex);
      queue->records = internal::SharePartition();
    }
    queues_of_topic.clear();
    engine_->shares()->ForgetUntouched(group);
    return status;
  }
  if (known_.size() >= kMaxKnownGroups) ForgetIdle();
  known_[group].merge(queues_of_topic);
  return absl::OkStatus();
}

absl::Status ShareRecords::Reset(const std::string& group,
                                 std::vector<TopicPartitionOffset> offsets) {
  const internal::Call call(engine_);
  EVENTLOG_RETURN_IF_ERROR(call.status());
  {
    const ShareMembership is_share_group(engine_->shares(), group);
    EVENTLOG_RETURN_IF_ERROR(is_share_group.status());
  }
  std::vector<std::shared_ptr<internal::ShareQueue>> queues;
  for (TopicPartitionOffset& offset : offsets) {
    EVENTLOG_ASSIGN_OR_RETURN(const auto topic, engine_->topics().Find(offset.topic));
    EVENTLOG_ASSIGN_OR_RETURN(const auto* const partition, topic->FindPartition(offset.partition));
    offset.offset = std::clamp<int64_t>(offset.offset, 0, partition->high_watermark());
    queues.push_back(engine_->shares()->Open({group, topic->id(), offset.partition}));
  }
  EVENTLOG_RETURN_IF_ERROR(engine_->groups()->Alter(group, offsets));
  internal::MutexLock lock(&mutex_);
  known_[group].insert(queues.begin(), queues.end());
  return absl::OkStatus();
}

absl::Status ShareRecords::Delete(const std::string& group,
                                  const std::vector<TopicPartition>& partitions) {
  std::vector<TopicPartitionOffset> starts;
  std::set<int32_t> topics;
  for (const TopicPartition& partition : partitions) {
    starts.push_back({partition.topic, partition.partition, 0});
    EVENTLOG_ASSIGN_OR_RETURN(const auto topic, engine_->topics().Find(partition.topic));
    topics.insert(topic->id());
  }
  EVENTLOG_RETURN_IF_ERROR(Reset(group, std::move(starts)));
  internal::MutexLock lock(&mutex_);
  std::erase_if(known_[group],
                [&](const auto& queue) { return topics.contains(queue->key.topic_id); });
  for (const int32_t topic : topics) engine_->shares()->ForgetDeleted(group, topic);
  return absl::OkStatus();
}

bool ShareRecords::Forget(const std::string& group) {
  internal::MutexLock lock(&mutex_);
  const bool was_known = known_.erase(group) > 0;
  engine_->shares()->ForgetUntouched(group);
  return was_known;
}

void ShareRecords::ForgetIdle() {
  for (auto group = known_.begin(); group != known_.end();) {
    const Queues& queues = group->second;
    const bool is_idle = std::all_of(queues.begin(), queues.end(), [](const auto& queue) {
      return queue.use_count() <= kIdleUseCount;
    });
    const std::string name = group->first;
    group = is_idle ? known_.erase(group) : std::next(group);
    if (is_idle) engine_->shares()->ForgetUntouched(name);
  }
}

std::vector<ShareRecords::Taken> ShareRecords::Take(const std::vector<Source>& sources,
                                                    internal::ShareHolder holder, Limits limits) {
  std::vector<Taken> all;
  internal::ShareBudget room(limits.max_records);
  for (const Source& source : sources) {
    if (room.left() == 0 || limits.max_bytes <= 0) break;
    Taken taken = TakeFrom(source, holder, limits, &room);
    if (taken.acquired.empty() && taken.error_code == ErrorCode::kNone) continue;
    limits.max_bytes -= static_cast<int64_t>(taken.records.size());
    limits.allow_oversized = limits.allow_oversized && taken.records.empty();
    all.push_back(std::move(taken));
  }
  return all;
}

ShareRecords::Taken ShareRecords::TakeFrom(const Source& source, internal::ShareHolder holder,
                                           const Limits& limits, internal::ShareBudget* room) {
  const SharedPartition& from = source.from;
  Taken taken = {ShareLocks(from, holder)};
  const internal::Call call(engine_);
  absl::Status status = call.status();
  if (status.ok()) status = from.topic->CheckNotDeleted();
  if (status.ok()) status = engine_->role().CheckWritable();  // even if no record is available
  if (!status.ok()) {
    taken.error_code = CodeOf(status);
    return taken;
  }
  const internal::ShareRetries retries = {.backoff_ms = kBackoffAfterErrorMs,
                                          .delivery_count_limit = limits.delivery_count_limit};
  const std::string dead_letter_topic = DeadLetterTopicFor(from.queue->key.group);
  const absl::Duration lock_end = engine_->clock()->Monotonic() + limits.lock_duration;
  Batches batches(from, limits);
  const auto records =
      internal::ShareAcquirer(engine_, from, retries, dead_letter_topic, engine_->log_time().Now())
          .Take({holder}, source.max_records, &batches, room);
  taken.error_code = CodeOf(records.status());
  if (!records.ok() || records->empty()) return taken;
  for (const ShareRange& record : *records) taken.locks.Lock(record.begin, lock_end);
  taken.acquired = AcquiredOf(*records);
  taken.records = batches.Join();
  return taken;
}

}  // namespace eventlog::inline v1::kafka
