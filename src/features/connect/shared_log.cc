#include "connect/shared_log.h"

#include <utility>

#include "catalog/topic_config.h"
#include "client/handle_access.h"
#include "engine/call.h"
#include "engine/offsets/group_offsets.h"
#include "engine/topics/topic_state.h"
#include "group/holds.h"

namespace eventlog::inline v1::internal {

bool SharedLog::is_replicated() const {
  return HandleAccess::State(log_)->storage().kind() == LogKind::kReplicated;
}

int32_t SharedLog::LeaderEpoch() {
  Engine* const engine = HandleAccess::State(log_).get();
  const ReadingCall call(engine);
  if (!call.status().ok()) return -1;
  const auto topic = engine->topics().Find(kConsumerOffsetsTopic);
  return topic.ok() ? (*topic)->partition(0)->leader_epoch() : -1;
}

ConnectorList* SharedLog::connectors() { return HandleAccess::State(log_)->connectors(); }

std::vector<std::string> SharedLog::ConsumerGroups() {
  const ReadingCall call(HandleAccess::State(log_).get());
  if (!call.status().ok()) return {};
  return HandleAccess::State(log_)->groups()->store()->Groups();
}

std::map<std::string, int64_t> SharedLog::CountUnfinishedOfHolders() {
  Engine* const engine = HandleAccess::State(log_).get();
  const ReadingCall call(engine);
  std::map<std::string, int64_t> counts;
  if (!call.status().ok()) return counts;
  const Holds holds(engine->offsets(), engine->shares());
  const TopicConfig expiring = {.retention_ms = 0};  // so that every hold counts
  for (const std::string& name : engine->topics().Names()) {
    const auto topic = engine->topics().Find(name);
    if (!topic.ok()) continue;  // deleted concurrently
    std::vector<Watermarks> ends;
    for (const auto& partition : (*topic)->partitions()) ends.push_back(partition->watermarks());
    for (const HeldRecords& held : holds.Count({name, (*topic)->id(), &expiring}, ends)) {
      counts[held.group] += held.count;
    }
  }
  return counts;
}

absl::Status SharedLog::Check(std::string_view topic, const ProducerRecord& record) {
  Engine* const engine = HandleAccess::State(log_).get();
  const Call call(engine);
  EVENTLOG_RETURN_IF_ERROR(call.status());
  EVENTLOG_RETURN_IF_ERROR(CheckUserTopicName(topic));
  const auto known = engine->topics().Find(topic);
  if (known.ok()) return (*known)->Check(record);
  return CheckRecord(record, {.max_record_bytes = engine->options().max_record_bytes});
}

void SharedLog::Report(LogEvent::Kind kind, std::string message) {
  HandleAccess::State(log_)->notifier()->Report({.kind = kind, .message = std::move(message)});
}

}  // namespace eventlog::inline v1::internal
