// A committed offset, stored as a record of __consumer_offsets. A string is a u32 length and its
// bytes. It needs no checksum, because the batch that contains the record has one.
//
//      key:    version u16 (1) | group string | topic string | partition i32
//      value:  version u16 (1) | offset i64 | leader_epoch i32 | commit_ms i64 | metadata string
//
// `offset` is the next offset to read. A leader_epoch of -1 means unknown. A null value deletes the
// entry.
//
// An entry whose topic begins with "__:" is a note about the group, and not an offset:
//
//      "__:holds:" + name or pattern   the group holds these topics, except the one that
//                                      `metadata` names
//      "__:missed:" + topic            compaction has removed tombstones that the group had not
//                                      read, from `metadata` (decimal) up to `offset` (exclusive)
//      "__:joined:" + name or pattern  the group has subscribed to these topics. For a topic,
//                                      `offset` is the number of partitions that it had then
//      "__:members"                    the Kafka server has stored the group's members. Any commit
//                                      that does not come from one of them deletes this note
//      "__:member:" + member ID        one of those members; void without "__:members"
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"

namespace eventlog::inline v1::internal {

inline constexpr uint16_t kOffsetCommitVersion = 1;

inline constexpr std::string_view kHoldsNote = "__:holds:";
inline constexpr std::string_view kMissedNote = "__:missed:";
inline constexpr std::string_view kJoinedNote = "__:joined:";
inline constexpr std::string_view kMembersNote = "__:members";
inline constexpr std::string_view kMemberNote = "__:member:";
inline bool IsNote(std::string_view topic) { return topic.starts_with("__:"); }

struct OffsetCommitKey {
  std::string group;
  std::string topic;
  int32_t partition = 0;
  friend auto operator<=>(const OffsetCommitKey&, const OffsetCommitKey&) = default;
};

struct OffsetCommitValue {
  int64_t offset = 0;
  int32_t leader_epoch = -1;
  int64_t commit_ms = 0;
  std::string metadata;
  friend bool operator==(const OffsetCommitValue&, const OffsetCommitValue&) = default;
};

std::string EncodeOffsetCommitKey(const OffsetCommitKey& key);
std::string EncodeOffsetCommitValue(const OffsetCommitValue& value);
absl::StatusOr<OffsetCommitKey> DecodeOffsetCommitKey(std::string_view bytes);
absl::StatusOr<OffsetCommitValue> DecodeOffsetCommitValue(std::string_view bytes);

}  // namespace eventlog::inline v1::internal
