#include "remote/server/served_session.h"

#include <utility>

#include "client/handle_access.h"
#include "engine/offsets/group_offsets.h"
#include "fmt/format.h"

namespace eventlog::inline v1::remote {

using internal::HandleAccess;
using internal::MutexLock;

ServedSession::ServedSession(const SessionEnvironment& environment, SessionId id, const Open& open)
    : environment_(environment),
      id_(id),
      engine_(HandleAccess::State(*environment.log)),
      jobs_(engine_, environment.dispatcher),
      notes_(engine_.get(), id, open) {}

absl::StatusOr<Topic> ServedSession::TopicOf(const TopicRef& topic) const {
  const internal::Call call(engine_.get());
  EVENTLOG_RETURN_IF_ERROR(call.status());
  EVENTLOG_RETURN_IF_ERROR(internal::CheckNotReserved(topic.name));
  EVENTLOG_ASSIGN_OR_RETURN(auto state, engine_->topics().Find(topic.name, topic.id));
  return HandleAccess::Make<Topic>(std::move(state));
}

ServedSession::MemberKey ServedSession::KeyOf(const ConsumerGroupMetadata& member) {
  return {member.group, member.member_id.empty() ? member.generation : -1, member.member_id};
}

std::function<void()> ServedSession::ReadyCallback(HandleId handle) const {
  return [this, handle] { environment_.on_ready(id_, handle); };
}

absl::Status ServedSession::CheckNewHandle(HandleId id) const {
  if (handles_.contains(id)) return absl::InvalidArgumentError("the handle exists already");
  if (handles_.size() < kMaxHandles) return absl::OkStatus();
  return absl::ResourceExhaustedError(
      fmt::format("a remote log can have at most {} consumers and share consumers", kMaxHandles));
}

std::shared_ptr<ServedConsumer> ServedSession::AddConsumer(const ConsumerImage& image,
                                                           Consumer consumer) {
  auto served =
      std::make_shared<ServedConsumer>(std::move(consumer), image.options, ReadyCallback(image.id));
  handles_.insert(image.id);
  MutexLock lock(&mutex_);
  return consumers_[image.id] = std::move(served);
}

absl::StatusOr<ConsumerReply> ServedSession::NewConsumer(const ConsumerImage& image) {
  MutexLock changes(&changes_mutex_);
  EVENTLOG_RETURN_IF_ERROR(CheckNewHandle(image.id));
  EVENTLOG_ASSIGN_OR_RETURN(Consumer consumer, log().NewConsumer(image.options));
  if (const internal::Call call(engine_.get()); call.status().ok()) {
    HandleAccess::State(consumer)->CopySettings(image.places);
  }
  const auto served = AddConsumer(image, std::move(consumer));
  notes_.Add(served->group(), served->is_exclusive());
  return served->Use([](Consumer&, ConsumerReply*) { return absl::OkStatus(); });
}

absl::Status ServedSession::AddWorker(HandleId id, const ShareConsumerOptions& options) {
  EVENTLOG_RETURN_IF_ERROR(CheckNewHandle(id));
  EVENTLOG_RETURN_IF_ERROR(jobs_.AddWorker(id, options, ReadyCallback(id)));
  handles_.insert(id);
  return absl::OkStatus();
}

absl::Status ServedSession::NewWorker(HandleId id, const ShareConsumerOptions& options) {
  MutexLock changes(&changes_mutex_);
  {
    const internal::Call call(engine_.get());
    EVENTLOG_RETURN_IF_ERROR(call.status());
    engine_->groups()->AwaitGuests();
    EVENTLOG_RETURN_IF_ERROR(AddWorker(id, options));
  }
  notes_.Add(options.group, /*is_exclusive=*/false);
  return absl::OkStatus();
}

absl::Status ServedSession::ResumeConsumer(const ConsumerImage& image) {
  EVENTLOG_RETURN_IF_ERROR(CheckNewHandle(image.id));
  ConsumerOptions options = image.options;
  if (!options.group.empty() &&
      !notes_.IsReserved(options.group, options.assignor == Assignor::kExclusive)) {
    return LostGroup(options.group);
  }
  // The places replace these, which may be out of range by now.
  options.assignment.clear();
  if (!options.topics.empty() && options.from.has_value()) options.from = OffsetSpec::Earliest();
  if (!options.topics.empty() && options.until.has_value()) options.until = OffsetSpec::Latest();
  EVENTLOG_ASSIGN_OR_RETURN(auto state, internal::ConsumerState::Create(engine_, options));
  EVENTLOG_RETURN_IF_ERROR(state->Restore(image.places));
  const ConsumerGroupMetadata member = state->member().Metadata();
  AddConsumer(image, HandleAccess::Make<Consumer>(std::move(state)));
  MutexLock lock(&mutex_);
  if (!options.group.empty()) members_[KeyOf(image.member)] = member;
  return absl::OkStatus();
}

absl::StatusOr<Failures> ServedSession::Resume(const ClientImage& image) {
  MutexLock changes(&changes_mutex_);
  if (std::exchange(has_resumed_, true) || image.revoked.size() > kMaxHandles) {
    return absl::InvalidArgumentError("the session cannot be resumed");
  }
  Failures failures;
  std::vector<std::pair<std::string, bool>> groups;
  std::vector<ConsumerGroupMetadata> revoked = image.revoked;
  {
    const internal::Call call(engine_.get());
    EVENTLOG_RETURN_IF_ERROR(call.status());
    engine_->groups()->AwaitGuests();
    for (const Holding& holding : image.holdings) jobs_.Claim(holding);
    for (const auto& [id, options] : image.workers) {
      const absl::Status added = AddWorker(id, options);
      if (added.ok()) groups.emplace_back(options.group, false);
      if (!added.ok()) failures.emplace_back(id, added);
    }
    for (const ConsumerImage& consumer : image.consumers) {
      const absl::Status resumed = ResumeConsumer(consumer);
      if (resumed.ok()) {
        groups.emplace_back(consumer.options.group,
                            consumer.options.assignor == Assignor::kExclusive);
        continue;
      }
      failures.emplace_back(consumer.id, resumed);
      if (!consumer.options.group.empty()) revoked.push_back(consumer.member);
    }
  }
  // The groups stay reserved until all members have their partitions.
  for (const auto& [group, is_exclusive] : groups) notes_.Add(group, is_exclusive);
  notes_.EndReservations();
  MutexLock lock(&mutex_);
  for (const ConsumerGroupMetadata& member : revoked) members_[KeyOf(member)] = std::nullopt;
  return failures;
}

absl::StatusOr<std::shared_ptr<ServedConsumer>> ServedSession::FindConsumer(HandleId id) {
  MutexLock lock(&mutex_);
  if (const auto found = consumers_.find(id); found != consumers_.end()) return found->second;
  return internal::MakeError(ErrorReason::kGroupActive, "the consumer has lost its group");
}

absl::StatusOr<ConsumerGroupMetadata> ServedSession::Translate(
    const ConsumerGroupMetadata& member) {
  MutexLock lock(&mutex_);
  const auto found = members_.empty() ? members_.end() : members_.find(KeyOf(member));
  if (found == members_.end()) return member;
  if (!found->second.has_value()) return LostGroup(member.group);
  return *found->second;
}

void ServedSession::Release(const Releases& releases) {
  for (const ShareHolder holder : releases.holders) jobs_.Abandon(holder);
  if (releases.handles.empty()) return;
  MutexLock changes(&changes_mutex_);
  for (const HandleId id : releases.handles) {
    if (handles_.erase(id) == 0) continue;
    if (const ServedJobs::Worker worker = jobs_.RemoveWorker(id)) {
      notes_.Remove(worker->options().group, /*is_exclusive=*/false);
      continue;
    }
    const std::shared_ptr<ServedConsumer> consumer = *FindConsumer(id);
    notes_.Remove(consumer->group(), consumer->is_exclusive());
    MutexLock lock(&mutex_);
    consumers_.erase(id);
  }
}

void ServedSession::End(Ending ending) {
  MutexLock changes(&changes_mutex_);
  notes_.Reserve();
  jobs_.End(ending == Ending::kClosed ? ServedJobs::Cause::kClosed : ServedJobs::Cause::kEnded);
  {
    MutexLock lock(&mutex_);
    consumers_.clear();
  }
  if (ending != Ending::kSuspended) notes_.EndReservations();
}

}  // namespace eventlog::inline v1::remote
