// Finds the offset at which a sink resumes in a partition. The log may have changed since the
// offset was stored: the log was restored from a backup, its records have expired, or the topic was
// recreated. The stored offset then no longer refers to the next record that the target system
// needs, so the sink fails and an operator must decide how to continue.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "eventlog/consumer.h"
#include "eventlog/record.h"

namespace eventlog::inline v1::internal {

// A pseudo-topic whose offset metadata holds the sink's own state.
inline constexpr std::string_view kSinkStateTopic = "eventlog.sink";

enum class OffsetLocation { kTarget, kGroup };

// Seeks `reader` to the stored offset `kept`. The metadata of `kept` is the ID that its topic had,
// or empty. `topic_id` is the topic's current ID. Errors, whose messages include a remedy:
// - FailedPrecondition: the topic was recreated.
// - OutOfRange (kBelowLogStart, kBeyondHighWatermark, kLogTruncated).
// - DataLoss (kCorruptData).
absl::Status SeekToStoredOffset(Consumer* reader, const TopicPartitionOffset& kept,
                                std::string_view topic_id, OffsetLocation location);
// Returns the error for a topic that was deleted and recreated.
absl::Status TopicRecreatedError(std::string_view topic, OffsetLocation location);

using OffsetMap = std::map<TopicPartition, TopicPartitionOffset>;
OffsetMap ByPartition(const std::vector<TopicPartitionOffset>& offsets);

// Topic IDs by topic name, and their encoding as offset metadata.
using TopicIds = std::map<std::string, std::string>;
std::string EncodeTopicIds(const TopicIds& ids);
TopicIds DecodeTopicIds(std::string_view text);

}  // namespace eventlog::inline v1::internal
