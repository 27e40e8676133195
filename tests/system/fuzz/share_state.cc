// Input: the key length (u8), the key and the value of a record of __share_group_state.
#include "format/share_state.h"

#include <string>
#include <vector>

#include "group/share_partition.h"
#include "system/fuzz/allocations.h"
#include "system/fuzz/bytes.h"
#include "system/fuzz/target.h"

namespace eventlog::test {

FUZZ_TARGET(share_state) {
  const auto length = Take<uint8_t>(&input);
  const std::string_view key_bytes = TakeBytes(&input, length);
  const auto key =
      WithBudget(2 * key_bytes.size(), [&] { return internal::DecodeShareStateKey(key_bytes); });
  EVENTLOG_ASSERT(key.ok() ? EncodeShareStateKey(*key) == key_bytes : IsDecodeError(key.status()));
  const auto ranges =
      WithBudget(2 * input.size(), [&] { return internal::DecodeShareRanges(input); });
  EVENTLOG_ASSERT(ranges.ok() ? EncodeShareRanges(*ranges) == input
                              : IsDecodeError(ranges.status()));
  if (!key.ok() || !ranges.ok()) return Outcome::kRejected;

  // Apply must be idempotent, and Restore must reproduce the state from its stored form.
  internal::SharePartition partition;
  partition.Apply(*ranges);
  const std::vector<internal::ShareRange> unfinished = partition.Unfinished();
  partition.Apply(*ranges);
  EVENTLOG_ASSERT(partition.Unfinished() == unfinished);
  partition.Restore(unfinished);
  EVENTLOG_ASSERT(partition.Unfinished() == unfinished);
  return Outcome::kDecoded;
}

}  // namespace eventlog::test
