#include <algorithm>
#include <nlohmann/json.hpp>
#include <utility>

#include "catalog/topic_config.h"
#include "cli/commands.h"
#include "cli/count_note.h"
#include "cli/disk_usage.h"
#include "cli/replica_report.h"
#include "cli/result.h"
#include "cli/table.h"
#include "eventlog/errors.h"
#include "eventlog/status_macros.h"
#include "fmt/format.h"
#include "format/file_names.h"
#include "inspect/log_ends.h"
#include "text/time_text.h"

namespace eventlog::inline v1::cli {
namespace {

struct TopicStats {
  std::string name = {};
  int32_t partitions = 0;
  // Number of records. It is only an upper bound if the log uses transactions (see CountNote).
  int64_t records = 0;
  int64_t bytes = 0;
  std::optional<int64_t> oldest_ms = {};
  std::optional<int64_t> newest_ms = {};
  int32_t id = 0;
  internal::TopicConfig config = {};
  std::vector<Watermarks> ends = {};  // of each partition
};

// The lag of a consumer group in one topic, summed over the partitions for which the group has
// committed an offset.
struct GroupStats {
  std::string group = {};
  std::string topic = {};
  int32_t partitions = 0;
  std::optional<int64_t> lag = {};  // unset if the topic does not exist
};

struct LogStats {
  std::vector<TopicStats> topics = {};
  std::vector<GroupStats> groups = {};
  std::vector<internal::HeldRecords> holds = {};
  std::optional<ReplicaReport> replica = {};  // set if the log is a replica
  int64_t journal_bytes = 0;
  int64_t disk_bytes = 0;  // size of all files, including reserved space
  std::string_view count_note = {};
};

absl::StatusOr<TopicStats> CollectTopic(const inspect::StoredLog& log,
                                        const internal::CatalogTopic& topic) {
  TopicStats stats{.name = topic.name, .partitions = topic.partitions, .id = topic.id};
  EVENTLOG_ASSIGN_OR_RETURN(stats.config,
                            internal::FromConfigPairs(topic.partitions, topic.configs));
  for (int32_t i = 0; i < topic.partitions; ++i) {
    EVENTLOG_ASSIGN_OR_RETURN(inspect::StoredPartition partition, log.OpenPartition(topic, i));
    EVENTLOG_ASSIGN_OR_RETURN(const int64_t bytes, partition.Bytes());
    EVENTLOG_ASSIGN_OR_RETURN(const int64_t records, partition.RecordCount());
    EVENTLOG_ASSIGN_OR_RETURN(const auto oldest_ms, partition.OldestTimestampMs());
    EVENTLOG_ASSIGN_OR_RETURN(const auto newest_ms, partition.NewestTimestampMs());
    stats.ends.push_back({.log_start_offset = partition.log_start_offset(),
                          .high_watermark = partition.end_offset()});
    stats.records += records;
    stats.bytes += bytes;
    if (oldest_ms.has_value()) {
      stats.oldest_ms = std::min(stats.oldest_ms.value_or(*oldest_ms), *oldest_ms);
    }
    if (newest_ms.has_value()) {
      stats.newest_ms = std::max(stats.newest_ms.value_or(*newest_ms), *newest_ms);
    }
  }
  return stats;
}

absl::StatusOr<std::vector<GroupStats>> CollectGroups(const inspect::StoredLog& log) {
  EVENTLOG_ASSIGN_OR_RETURN(const auto committed_offsets, log.ReadGroups());
  inspect::LogEnds ends(&log);
  std::vector<GroupStats> groups;
  for (const auto& [group, offsets] : committed_offsets) {
    for (const TopicPartitionOffset& committed : offsets) {
      if (groups.empty() || groups.back().group != group ||
          groups.back().topic != committed.topic) {
        groups.push_back({.group = group, .topic = committed.topic});
      }
      ++groups.back().partitions;
      EVENTLOG_ASSIGN_OR_RETURN(const std::optional<int64_t> lag, ends.Lag(committed));
      if (lag.has_value()) groups.back().lag = groups.back().lag.value_or(0) + *lag;
    }
  }
  return groups;
}

absl::StatusOr<LogStats> Collect(const std::string& directory) {
  EVENTLOG_ASSIGN_OR_RETURN(const inspect::StoredLog log,
                            inspect::StoredLog::ReadOnce(FileSystem::Posix(), directory));
  LogStats stats;
  for (const internal::CatalogTopic* topic : log.Topics()) {
    auto of_topic = CollectTopic(log, *topic);
    // Skip a topic that another process has just deleted.
    if (ReasonOf(of_topic.status()) == ErrorReason::kUnknownTopic) continue;
    EVENTLOG_RETURN_IF_ERROR(of_topic);
    stats.topics.push_back(*std::move(of_topic));
  }
  EVENTLOG_ASSIGN_OR_RETURN(stats.groups, CollectGroups(log));
  EVENTLOG_RETURN_IF_ERROR(log.ReadHolds([&stats](const internal::Holds& holds) {
    for (const TopicStats& topic : stats.topics) {
      const auto held = holds.Count({topic.name, topic.id, &topic.config}, topic.ends);
      stats.holds.insert(stats.holds.end(), held.begin(), held.end());
    }
    return absl::OkStatus();
  }));
  EVENTLOG_ASSIGN_OR_RETURN(stats.replica, ReadReplicaReport(directory));
  stats.journal_bytes = BytesUnder(internal::JournalDirectory(directory));
  stats.disk_bytes = BytesUnder(directory);
  stats.count_note = CountNote(log);
  return stats;
}

std::string TimeOrDash(const std::optional<int64_t>& time_ms) {
  return time_ms.has_value() ? text::TimeText(*time_ms) : "-";
}

std::string PlainText(const std::string& directory, const LogStats& stats) {
  int64_t partitions = 0;
  int64_t records = 0;
  Table topics({"topic", "partitions", "records", "size", "oldest", "newest"});
  for (const TopicStats& topic : stats.topics) {
    partitions += topic.partitions;
    records += topic.records;
    topics.Add({topic.name, std::to_string(topic.partitions), std::to_string(topic.records),
                HumanBytes(topic.bytes), TimeOrDash(topic.oldest_ms), TimeOrDash(topic.newest_ms)});
  }
  Table groups({"group", "topic", "partitions", "lag"});
  for (const GroupStats& group : stats.groups) {
    groups.Add({group.group, group.topic, std::to_string(group.partitions),
                group.lag.has_value() ? std::to_string(*group.lag) : "-"});
  }
  Table holds({"cleanup waits for", "topic", "unfinished"});
  for (const internal::HeldRecords& held : stats.holds) {
    holds.Add({held.group, held.topic, std::to_string(held.count)});
  }
  std::string text =
      fmt::format("{}: {} topics, {} partitions, {} records; {} on disk, of which the journal {}\n",
                  directory, stats.topics.size(), partitions, records, HumanBytes(stats.disk_bytes),
                  HumanBytes(stats.journal_bytes));
  if (stats.replica.has_value()) text += "A replica that " + ToText(*stats.replica);
  if (!topics.empty()) text += "\n" + topics.ToString();
  if (!groups.empty()) text += "\n" + groups.ToString();
  if (!holds.empty()) text += "\n" + holds.ToString();
  text += stats.count_note;
  return text;
}

std::string JsonText(const LogStats& stats) {
  nlohmann::ordered_json json;
  json["topics"] = nlohmann::ordered_json::array();
  for (const TopicStats& topic : stats.topics) {
    nlohmann::ordered_json entry;
    entry["topic"] = topic.name;
    entry["partitions"] = topic.partitions;
    entry["records"] = topic.records;
    entry["bytes"] = topic.bytes;
    entry["oldest_timestamp_ms"] = OrNull(topic.oldest_ms);
    entry["newest_timestamp_ms"] = OrNull(topic.newest_ms);
    json["topics"].push_back(std::move(entry));
  }
  json["groups"] = nlohmann::ordered_json::array();
  for (const GroupStats& group : stats.groups) {
    nlohmann::ordered_json entry;
    entry["group"] = group.group;
    entry["topic"] = group.topic;
    entry["partitions"] = group.partitions;
    entry["lag"] = OrNull(group.lag);
    json["groups"].push_back(std::move(entry));
  }
  json["holds"] = nlohmann::ordered_json::array();
  for (const internal::HeldRecords& held : stats.holds) {
    json["holds"].push_back(
        {{"group", held.group}, {"topic", held.topic}, {"records", held.count}});
  }
  if (stats.replica.has_value()) json["replica"] = ToJson(*stats.replica);
  json["journal_bytes"] = stats.journal_bytes;
  json["disk_bytes"] = stats.disk_bytes;
  return JsonReport(json);
}

}  // namespace

absl::StatusOr<int> RunStats(const StatsCommand& command, Output* output) {
  EVENTLOG_ASSIGN_OR_RETURN(const LogStats stats, Collect(command.directory));
  return PrintReport(command.json ? JsonText(stats) : PlainText(command.directory, stats), output);
}

}  // namespace eventlog::inline v1::cli
