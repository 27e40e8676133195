// A watermark note is a journal frame that lists the high watermarks of partitions whose records
// have bypassed the journal. It lets a backup determine which of those records precede a journal
// group (rule R22). Recovery skips the note, as it skips a frame of a deleted topic, so the note
// needs no new version of the journal format.
//
// The frame has topic id 0, which no topic has, and one record without a key. The record's value is
// a list of entries:
//
//       0  i32  topic_id
//       4  i32  partition
//       8  i64  high_watermark  all records below it were acknowledged before the group was written
#pragma once

#include <cstdint>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/types/span.h"
#include "format/journal_group.h"

namespace eventlog::inline v1::internal {

struct NotedWatermark {
  int32_t topic_id = 0;
  int32_t partition = 0;
  int64_t high_watermark = 0;
  friend bool operator==(const NotedWatermark&, const NotedWatermark&) = default;
};

inline bool IsWatermarkNote(const JournalFrame& frame) { return frame.topic_id == 0; }

void AddWatermarkNote(absl::Span<const NotedWatermark> watermarks, GroupBuilder* group);
// Fails with DataLoss (kCorruptData).
absl::StatusOr<std::vector<NotedWatermark>> DecodeWatermarkNote(const JournalFrame& frame);

}  // namespace eventlog::inline v1::internal
