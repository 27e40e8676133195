#include "cli/offsets.h"

#include "cli/output.h"
#include "cli/unknown_name.h"
#include "eventlog/errors.h"
#include "eventlog/status_macros.h"
#include "fmt/format.h"

namespace eventlog::inline v1::cli {

absl::StatusOr<std::vector<TopicPartitionOffset>> LookUpOffsets(Log* log, const std::string& topic,
                                                                std::optional<int32_t> partition,
                                                                const OffsetArg& place) {
  const auto description = log->DescribeTopic(topic);
  EVENTLOG_RETURN_IF_ERROR(WithNearestTopic(description.status(), {topic}, *log));
  // For an administrator, the end is the high watermark.
  EVENTLOG_ASSIGN_OR_RETURN(
      Consumer consumer, log->NewConsumer({.isolation_level = IsolationLevel::kReadUncommitted}));
  const int32_t first = partition.value_or(0);
  const int32_t end =
      partition.has_value() ? first + 1 : static_cast<int32_t>(description->partitions.size());
  std::vector<TopicPartition> partitions;
  for (int32_t number = first; number < end; ++number) partitions.push_back({topic, number});
  return LookUpOffsets(&consumer, partitions, place, [](const std::string& text) { Note(text); });
}

absl::StatusOr<std::vector<TopicPartitionOffset>> LookUpOffsets(
    Consumer* consumer, const std::vector<TopicPartition>& partitions, const OffsetArg& place,
    absl::FunctionRef<void(const std::string&)> note) {
  std::vector<TopicPartitionOffset> offsets;
  std::vector<std::string> notes;
  absl::Status missing;
  for (const TopicPartition& partition : partitions) {
    EVENTLOG_RETURN_IF_ERROR(consumer->Assign({partition}));
    auto listed = consumer->ListOffsets(place.ToSpec());
    if (const auto nearest = ActualOffset(listed.status()); nearest.has_value()) {
      notes.push_back(fmt::format("{}-{} has no offset {}; using the nearest offset, {}",
                                  partition.topic, partition.partition, place.value, *nearest));
      missing = listed.status();
      listed = consumer->ListOffsets(OffsetSpec::At(*nearest));
    }
    EVENTLOG_RETURN_IF_ERROR(listed);
    offsets.push_back(listed->front());
  }
  if (notes.size() == offsets.size()) return missing;
  for (const std::string& text : notes) note(text);
  return offsets;
}

}  // namespace eventlog::inline v1::cli
