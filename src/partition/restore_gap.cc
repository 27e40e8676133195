#include "partition/restore_gap.h"

#include <string>

#include "base/bytes.h"
#include "eventlog/managed_topic.h"
#include "eventlog/status_macros.h"
#include "format/record.h"
#include "format/record_batch.h"

namespace eventlog::inline v1::internal {

int32_t ChooseRestoreGap(Random* random) {
  constexpr uint32_t kLeast = 1 << 30;
  constexpr uint32_t kMost = 2'000'000'000;
  char bytes[sizeof(uint32_t)];
  random->Fill(absl::MakeSpan(bytes));
  return static_cast<int32_t>(kLeast + LoadLe<uint32_t>(bytes) % (kMost - kLeast));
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

}  // namespace eventlog::inline v1::internal
