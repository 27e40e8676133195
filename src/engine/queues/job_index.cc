#include "engine/queues/job_index.h"

#include <utility>

#include "base/checksum.h"
#include "catalog/topic_config.h"
#include "engine/topics/topic_state.h"
#include "fmt/format.h"
#include "format/addressed_key.h"

namespace eventlog::inline v1::internal {

std::string JobIndexTopicOf(std::string_view group) {
  const std::string name = fmt::format("{}.job-index", group);
  return CheckUserTopicName(name).ok() ? name : fmt::format("{:016x}.job-index", Hash64(group));
}

// The other parts of a write decide whether it waits for an fsync. A process reads the active
// segment at its first lookup, so that is small.
TopicOptions LookupTopicOptions() {
  return {.durability = Durability::kProcess, .segment_bytes = 512 << 10, .key_index = true};
}

std::string JobIndexKeyOf(std::string_view id) { return EncodeAddressedKey({.key = id}); }

std::optional<JobPlace> JobPlace::Parse(std::string_view value) {
  const std::size_t space = value.find(' ');
  if (space == std::string_view::npos) return std::nullopt;
  absl::StatusOr<JobId> from = JobId::Parse(value.substr(space + 1));
  if (!from.ok()) return std::nullopt;
  return JobPlace{std::string(value.substr(0, space)), *std::move(from)};
}

bool JobPlace::IsIn(const TopicState& other) const {
  return from.topic_id == JobId::Of(other, 0, {}).topic_id;
}

void JobIndexEntries::Add(std::string_view id, const TopicState& topic, int32_t partition) {
  const JobId from = JobId::Of(topic, partition, {topic.partition(partition)->high_watermark()});
  const std::string& key = bytes_.emplace_back(JobIndexKeyOf(id));
  const std::string& value = bytes_.emplace_back(*topic.name() + " " + from.ToString());
  records_.push_back({.key = key, .value = value});
}

void JobIndexEntries::AddDead(std::string_view id, std::string_view key, const TopicState& topic,
                              int32_t partition) {
  Add(id, topic, partition);
  if (IsEarlyJobId(key)) Add(key, topic, partition);
}

}  // namespace eventlog::inline v1::internal
