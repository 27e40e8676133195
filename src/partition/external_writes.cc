#include "partition/external_writes.h"

#include <algorithm>
#include <optional>

#include "base/assert.h"
#include "format/record.h"
#include "partition/record_keys.h"
#include "segment/segment.h"

namespace eventlog::inline v1::internal {
namespace {

// Returns the keys from offset `begin` on, if the active segment has all those records. They were
// sealed before this process saw them in the journal. Without their keys, the next lookup would
// have to read the whole segment again.
std::optional<KeyTable> ReadSealedKeys(const Partition& partition, int64_t begin) {
  const std::shared_ptr<Segment> active = partition.segment_set().HolderOf(kMaxOffset).segment;
  if (active == nullptr || active->base_offset() > begin) return std::nullopt;
  KeyTable keys(begin);
  if (!RecordKeys(partition.name(), &keys).AddSegment(active.get(), begin).ok())
    return std::nullopt;
  return keys;
}

int64_t SealedEnd(const WrittenPartition& written) {
  return written.segments.empty() ? written.log_start_offset : written.segments.back().next_offset;
}

// Segment reads return only whole batches. If a sealed batch extends past written.end_offset, its
// visible records must therefore stay in the tail.
bool PublishesAllSealed(const WrittenPartition& written) {
  return written.end_offset >= SealedEnd(written);
}

// Removes the records that are read from segments from now on.
void DropSealed(const WrittenPartition& written, Tail* tail) {
  const int64_t sealed_end = SealedEnd(written);
  while (PublishesAllSealed(written) && !tail->empty() &&
         tail->oldest().end_offset() <= sealed_end) {
    tail->PopOldest(1);
  }
  // A batch of this tail can span several of the writer's. Its records in rolled segments must not
  // be read any more, because an erasure or a compaction may remove them there.
  for (auto segment = written.segments.rbegin(); segment != written.segments.rend(); ++segment) {
    const bool is_rewritten = segment->name.pass > 0;
    const int64_t rolled_end = is_rewritten ? segment->next_offset : segment->name.base_offset;
    if (rolled_end > written.end_offset) continue;
    if (!tail->empty() && tail->oldest().base_offset() < rolled_end) tail->HideBelow(rolled_end);
    return;
  }
}

}  // namespace

void ExternalWrites::StopWriting() {
  MutexLock lock(&partition_.mutex_);
  has_writer_ = true;
  partition_.ends_.announcer()->Start(nullptr, partition_.name_.topic_id,
                                      partition_.name_.identity.partition, 0);
  partition_.Restart(partition_.log_start_offset(), partition_.high_watermark());
}

void ExternalWrites::PublishWritten(const WrittenPartition& written) {
  MutexLock segment_lock(&partition_.segment_mutex_);
  const int64_t cut = written.recovered_upto.value_or(partition_.high_watermark());
  if (cut < partition_.high_watermark()) TruncateWritten(cut, written.leader_epoch);
  const uint64_t version = partition_.segments_.version();
  FollowSegments(written);
  const auto has_key_table = [this] {
    MutexLock lock(&partition_.mutex_);
    return partition_.keys_.has_table();
  };
  const bool extends_keys =
      PublishesAllSealed(written) && cut < SealedEnd(written) && has_key_table();
  const auto sealed_keys = extends_keys ? ReadSealedKeys(partition_, cut) : std::nullopt;
  Wakeups wakeups;
  {
    MutexLock lock(&partition_.mutex_);
    if (partition_.deleted_) return;
    has_writer_.store(true, std::memory_order_release);
    unreadable_ = OwnCopy(written.unreadable);
    if (partition_.leader_epoch_.exchange(written.leader_epoch) != written.leader_epoch) {
      partition_.ends_.waiters()->NotifyLocked(&wakeups);
    }
    const int64_t end = AddFrames(written, sealed_keys);
    if (end > partition_.ends_.log_end()) {
      partition_.ends_.SetLogEnd(end);
      partition_.Publish(end, &wakeups);
    } else if (written.recovered_upto.has_value()) {
      partition_.tail_.PublishUpTo(end);  // the tail was rebuilt below the high watermark
    }
    if (written.log_start_offset > partition_.log_start_offset())
      partition_.ends_.SetLogStart(written.log_start_offset);
    DropSealed(written, &partition_.tail_);
  }
  if (partition_.segments_.version() != version) partition_.keys()->ForgetBefore(kMaxOffset);
}

// Hides the visible records from `end` on, which the other process's recovery has truncated.
void ExternalWrites::TruncateWritten(int64_t end, int32_t leader_epoch) {
  MutexLock lock(&partition_.mutex_);
  // Store the leader epoch first, because concurrent readers use it to detect the truncation.
  partition_.leader_epoch_.store(leader_epoch, std::memory_order_release);
  partition_.ends_.Restart(std::min(partition_.log_start_offset(), end), end);
}

void ExternalWrites::FollowSegments(const WrittenPartition& written) {
  // Advance the log start offset first. A read from a segment that is about to disappear then fails
  // with kBelowLogStart.
  partition_.SetLogStart(std::min(written.log_start_offset, partition_.high_watermark()));
  partition_.transactions_.Restart(written.transactions);
  partition_.segments_.Follow(written.segments, written.recovered_upto.has_value());
}

// Adds the records that are in no segment to the tail, and the keys of all new records to the key
// table. Returns the offset after the last new record.
int64_t ExternalWrites::AddFrames(const WrittenPartition& written,
                                  const std::optional<KeyTable>& sealed_keys) {
  const int64_t sealed_end = SealedEnd(written);
  int64_t next = partition_.ends_.log_end();
  if (written.recovered_upto.has_value()) {
    partition_.tail_.Clear();
    partition_.keys_.Invalidate();
    next = std::min(next, sealed_end);
  }
  const auto skip_to = [&](int64_t offset) ABSL_EXCLUSIVE_LOCKS_REQUIRED(partition_.mutex_) {
    if (offset <= next) return;
    partition_.keys_.Invalidate();  // the key table does not cover the skipped records
    next = offset;
  };
  if (sealed_keys.has_value() && sealed_keys->begin() == next &&
      partition_.keys_.AddAll(*sealed_keys)) {
    next = sealed_end;
  }
  if (PublishesAllSealed(written)) skip_to(sealed_end);
  for (const JournalFrame& frame : written.frames) {
    if (frame.end_offset() <= next) continue;
    skip_to(frame.first_offset);
    AddWritten(frame, next);
    next = frame.end_offset();
  }
  skip_to(std::max(written.end_offset, written.log_start_offset));
  return next;
}

// Appends the frame's records at or after `from` to the tail.
void ExternalWrites::AddWritten(const JournalFrame& frame, int64_t from) {
  if (!partition_.tail_.empty() && partition_.tail_.end_offset() != from)
    partition_.tail_.CloseOpenBatch();
  const BatchRoom room = {.batch_bytes = static_cast<std::size_t>(partition_.config_.batch_bytes),
                          .coming_bytes = frame.records.size()};
  std::string_view left = frame.records;
  for (int64_t offset = frame.first_offset; offset < frame.end_offset(); ++offset) {
    EncodedRecord encoded;
    EVENTLOG_ASSERT(DecodeRecord(&left, &encoded).ok());
    if (offset < from) continue;
    const ProducerRecord record = ToProducerRecord(encoded);
    const int64_t timestamp_ms = TimestampAt(frame.base_timestamp_ms, encoded.timestamp_delta_ms);
    const std::size_t position = partition_.tail_.Append(record, timestamp_ms, offset,
                                                         frame.leader_epoch, room, /*append_ms=*/0);
    partition_.keys_.Add(record, offset, position);
  }
}

}  // namespace eventlog::inline v1::internal
