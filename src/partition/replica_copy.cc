#include "partition/replica_copy.h"

#include <algorithm>

#include "base/error.h"
#include "format/record.h"
#include "journal/journal.h"

namespace eventlog::inline v1::internal {
namespace {

// Returns a new batch with the records of `whole` at and above `offset`. The result points into
// `*buffer`.
absl::StatusOr<SealedBatch> BatchFrom(int64_t offset, const BatchHeader& whole,
                                      std::string_view body, uint64_t seed, std::string* buffer) {
  std::string unpacked;
  EVENTLOG_ASSIGN_OR_RETURN(std::string_view left, RecordsSection(whole, body, &unpacked));
  BatchHeader header = whole;
  header.base_offset = offset;
  header.last_offset_delta = static_cast<int32_t>(whole.last_offset() - offset);
  header.record_count = 0;
  header.attributes = WithCodec(whole.attributes, Codec::kNone);
  header.kafka_crc = 0;
  while (!left.empty()) {
    EncodedRecord encoded;
    EVENTLOG_RETURN_IF_ERROR(DecodeRecord(&left, &encoded));
    const int64_t delta = whole.base_offset + encoded.offset_delta - offset;
    if (delta < 0) continue;
    const ProducerRecord record = ToProducerRecord(encoded);
    const std::size_t size = buffer->size();
    buffer->resize(size + MaxEncodedRecordBytes(record));
    const char* const end = EncodeRecord(buffer->data() + size, record, encoded.timestamp_delta_ms,
                                         static_cast<int32_t>(delta));
    buffer->resize(static_cast<std::size_t>(end - buffer->data()));
    ++header.record_count;
  }
  return SealBatch(header, *buffer, CompressionType::kNone, seed);
}

}  // namespace

absl::Status ReplicaCopy::SkipTo(int64_t offset) {
  EVENTLOG_RETURN_IF_ERROR(partition_.SealAll());
  MutexLock segment_lock(&partition_.segment_mutex_);
  MutexLock lock(&partition_.mutex_);
  if (!partition_.deleted_ && offset > partition_.ends_.high_watermark())
    partition_.Restart(offset, offset);
  return absl::OkStatus();
}

absl::StatusOr<int64_t> ReplicaCopy::KeepStoredBelow(int64_t offset, std::string* batches) const {
  int64_t end = 0;
  std::string_view left = *batches;
  while (!left.empty()) {
    EVENTLOG_ASSIGN_OR_RETURN(const BatchHeader header,
                              DecodeBatchHeader(left, partition_.name_.identity.Seed()));
    if (header.base_offset >= offset) break;
    end = header.next_offset();
    left.remove_prefix(std::min(left.size(), static_cast<std::size_t>(header.batch_bytes())));
  }
  batches->resize(batches->size() - left.size());
  return end;
}

absl::Status ReplicaCopy::AppendStored(std::string_view batches) {
  EVENTLOG_RETURN_IF_ERROR(partition_.SealAll());
  const uint64_t seed = partition_.name_.identity.Seed();
  std::vector<SealedBatch> sealed;
  std::string buffer;  // for the first batch, which may overlap existing records
  int64_t end = partition_.high_watermark();
  int64_t bytes = 0;
  for (std::string_view left = batches; !left.empty();) {
    EVENTLOG_ASSIGN_OR_RETURN(const BatchHeader header, DecodeBatchHeader(left, seed));
    if (left.size() < static_cast<std::size_t>(header.batch_bytes())) {
      return Corrupt("batches from another replica", "the last one is truncated");
    }
    const std::string_view body = left.substr(kBatchHeaderBytes, header.body_bytes);
    EVENTLOG_RETURN_IF_ERROR(VerifyBatchBody(header, body, seed));
    left.remove_prefix(static_cast<std::size_t>(header.batch_bytes()));
    if (header.next_offset() <= end) continue;
    if (header.base_offset > end) {
      return Corrupt("batches from another replica", "offsets are missing");
    }
    if (header.base_offset == end) {
      sealed.push_back(SealStoredBody(header, body, seed));
    } else {
      EVENTLOG_ASSIGN_OR_RETURN(sealed.emplace_back(), BatchFrom(end, header, body, seed, &buffer));
    }
    bytes += sealed.back().header.batch_bytes();
    end = header.next_offset();
  }
  return sealed.empty() ? absl::OkStatus() : WriteStored(sealed, bytes);
}

// With both fsyncs, a power loss leaves a prefix of the leader's changes, as the journal does.
absl::Status ReplicaCopy::AppendBatch(const EncodedBatch& batch, const LogMoment& now) {
  Journal* const journal = partition_.environment_.journal;
  EVENTLOG_RETURN_IF_ERROR(journal->NoteWatermarks(partition_.bypass_.get()));  // R22
  EVENTLOG_RETURN_IF_ERROR(journal->SyncAndMark().status());
  Appended appended;
  const absl::Status ready = partition_.LockForBulk();
  if (ready.ok()) {
    partition_.leader_epoch_.store(batch.header.leader_epoch);
    appended = partition_.AddEncoded(batch, OpenBatch::Route::kBulk, now);
    partition_.BeginBulk();
  }
  partition_.mutex_.Unlock();
  EVENTLOG_RETURN_IF_ERROR(ready);
  MutexLock segment_lock(&partition_.segment_mutex_);
  EVENTLOG_RETURN_IF_ERROR(partition_.WriteBulk(appended.end_offset));
  if (appended.IsRolledBack()) return appended.rollback->why();
  const absl::Status synced = partition_.segments_.Sync();
  if (!synced.ok()) return partition_.PoisonSegment(synced);
  MutexLock lock(&partition_.mutex_);
  partition_.atomic_.bypassed = false;
  return absl::OkStatus();
}

absl::Status ReplicaCopy::WriteStored(const std::vector<SealedBatch>& batches, int64_t bytes) {
  MutexLock segment_lock(&partition_.segment_mutex_);
  EVENTLOG_RETURN_IF_ERROR(partition_.environment_.health->Check());
  const int64_t now_ms = partition_.environment_.time->NowMs();
  absl::Status written =
      partition_.Reserve(bytes, batches.front().header.base_offset, now_ms, partition_.config());
  if (written.ok()) written = partition_.AppendToSegment(batches);
  if (!written.ok()) return partition_.SegmentFailed(written);
  Wakeups wakeups;
  MutexLock lock(&partition_.mutex_);
  if (partition_.deleted_) return partition_.DeletedError();
  partition_.has_file_ = true;
  partition_.newest_append_ms_ = std::max(partition_.newest_append_ms_, now_ms);
  partition_.atomic_.bypassed = true;
  partition_.keys_.Invalidate();  // rebuild the key table later, because it lacks these records
  partition_.journaled_end_ = batches.back().header.next_offset();
  partition_.ends_.SetLogEnd(partition_.journaled_end_);
  partition_.ends_.Publish(partition_.journaled_end_, &wakeups);
  return absl::OkStatus();
}

}  // namespace eventlog::inline v1::internal
