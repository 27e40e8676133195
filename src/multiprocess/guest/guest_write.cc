#include "multiprocess/guest/guest_write.h"

#include <optional>
#include <utility>
#include <variant>

#include "base/error.h"
#include "engine/topics/topic_state.h"

namespace eventlog::inline v1::internal::multiprocess {

TopicRef RefOfTopic(const TopicState& topic) { return {*topic.name(), topic.id()}; }

GuestWrite::GuestWrite(int64_t wall_ms, std::size_t size)
    : size_(size), request_(WriteElements{wall_ms, std::vector<WriteElements::Element>(size)}) {}

void GuestWrite::Set(std::size_t index, WriteElements::Element element) {
  std::get<WriteElements>(request_).elements[index] = std::move(element);
}

void GuestWrite::SetRecord(std::size_t index, const TopicState& topic, ProducerRecord record,
                           int32_t partition) {
  // The owner ignores misplaced records when it checks a record that names its partition (see
  // KeySearch). A separate version check includes them, so it replaces the condition.
  if (record.partition == kAnyPartition && record.expected_version != kAnyOffset &&
      topic.accepts_misplaced_keys()) {
    std::get<WriteElements>(request_).elements.emplace_back(
        WriteElements::Version{RefOfTopic(topic), record.key, record.expected_version});
    checked_records_.push_back(index);
    record.expected_version = kAnyOffset;
  }
  record.partition = partition;
  Set(index, WriteElements::Record{RefOfTopic(topic), record});
}

void GuestWrite::SetFencing(WriteElements::Fencing fencing) {
  std::get<WriteElements>(request_).fencing = std::move(fencing);
}

absl::Status GuestWrite::CheckNotRevoked(const Fences& fences) const {
  const auto& write = std::get<WriteElements>(request_);
  for (const ConsumerGroupMetadata& member : write.fencing.members) {
    EVENTLOG_RETURN_IF_ERROR(fences.CheckNotRevoked(member));
  }
  for (std::size_t i = 0; i < size_; ++i) {
    const auto* const commit = std::get_if<WriteElements::Commit>(&write.elements[i]);
    if (commit == nullptr) continue;
    const absl::Status allowed = fences.CheckNotRevoked(commit->group);
    if (!allowed.ok()) return WithFailedIndex(allowed, i);
  }
  return absl::OkStatus();
}

absl::Status GuestWrite::WithCallerIndex(const absl::Status& error) const {
  const std::optional<std::size_t> index = FailedIndex(error);
  if (!index.has_value() || *index < size_ || *index - size_ >= checked_records_.size()) {
    return error;
  }
  return WithFailedIndex(error, checked_records_[*index - size_]);
}

}  // namespace eventlog::inline v1::internal::multiprocess
