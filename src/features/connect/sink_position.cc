#include "connect/sink_position.h"

#include <cstdint>

#include "absl/strings/str_split.h"
#include "base/error.h"
#include "base/text.h"
#include "fmt/format.h"

namespace eventlog::inline v1::internal {
namespace {

// Returns the same error with a remedy appended to its message.
absl::Status WithRemedy(const absl::Status& why, int64_t offset, OffsetLocation location) {
  const std::string_view remedy =
      location == OffsetLocation::kTarget
          ? "store that offset in the sink's target system, with leader_epoch -1 and without "
            "metadata"
          : "close the connector and reset its group to that offset (Log::AlterOffsets, eventlog "
            "group reset)";
  absl::Status status(why.code(), fmt::format("{}; to resume at offset {}, {}",
                                              ToStd(why.message()), offset, remedy));
  why.ForEachPayload([&status](absl::string_view type, const absl::Cord& payload) {
    status.SetPayload(type, payload);
  });
  return status;
}

}  // namespace

absl::Status SeekToStoredOffset(Consumer* reader, const TopicPartitionOffset& kept,
                                std::string_view topic_id, OffsetLocation location) {
  if (!kept.metadata.empty() && kept.metadata != topic_id)
    return TopicRecreatedError(kept.topic, location);
  const absl::Status moved = reader->Seek({&kept, 1});
  const auto actual = ActualOffset(moved);
  return actual.has_value() ? WithRemedy(moved, *actual, location) : moved;
}

absl::Status TopicRecreatedError(std::string_view topic, OffsetLocation location) {
  return WithRemedy(
      absl::FailedPreconditionError(fmt::format(
          "topic {} was deleted and recreated, and the target contains records of the old topic",
          topic)),
      0, location);
}

OffsetMap ByPartition(const std::vector<TopicPartitionOffset>& offsets) {
  OffsetMap by_partition;
  for (const auto& offset : offsets) by_partition[{offset.topic, offset.partition}] = offset;
  return by_partition;
}

std::string EncodeTopicIds(const TopicIds& ids) {
  std::string text;
  for (const auto& [topic, id] : ids) text += topic + "=" + id + "\n";
  return text;
}

TopicIds DecodeTopicIds(std::string_view text) {
  TopicIds ids;
  for (const absl::string_view line : absl::StrSplit(ToAbsl(text), '\n', absl::SkipEmpty())) {
    const std::pair<std::string, std::string> parts = absl::StrSplit(line, absl::MaxSplits('=', 1));
    ids.insert(parts);
  }
  return ids;
}

}  // namespace eventlog::inline v1::internal
