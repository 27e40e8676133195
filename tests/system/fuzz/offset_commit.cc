// Input: the key length (u8), the key and the value of a record of __consumer_offsets. A length of
// 255 means that there is no value.
#include "format/offset_commit.h"

#include <optional>
#include <string>

#include "group/offset_store.h"
#include "system/fuzz/allocations.h"
#include "system/fuzz/bytes.h"
#include "system/fuzz/target.h"

namespace eventlog::test {

FUZZ_TARGET(offset_commit) {
  const auto length = Take<uint8_t>(&input);
  const std::string_view key_bytes = TakeBytes(&input, length);
  std::optional<std::string_view> value_bytes;
  if (length != 255) value_bytes = input;

  const auto key =
      WithBudget(2 * key_bytes.size(), [&] { return internal::DecodeOffsetCommitKey(key_bytes); });
  EVENTLOG_ASSERT(key.ok() ? EncodeOffsetCommitKey(*key) == key_bytes
                           : IsDecodeError(key.status()));
  std::optional<internal::OffsetCommitValue> value;
  absl::Status status = key.status();
  if (value_bytes.has_value()) {
    const auto decoded = WithBudget(
        2 * value_bytes->size(), [&] { return internal::DecodeOffsetCommitValue(*value_bytes); });
    EVENTLOG_ASSERT(decoded.ok() ? EncodeOffsetCommitValue(*decoded) == *value_bytes
                                 : IsDecodeError(decoded.status()));
    if (decoded.ok()) value = *decoded;
    status.Update(decoded.status());
  }
  // OffsetStore must accept exactly what both decoders accept, and return the same value.
  internal::OffsetStore store;
  EVENTLOG_ASSERT(store.ApplyRecord(key_bytes, value_bytes, 0).ok() == status.ok());
  if (!status.ok()) return Outcome::kRejected;
  EVENTLOG_ASSERT(store.upto() == 1 && store.Committed(*key) == value);
  return Outcome::kDecoded;
}

}  // namespace eventlog::test
