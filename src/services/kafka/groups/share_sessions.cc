#include "kafka/groups/share_sessions.h"

#include <algorithm>
#include <limits>

#include "kafka/security/sasl.h"
#include "kafka/topics/known_configs.h"

namespace eventlog::inline v1::kafka {
namespace {

constexpr int32_t kOpensSession = 0;
constexpr int32_t kClosesSession = -1;
// Kafka's defaults.
constexpr int64_t kLockMs = 30'000;
constexpr int64_t kDeliveryLimit = 5;
constexpr int64_t kMaxLocks = 2000;                         // per member and partition
constexpr int64_t kMaxShareFetchBytes = int64_t{64} << 20;  // caps the client's max_bytes

// Groups partition responses by topic. The map's keys start with the topic id.
template <typename Topic, typename Answers>
std::vector<Topic> TopicsOf(Answers answers) {
  std::vector<Topic> topics;
  for (auto& [id, answer] : answers) {
    if (topics.empty() || topics.back().topic_id.bytes != id.first) {
      topics.push_back({{}, {id.first}, {}});
    }
    topics.back().partitions.push_back(std::move(answer));
  }
  return topics;
}

bool HasAcknowledgements(const std::vector<ShareFetchRequest::Topic>& topics) {
  return std::any_of(topics.begin(), topics.end(), [](const auto& topic) {
    return std::any_of(topic.partitions.begin(), topic.partitions.end(), [](const auto& partition) {
      return !partition.acknowledgement_batches.empty();
    });
  });
}

}  // namespace

// A partition of a session.
struct ShareSessions::Part {
  ShareLocks locks;
  // false if the partition is kept in the session only so that the member can acknowledge its
  // records
  bool is_fetched = true;

  // Returns whether the member may acquire more records here. `most` is the maximum number of
  // acquisition locks.
  bool HasRoom(std::size_t most) const { return is_fetched && locks.size() < most; }
};

struct ShareSessions::Session {
  Session(const Name& its_name, const Exchange& opened_by, internal::ShareGroups* groups)
      : name(its_name),
        owner(Sasl::SenderOf(opened_by)),
        connection(opened_by.peer().connection),
        membership(std::in_place, groups, its_name.group),
        holder(groups->NewHolder()) {}

  const Name name;
  const Principal owner;
  const uint64_t connection;
  // Ends with the session, although a worker thread may keep this object for longer.
  std::optional<ShareMembership> membership;
  const internal::ShareHolder holder;
  int32_t epoch = 1;  // the session epoch that the next request must have
  bool is_open = true;
  std::map<PartitionId, Part> parts = {};
  std::size_t fetches = 0;
};

struct ShareSessions::Waiting {
  Exchange exchange;
  ShareFetchRequest request;
  std::shared_ptr<Session> session;
  absl::Duration deadline;
  std::map<PartitionId, ShareFetchResponse::Partition> answers = {};
  bool has_news = false;  // the response has content and can be sent
  // The following fields are set while the fetch waits for records.
  std::vector<SharedPartition> watched = {};  // keeps the wait sets of these queues alive
  std::unique_ptr<internal::WaitRegistration> registration = {};
  std::unique_ptr<net::Loop::Planned> timer = {};

  ShareFetchResponse::Partition* AnswerOf(const PartitionId& id) {
    ShareFetchResponse::Partition& answer = answers[id];
    answer.index = id.second;
    return &answer;
  }
};

template <typename Work, typename Then>
void ShareSessions::Run(Work work, Then then) {
  if (engine_->options().memory) return then(work());
  loop_->RunBlocking([this, work = std::move(work), then = std::move(then)]() mutable {
    loop_->Post([result = work(), then = std::move(then)]() mutable { then(std::move(result)); });
  });
}

int32_t ShareSessions::LockMs(const std::string& group) const {
  return static_cast<int32_t>(configs_->OfGroup(group, kShareLockConfig).value_or(kLockMs));
}

std::size_t ShareSessions::MaxLocks(const std::string& group) const {
  return static_cast<std::size_t>(
      configs_->OfGroup(group, kShareMaxLocksConfig).value_or(kMaxLocks));
}

IsolationLevel ShareSessions::IsolationOf(const std::string& group) const {
  return configs_->TextOfGroup(group, kShareIsolationConfig) == "read_committed"
             ? IsolationLevel::kReadCommitted
             : IsolationLevel::kReadUncommitted;
}

// --- sessions

ErrorCode ShareSessions::Enter(const Exchange& exchange, const std::optional<std::string>& group,
                               const std::optional<std::string>& member, int32_t epoch,
                               std::shared_ptr<Session>* session) {
  if (group.value_or("").empty() || member.value_or("").empty()) return ErrorCode::kInvalidRequest;
  const Name name = {*group, *member, brokers_->ReachedBy(exchange.peer())};
  const auto known = sessions_.find(name);
  const bool is_others =
      known != sessions_.end() && known->second->owner.user != Sasl::SenderOf(exchange).user;
  if (is_others) return ErrorCode::kShareSessionNotFound;
  if (epoch == kOpensSession) {
    if (known != sessions_.end()) End(known->second.get());
    if (sessions_.size() >= kMaxSessions) return ErrorCode::kShareSessionLimitReached;
    *session = std::make_shared<Session>(name, exchange, engine_->shares());
    // Joining fails if the group name is in use by a consumer group.
    const absl::Status& joined = (*session)->membership->status();
    if (!joined.ok()) return CodeOfJoin(joined, ErrorCode::kGroupIdNotFound);
    sessions_.emplace(name, *session);
    ScheduleTick();
    return ErrorCode::kNone;
  }
  if (known == sessions_.end()) return ErrorCode::kShareSessionNotFound;
  *session = known->second;
  if (epoch == kClosesSession) return ErrorCode::kNone;
  int32_t& next = (*session)->epoch;
  if (epoch != next) return ErrorCode::kInvalidShareSessionEpoch;
  next = next == std::numeric_limits<int32_t>::max() ? 1 : next + 1;
  return ErrorCode::kNone;
}

void ShareSessions::End(Session* session) {
  session->is_open = false;
  session->parts.clear();
  session->membership.reset();
  const auto known = sessions_.find(session->name);
  if (known != sessions_.end() && known->second.get() == session) sessions_.erase(known);
}

void ShareSessions::Disconnect(uint64_t connection) {
  std::vector<std::shared_ptr<Session>> ended;
  for (const auto& [name, session] : sessions_) {
    if (session->connection == connection) ended.push_back(session);
  }
  for (const auto& session : ended) End(session.get());
}

void ShareSessions::Clear() {
  timer_.reset();
  waiting_.clear();
  while (!sessions_.empty()) End(sessions_.begin()->second.get());
}

// A periodic check is cheaper than a timer for each lock.
void ShareSessions::ScheduleTick() {
  if (timer_ != nullptr || sessions_.empty()) return;
  timer_ = loop_->After(absl::Milliseconds(100), [this] { Tick(); });
}

void ShareSessions::Tick() {
  timer_.reset();
  for (const auto& [name, session] : sessions_) {
    for (auto& [id, part] : session->parts) part.locks.ReleaseExpired(now());
  }
  ScheduleTick();
}

// --- acknowledgements

void ShareSessions::Settle(const std::shared_ptr<Session>& session, const Topics& topics,
                           bool can_renew, absl::AnyInvocable<void(Codes)> then) {
  Codes codes;
  std::vector<PartitionId> ids;
  std::vector<ShareRecords::Settled> settled;
  for (const auto& topic : topics) {
    for (const auto& partition : topic.partitions) {
      if (partition.acknowledgement_batches.empty()) continue;
      const PartitionId id = {topic.topic_id.bytes, partition.index};
      const auto part = session->parts.find(id);
      const ShareLocks* const locks = part == session->parts.end() ? nullptr : &part->second.locks;
      ShareAcks acks;
      codes[id] = ParseAcks(partition.acknowledgement_batches, can_renew, locks, &acks);
      const bool is_unknown = locks == nullptr && topics_->ById(topic.topic_id).topic == nullptr;
      if (is_unknown) codes[id] = ErrorCode::kUnknownTopicId;
      if (codes[id] != ErrorCode::kNone) continue;
      ids.push_back(id);
      settled.push_back({locks->of(), session->holder, std::move(acks)});
    }
  }
  if (settled.empty()) return then(std::move(codes));
  struct Result {
    std::vector<ShareRecords::Settled> settled;
    std::vector<ErrorCode> codes;
  };
  Run(
      [this, settled = std::move(settled)]() mutable {
        std::vector<ErrorCode> written = records_->Settle(settled);
        return Result{std::move(settled), std::move(written)};
      },
      [this, session, ids = std::move(ids), codes = std::move(codes),
       then = std::move(then)](Result result) mutable {
        const absl::Duration renewed_until =
            now() + absl::Milliseconds(LockMs(session->name.group));
        for (std::size_t i = 0; i < ids.size(); ++i) {
          codes[ids[i]] = result.codes[i];
          const auto part = session->parts.find(ids[i]);
          if (result.codes[i] != ErrorCode::kNone || part == session->parts.end()) continue;
          part->second.locks.Apply(result.settled[i].acks, renewed_until);
        }
        then(std::move(codes));
      });
}

void ShareSessions::Acknowledge(Exchange exchange, const ShareAcknowledgeRequest& request) {
  const int32_t epoch = request.share_session_epoch;
  std::shared_ptr<Session> session;
  const ErrorCode code = epoch == kOpensSession ? ErrorCode::kInvalidShareSessionEpoch
                                                : Enter(exchange, request.group_id,
                                                        request.member_id, epoch, &session);
  if (code != ErrorCode::kNone) {
    ShareAcknowledgeResponse refused;
    refused.error_code = code;
    return exchange.Answer(std::move(refused));
  }
  Settle(session, request.topics, request.is_renew_ack,
         [this, session, epoch, exchange = std::move(exchange)](const Codes& codes) mutable {
           if (epoch == kClosesSession) End(session.get());
           std::map<PartitionId, ShareAcknowledgeResponse::Partition> answers;
           for (const auto& [id, partition_code] : codes) {
             answers[id].index = id.second;
             answers[id].error_code = partition_code;
           }
           ShareAcknowledgeResponse response;
           response.acquisition_lock_timeout_ms = LockMs(session->name.group);
           response.topics = TopicsOf<ShareAcknowledgeResponse::Topic>(std::move(answers));
           exchange.Answer(std::move(response));
         });
}

// --- fetches

void ShareSessions::Fetch(Exchange exchange, const ShareFetchRequest& request) {
  const int32_t epoch = request.share_session_epoch;
  const bool has_limits = request.max_wait_ms != 0 || request.min_bytes != 0 ||
                          request.max_bytes != 0 || request.max_records != 0;
  const bool is_wrong = (request.is_renew_ack && has_limits) ||
                        (epoch == kOpensSession && HasAcknowledgements(request.topics));
  std::shared_ptr<Session> session;
  const ErrorCode code =
      is_wrong ? ErrorCode::kInvalidRequest
               : Enter(exchange, request.group_id, request.member_id, epoch, &session);
  if (code != ErrorCode::kNone) {
    ShareFetchResponse refused;
    refused.error_code = code;
    return exchange.Answer(std::move(refused));
  }
  const absl::Duration deadline = now() + absl::Milliseconds(std::max(request.max_wait_ms, 0));
  const auto fetch = std::make_shared<Waiting>(
      Waiting{std::move(exchange), request, std::move(session), deadline});
  Settle(fetch->session, request.topics, request.is_renew_ack, [this, fetch](const Codes& codes) {
    for (const auto& [id, partition_code] : codes) {
      ShareFetchResponse::Partition* const answer = fetch->AnswerOf(id);
      answer->acknowledge_error_code = partition_code;
      fetch->has_news = fetch->has_news || partition_code != ErrorCode::kNone;
    }
    if (fetch->request.share_session_epoch == kClosesSession) {
      End(fetch->session.get());
      return Answer(fetch.get());
    }
    OpenTopics(fetch);
  });
}

void ShareSessions::OpenTopics(const std::shared_ptr<Waiting>& fetch) {
  std::vector<std::shared_ptr<internal::TopicState>> added;
  for (const auto& topic : fetch->request.topics) {
    const auto known = fetch->session->parts.lower_bound({topic.topic_id.bytes, 0});
    const bool is_known =
        known != fetch->session->parts.end() && known->first.first == topic.topic_id.bytes;
    const TopicFinder::Found found = topics_->ById(topic.topic_id);
    if (!is_known && found.topic != nullptr) added.push_back(found.topic);
  }
  if (added.empty()) {
    AddPartitions(fetch.get());
    return Try(fetch);
  }
  const std::string group = fetch->session->name.group;
  const char* const by_default = hooks_->IsResumed(group) ? "earliest" : "latest";
  const absl::Time from =
      ParseShareReset(configs_->TextOfGroup(group, kShareResetConfig).value_or(by_default),
                      absl::FromUnixMillis(engine_->log_time().Now().wall_ms))
          .value_or(absl::InfiniteFuture());
  Run(
      [this, group, added = std::move(added), from] {
        absl::Status status;
        for (const auto& topic : added) status.Update(records_->Open(group, *topic, from));
        return status;
      },
      [this, fetch](const absl::Status& status) {
        if (status.ok()) {
          AddPartitions(fetch.get());
          return Try(fetch);
        }
        // librdkafka reports only the errors of partitions to the application.
        ShareFetchResponse failed;
        for (const auto& topic : fetch->request.topics) {
          auto& answer = failed.topics.emplace_back();
          answer.topic_id = topic.topic_id;
          for (const auto& partition : topic.partitions) {
            answer.partitions.push_back({partition.index, CodeOf(status)});
          }
        }
        fetch->exchange.Answer(std::move(failed));
      });
}

// Adds the request's partitions to the session, and stops fetching the partitions in the request's
// forgotten_topics.
void ShareSessions::AddPartitions(Waiting* fetch) {
  Session* const session = fetch->session.get();
  if (!session->is_open) return;
  for (const auto& topic : fetch->request.topics) {
    const TopicFinder::Found found = topics_->ById(topic.topic_id);
    for (const auto& partition : topic.partitions) {
      const PartitionId id = {topic.topic_id.bytes, partition.index};
      const auto part = session->parts.find(id);
      if (part != session->parts.end()) {
        part->second.is_fetched = true;
        continue;
      }
      if (const ErrorCode code = found.Check(partition.index); code != ErrorCode::kNone) {
        fetch->AnswerOf(id)->error_code = code;
        fetch->has_news = true;
        continue;
      }
      const auto queue =
          engine_->shares()->Open({session->name.group, found.topic->id(), id.second});
      session->parts.emplace(id, Part{ShareLocks({found.topic, queue}, session->holder)});
    }
  }
  for (const auto& topic : fetch->request.forgotten_topics) {
    for (const int32_t partition : topic.partitions) {
      const auto part = session->parts.find({topic.topic_id.bytes, partition});
      if (part != session->parts.end()) part->second.is_fetched = false;
    }
  }
}

void ShareSessions::Try(const std::shared_ptr<Waiting>& fetch) {
  Session* const session = fetch->session.get();
  ShareRecords::Limits limits;
  limits.max_records = static_cast<std::size_t>(std::max(fetch->request.max_records, 0));
  limits.max_bytes = std::min<int64_t>(fetch->request.max_bytes, kMaxShareFetchBytes);
  limits.delivery_count_limit = static_cast<int32_t>(
      configs_->OfGroup(session->name.group, kShareLimitConfig).value_or(kDeliveryLimit));
  limits.lock_duration = absl::Milliseconds(LockMs(session->name.group));
  limits.isolation_level = IsolationOf(session->name.group);
  const std::size_t max_locks = MaxLocks(session->name.group);
  std::vector<ShareRecords::Source> sources;
  for (const auto& [id, part] : session->parts) {
    if (!part.HasRoom(max_locks)) continue;
    // The partition's leader and the ACLs may have changed since the partition was added to the
    // session.
    const std::string& topic = *part.locks.of().topic->name();
    const bool is_led =
        brokers_->topology()->ReplicasOf(*part.locks.of().topic, id.second).leader ==
        session->name.broker;
    if (is_led && acls_->Allow(session->owner, AclOperation::kRead, AclResource::kTopic, topic)) {
      sources.push_back({part.locks.of(), max_locks - part.locks.size()});
      continue;
    }
    fetch->AnswerOf(id)->error_code =
        is_led ? ErrorCode::kTopicAuthorizationFailed : ErrorCode::kNotLeaderOrFollower;
    fetch->has_news = true;
  }
  // Rotate the first partition on each fetch, so that no partition starves.
  if (!sources.empty()) {
    const auto first = static_cast<std::ptrdiff_t>(session->fetches++ % sources.size());
    std::rotate(sources.begin(), sources.begin() + first, sources.end());
  }
  Run([this, sources = std::move(sources), holder = session->holder,
       limits] { return records_->Take(sources, holder, limits); },
      [this, fetch](std::vector<ShareRecords::Taken> taken) { Finish(fetch, std::move(taken)); });
}

void ShareSessions::Finish(const std::shared_ptr<Waiting>& fetch,
                           std::vector<ShareRecords::Taken> taken) {
  Session* const session = fetch->session.get();
  if (!session->is_open) {  // destroying `taken` releases its records
    ShareFetchResponse late;
    late.error_code = ErrorCode::kShareSessionNotFound;
    return fetch->exchange.Answer(std::move(late));
  }
  // In a test broker, IdOf returns another ID for a deleted topic whose name is reused.
  std::map<std::pair<int32_t, int32_t>, PartitionId> ids;
  for (const auto& [id, part] : session->parts) ids[{part.locks.of().topic->id(), id.second}] = id;
  for (ShareRecords::Taken& each : taken) {
    const SharedPartition& of = each.locks.of();
    const PartitionId id = ids.at({of.topic->id(), of.number()});
    ShareFetchResponse::Partition* const answer = fetch->AnswerOf(id);
    answer->error_code = each.error_code;
    answer->records.bytes = std::move(each.records);
    answer->acquired_records = std::move(each.acquired);
    fetch->has_news = true;
    session->parts.at(id).locks.Merge(std::move(each.locks));
  }
  const bool wants_any = fetch->request.max_records > 0 && fetch->request.max_bytes > 0;
  const bool can_wait = wants_any && now() < fetch->deadline;
  if (fetch->has_news || !can_wait) return Answer(fetch.get());
  Wait(fetch);
}

void ShareSessions::Answer(Waiting* fetch) {
  ShareFetchResponse response;
  response.acquisition_lock_timeout_ms = LockMs(fetch->session->name.group);
  response.topics = TopicsOf<ShareFetchResponse::Topic>(std::move(fetch->answers));
  fetch->exchange.Answer(std::move(response));
}

void ShareSessions::Wait(const std::shared_ptr<Waiting>& fetch) {
  if (records_ready_ == nullptr) {
    absl::StatusOr<internal::EventFd> fd = internal::EventFd::Create();
    if (!fd.ok()) return Answer(fetch.get());  // the client will retry
    const int number = fd->fd();
    records_ready_ = std::make_unique<internal::Event>(*std::move(fd));
    watch_ = loop_->WhenReadable(number, [this] { TryAll(); });
  }
  const std::size_t max_locks = MaxLocks(fetch->session->name.group);
  fetch->watched.clear();
  for (const auto& [id, part] : fetch->session->parts) {
    if (part.HasRoom(max_locks)) fetch->watched.push_back(part.locks.of());
  }
  std::vector<internal::WaitSet*> sets = {engine_->notifier()->sleepers()};
  for (const SharedPartition& partition : fetch->watched) {
    sets.push_back(partition.partition()->waiters());
    sets.push_back(&partition.queue->waiters);
  }
  fetch->registration =
      std::make_unique<internal::WaitRegistration>(records_ready_.get(), std::move(sets));
  waiting_.push_back(fetch);
  // Check the queues again: records that became available before we registered triggered no wakeup.
  // Also compute when the next retry backoff ends. That triggers no wakeup either, so it needs a
  // timer.
  const internal::LogMoment moment = engine_->log_time().Now();
  const IsolationLevel level = IsolationOf(fetch->session->name.group);
  absl::Duration until_due = absl::InfiniteDuration();
  for (const SharedPartition& partition : fetch->watched) {
    internal::ShareQueue* const queue = partition.queue.get();
    internal::MutexLock lock(&queue->mutex);
    if (queue->records.HasNext(moment, EndOf(*partition.partition(), level))) records_ready_->Set();
    until_due = std::min(until_due, queue->records.UntilDue(moment));
  }
  const absl::Duration left = fetch->deadline - now();
  fetch->timer =
      loop_->After(std::min(left, until_due), [this, raw = fetch.get(), ends = left <= until_due] {
        if (ends) raw->deadline = absl::ZeroDuration();
        records_ready_->Set();
      });
}

void ShareSessions::TryAll() {
  records_ready_->Clear();
  for (const auto& fetch : std::exchange(waiting_, {})) {
    fetch->registration.reset();
    fetch->timer.reset();
    Try(fetch);
  }
}

}  // namespace eventlog::inline v1::kafka
