#include "client/committer.h"

#include <algorithm>
#include <utility>

#include "base/error.h"
#include "engine/local_mutations.h"
#include "engine/topics/open_topics.h"
#include "group/offset_store.h"

namespace eventlog::inline v1::internal {

absl::Status Committer::CommitWhenDue() {
  if (!has_to_commit()) return absl::OkStatus();
  const absl::Duration now = engine_->clock()->Monotonic();
  if (now < next_commit_) return absl::OkStatus();
  // Set the time of the next auto-commit first. If this commit fails, the following polls then
  // return records instead of failing again.
  next_commit_ = now + options_.auto_commit_interval;
  const absl::Status committed = CommitPositions(WaitPolicy::kForPoll);
  // In a guest, ignore a commit that times out because the owner process is unresponsive, so that
  // polling continues. The log's observer is notified of the unresponsive owner separately.
  const bool is_silent = engine_->is_guest() && ReasonOf(committed) == ErrorReason::kTimedOut;
  return is_silent || member_.has_lost_group() ? absl::OkStatus() : committed;  // the poll recovers
}

absl::Status Committer::CommitPositions(WaitPolicy wait_policy) {
  std::vector<TopicPartitionOffset> offsets;
  for (const auto& fetcher : fetchers_) {
    if (!fetcher->position().has_value() || !fetcher->topic()->CheckNotDeleted().ok()) continue;
    offsets.push_back({*fetcher->topic()->name(), fetcher->number(), *fetcher->position(),
                       fetcher->position_epoch(), ""});
  }
  EVENTLOG_RETURN_IF_ERROR(Commit(std::move(offsets), wait_policy));
  uncommitted_ = false;
  return absl::OkStatus();
}

absl::Status Committer::Commit(std::vector<TopicPartitionOffset> offsets, WaitPolicy wait_policy) {
  if (options_.group.empty()) {
    return MakeError(ErrorReason::kNoGroup, "cannot commit offsets: the consumer has no group");
  }
  if (offsets.empty()) return absl::OkStatus();
  EVENTLOG_RETURN_IF_ERROR(engine_->replicator().CheckLeads());
  EVENTLOG_RETURN_IF_ERROR(member_.CheckRegistration());
  const ConsumerGroupMetadata member = member_.Metadata();
  for (const TopicPartitionOffset& offset : offsets) {
    const int32_t id = engine_->memberships()->TopicReadBy(member, offset.topic);
    EVENTLOG_ASSIGN_OR_RETURN(const auto topic, engine_->topics().Find(offset.topic, id));
    EVENTLOG_RETURN_IF_ERROR(topic->FindPartition(offset.partition).status());
    EVENTLOG_RETURN_IF_ERROR(
        engine_->memberships()->CheckOwner(member, {offset.topic, offset.partition}));
  }
  return engine_->Mutate(
      [&](auto& mutations) { return mutations.Commit(member, std::move(offsets), wait_policy); });
}

absl::StatusOr<std::vector<TopicPartitionOffset>> Committer::Committed() const {
  if (options_.group.empty()) {
    return MakeError(ErrorReason::kNoGroup, "a consumer without a group has no committed offsets");
  }
  std::vector<TopicPartitionOffset> assigned;
  for (TopicPartitionOffset& offset : engine_->offsets()->Committed(options_.group)) {
    const bool ours = std::any_of(fetchers_.begin(), fetchers_.end(), [&](const auto& fetcher) {
      return fetcher->number() == offset.partition && *fetcher->topic()->name() == offset.topic;
    });
    if (ours) assigned.push_back(std::move(offset));
  }
  return assigned;
}

}  // namespace eventlog::inline v1::internal
