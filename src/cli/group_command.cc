#include <nlohmann/json.hpp>
#include <utility>

#include "base/did_you_mean.h"
#include "base/error.h"
#include "cli/commands.h"
#include "cli/offset_arg.h"
#include "cli/offsets.h"
#include "cli/open_log.h"
#include "cli/result.h"
#include "cli/table.h"
#include "cli/unknown_name.h"
#include "eventlog/log.h"
#include "eventlog/status_macros.h"
#include "fmt/format.h"
#include "inspect/log_ends.h"
#include "text/escape.h"

namespace eventlog::inline v1::cli {
namespace {

std::string TextOf(const std::optional<int64_t>& number) {
  return number.has_value() ? std::to_string(*number) : "-";
}

struct GroupPosition {
  TopicPartitionOffset committed = {};
  // The partition's end offset. Both `end` and `lag` are unset if the partition does not exist.
  std::optional<int64_t> end = {};
  std::optional<int64_t> lag = {};
};

absl::StatusOr<std::vector<GroupPosition>> PositionsOf(
    const std::vector<TopicPartitionOffset>& offsets, inspect::LogEnds* ends) {
  std::vector<GroupPosition> positions;
  for (const TopicPartitionOffset& committed : offsets) {
    EVENTLOG_ASSIGN_OR_RETURN(const std::optional<int64_t> end,
                              ends->Find({committed.topic, committed.partition}));
    EVENTLOG_ASSIGN_OR_RETURN(const std::optional<int64_t> lag, ends->Lag(committed));
    positions.push_back({committed, end, lag});
  }
  return positions;
}

std::string GroupText(const std::string& group, const std::vector<GroupPosition>& positions) {
  Table table({"topic", "partition", "committed", "end", "lag", "epoch", "metadata"});
  for (const auto& [committed, end, lag] : positions) {
    table.Add({committed.topic, std::to_string(committed.partition),
               std::to_string(committed.offset), TextOf(end), TextOf(lag),
               std::to_string(committed.leader_epoch), committed.metadata});
  }
  return fmt::format("{}\n{}", text::OnOneLine(group), table.ToString());
}

nlohmann::ordered_json GroupJson(const std::string& group,
                                 const std::vector<GroupPosition>& positions) {
  nlohmann::ordered_json json;
  json["group"] = group;
  json["partitions"] = nlohmann::ordered_json::array();
  for (const auto& [committed, end, lag] : positions) {
    nlohmann::ordered_json entry;
    entry["topic"] = committed.topic;
    entry["partition"] = committed.partition;
    entry["committed_offset"] = committed.offset;
    entry["end_offset"] = OrNull(end);
    entry["lag"] = OrNull(lag);
    entry["leader_epoch"] = committed.leader_epoch;
    entry["metadata"] = committed.metadata;
    json["partitions"].push_back(std::move(entry));
  }
  return json;
}

struct Reset {
  std::string topic = {};
  int32_t partition = 0;
  std::optional<int64_t> was = {};  // offset before the reset; unset if none was committed
  int64_t is = 0;
};

std::string ResetText(const std::vector<Reset>& resets, bool dry_run) {
  Table table({"topic", "partition", "was", "is"});
  for (const Reset& reset : resets) {
    table.Add({reset.topic, std::to_string(reset.partition), TextOf(reset.was),
               std::to_string(reset.is)});
  }
  return table.ToString() + (dry_run ? "a dry run: nothing was changed\n" : "");
}

std::string ResetJson(const std::vector<Reset>& resets) {
  auto list = nlohmann::ordered_json::array();
  for (const Reset& reset : resets) {
    nlohmann::ordered_json entry;
    entry["topic"] = reset.topic;
    entry["partition"] = reset.partition;
    entry["old_offset"] = OrNull(reset.was);
    entry["new_offset"] = reset.is;
    list.push_back(std::move(entry));
  }
  return JsonReport(list);
}

}  // namespace

absl::StatusOr<int> RunGroupList(const GroupCommand& command, Output* output) {
  EVENTLOG_ASSIGN_OR_RETURN(const inspect::StoredLog log,
                            inspect::StoredLog::Read(FileSystem::Posix(), command.directory));
  EVENTLOG_ASSIGN_OR_RETURN(const auto groups, log.ReadGroups());
  return PrintReport(NameReport("group", NamesOf(groups), command.json), output);
}

absl::StatusOr<int> RunGroupDescribe(const GroupCommand& command, Output* output) {
  EVENTLOG_ASSIGN_OR_RETURN(const inspect::StoredLog log,
                            inspect::StoredLog::ReadOnce(FileSystem::Posix(), command.directory));
  EVENTLOG_ASSIGN_OR_RETURN(const auto groups, log.ReadGroups());
  if (!command.group.empty() && !groups.contains(command.group)) {
    return internal::MakeError(ErrorReason::kUnknownGroup,
                               fmt::format("group {} has no committed offsets{}", command.group,
                                           internal::DidYouMean(command.group, NamesOf(groups))));
  }
  inspect::LogEnds ends(&log);
  auto all = nlohmann::ordered_json::array();
  for (const auto& [group, offsets] : groups) {
    if (!command.group.empty() && group != command.group) continue;
    EVENTLOG_ASSIGN_OR_RETURN(const auto positions, PositionsOf(offsets, &ends));
    if (command.json) {
      all.push_back(GroupJson(group, positions));
    } else {
      EVENTLOG_RETURN_IF_ERROR(output->Append(GroupText(group, positions)));
    }
  }
  if (command.json) EVENTLOG_RETURN_IF_ERROR(output->Append(JsonReport(all)));
  return kExitGood;
}

absl::StatusOr<int> RunGroupReset(const GroupResetCommand& command, Output* output) {
  EVENTLOG_ASSIGN_OR_RETURN(const inspect::StoredLog log,
                            inspect::StoredLog::Read(FileSystem::Posix(), command.directory));
  EVENTLOG_ASSIGN_OR_RETURN(const auto queues, log.ReadQueues());
  if (queues.contains(command.group)) {
    return internal::MakeError(
        ErrorReason::kInconsistentGroupProtocol,
        fmt::format("{} is a work queue, not a consumer group; use `eventlog queue reset`",
                    command.group));
  }
  return ResetOffsets(command, output);
}

absl::StatusOr<int> ResetOffsets(const GroupResetCommand& command, Output* output) {
  EVENTLOG_ASSIGN_OR_RETURN(const OffsetArg place, ParseOffsetArg("--to", command.to));
  EVENTLOG_ASSIGN_OR_RETURN(Log log, OpenExistingLog(command.directory));
  EVENTLOG_ASSIGN_OR_RETURN(const auto offsets,
                            LookUpOffsets(&log, command.topic, command.partition, place));
  EVENTLOG_ASSIGN_OR_RETURN(const auto committed, log.CommittedOffsets(command.group));
  std::vector<Reset> resets;
  for (const TopicPartitionOffset& offset : offsets) {
    std::optional<int64_t> was;
    for (const TopicPartitionOffset& old : committed) {
      if (old.topic == offset.topic && old.partition == offset.partition) was = old.offset;
    }
    resets.push_back({offset.topic, offset.partition, was, offset.offset});
  }
  if (!command.dry_run) EVENTLOG_RETURN_IF_ERROR(log.AlterOffsets(command.group, offsets));
  EVENTLOG_RETURN_IF_ERROR(log.Close());
  return PrintReport(command.json ? ResetJson(resets) : ResetText(resets, command.dry_run), output);
}

absl::StatusOr<int> RunGroupDelete(const GroupCommand& command, Output*) {
  EVENTLOG_ASSIGN_OR_RETURN(Log log, OpenExistingLog(command.directory));
  EVENTLOG_RETURN_IF_ERROR(WithNearestGroup(log.DeleteGroup(command.group), command.group, log));
  EVENTLOG_RETURN_IF_ERROR(log.Close());
  return kExitGood;
}

}  // namespace eventlog::inline v1::cli
