// Resolves a position given on the command line to partition offsets.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "cli/offset_arg.h"
#include "eventlog/log.h"

namespace eventlog::inline v1::cli {

// Converts the position `place` to an offset in one or all partitions of a topic. If the requested
// offset is out of range in a partition, uses the nearest valid offset and prints a warning.
// Errors: NotFound (kUnknownTopic, kUnknownPartition); OutOfRange if the offset is out of range in
// all partitions.
absl::StatusOr<std::vector<TopicPartitionOffset>> LookUpOffsets(Log* log, const std::string& topic,
                                                                std::optional<int32_t> partition,
                                                                const OffsetArg& place);

// Converts the position `place` to an offset in each of `partitions`, like the overload above.
// Passes warnings to `note` instead of printing them. Changes the consumer's assignment.
absl::StatusOr<std::vector<TopicPartitionOffset>> LookUpOffsets(
    Consumer* consumer, const std::vector<TopicPartition>& partitions, const OffsetArg& place,
    absl::FunctionRef<void(const std::string&)> note);

}  // namespace eventlog::inline v1::cli
