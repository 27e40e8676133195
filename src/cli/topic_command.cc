#include <nlohmann/json.hpp>
#include <utility>

#include "cli/commands.h"
#include "cli/count_note.h"
#include "cli/linked_segments.h"
#include "cli/offset_arg.h"
#include "cli/offsets.h"
#include "cli/open_log.h"
#include "cli/result.h"
#include "cli/table.h"
#include "cli/unknown_name.h"
#include "eventlog/errors.h"
#include "eventlog/log.h"
#include "eventlog/status_macros.h"
#include "fmt/format.h"
#include "format/growth_history.h"
#include "inspect/stored_log.h"
#include "text/escape.h"

namespace eventlog::inline v1::cli {
namespace {

struct PartitionSize {
  int64_t log_start_offset = 0;
  int64_t end_offset = 0;
  int64_t records = 0;
  int64_t bytes = 0;
};

absl::StatusOr<std::vector<PartitionSize>> Measure(const inspect::StoredLog& log,
                                                   const internal::CatalogTopic& topic) {
  std::vector<PartitionSize> sizes;
  for (int32_t i = 0; i < topic.partitions; ++i) {
    EVENTLOG_ASSIGN_OR_RETURN(inspect::StoredPartition partition, log.OpenPartition(topic, i));
    EVENTLOG_ASSIGN_OR_RETURN(const int64_t bytes, partition.Bytes());
    EVENTLOG_ASSIGN_OR_RETURN(const int64_t records, partition.RecordCount());
    sizes.push_back({partition.log_start_offset(), partition.end_offset(), records, bytes});
  }
  return sizes;
}

auto ConfigsOf(internal::CatalogTopic topic) {
  // Remove the history of added partitions. The catalog stores it among the topic's configs, but it
  // is not a user-visible config.
  SetGrowthHistory({}, &topic);
  return std::move(topic.configs);
}

std::string TopicText(const internal::CatalogTopic& topic,
                      const std::vector<PartitionSize>& sizes) {
  std::string text = fmt::format("{}\n  partitions: {}\n", topic.name, topic.partitions);
  for (const auto& [key, value] : ConfigsOf(topic))
    text += fmt::format("  {}: {}\n", text::OnOneLine(key), text::OnOneLine(value));
  for (std::size_t i = 0; i < sizes.size(); ++i) {
    text += fmt::format("  partition {}: log_start_offset {} end_offset {} records {} bytes {}\n",
                        i, sizes[i].log_start_offset, sizes[i].end_offset, sizes[i].records,
                        sizes[i].bytes);
  }
  return text;
}

nlohmann::ordered_json TopicJson(const internal::CatalogTopic& topic,
                                 const std::vector<PartitionSize>& sizes) {
  nlohmann::ordered_json json;
  json["topic"] = topic.name;
  json["configs"] = nlohmann::ordered_json::object();
  for (const auto& [key, value] : ConfigsOf(topic)) {
    const auto scalar = nlohmann::ordered_json::parse(value, nullptr, false);
    const bool is_text = !scalar.is_number() && !scalar.is_boolean();
    json["configs"][key] = is_text ? nlohmann::ordered_json(value) : scalar;
  }
  json["partitions"] = nlohmann::ordered_json::array();
  for (const PartitionSize& size : sizes) {
    nlohmann::ordered_json entry;
    entry["partition"] = json["partitions"].size();
    entry["log_start_offset"] = size.log_start_offset;
    entry["end_offset"] = size.end_offset;
    entry["records"] = size.records;
    entry["bytes"] = size.bytes;
    json["partitions"].push_back(std::move(entry));
  }
  return json;
}

}  // namespace

absl::Status SetConfigs(const std::vector<std::string>& configs, TopicOptions* options) {
  for (const std::string& config : configs) {
    const std::size_t equals = config.find('=');
    if (equals == std::string::npos) {
      return absl::InvalidArgumentError("invalid --config " + config + ": expected KEY=VALUE");
    }
    EVENTLOG_RETURN_IF_ERROR(
        SetConfig(options, config.substr(0, equals), config.substr(equals + 1)));
  }
  return absl::OkStatus();
}

absl::StatusOr<int> RunTopicCreate(const TopicCommand& command, Output*) {
  TopicOptions options;
  options.partitions = command.partitions;
  EVENTLOG_RETURN_IF_ERROR(SetConfigs(command.configs, &options));
  EVENTLOG_ASSIGN_OR_RETURN(
      Log log, OpenLog({.directory = command.directory, .open_mode = OpenMode::kCreateIfMissing}));
  EVENTLOG_RETURN_IF_ERROR(log.CreateTopic(command.name, options));
  EVENTLOG_RETURN_IF_ERROR(log.Close());
  return kExitGood;
}

absl::StatusOr<int> RunTopicAlter(const TopicCommand& command, Output*) {
  TopicOptions options;
  options.partitions = command.partitions;
  EVENTLOG_RETURN_IF_ERROR(SetConfigs(command.configs, &options));
  if (command.partitions == 0 && command.configs.empty()) {
    return absl::InvalidArgumentError("nothing to alter; specify --config or --partitions");
  }
  EVENTLOG_ASSIGN_OR_RETURN(Log log, OpenExistingLog(command.directory));
  EVENTLOG_RETURN_IF_ERROR(WithNearestTopic(
      log.AlterTopic(command.name, options, {.force = command.force}), {command.name}, log));
  EVENTLOG_RETURN_IF_ERROR(log.Close());
  return kExitGood;
}

absl::StatusOr<int> RunTopicList(const TopicCommand& command, Output* output) {
  EVENTLOG_ASSIGN_OR_RETURN(const inspect::StoredLog log,
                            inspect::StoredLog::Read(FileSystem::Posix(), command.directory));
  std::vector<std::string> names;
  for (const internal::CatalogTopic* topic : log.Topics()) names.push_back(topic->name);
  return PrintReport(NameReport("topic", names, command.json), output);
}

absl::StatusOr<int> RunTopicDescribe(const TopicCommand& command, Output* output) {
  EVENTLOG_ASSIGN_OR_RETURN(const inspect::StoredLog log,
                            inspect::StoredLog::ReadOnce(FileSystem::Posix(), command.directory));
  std::vector<const internal::CatalogTopic*> topics = log.Topics();
  if (!command.name.empty()) {
    EVENTLOG_ASSIGN_OR_RETURN(const internal::CatalogTopic* topic, log.FindTopic(command.name));
    topics = {topic};
  }
  auto all = nlohmann::ordered_json::array();
  for (const internal::CatalogTopic* topic : topics) {
    const auto sizes = Measure(log, *topic);
    const bool was_deleted = ReasonOf(sizes.status()) == ErrorReason::kUnknownTopic;
    if (was_deleted && command.name.empty()) continue;
    EVENTLOG_RETURN_IF_ERROR(sizes);
    if (command.json) {
      all.push_back(TopicJson(*topic, *sizes));
    } else {
      EVENTLOG_RETURN_IF_ERROR(output->Append(TopicText(*topic, *sizes)));
    }
  }
  return PrintReport(command.json ? JsonReport(all) : std::string(CountNote(log)), output);
}

absl::StatusOr<int> RunTopicDelete(const TopicCommand& command, Output*) {
  EVENTLOG_ASSIGN_OR_RETURN(Log log, OpenExistingLog(command.directory));
  const LinkedSegments linked(command.directory);
  EVENTLOG_RETURN_IF_ERROR(WithNearestTopic(log.DeleteTopic(command.name), {command.name}, log));
  EVENTLOG_RETURN_IF_ERROR(log.Close());
  linked.PrintWarning();
  return kExitGood;
}

absl::StatusOr<int> RunTopicDeleteRecords(const DeleteRecordsCommand& command, Output* output) {
  EVENTLOG_ASSIGN_OR_RETURN(const OffsetArg place, ParseOffsetArg("--before", command.before));
  EVENTLOG_ASSIGN_OR_RETURN(Log log, OpenExistingLog(command.directory));
  EVENTLOG_ASSIGN_OR_RETURN(const auto offsets,
                            LookUpOffsets(&log, command.topic, command.partition, place));
  EVENTLOG_ASSIGN_OR_RETURN(const Topic topic, log.OpenTopic(command.topic));
  const LinkedSegments linked(command.directory);
  for (const TopicPartitionOffset& before : offsets) {
    EVENTLOG_RETURN_IF_ERROR(topic.DeleteRecords(before.partition, before.offset));
    EVENTLOG_RETURN_IF_ERROR(output->Append(fmt::format(
        "{}-{}: the log starts at {}\n", before.topic, before.partition, before.offset)));
  }
  EVENTLOG_RETURN_IF_ERROR(log.Close());
  EVENTLOG_RETURN_IF_ERROR(output->Flush());
  linked.PrintWarning();
  return kExitGood;
}

}  // namespace eventlog::inline v1::cli
