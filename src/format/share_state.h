// A share group's progress in one partition, as stored in records of __share_group_state and in the
// checkpoint. A string is a u32 length and its bytes. It needs no checksum, because the batch or
// checkpoint that contains it has one.
//
//      key:    version u16 (1) | group string | topic_id i32 | partition i32
//      value:  version u16 (1) | ranges of offsets to the end, each:
//              begin i64 | end i64 | deliveries i32 | not_before_ms i64
//
// `end` is exclusive. `deliveries` is the delivery count; a range with a positive count has a
// single offset. 0: never delivered. -1: finished, and never delivered again. `not_before_ms` is
// the log time from which the record may be redelivered. It is 0 for a record that was delivered
// and not released, and negated for one that was lost with its worker's process. -2 is like 0, for
// a record that is exempt from isolation.
//
// A record of __share_group_state holds only the ranges that changed, and the checkpoint holds all
// unfinished ranges. Records may be applied again, because conflicts are resolved by fixed rules: a
// finished offset remains finished; otherwise the state with the higher delivery count is kept; and
// for equal counts, the one with the greater absolute not_before_ms. The only change that lowers a
// count has `deliveries` 0 and a positive not_before_ms N: it undoes delivery N of the offset
// `begin`, if that is its latest. Readers that predate this change ignore it.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"

namespace eventlog::inline v1::internal {

inline constexpr uint16_t kShareStateVersion = 1;

// Topics are identified by id, so that a recreated topic does not inherit the old topic's state.
struct ShareStateKey {
  std::string group;
  int32_t topic_id = 0;
  int32_t partition = 0;
  friend auto operator<=>(const ShareStateKey&, const ShareStateKey&) = default;
};

// A range of consecutive offsets with the same delivery state. An offset with a positive delivery
// count is always a range of its own.
struct ShareRange {
  static constexpr int32_t kFinished = -1;
  static constexpr int64_t kExempt = -2;  // a value of not_before_ms

  static ShareRange GivenBack(int64_t offset, int32_t delivery) {
    return {offset, offset + 1, 0, delivery};
  }

  int64_t begin = 0;
  int64_t end = 0;
  int32_t deliveries = 0;     // delivery count, or kFinished: never delivered again
  int64_t not_before_ms = 0;  // log time from which the record may be redelivered
  friend bool operator==(const ShareRange&, const ShareRange&) = default;
};

std::string EncodeShareStateKey(const ShareStateKey& key);
std::string EncodeShareRanges(const std::vector<ShareRange>& ranges);
// Both fail with DataLoss (kCorruptData) or Unimplemented (kNewerFormat).
absl::StatusOr<ShareStateKey> DecodeShareStateKey(std::string_view bytes);
absl::StatusOr<std::vector<ShareRange>> DecodeShareRanges(std::string_view bytes);

}  // namespace eventlog::inline v1::internal
