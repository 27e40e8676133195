#include "format/share_state.h"

#include <cstddef>

#include "base/bytes.h"
#include "base/error.h"
#include "fmt/format.h"
#include "format/preamble.h"
#include "format/record_batch.h"

namespace eventlog::inline v1::internal {
namespace {

constexpr char kShareState[] = "share group state";
constexpr std::size_t kShareRangeBytes = 28;

bool IsValid(const ShareRange& range) {
  return range.begin >= 0 && range.begin < range.end && range.end <= kMaxOffset &&
         range.deliveries >= ShareRange::kFinished &&
         (range.deliveries <= 0 || range.end == range.begin + 1);
}

}  // namespace

std::string EncodeShareStateKey(const ShareStateKey& key) {
  std::string bytes;
  AppendLe(&bytes, kShareStateVersion);
  AppendString(&bytes, key.group);
  AppendLe(&bytes, key.topic_id);
  AppendLe(&bytes, key.partition);
  return bytes;
}

std::string EncodeShareRanges(const std::vector<ShareRange>& ranges) {
  std::string bytes;
  bytes.reserve(sizeof kShareStateVersion + kShareRangeBytes * ranges.size());
  AppendLe(&bytes, kShareStateVersion);
  for (const ShareRange& range : ranges) {
    AppendLe(&bytes, range.begin);
    AppendLe(&bytes, range.end);
    AppendLe(&bytes, range.deliveries);
    AppendLe(&bytes, range.not_before_ms);
  }
  return bytes;
}

absl::StatusOr<ShareStateKey> DecodeShareStateKey(std::string_view bytes) {
  ByteReader reader(bytes);
  EVENTLOG_RETURN_IF_ERROR(ReadVersion(&reader, kShareState, kShareStateVersion));
  ShareStateKey key;
  key.group = reader.ReadString();
  key.topic_id = reader.Read<int32_t>();
  key.partition = reader.Read<int32_t>();
  if (!reader.ok() || reader.remaining() != 0) {
    return Corrupt(kShareState, "key size does not match its length fields");
  }
  if (key.topic_id < 0 || key.partition < 0)
    return Corrupt(kShareState, "invalid topic id or partition");
  return key;
}

absl::StatusOr<std::vector<ShareRange>> DecodeShareRanges(std::string_view bytes) {
  ByteReader reader(bytes);
  EVENTLOG_RETURN_IF_ERROR(ReadVersion(&reader, kShareState, kShareStateVersion));
  if (reader.remaining() % kShareRangeBytes != 0) {
    return Corrupt(kShareState, "the last range is truncated");
  }
  std::vector<ShareRange> ranges(reader.remaining() / kShareRangeBytes);
  for (ShareRange& range : ranges) {
    range.begin = reader.Read<int64_t>();
    range.end = reader.Read<int64_t>();
    range.deliveries = reader.Read<int32_t>();
    range.not_before_ms = reader.Read<int64_t>();
    if (!IsValid(range)) {
      return Corrupt(
          kShareState,
          fmt::format("invalid bounds or delivery count in the range that starts at offset {}",
                      range.begin));
    }
  }
  return ranges;
}

}  // namespace eventlog::inline v1::internal
