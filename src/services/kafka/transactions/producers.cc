#include "kafka/transactions/producers.h"

#include <algorithm>
#include <cstdlib>
#include <string>
#include <vector>

#ifdef __GLIBC__
#include <malloc.h>
#endif

#include "base/error.h"
#include "engine/append/appender.h"
#include "engine/call.h"
#include "eventlog/status_macros.h"
#include "format/transactions.h"
#include "partition/append_wait.h"
#include "partition/partition.h"
#include "partition/sealed_batches.h"

namespace eventlog::inline v1::kafka {
namespace {

// With more producers than this in a partition, the state is reloaded from the last kRecentBytes,
// which cannot contain that many.
constexpr std::size_t kMaxProducers = 200'000;
// How many bytes at the end of a partition are scanned to rebuild the producer state, unless their
// producers have expired. The last kNewestBytes are scanned even then, because their timestamps may
// have been set by the application.
constexpr int64_t kRecentBytes = internal::kSnapshotLagBytes;
constexpr int64_t kNewestBytes = 64 << 10;

// Sequence numbers wrap around to 0 after INT32_MAX.
int32_t Plus(int32_t sequence, int32_t count) {
  return static_cast<int32_t>((static_cast<uint32_t>(sequence) + static_cast<uint32_t>(count)) &
                              INT32_MAX);
}

int32_t LastSequence(const internal::BatchHeader& batch) {
  return Plus(batch.base_sequence, batch.last_offset_delta);
}

// Whether clients retry a batch after this error.
bool IsRetriable(ErrorCode code) {
  return code == ErrorCode::kNotEnoughReplicas || code == ErrorCode::kNotLeaderOrFollower ||
         code == ErrorCode::kKafkaStorageError || code == ErrorCode::kRequestTimedOut;
}

// Returns whether the producer has an open transaction in the partition. Such a producer is not new
// to the partition, even if its batches are older than the range that Load scans.
bool HasOpenTransaction(const internal::Partition& partition,
                        const internal::WriterIdentity& writer) {
  return std::ranges::any_of(partition.transactions().ListOpen(), [&writer](const auto& open) {
    return open.producer_id == writer.producer_id;
  });
}

}  // namespace

void Producers::Note(const internal::BatchHeader& batch, internal::Appended appended,
                     int64_t high_watermark, Producer* producer) {
  if (producer->epoch != batch.writer.producer_epoch) producer->sent.clear();
  producer->epoch = batch.writer.producer_epoch;
  producer->last_timestamp_ms = batch.max_timestamp_ms;
  producer->next_sequence = Plus(LastSequence(batch), 1);
  std::vector<Sent>& sent = producer->sent;
  sent.push_back({batch.base_sequence, LastSequence(batch), std::move(appended)});
  while (sent.size() > internal::kBatchesPerProducer &&
         sent.front().appended.end_offset <= high_watermark) {
    sent.erase(sent.begin());
  }
}

void Producers::NoteStored(const internal::BatchHeader& batch,
                           std::map<int64_t, Producer>* producers) {
  if (batch.writer.producer_id < 0) return;
  Producer* const producer = &(*producers)[batch.writer.producer_id];
  if ((batch.attributes & internal::kControlBatch) != 0) NoteMarker(batch.writer, producer);
  if (batch.base_sequence < 0) return;
  Note(batch, {batch.base_offset, batch.next_offset()}, INT64_MAX, producer);
}

// The producer's later batches are then rejected until it has retried the first of these.
void Producers::ForgetRolledBack(Producer* producer) {
  while (!producer->sent.empty() && producer->sent.back().appended.IsRolledBack()) {
    producer->next_sequence = producer->sent.back().first_sequence;
    producer->sent.pop_back();
  }
}

void Producers::NoteMarker(const internal::WriterIdentity& writer, Producer* producer) {
  if (writer.producer_epoch <= producer->epoch) return;
  producer->epoch = writer.producer_epoch;
  producer->sent.clear();
  producer->next_sequence = 0;
}

// Rebuilds the producer state from the batches from `begin` on. A corrupt batch does not fail the
// produce request.
void Producers::Load(internal::Partition* partition, int64_t begin,
                     std::map<int64_t, Producer>* producers) {
  VisitBatchHeaders(partition, begin, INT64_MAX,
                    [producers](const auto& header) { NoteStored(header, producers); });
  for (auto& [id, producer] : *producers) {
    if (producer.sent.empty()) producer.next_sequence.reset();
  }
}

void Producers::PartitionProducers::LoadOnce(const internal::TopicState& of, int32_t number) {
  const std::shared_ptr<internal::Partition>& partition = of.partition(number);
  // Reload the state when the leader epoch has changed. After the log is reopened, it may contain
  // batches whose appends had returned an error.
  const int32_t epoch = partition->leader_epoch();
  if (loaded_epoch == epoch && producers.size() <= kMaxProducers) return;
  // If this fails, the log is poisoned, and the state is loaded again after Reopen.
  if (loaded_epoch == epoch) AwaitPendingAppends(of.engine()->journal(), partition).IgnoreError();
  producers.clear();
  const int64_t expired_ms = of.engine()->log_time().Now().wall_ms - internal::kProducerExpiryMs;
  loaded_from = std::max(OffsetBeforeEnd(*partition, kRecentBytes),
                         std::min(partition->OffsetForTimestamp(expired_ms).value_or(0),
                                  OffsetBeforeEnd(*partition, kNewestBytes)));
  Load(partition.get(), loaded_from, &producers);
  loaded_epoch = epoch;
}

// Age is measured in log time, so that neither a wrong clock nor old timestamps expire a producer
// that is in use. For the others, the timestamps are the only evidence.
std::size_t Producers::PartitionProducers::Expire(const internal::LogMoment& now) {
  return std::erase_if(producers, [&now](const auto& each) {
    const Producer& producer = each.second;
    return producer.used_ms == kNever
               ? producer.last_timestamp_ms < now.wall_ms - internal::kProducerExpiryMs
               : producer.used_ms < now.log_ms - internal::kProducerExpiryMs;
  });
}

void Producers::Expire(const internal::LogMoment& now) {
  std::vector<std::pair<int32_t, std::shared_ptr<PartitionProducers>>> all;
  {
    internal::MutexLock lock(&mutex_);
    for (const auto& [place, known] : partitions_) all.emplace_back(place.second, known);
  }
  [[maybe_unused]] std::size_t forgotten = 0;
  for (const auto& [number, known] : all) {
    known->ExtendSnapshot(number);
    internal::MutexLock lock(&known->mutex);
    forgotten += known->Expire(now);
  }
#ifdef __GLIBC__
  if (forgotten > 10'000) malloc_trim(0);  // glibc would keep their scattered pages
#endif
}

void Producers::PartitionProducers::ExtendSnapshot(int32_t number) {
  const std::shared_ptr<internal::TopicState> of = topic.lock();
  if (of == nullptr) return;
  const internal::Call call(of->engine());
  internal::Partition* const partition = of->partition(number).get();
  internal::ProducerSnapshots* const snapshots = of->engine()->producer_snapshots();
  if (!call.status().ok() || !snapshots->IsBehind(*partition)) return;
  internal::KnownBatches known;
  int64_t end = 0;
  {
    internal::MutexLock lock(&mutex);
    if (loaded_epoch != partition->leader_epoch()) return;
    end = partition->high_watermark();
    known.from = loaded_from;
    for (const auto& [id, producer] : producers) {
      for (const Sent& sent : producer.sent) {
        if (sent.appended.IsRolledBack()) continue;
        known.batches.push_back(
            {.base_offset = sent.appended.first_offset,
             .max_timestamp_ms = producer.last_timestamp_ms,
             .writer = {id, producer.epoch},
             .base_sequence = sent.first_sequence,
             .last_offset_delta = Plus(sent.last_sequence, -sent.first_sequence)});
      }
    }
  }
  snapshots->Extend(partition, end, std::move(known)).IgnoreError();  // the next run retries
}

absl::Status Producers::PartitionProducers::LoadOlder(const internal::TopicState& of,
                                                      int32_t number,
                                                      const internal::WriterIdentity& writer,
                                                      Producer* producer) {
  internal::Partition* const partition = of.partition(number).get();
  internal::ProducerSnapshots* const snapshots = of.engine()->producer_snapshots();
  EVENTLOG_RETURN_IF_ERROR(of.engine()->replicator().AwaitReplicas(of, /*may_wait=*/false));
  EVENTLOG_RETURN_IF_ERROR(snapshots->Create(of, number));
  EVENTLOG_RETURN_IF_ERROR(
      snapshots->Extend(partition, std::min(loaded_from, partition->high_watermark())));
  if (producer->epoch >= 0 && producer->epoch != writer.producer_epoch) return absl::OkStatus();
  std::vector<internal::BatchHeader> older = snapshots->Find(*partition, writer);
  std::vector<Sent>& sent = producer->sent;
  for (; !older.empty() && sent.size() < internal::kBatchesPerProducer; older.pop_back()) {
    const internal::BatchHeader& batch = older.back();
    if (!sent.empty() && batch.base_offset >= sent.front().appended.first_offset) continue;
    if (sent.empty()) producer->last_timestamp_ms = batch.max_timestamp_ms;
    producer->epoch = writer.producer_epoch;
    sent.insert(
        sent.begin(),
        {batch.base_sequence, LastSequence(batch), {batch.base_offset, batch.next_offset()}});
    // A snapshot does not determine next_sequence, because it may lack the producer's last batches.
    if (producer->next_sequence == batch.base_sequence) producer->next_sequence.reset();
  }
  return absl::OkStatus();
}

bool Producers::IsInOrder(const Producer& producer, const internal::BatchHeader& batch,
                          bool is_new) {
  const bool is_new_epoch = batch.writer.producer_epoch > producer.epoch && producer.epoch >= 0;
  if (is_new_epoch || is_new) return batch.base_sequence == 0;
  if (producer.next_sequence.has_value()) return batch.base_sequence == *producer.next_sequence;
  if (producer.sent.empty()) return true;
  const int32_t next = Plus(producer.sent.back().last_sequence, 1);
  return Plus(batch.base_sequence, -next) < INT32_MAX / 2;  // whether it is not before `next`
}

std::shared_ptr<Producers::PartitionProducers> Producers::Find(
    const std::shared_ptr<internal::TopicState>& topic, int32_t partition) {
  internal::MutexLock lock(&mutex_);
  std::shared_ptr<PartitionProducers>& found = partitions_[{topic->id(), partition}];
  if (found != nullptr) return found;
  found = std::make_shared<PartitionProducers>(topic);
  const std::shared_ptr<PartitionProducers> added = found;
  std::erase_if(partitions_, [](const auto& each) { return each.second->topic.expired(); });
  return added;
}

Producers::Result Producers::Append(const std::shared_ptr<internal::TopicState>& topic,
                                    int32_t partition, const internal::BatchHeader& batch,
                                    bool begins_at_zero, BeginAppend append) {
  if (batch.base_sequence < 0) return append({});
  const auto known = Find(topic, partition);
  internal::MutexLock lock(&known->mutex);
  known->LoadOnce(*topic, partition);
  Producer& producer = known->producers[batch.writer.producer_id];
  const bool is_first =
      std::exchange(producer.used_ms, topic->engine()->log_time().NowMs()) == kNever;
  ForgetRolledBack(&producer);
  ErrorCode load_error = ErrorCode::kNone;
  if (is_first || producer.sent.empty() || producer.next_sequence != batch.base_sequence) {
    load_error = CodeOf(known->LoadOlder(*topic, partition, batch.writer, &producer));
  }
  const int16_t epoch = batch.writer.producer_epoch;
  if (epoch < producer.epoch) return {ErrorCode::kInvalidProducerEpoch};
  if (epoch == producer.epoch) {
    const auto again =
        std::find_if(producer.sent.begin(), producer.sent.end(), [&](const Sent& sent) {
          return sent.first_sequence == batch.base_sequence &&
                 sent.last_sequence == LastSequence(batch);
        });
    if (again != producer.sent.end()) {
      // The batch is a duplicate. Check before acknowledging it again: the original may not have
      // been replicated, and another replica may be the leader by now.
      absl::Status committed = topic->engine()->role().CheckWritable();
      if (committed.ok())
        committed = topic->engine()->replicator().AwaitReplicas(*topic, /*may_wait=*/false);
      return {CodeOf(committed), again->appended};
    }
  }
  const bool is_new = producer.epoch < 0 && begins_at_zero &&
                      !HasOpenTransaction(*topic->partition(partition), batch.writer);
  const bool is_loaded = load_error == ErrorCode::kNone;
  if (!IsInOrder(producer, batch, is_new)) {
    return {is_loaded ? ErrorCode::kOutOfOrderSequenceNumber : load_error};
  }
  Result result = is_loaded ? append(producer.sent.empty() ? internal::Appended()
                                                           : producer.sent.back().appended)
                            : Result{load_error};
  if (result.code == ErrorCode::kNone) {
    Note(batch, result.appended, topic->partition(partition)->high_watermark(), &producer);
  } else if (IsRetriable(result.code) && (producer.sent.empty() || !producer.next_sequence)) {
    // The producer may already have sent later batches. Reject them until it has retried this one.
    if (std::exchange(producer.epoch, epoch) != epoch) producer.sent.clear();
    producer.next_sequence = batch.base_sequence;
  }
  return result;
}

absl::Status Producers::AppendMarker(const std::shared_ptr<internal::TopicState>& topic,
                                     int32_t partition, const internal::WriterIdentity& writer,
                                     bool commits) {
  const auto known = Find(topic, partition);
  internal::MutexLock lock(&known->mutex);
  known->LoadOnce(*topic, partition);
  const internal::LogMoment now = topic->engine()->log_time().Now();
  const internal::Call call(topic->engine());
  EVENTLOG_RETURN_IF_ERROR(call.status());
  const auto marker =
      internal::MarkerBatch(writer, commits, internal::kCoordinatorEpoch, now.wall_ms);
  EVENTLOG_RETURN_IF_ERROR(
      topic->engine()->appender().AppendEncoded(*topic, partition, marker, now).status());
  Producer& producer = known->producers[writer.producer_id];
  producer.used_ms = now.log_ms;
  NoteMarker(writer, &producer);
  return absl::OkStatus();
}

bool Producers::IsFenced(const std::shared_ptr<internal::TopicState>& topic, int32_t partition,
                         const internal::WriterIdentity& writer) {
  const auto known = Find(topic, partition);
  internal::MutexLock lock(&known->mutex);
  known->LoadOnce(*topic, partition);
  const auto producer = known->producers.find(writer.producer_id);
  return producer != known->producers.end() && writer.producer_epoch < producer->second.epoch;
}

int64_t Producers::EndOf(const std::shared_ptr<internal::TopicState>& topic, int32_t partition) {
  const auto known = Find(topic, partition);
  internal::MutexLock lock(&known->mutex);
  return topic->partition(partition)->high_watermark();
}

std::vector<DescribeProducersResponse::Producer> Producers::Describe(
    const std::shared_ptr<internal::TopicState>& topic, int32_t partition) {
  std::vector<DescribeProducersResponse::Producer> described;
  const auto known = Find(topic, partition);
  internal::MutexLock lock(&known->mutex);
  known->LoadOnce(*topic, partition);
  const auto opens = topic->partition(partition)->transactions().ListOpen();
  for (const auto& [id, producer] : known->producers) {
    if (producer.epoch < 0) continue;
    DescribeProducersResponse::Producer& each = described.emplace_back();
    each.producer_id = id;
    each.producer_epoch = producer.epoch;
    each.last_timestamp = producer.last_timestamp_ms;
    if (!producer.sent.empty()) each.last_sequence = producer.sent.back().last_sequence;
    for (const internal::OpenTransaction& open : opens) {
      if (open.producer_id == id) each.current_txn_start_offset = open.first_offset;
    }
  }
  return described;
}

}  // namespace eventlog::inline v1::kafka
