#include "engine/replicas/replicator.h"

#include <utility>

#include "base/error.h"
#include "engine/topics/topic_state.h"
#include "fmt/format.h"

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
    if (replicas_->AreInSync(may_wait)) return absl::OkStatus();
    EVENTLOG_RETURN_IF_ERROR(role_->CheckWritable());
  }
  return MakeError(
      ErrorReason::kNotEnoughReplicas,
      fmt::format("topic {} has 'replicated' durability, but no other replica is in sync",
                  *topic.name()));
}

absl::Status Replicator::CheckReplicated(const TopicState& topic) const {
  return topic.needs_replicas() ? CheckInSync() : absl::OkStatus();
}

absl::Status Replicator::CheckInSync() const {
  const bool are_in_sync = replicas_ != nullptr && replicas_->AreInSync(/*may_wait=*/false);
  if (is_in_memory_ || are_in_sync) return absl::OkStatus();
  return MakeError(
      ErrorReason::kTimedOut,
      "lost contact with the other replicas; the records may or may not be replicated");
}

}  // namespace eventlog::inline v1::internal
