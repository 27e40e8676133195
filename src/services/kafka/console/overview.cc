#include "kafka/console/overview.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "absl/strings/ascii.h"
#include "eventlog/dead_jobs.h"
#include "eventlog/health.h"
#include "kafka/http/json.h"

namespace eventlog::inline v1::kafka {
namespace {

using Json = nlohmann::json;

// Maximum number of topics, and separately of groups, in a response.
constexpr std::size_t kMaxListed = 200;

bool IsFound(const std::string& name, const std::string& find) {
  return absl::AsciiStrToLower(name).find(absl::AsciiStrToLower(find)) != std::string::npos;
}

// Adds the number of a queue's dead jobs to its JSON, if there are any, or why it is unknown.
Json WithDead(Json described, ConsoleLog* log, const ConsoleLog::Group& group) {
  if (!group.is_queue) return described;
  Log handle = log->Handle();
  const absl::StatusOr<int64_t> dead = DeadJobs(&handle, {.group = group.description.name}).Count();
  if (!dead.ok()) described["dead"] = std::string(dead.status().message());
  if (dead.ok() && *dead > 0) described["dead"] = *dead;
  return described;
}

Json ListStuck(const std::vector<RunnerHealth>& runners) {
  Json stuck = Json::array();
  for (const RunnerHealth& runner : runners) {
    if (!runner.is_stuck) continue;
    const HealthReport& report = runner.report;
    Json records = Json::array();
    for (const auto& [topic, partition, offset, tries] : report.records) {
      records.push_back(
          {{"topic", topic}, {"partition", partition}, {"offset", offset}, {"tries", tries}});
    }
    stuck.push_back({{"name", report.name},
                     {"kind", report.kind},
                     {"state", HealthStateName(report.state)},
                     {"since_ms", absl::ToUnixMillis(runner.since)},
                     {"error", report.error},
                     {"records", records}});
  }
  return stuck;
}

Json IsActive(const ConsoleLog::Group& group) {
  return group.is_active.has_value() ? Json(*group.is_active) : Json(nullptr);
}

int64_t Lag(const GroupDescription::Partition& partition) {
  return std::max<int64_t>(partition.lag, 0);
}

// Returns the group's total lag. Returns null if the group has no committed offsets, because its
// start position is then unknown.
Json Lag(const GroupDescription& group) {
  if (group.partitions.empty()) return nullptr;
  int64_t behind = 0;
  for (const auto& partition : group.partitions) behind += Lag(partition);
  return behind;
}

bool HasConsumerOf(const std::string& topic, const GroupDescription& group) {
  return std::any_of(group.members.begin(), group.members.end(), [&topic](const auto& member) {
    return std::any_of(member.partitions.begin(), member.partitions.end(),
                       [&topic](const TopicPartition& each) { return each.topic == topic; });
  });
}

// Record counts are computed as end offset minus start offset. Adds "gaps" to the JSON if some
// offsets may have no record, which makes the counts upper bounds.
Json WithGaps(Json counts, bool may_have_gaps) {
  if (may_have_gaps) counts["gaps"] = true;
  return counts;
}

Json ListTopics(ConsoleLog* log, const std::vector<ConsoleLog::Topic>& topics,
                const std::string& find) {
  bool any_gaps = false;
  int64_t all_records = 0;
  int64_t all_end = 0;  // sum of end offsets; unaffected by record deletion
  std::size_t found = 0;
  Json shown = Json::array();
  for (const ConsoleLog::Topic& topic : topics) {
    int64_t records = 0;
    int64_t end = 0;
    for (const ConsoleLog::Partition& partition : topic.partitions) {
      records += partition.end - partition.start;
      end += partition.end;
    }
    all_records += records;
    all_end += end;
    const bool gaps = records > 0 && log->MayHaveGaps(topic.name);
    any_gaps = any_gaps || gaps;
    if (!IsFound(topic.name, find) || ++found > kMaxListed) continue;
    shown.push_back(WithGaps({{"name", topic.name}, {"records", records}, {"end", end}}, gaps));
  }
  return WithGaps({{"all", topics.size()},
                   {"found", found},
                   {"records", all_records},
                   {"end", all_end},
                   {"shown", shown}},
                  any_gaps);
}

Json ListGroups(ConsoleLog* log, const std::vector<ConsoleLog::Group>& groups,
                const std::string& find) {
  std::size_t found = 0;
  Json shown = Json::array();
  for (const ConsoleLog::Group& group : groups) {
    const std::string& name = group.description.name;
    if (!IsFound(name, find) || ++found > kMaxListed) continue;
    shown.push_back(
        WithDead({{"name", name}, {"behind", Lag(group.description)}, {"active", IsActive(group)}},
                 log, group));
  }
  return {{"all", groups.size()}, {"found", found}, {"shown", shown}};
}

// Describes a topic and the groups that consume it.
Json DescribeTopic(const ConsoleLog::Topic& topic, const std::vector<ConsoleLog::Group>& groups) {
  Json partitions = Json::array();
  for (const auto& [start, end] : topic.partitions) partitions.push_back({start, end});
  Json readers = Json::array();
  for (const ConsoleLog::Group& each : groups) {
    const GroupDescription& group = each.description;
    Json places = Json::array();
    int64_t behind = 0;
    for (const auto& partition : group.partitions) {
      if (partition.committed.topic != topic.name) continue;
      places.push_back({{"partition", partition.committed.partition},
                        {"next", partition.committed.offset},
                        {"behind", Lag(partition)}});
      behind += Lag(partition);
    }
    if (places.empty() && !HasConsumerOf(topic.name, group)) continue;
    readers.push_back({{"name", group.name},
                       {"behind", places.empty() ? Json(nullptr) : Json(behind)},
                       {"partitions", places}});
    if (each.is_queue) readers.back()["queue"] = true;
  }
  return {{"name", topic.name}, {"partitions", partitions}, {"groups", readers}};
}

Json DescribeGroup(const ConsoleLog::Group& group) {
  std::map<TopicPartition, Json> places;
  for (const auto& [committed, lag] : group.description.partitions) {
    places[{committed.topic, committed.partition}] = {
        {"next", committed.offset}, {"behind", lag}, {"consumer", ""}};
  }
  for (const auto& [partition, lost] : group.lost) places[partition]["lost"] = lost;
  for (const GroupDescription::Member& member : group.description.members) {
    for (const TopicPartition& partition : member.partitions) {
      Json& place = places[partition];
      if (place.is_null()) place = {{"next", nullptr}, {"behind", 0}};
      // An exclusive consumer (the only one allowed in its group) has no member id.
      place["consumer"] = member.member_id.empty() ? "the only one" : member.member_id;
    }
  }
  Json partitions = Json::array();
  for (auto& [partition, place] : places) {
    place.update({{"topic", partition.topic}, {"partition", partition.partition}});
    partitions.push_back(std::move(place));
  }
  Json described = {{"name", group.description.name},
                    {"active", IsActive(group)},
                    {"consumers", group.description.members.size()},
                    {"behind", Lag(group.description)},
                    {"partitions", partitions}};
  if (group.is_queue) described["queue"] = true;
  return described;
}

}  // namespace

net::HttpResponse DescribeLog(ConsoleLog* log, const net::HttpRequest::Fields& parameters) {
  std::map<std::string, std::string> wanted = {{"find", ""}, {"topic", ""}, {"group", ""}};
  for (const auto& [name, value] : parameters) {
    if (!wanted.contains(name)) return Refuse(400, "unknown parameter: " + name);
    wanted[name] = value;
  }
  const auto topics = log->Topics();
  if (!topics.ok()) return Refuse(topics.status());
  const auto groups = log->Groups();
  if (!groups.ok()) return Refuse(groups.status());
  const auto runners = DescribeHealth(log->Handle());
  if (!runners.ok()) return Refuse(runners.status());
  Json answer = {{"name", log->Name()},
                 {"writable", log->IsWritable()},
                 {"stuck", ListStuck(*runners)},
                 {"topics", ListTopics(log, *topics, wanted["find"])},
                 {"groups", ListGroups(log, *groups, wanted["find"])}};
  for (const ConsoleLog::Topic& topic : *topics) {
    if (topic.is_event_store) answer["stores"].push_back(topic.name);
    if (topic.name != wanted["topic"]) continue;
    answer["topic"] = WithGaps(DescribeTopic(topic, *groups), log->MayHaveGaps(topic.name));
  }
  for (const ConsoleLog::Group& group : *groups) {
    if (group.description.name != wanted["group"]) continue;
    answer["group"] = WithDead(DescribeGroup(group), log, group);
  }
  return Done(answer);
}

}  // namespace eventlog::inline v1::kafka
