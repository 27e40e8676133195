#include "format/offset_commit.h"

#include "base/bytes.h"
#include "base/error.h"
#include "format/preamble.h"

namespace eventlog::inline v1::internal {
std::string EncodeOffsetCommitKey(const OffsetCommitKey& key) {
  std::string bytes;
  AppendLe(&bytes, kOffsetCommitVersion);
  AppendString(&bytes, key.group);
  AppendString(&bytes, key.topic);
  AppendLe(&bytes, key.partition);
  return bytes;
}

std::string EncodeOffsetCommitValue(const OffsetCommitValue& value) {
  std::string bytes;
  AppendLe(&bytes, kOffsetCommitVersion);
  AppendLe(&bytes, value.offset);
  AppendLe(&bytes, value.leader_epoch);
  AppendLe(&bytes, value.commit_ms);
  AppendString(&bytes, value.metadata);
  return bytes;
}

absl::StatusOr<OffsetCommitKey> DecodeOffsetCommitKey(std::string_view bytes) {
  ByteReader reader(bytes);
  EVENTLOG_RETURN_IF_ERROR(ReadVersion(&reader, "offset commit", kOffsetCommitVersion));
  OffsetCommitKey key;
  key.group = reader.ReadString();
  key.topic = reader.ReadString();
  key.partition = reader.Read<int32_t>();
  if (!reader.ok() || reader.remaining() != 0) {
    return Corrupt("offset commit", "key size does not match its length fields");
  }
  if (key.partition < 0) return Corrupt("offset commit", "the partition number is negative");
  return key;
}

absl::StatusOr<OffsetCommitValue> DecodeOffsetCommitValue(std::string_view bytes) {
  ByteReader reader(bytes);
  EVENTLOG_RETURN_IF_ERROR(ReadVersion(&reader, "offset commit", kOffsetCommitVersion));
  OffsetCommitValue value;
  value.offset = reader.Read<int64_t>();
  value.leader_epoch = reader.Read<int32_t>();
  value.commit_ms = reader.Read<int64_t>();
  value.metadata = reader.ReadString();
  if (!reader.ok() || reader.remaining() != 0) {
    return Corrupt("offset commit", "value size does not match its length fields");
  }
  if (value.offset < 0 || value.leader_epoch < -1) {
    return Corrupt("offset commit", "invalid offset or leader epoch");
  }
  return value;
}

}  // namespace eventlog::inline v1::internal
