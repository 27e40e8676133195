#include "multiprocess/owner/served_guest.h"

#include <algorithm>
#include <set>
#include <utility>

#include "engine/topics/topic_manager.h"
#include "engine/topics/topic_state.h"
#include "format/records_access.h"
#include "group/reservations.h"

namespace eventlog::inline v1::internal::multiprocess {
namespace {

// Returns the partitions of `all` that are not in `others`.
std::vector<TopicPartition> Without(const std::vector<TakenPartition>& all,
                                    const std::vector<TakenPartition>& others) {
  std::set<std::pair<int32_t, int32_t>> known;
  for (const TakenPartition& each : others) known.emplace(each.topic_id, each.partition.partition);
  std::vector<TopicPartition> rest;
  for (const TakenPartition& each : all) {
    if (!known.contains({each.topic_id, each.partition.partition})) rest.push_back(each.partition);
  }
  return rest;
}

GuestJob JobOf(const RecordView& view, int32_t deliveries) {
  const HeldRecord held = ShareHold::Of(view)->At(view.offset());
  GuestJob job = {*held.topic->name(), held.topic->id(),    view.partition(),
                  view.offset(),       view.leader_epoch(), RecordsAccess::TimestampMs(view),
                  held.holder,         deliveries};
  const ProducerRecord record = view;
  job.record.resize(EncodedRecordBytes(record, 0, 0));
  EncodeRecord(job.record.data(), record, 0, 0);
  return job;
}

}  // namespace

ServedGuest::ServedGuest(GuestEnvironment environment, Hello hello, bool keeps_partitions)
    : engine_(environment.engine),
      server_(std::move(environment)),
      keeps_partitions_(keeps_partitions),
      process_(engine_->shares()) {
  UpdateConsumers(std::move(hello.consumers), /*removed=*/{});
  for (auto& [id, consumer] : consumers_) {
    if (consumer.member != nullptr && keeps_partitions)
      consumer.member->Claim(consumer.state.member->owned);
  }
  for (const Holding& holding : hello.holdings) jobs_.Claim(holding, process_.id());
}

ServedGuest::~ServedGuest() {
  registration_.reset();
  jobs_.FreeAll(is_closing_ ? LentJobs::Cause::kClosed : LentJobs::Cause::kEnded);
}

void ServedGuest::Take(Report report) {
  is_listening_ = true;
  is_closing_ = is_closing_ || report.closes;
  report_ = std::max(report_, report.number);
  for (const ShareHolder holder : report.let_go) jobs_.Free(holder, LentJobs::Cause::kAbandoned);
  for (const int64_t take : report.abandoned) jobs_.FreeTaken(take);
  if (!report.consumers.empty() || !report.removed.empty()) {
    UpdateConsumers(std::move(report.consumers), report.removed);
  }
}

// --- Registrations

void ServedGuest::UpdateConsumers(std::vector<RegistrationState> states,
                                  const std::vector<int64_t>& removed) {
  registration_.reset();
  jobs_.ForgetAcknowledged();  // so that an unused queue can be dropped when its consumer leaves
  for (const int64_t id : removed) consumers_.erase(id);
  for (RegistrationState& state : states) {
    Registration& consumer = consumers_[state.id];
    // Reuse the existing registration, unless the guest claims that the consumer has gained or lost
    // its group membership, which a consumer never does.
    if (consumer.state.member.has_value() != state.member.has_value()) consumer = {};
    consumer.state = std::move(state);
    consumer.has_reported = true;
    if (consumer.member == nullptr || !consumer.state.member.has_value()) continue;
    consumer.member->SetAssignment(consumer.state.partitions);
    consumer.member->NotePolled(consumer.state.member->last_poll_ms);
  }
  JoinAll();
  FindWatched();
}

void ServedGuest::JoinAll() {
  has_blocked_join_ = false;
  for (auto& [id, consumer] : consumers_) {
    const bool yields =
        consumer.state.is_new || (consumer.state.member.has_value() && !keeps_partitions_);
    if (consumer.has_joined || (yields && engine_->shares()->is_held())) continue;
    if (yields && IsJoinBlocked(consumer.state)) {
      has_blocked_join_ = true;
      continue;
    }
    registration_.reset();
    consumer.has_joined = true;
    if (consumer.state.member.has_value()) {
      consumer.refusal = JoinGroup(*consumer.state.member, &consumer);
    } else if (consumer.state.worker.has_value()) {
      consumer.refusal = JoinAsWorker(&consumer);
    }
  }
}

bool ServedGuest::IsJoinBlocked(const RegistrationState& state) const {
  const auto is_blocked = [this](const auto& consumer) {
    return consumer.has_value() &&
           (engine_->offsets()->HasBriefMember(consumer->group) ||
            std::any_of(consumer->topics.begin(), consumer->topics.end(), [this](const auto& name) {
              return engine_->topic_manager()->unpublished()->Contains(name);
            }));
  };
  return is_blocked(state.member) || is_blocked(state.worker);
}

absl::Status ServedGuest::JoinAsWorker(Registration* consumer) {
  const ShareConsumerOptions& options = *consumer->state.worker;
  // A non-owning pointer, because the engine owns this object.
  EVENTLOG_ASSIGN_OR_RETURN(
      auto state,
      LocalShareConsumer::Create({std::shared_ptr<Engine>(), engine_}, options, &process_));
  consumer->worker = std::make_unique<JobDispatcher::Worker>(server_.jobs, options,
                                                             std::move(state), [this, consumer] {
                                                               consumer->has_jobs = true;
                                                               server_.on_jobs();
                                                             });
  return absl::OkStatus();
}

absl::Status ServedGuest::JoinGroup(const MemberState& state, Registration* consumer) {
  EVENTLOG_RETURN_IF_ERROR(CheckGroupName(state.group));
  EVENTLOG_RETURN_IF_ERROR(engine_->shares()->CheckHasOffsets(state.group));
  EVENTLOG_RETURN_IF_ERROR(CheckNotReserved(*engine_->offsets(), state.group, state.assignor));
  const Subscription subscription(state.topics);
  EVENTLOG_RETURN_IF_ERROR(subscription.Check());
  for (const TopicRef& topic : state.named) {
    EVENTLOG_RETURN_IF_ERROR(engine_->topics().Find(topic.name, topic.id).status());
  }
  EVENTLOG_ASSIGN_OR_RETURN(
      auto member, engine_->memberships()->JoinWhenFree(state.group, state.assignor, state.id));
  if (!state.topics.empty()) {
    EVENTLOG_RETURN_IF_ERROR(engine_->topics().Subscribe(member.get(), subscription).status());
  }
  engine_->groups()->NoteMember();
  member->SetAssignment(consumer->state.partitions);
  member->NotePolled(state.last_poll_ms);
  consumer->member = std::move(member);
  return absl::OkStatus();
}

void ServedGuest::FindWatched() {
  std::map<const Partition*, Watched> before = std::exchange(watched_, {});
  for (const auto& [id, consumer] : consumers_) {
    for (const auto& [name, number] : consumer.state.partitions) {
      const auto topic = engine_->topics().Find(name);
      if (!topic.ok() || !(*topic)->FindPartition(number).ok()) continue;
      const std::shared_ptr<Partition>& partition = (*topic)->partition(number);
      auto known = before.extract(partition.get());
      watched_.emplace(partition.get(), known.empty() ? Watched{partition} : known.mapped());
    }
  }
}

// --- Notifications

// Registers with the wait sets of everything that the guest is interested in. This is done only
// while the guest waits for a notification, so a guest that is still processing the previous one
// adds no cost to appends.
void ServedGuest::Listen() {
  if (registration_.has_value()) return;
  std::vector<WaitSet*> sets = {engine_->notifier()->guests()};
  for (const auto& [key, watched] : watched_) sets.push_back(watched.partition->waiters());
  for (const auto& [id, consumer] : consumers_) {
    if (consumer.member != nullptr) sets.push_back(consumer.member->waiters());
  }
  registration_.emplace(server_.wake, std::move(sets));
}

std::optional<Notification> ServedGuest::TakeNotification() {
  if (!is_listening_) return std::nullopt;
  JoinAll();
  Listen();  // register before checking, so that no wakeup is missed
  Notification notification = {report_, engine_->health().Check()};
  const int64_t topics = engine_->topics().changes();
  bool has_any = std::exchange(sent_topic_changes_, topics) != topics ||
                 notification.report != last_sent_.report ||
                 notification.health.ok() != last_sent_.health.ok();
  for (auto& [key, watched] : watched_) {
    const int64_t end = watched.partition->high_watermark();
    has_any = std::exchange(watched.sent_end, end) != end || has_any;
  }
  last_sent_ = notification;
  for (auto& [id, consumer] : consumers_) {
    if (auto update = UpdateFor(&consumer)) notification.consumers.push_back(*std::move(update));
  }
  if (!has_any && notification.consumers.empty()) return std::nullopt;
  if (!notification.consumers.empty()) {
    const auto offsets = engine_->topics().Find(kConsumerOffsetsTopic);
    notification.offsets_end = offsets.ok() ? (*offsets)->partition(0)->high_watermark() : 0;
  }
  is_listening_ = false;
  registration_.reset();
  return notification;
}

std::optional<ConsumerUpdate> ServedGuest::UpdateFor(Registration* consumer) {
  if (!consumer->has_joined) return std::nullopt;
  ConsumerUpdate notification = {consumer->state.id, consumer->refusal};
  const bool is_first = !std::exchange(consumer->is_join_sent, true);
  if (consumer->member != nullptr) {
    notification.change = ChangeOf(consumer);
    // Send a new member an assignment change even if it is empty. That makes the guest load the
    // latest committed offsets, including those of the group's previous member.
    if (is_first && consumer->state.is_new && !notification.change.has_value())
      notification.change.emplace();
    if (notification.change.has_value()) ++consumer->changes;
  }
  notification.has_jobs = std::exchange(consumer->has_jobs, false);
  return is_first || notification.change.has_value() || notification.has_jobs
             ? std::optional(notification)
             : std::nullopt;
}

// Returns the member's next assignment change, or nullopt while the guest has not applied the
// previous one. The guest releases revoked partitions by omitting them from its next report.
std::optional<GroupChange> ServedGuest::ChangeOf(Registration* consumer) {
  const MemberState& state = *consumer->state.member;
  Membership* const member = consumer->member.get();
  if (state.topics.empty() || state.changes != consumer->changes || !state.has_followed) {
    return std::nullopt;
  }
  if (!std::exchange(consumer->has_reported, false) && !member->has_updates()) return std::nullopt;
  const std::vector<TakenPartition> owned = member->Owned();
  // First revoke the partitions that the guest believes it has but this owner did not assign to it.
  GroupChange change = {.revoked = Without(state.owned, owned)};
  if (!change.revoked.empty()) return change;
  std::vector<TopicPartitionOffset> begins;
  for (const auto& [partition, topic_id, begin] : state.owned) {
    begins.push_back({partition.topic, partition.partition, begin});
  }
  member->SetBegin(begins);
  change = member->Follow(Without(owned, state.owned));
  if (change.revoked.empty() && change.taken.empty()) return std::nullopt;
  return change;
}

// --- Jobs

LocalShareConsumer* ServedGuest::FindWorker(int64_t consumer) const {
  const auto found = consumers_.find(consumer);
  const bool is_worker = found != consumers_.end() && found->second.worker != nullptr;
  return is_worker ? found->second.worker->consumer() : nullptr;
}

Response ServedGuest::DeliverJobs(const TakeJobs& request, absl::Status status,
                                  const ConsumerRecords& records) {
  Response response = {std::move(status)};
  const auto found = consumers_.find(request.consumer);
  LocalShareConsumer* const worker = found->second.worker->consumer();
  jobs_.ForgetAcknowledged();
  const std::vector<int32_t> deliveries = jobs_.Add(records, worker->retries(), request.number);
  for (std::size_t i = 0; i < records.size(); ++i) {
    response.jobs.push_back(JobOf(records[i], deliveries[i]));
  }
  response.has_more = !response.status.ok() || worker->has_updates();
  found->second.has_jobs = false;
  using State = JobDispatcher::Worker::State;
  found->second.worker->NoteTake(response.has_more       ? State::kAsking
                                 : response.jobs.empty() ? State::kIdle
                                                         : State::kWorking);
  return response;
}

}  // namespace eventlog::inline v1::internal::multiprocess
