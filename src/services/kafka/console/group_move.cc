#include "kafka/console/group_move.h"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/error.h"
#include "eventlog/status_macros.h"
#include "fmt/format.h"
#include "kafka/http/json.h"

namespace eventlog::inline v1::kafka {
namespace {

using Json = nlohmann::json;

struct GroupMove {
  std::string group = {};
  std::string topic = {};
  std::string to = {};
  int64_t value = 0;
  Json partitions = Json::array();
};

absl::StatusOr<GroupMove> ParseMove(std::string_view body) {
  Json fields = Json::parse(body, nullptr, /*allow_exceptions=*/false);
  if (!fields.is_object())
    return absl::InvalidArgumentError("the request body must be a JSON object");
  GroupMove move;
  std::string wrong;
  const auto take = [&](const char* name, auto* to) { return Take(&fields, name, to, &wrong); };
  const bool good = take("group", &move.group) && take("topic", &move.topic) &&
                    take("to", &move.to) && take("value", &move.value);
  if (!good) {
    return absl::InvalidArgumentError("the field " + wrong +
                                      " has the wrong type or is out of range");
  }
  if (const auto partitions = fields.find("partitions"); partitions != fields.end()) {
    move.partitions = *partitions;
    fields.erase(partitions);
  }
  if (fields.empty()) return move;
  return absl::InvalidArgumentError("unknown field: " + fields.items().begin().key());
}

// The group's progress in one partition of the topic.
struct PartitionProgress {
  std::optional<int64_t> next = {};  // committed offset, if any
  ConsoleLog::Partition has = {};
};

absl::StatusOr<std::vector<PartitionProgress>> LookUp(ConsoleLog* log, const GroupMove& move) {
  EVENTLOG_ASSIGN_OR_RETURN(const auto topics, log->Topics());
  EVENTLOG_ASSIGN_OR_RETURN(const auto groups, log->Groups());
  std::vector<PartitionProgress> partitions;
  for (const ConsoleLog::Topic& topic : topics) {
    if (topic.name != move.topic) continue;
    for (const ConsoleLog::Partition& has : topic.partitions) partitions.push_back({{}, has});
  }
  bool reads_topic = false;
  for (const ConsoleLog::Group& group : groups) {
    if (group.description.name != move.group) continue;
    if (group.is_queue) {  // one offset cannot say which of its jobs are finished
      return absl::InvalidArgumentError(
          move.group + " is a work queue: cancel, purge or retry its jobs instead of moving it");
    }
    for (const auto& [committed, lag] : group.description.partitions) {
      const auto number = static_cast<std::size_t>(committed.partition);
      if (committed.topic != move.topic || number >= partitions.size()) continue;
      partitions[number].next = committed.offset;
      reads_topic = true;
    }
  }
  if (reads_topic) return partitions;
  return internal::MakeError(
      ErrorReason::kUnknownGroup,
      fmt::format("group {} has no committed offsets in {}", move.group, move.topic));
}

absl::StatusOr<int64_t> FindTargetOffset(ConsoleLog* log, const GroupMove& move, int32_t partition,
                                         const ConsoleLog::Partition& has) {
  if (move.to == "beginning") return has.start;
  if (move.to == "end") return has.end;
  if (move.value < 0 && move.to != "time") {
    return absl::InvalidArgumentError("the number must not be negative");
  }
  if (move.to == "newest") return std::max(has.start, has.end - move.value);
  if (move.to == "offset") return std::clamp(move.value, has.start, has.end);
  if (move.to == "time") return log->FindTime({move.topic, partition}, move.value);
  return absl::InvalidArgumentError(fmt::format(
      "the field 'to' must be 'beginning', 'end', 'newest', 'offset' or 'time', not {}", move.to));
}

Json ToJson(const std::optional<int64_t>& next) {
  return next.has_value() ? Json(*next) : Json(nullptr);
}

}  // namespace

net::HttpResponse PlanMove(ConsoleLog* log, std::string_view body) {
  const auto move = ParseMove(body);
  if (!move.ok()) return Refuse(move.status());
  const auto partitions = LookUp(log, *move);
  if (!partitions.ok()) return Refuse(partitions.status());
  Json plan = Json::array();
  for (const auto& [next, has] : *partitions) {
    const auto number = static_cast<int32_t>(plan.size());
    const auto place = FindTargetOffset(log, *move, number, has);
    if (!place.ok()) return Refuse(place.status());
    plan.push_back({number, ToJson(next), *place});
  }
  return Done({{"partitions", plan}});
}

net::HttpResponse MoveGroup(ConsoleLog* log, std::string_view body) {
  const auto move = ParseMove(body);
  if (!move.ok()) return Refuse(move.status());
  const auto partitions = LookUp(log, *move);
  if (!partitions.ok()) return Refuse(partitions.status());
  std::vector<TopicPartitionOffset> offsets;
  for (const Json& each : move->partitions) {
    const bool good =
        each.is_array() && each.size() == 3 && Fits<int32_t>(each[0]) && Fits<int64_t>(each[2]);
    if (!good) {
      return Refuse(400, "each partition must be an array: [partition, old offset, new offset]");
    }
    const auto number = each[0].get<int32_t>();
    const bool exists = number >= 0 && std::cmp_less(number, partitions->size());
    if (!exists || ToJson((*partitions)[static_cast<std::size_t>(number)].next) != each[1]) {
      return Refuse(
          409,
          move->group + " has committed other offsets since the preview: preview the change again");
    }
    offsets.push_back({move->topic, number, each[2].get<int64_t>()});
  }
  const absl::Status moved = log->Move(move->group, offsets);
  return moved.ok() ? Done() : Refuse(moved);
}

}  // namespace eventlog::inline v1::kafka
