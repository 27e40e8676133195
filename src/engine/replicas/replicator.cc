#include "engine/replicas/replicator.h"

#include <utility>

#include "base/error.h"
#include "engine/replicas/replicas.h"
#include "engine/topics/topic_state.h"
#include "fmt/format.h"
#include "format/change.h"

namespace eventlog::inline v1::internal {

absl::Status Replicator::Replicate(std::string change,
                                   absl::FunctionRef<absl::Status()> make) const {
  EVENTLOG_RETURN_IF_ERROR(role_->CheckWritable());
  if (replicas_ == nullptr) return make();
  absl::Status made;
  EVENTLOG_RETURN_IF_ERROR(replicas_->Commit(std::move(change), [&] { return made = make(); }));
  return made;
}

absl::Status Replicator::AwaitReplicas(const TopicState& topic, bool may_wait) const {
  if (!topic.needs_replicas() || is_in_memory_) return absl::OkStatus();
  if (replicas_ != nullptr) {
    EVENTLOG_RETURN_IF_ERROR(role_->CheckWritable());
    if (replicas_->AreInSync(topic.min_in_sync(), may_wait)) return absl::OkStatus();
    EVENTLOG_RETURN_IF_ERROR(role_->CheckWritable());
  }
  return MakeError(
      ErrorReason::kNotEnoughReplicas,
      fmt::format("topic {} requires {} in-sync replicas, because of 'replicated' durability or "
                  "min.insync.replicas, but fewer are in sync",
                  *topic.name(), topic.min_in_sync()));
}

absl::Status Replicator::CheckReplicated(const TopicState& topic) const {
  return topic.needs_replicas() ? CheckInSync(topic.min_in_sync()) : absl::OkStatus();
}

absl::Status Replicator::ConfirmLeadership() const {
  if (replicas_ == nullptr) return absl::OkStatus();
  const absl::Status committed =
      Replicate(EncodeChange(absl::Span<const ChangedLogStart>()), [] { return absl::OkStatus(); });
  return ReasonOf(committed) == ErrorReason::kTimedOut ? NotLeaderError() : committed;
}

absl::Status Replicator::CheckInSync(int32_t count) const {
  const bool are_in_sync = replicas_ != nullptr && replicas_->AreInSync(count, /*may_wait=*/false);
  if (is_in_memory_ || are_in_sync) return absl::OkStatus();
  return MakeError(
      ErrorReason::kTimedOut,
      "lost contact with the other replicas; the records may or may not be replicated");
}

}  // namespace eventlog::inline v1::internal
