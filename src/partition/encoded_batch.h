// A batch encoded by a Kafka client. It is stored as received, so that readers can verify the
// client's CRC and recovery can restore the client's sequence number.
#pragma once

#include <memory>
#include <optional>
#include <string_view>

#include "format/journal_group.h"
#include "format/record_batch.h"

namespace eventlog::inline v1::internal {

// The caller must have validated the batch: its offset deltas are consecutive from 0.
struct EncodedBatch {
  BatchHeader header = {};        // Partition::AppendEncoded sets base_offset and leader_epoch
  std::string_view body = {};     // if empty, `records` are stored, with the topic's compression
  std::string_view records = {};  // the uncompressed body
  std::shared_ptr<const void> pin = {};  // owns `body`, which may be needed after the append
};

// Whether the header has a producer or a timestamp type, which a batch of ordinary records lacks.
inline bool HasClientFields(const BatchHeader& header) {
  return header.writer.producer_id >= 0 || (header.attributes & kAppendTime) != 0;
}

// Rebuilds the batch that was journaled as this frame, if it HasClientFields. The result has no
// body, and points into the frame's records, which must be valid.
std::optional<EncodedBatch> BatchOfFrame(const JournalFrame& frame);

// Returns the control batch that commits or aborts the transaction of `writer`.
EncodedBatch MarkerBatch(const WriterIdentity& writer, bool commits, int32_t coordinator_epoch,
                         int64_t timestamp_ms);

}  // namespace eventlog::inline v1::internal
