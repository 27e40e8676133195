// Share consumer options, partitions and acknowledgements.
#include "client/local_share_consumer.h"

#include <algorithm>
#include <string>

#include "base/error.h"
#include "base/text.h"
#include "base/validation_errors.h"
#include "client/hold_records.h"
#include "engine/call.h"
#include "engine/local_mutations.h"
#include "engine/topics/topic_state.h"
#include "eventlog/dead_letter.h"

namespace eventlog::inline v1::internal {
namespace {

ShareConsumerOptions WithDefaults(ShareConsumerOptions options) {
  if (options.dead_letter_topic.empty()) {
    options.dead_letter_topic = DeadLetter::TopicOf(options.group);
  }
  return options;
}

absl::Status CheckShareOptions(const ShareConsumerOptions& options) {
  ValidationErrors errors;
  const Subscription subscription(options.topics);
  const absl::Status topics = subscription.Check();
  const std::vector<std::string>& names = subscription.names();
  errors.Require(!options.group.empty(), "the option 'group' must not be empty");
  errors.Require(!options.topics.empty(), "the option 'topics' must not be empty");
  errors.Require(topics.ok(), ToStd(topics.message()));
  errors.Require(!std::binary_search(names.begin(), names.end(), options.dead_letter_topic),
                 "dead_letter_topic must not be one of the subscribed topics");
  errors.Require(options.max_poll_records >= 1 && options.max_poll_records <= 10'000,
                 "max_poll_records must be 1 to 10000");
  errors.Require(
      options.retry_backoff >= absl::Milliseconds(1) && options.retry_backoff <= absl::Hours(1),
      "retry_backoff must be 1 ms to 1 h");
  errors.Require(options.delivery_count_limit >= 1 && options.delivery_count_limit <= 1'000'000,
                 "delivery_count_limit must be 1 to 1000000");
  EVENTLOG_RETURN_IF_ERROR(errors.Check("ShareConsumerOptions"));
  return Annotate(CheckUserTopicName(options.dead_letter_topic), "dead_letter_topic");
}

}  // namespace

LocalShareHold::~LocalShareHold() {
  // In a forked child, do nothing: a thread of the parent may have held the queue's lock at the
  // fork.
  if (consumer_->engine()->fork_guard().Forked()) return;
  // A concurrent failover moves the jobs from the Sharing to the local queue, and a concurrent
  // step-down moves them back. So release them there both before and after.
  Sharing* const sharing = consumer_->engine()->role().sharing();
  if (sharing != nullptr) sharing->ReleaseHolder(holder_);
  bool any = false;
  {
    Wakeups wakeups;
    MutexLock lock(&queue_->mutex);
    for (const ShareRange& record : records_) {
      any = queue_->records.Drop(record.begin, holder_, consumer_->retries()) || any;
      queue_->before.Drop(record.begin, holder_, consumer_->retries());
    }
    if (any) queue_->waiters.NotifyLocked(&wakeups);
  }
  if (sharing != nullptr) sharing->ReleaseHolder(holder_);
  if (any) queue_->isolation->NoteRelease();
}

int32_t LocalShareHold::DeliveriesOf(int64_t offset) const {
  const auto found = std::find_if(records_.begin(), records_.end(),
                                  [offset](const ShareRange& one) { return one.begin == offset; });
  return found == records_.end() ? 0 : found->deliveries;
}

LocalShareConsumer::LocalShareConsumer(std::shared_ptr<Engine> engine, ShareConsumerOptions options,
                                       WorkerProcess* guest)
    : engine_(std::move(engine)),
      options_(WithDefaults(std::move(options))),
      retries_{absl::ToInt64Milliseconds(options_.retry_backoff), options_.delivery_count_limit},
      process_(guest != nullptr ? guest : engine_->queues()->own_process()),
      subscription_(options_.topics),
      sources_(std::make_shared<const Sources>()) {}

LocalShareConsumer::~LocalShareConsumer() { Dispose(); }

absl::StatusOr<std::shared_ptr<LocalShareConsumer>> LocalShareConsumer::Create(
    std::shared_ptr<Engine> engine, ShareConsumerOptions options, WorkerProcess* guest) {
  std::shared_ptr<LocalShareConsumer> state(
      new LocalShareConsumer(std::move(engine), std::move(options), guest));
  EVENTLOG_RETURN_IF_ERROR(CheckShareOptions(state->options_));
  const auto dead_letters = state->engine_->topics().Find(state->options_.dead_letter_topic);
  if (dead_letters.ok() && (*dead_letters)->config().cleanup_policy != CleanupPolicy::kDelete) {
    return MakeError(ErrorReason::kInvalidOption, "ShareConsumerOptions: dead_letter_topic " +
                                                      *(*dead_letters)->name() +
                                                      " is compacted, so it would lose jobs");
  }
  EVENTLOG_RETURN_IF_ERROR(state->Subscribe());
  return state;
}

absl::Status LocalShareConsumer::Subscribe() {
  for (const std::string& name : subscription_.names()) {
    EVENTLOG_RETURN_IF_ERROR(CheckNotReserved(name));
    EVENTLOG_ASSIGN_OR_RETURN(named_.emplace_back(), engine_->topics().Find(name));
  }
  EVENTLOG_RETURN_IF_ERROR(engine_->shares()->JoinWhenFree(options_.group));
  joined_ = true;
  Sharing* const sharing = engine_->role().sharing();
  if (sharing != nullptr && process_ == engine_->queues()->own_process()) {
    EVENTLOG_ASSIGN_OR_RETURN(registration_, sharing->owner_client()->Join(options_));
  }
  FollowTopics();
  return absl::OkStatus();
}

void LocalShareConsumer::HoldJobs() {
  const HoldOptions hold = {options_.group, options_.topics, options_.dead_letter_topic,
                            /*adds=*/true};
  holds_jobs_.store(HoldRecords(engine_.get(), hold).ok(), std::memory_order_relaxed);
}

bool LocalShareConsumer::FindMatching() {
  if (!subscription_.has_patterns()) return true;
  const int64_t changes = engine_->topics().changes();
  if (std::exchange(seen_topic_changes_, changes) == changes) return true;
  const auto before = std::exchange(matching_, engine_->topics().Matching(subscription_));
  std::erase_if(matching_,
                [this](const auto& topic) { return *topic->name() == options_.dead_letter_topic; });
  return matching_ == before;
}

std::shared_ptr<const LocalShareConsumer::Sources> LocalShareConsumer::FollowTopics() {
  MutexLock lock(&sources_mutex_);
  const bool is_same = FindMatching();
  std::size_t partitions = 0;
  for (const auto& topic : named_) partitions += topic->partitions().size();
  for (const auto& topic : matching_) partitions += topic->partitions().size();
  if (is_same && partitions == sources_->size()) return sources_;
  std::vector<std::shared_ptr<TopicState>> topics = named_;
  topics.insert(topics.end(), matching_.begin(), matching_.end());
  Sources sources;
  for (std::size_t i = 0; i < topics.size(); ++i) {
    const std::shared_ptr<TopicState>& topic = topics[i];
    for (const auto& partition : topic->partitions()) {
      const int32_t number = partition->name().identity.partition;
      const auto known = std::find_if(sources_->begin(), sources_->end(), [&](const auto& source) {
        return source->of.topic == topic && source->of.number() == number;
      });
      sources.push_back(
          known != sources_->end()
              ? *known
              : std::make_shared<ShareSource>(
                    SharedPartition{topic,
                                    engine_->shares()->Open({options_.group, topic->id(), number})},
                    i < named_.size()));
    }
  }
  sources_ = std::make_shared<const Sources>(std::move(sources));
  return sources_;
}

void LocalShareConsumer::Close() {
  if (engine_->fork_guard().Forked()) return;
  if (!closed_.exchange(true)) process_->CancelDrain();
  waiters_.Notify();
}

void LocalShareConsumer::Dispose() {
  if (engine_->fork_guard().Forked()) return AbandonReadiness();
  Close();
  {
    MutexLock lock(&readiness_mutex_);
    readiness_.reset();
    watched_.reset();
  }
  {
    MutexLock lock(&sources_mutex_);
    sources_ = std::make_shared<const Sources>();
  }
  registration_.reset();
  if (std::exchange(joined_, false)) engine_->shares()->Leave(options_.group);
}

bool LocalShareConsumer::IsInCall() const { return CallMark::IsInside(engine_.get()); }

// --- acknowledgements

template <typename Change>
absl::Status LocalShareConsumer::Acknowledge(const RecordView& record, Change change) {
  const Call call(engine_.get());
  EVENTLOG_RETURN_IF_ERROR(call.status());
  return engine_->Mutate(
      [&](auto& mutations) { return change(mutations, ShareHold::HeldBy(this, record)); });
}

absl::Status LocalShareConsumer::Accept(const RecordView& record) {
  return Acknowledge(record, [](auto& log, const HeldRecord& job) { return log.Accept(job); });
}

absl::Status LocalShareConsumer::Release(const RecordView& record, absl::Duration delay) {
  return Acknowledge(
      record, [&](auto& log, const HeldRecord& job) { return log.Release(job, retries_, delay); });
}

absl::Status LocalShareConsumer::GiveBack(const RecordView& record, absl::Duration delay) {
  return Acknowledge(record,
                     [&](auto& log, const HeldRecord& job) { return log.GiveBack(job, delay); });
}

absl::Status LocalShareConsumer::Exempt(const RecordView& record) {
  return Acknowledge(record, [](auto& log, const HeldRecord& job) { return log.Exempt(job); });
}

absl::Status LocalShareConsumer::Reject(const RecordView& record, const Rejection& why) {
  return Acknowledge(record, [&](auto& log, const HeldRecord& job) {
    return log.Reject(job, record, options_.dead_letter_topic, why);
  });
}

}  // namespace eventlog::inline v1::internal
