#include "kafka/request/state_topic.h"

#include "engine/call.h"
#include "engine/topics/replay.h"
#include "engine/topics/topic_manager.h"
#include "engine/topics/topic_state.h"

namespace eventlog::inline v1::kafka {

bool StateTopic::HasChanged() const {
  const auto topic = engine_->topics().Find(topic_);
  return topic.ok() && (*topic)->partition(0)->high_watermark() != known_end_.load();
}

absl::Status StateTopic::Load(
    absl::FunctionRef<absl::Status(std::string_view, std::string_view)> apply) {
  const auto topic = engine_->topics().Find(topic_);
  if (!topic.ok()) return absl::OkStatus();  // nothing has been stored yet
  internal::Partition* const partition = (*topic)->partition(0).get();
  internal::NewestValues kept;
  const int64_t end = partition->high_watermark();
  EVENTLOG_RETURN_IF_ERROR(internal::Replay(partition, end, &kept));
  for (const auto& [key, value] : kept.values) EVENTLOG_RETURN_IF_ERROR(apply(key, value));
  known_end_.store(end);
  return absl::OkStatus();
}

absl::Status StateTopic::Write(absl::Span<const internal::OffsetCommits> commits,
                               const ProducerRecord& record) {
  EVENTLOG_ASSIGN_OR_RETURN(const auto topic, engine_->topic_manager()->OpenStateTopic(topic_));
  const internal::Call call(engine_);
  EVENTLOG_RETURN_IF_ERROR(call.status());
  EVENTLOG_RETURN_IF_ERROR(engine_->groups()->CommitWith(commits, *topic, record));
  known_end_.store(topic->partition(0)->high_watermark());
  return absl::OkStatus();
}

absl::Status StateTopic::Put(std::string_view key, std::string_view value) {
  return Write({}, {.key = key, .value = value});
}

absl::Status StateTopic::Remove(std::string_view key) { return Write({}, {.key = key}); }

absl::Status StateTopic::PutWith(absl::Span<const internal::OffsetCommits> commits,
                                 std::string_view key, std::string_view value) {
  return Write(commits, {.key = key, .value = value});
}

}  // namespace eventlog::inline v1::kafka
