#include "partition/restore_gap.h"

#include <string>
#include <vector>

#include "base/bytes.h"
#include "eventlog/managed_topic.h"
#include "eventlog/status_macros.h"
#include "format/record.h"
#include "format/record_batch.h"
#include "format/skipped_offsets.h"
#include "partition/partition.h"

namespace eventlog::inline v1::internal {

int32_t ChooseRestoreGap(Random* random) {
  constexpr uint32_t kMost = 2'000'000'000;
  char bytes[sizeof(uint32_t)];
  random->Fill(absl::MakeSpan(bytes));
  return static_cast<int32_t>(kLeastRestoreGap +
                              LoadLe<uint32_t>(bytes) % (kMost - kLeastRestoreGap));
}

absl::Status AppendRestoreGap(const PartitionRecoveryInput& input, SegmentSet* segments,
                              int64_t* end) {
  Headers headers({kRestoredHeader});
  if (*end > 0) headers.Add(kPositionHeader, std::to_string(*end - 1));
  const ProducerRecord record = {.headers = headers.view()};
  std::string encoded(EncodedRecordBytes(record, 0, input.restore_gap), '\0');
  EncodeRecord(encoded.data(), record, 0, input.restore_gap);
  const SealedBatch batch = SealBatch({.base_offset = *end,
                                       .base_timestamp_ms = input.now_ms,
                                       .max_timestamp_ms = input.now_ms,
                                       .leader_epoch = input.leader_epoch,
                                       .record_count = 1,
                                       .last_offset_delta = input.restore_gap},
                                      encoded, CompressionType::kNone, input.name.identity.Seed());
  int64_t rolled_bytes = 0;
  EVENTLOG_RETURN_IF_ERROR(segments->Reserve(batch.header.batch_bytes(), *end, input.now_ms,
                                             input.config, &rolled_bytes));
  *end = batch.header.next_offset();
  return segments->Append({&batch, 1});
}

int64_t CountRestoreGaps(Partition* partition, int64_t begin, int64_t end) {
  if (!partition->name().is_managed) return 0;
  return CountSkippedOffsets(begin, end, [partition](int64_t offset) {
    FetchCursor cursor;
    std::vector<StoredBatch> batches;
    const bool is_read = partition->Read(offset, 1, &cursor, &batches).ok() && !batches.empty();
    return is_read ? batches.front().header.next_offset() : offset;
  });
}

}  // namespace eventlog::inline v1::internal
