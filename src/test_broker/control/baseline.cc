#include "test_broker/control/baseline.h"

#include <algorithm>
#include <cstdint>
#include <utility>

#include "engine/call.h"
#include "engine/topics/topic_manager.h"
#include "engine/topics/topic_state.h"
#include "eventlog/status_macros.h"
#include "kafka/topics/topic_access.h"

namespace eventlog::inline v1::kafka {
namespace {

// Returns the number of the partition's records that precede the offset.
int64_t CountBefore(const std::vector<Record>& records, const TopicPartitionOffset& position) {
  const auto first_at = [&](int64_t offset) {
    return std::partition_point(records.begin(), records.end(), [&](const Record& record) {
      return std::pair(record.partition, record.offset) < std::pair(position.partition, offset);
    });
  };
  return first_at(position.offset) - first_at(0);
}

}  // namespace

absl::StatusOr<Baseline> Baseline::Save(const std::shared_ptr<internal::Engine>& engine,
                                        const SchemaRegistry& schemas) {
  const internal::Call call(engine.get());
  EVENTLOG_RETURN_IF_ERROR(call.status());
  Baseline baseline;
  baseline.schemas_ = schemas.Save();
  for (const std::string& name : engine->topics().Names()) {
    EVENTLOG_ASSIGN_OR_RETURN(const auto topic, engine->topics().Find(name));
    SavedTopic& saved = baseline.topics_[name];
    saved.config = topic->config();
    if (saved.config.managed) {
      return absl::InvalidArgumentError("cannot save a baseline: topic " + name +
                                        " is an event store, which only EventStore can write");
    }
    EVENTLOG_RETURN_IF_ERROR(VisitCommitted(engine, name, [&saved](const RecordView& record) {
      saved.records.push_back(record.ToOwned());
      return true;
    }));
  }
  for (const std::string& group : engine->offsets()->Groups()) {
    for (TopicPartitionOffset& committed : engine->offsets()->Committed(group)) {
      const auto topic = baseline.topics_.find(committed.topic);
      if (topic == baseline.topics_.end()) continue;
      committed.offset = CountBefore(topic->second.records, committed);
      committed.leader_epoch = -1;
      baseline.offsets_[group].push_back(std::move(committed));
    }
  }
  return baseline;
}

absl::Status Baseline::Restore(const std::shared_ptr<internal::Engine>& engine,
                               SchemaRegistry* schemas) const {
  schemas->Reset(schemas_);
  const internal::Call call(engine.get());
  EVENTLOG_RETURN_IF_ERROR(call.status());
  std::vector<internal::TopicManager::NewTopic> wanted;
  wanted.reserve(topics_.size());
  for (const auto& [name, topic] : topics_) wanted.emplace_back(name, topic.config);
  absl::Status status;
  for (const auto& created : engine->topic_manager()->CreateTopics(wanted)) {
    status.Update(created.status());
  }
  for (const auto& [name, topic] : topics_) {
    for (const Record& record : topic.records) {
      ProducerRecord copy = record;
      copy.partition = record.partition;
      status.Update(AppendAsClient(engine, name, /*defaults=*/{}, copy, /*force=*/true).status());
    }
  }
  for (const auto& [group, offsets] : offsets_) {
    status.Update(engine->groups()->Commit({group, offsets}));
  }
  return status;
}

}  // namespace eventlog::inline v1::kafka
