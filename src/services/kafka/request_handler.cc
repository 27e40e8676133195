#include "kafka/request_handler.h"

#include <re2/re2.h>

#include <algorithm>
#include <iterator>
#include <set>
#include <utility>

#include "engine/call.h"
#include "engine/offsets/group_offsets.h"
#include "kafka/protocol/requests.h"
#include "kafka/request/refusal.h"

namespace eventlog::inline v1::kafka {
namespace {

constexpr absl::Duration kExpiryInterval = absl::Seconds(1);

// Whether the request is small, and begins without replication or a transaction.
bool IsQuick(const ProduceRequest& request, TopicFinder* topics) {
  constexpr std::size_t kFewBytes = 64 << 10;
  std::size_t bytes = 0;
  for (const auto& topic : request.topics) {
    const auto found = topics->Find(topic).topic;
    if (found == nullptr || found->needs_replicas()) return false;
    for (const auto& partition : topic.partitions) {
      if (partition.records.has_value()) bytes += partition.records->bytes.size();
    }
  }
  return bytes <= kFewBytes && !request.transactional_id.has_value();
}

// Validates the key of a FindCoordinator request. A share group has one key per partition, in the
// form "group:topic id:partition".
bool IsCoordinatorKey(CoordinatorType type, const std::string& key, int16_t version) {
  constexpr int16_t kKnowsShares = 6;
  if (type == CoordinatorType::kShare) {
    return version >= kKnowsShares && re2::RE2::FullMatch(key, "(?s).+:[\\w-]{22}:\\d{1,9}");
  }
  return type == CoordinatorType::kGroup || type == CoordinatorType::kTransaction;
}

}  // namespace

RequestHandler::RequestHandler(std::shared_ptr<internal::Engine> engine, net::Loop* loop,
                               internal::EventFd records_ready, BrokerSettings settings,
                               int64_t max_memory_bytes, const Brokers* brokers,
                               const MakeHooks& make_hooks)
    : engine_(std::move(engine)),
      loop_(loop),
      standby_(loop),
      settings_(std::move(settings)),
      brokers_(brokers),
      topics_(engine_.get(), /*keeps_ids=*/make_hooks != nullptr),
      hooks_(make_hooks != nullptr ? make_hooks(this) : std::make_unique<TestHooks>()),
      metadata_(engine_.get(), &topics_, brokers, &settings_),
      placement_(engine_.get(), &topics_, brokers),
      configs_(engine_.get(), &topics_, brokers, &settings_),
      admin_(engine_.get(), &topics_, brokers, hooks_.get(), &settings_),
      transactions_(engine_.get(), &producers_,
                    {settings_.Number("transaction.max.timeout.ms"),
                     settings_.Number("transactional.id.expiration.ms")}),
      size_limit_(engine_.get(), max_memory_bytes),
      records_(engine_.get(), &topics_, &producers_, &transactions_, &size_limit_),
      produce_commits_(engine_.get(), loop),
      fetches_(engine_.get(), &topics_, loop, std::move(records_ready)),
      groups_(engine_.get(), &topics_, &configs_, &acls_, &transactions_, loop),
      share_records_(engine_.get()),
      share_offsets_(engine_.get(), &topics_, &share_records_),
      share_sessions_(engine_.get(), &topics_, &configs_, &acls_, brokers, hooks_.get(),
                      &share_records_, loop),
      acls_(engine_.get()),
      access_(engine_.get(), &acls_, &topics_),
      users_(engine_.get()),
      sasl_(engine_.get(), &users_, loop) {
  // Run the first check immediately, because it also writes the transaction markers that are
  // missing after a restart.
  ScheduleExpiry(absl::ZeroDuration());
  ScheduleProducerExpiry();
  if (!brokers->Describe({}).is_replicated) return;
  router_ = std::make_unique<ReplicaRouter>(
      engine_.get(), loop, &topics_,
      ReplicaRouter::Server{[this](Exchange exchange) { Handle(std::move(exchange)); },
                            [this](Exchange exchange) { Serve(std::move(exchange)); },
                            [this](bool leads) { ChangeRole(leads); }});
}

absl::Status RequestHandler::Secure(const KafkaSecurityOptions& options) {
  EVENTLOG_RETURN_IF_ERROR(users_.Load());
  EVENTLOG_RETURN_IF_ERROR(acls_.Load());
  if (!MustLogIn(options)) return absl::OkStatus();
  acls_.Enforce({options.super_users.begin(), options.super_users.end()});
  return users_.Add(options.passwords);
}

void RequestHandler::Clear() {
  if (router_ != nullptr) router_->Stop();
  hooks_->Clear();
  produce_commits_.Clear();
  producer_expiry_.reset();
  AbandonRequests();
}

void RequestHandler::AbandonRequests() {
  expiry_.reset();
  fetches_.Clear();
  groups_.Clear();
  share_sessions_.Clear();
}

void RequestHandler::ChangeRole(bool leads) {
  const internal::Call call(engine_.get());
  if (!call.status().ok()) return;
  EvictMembers();
  if (leads) groups_.Restore();
}

template <typename Response>
RequestHandler::Completion RequestHandler::RespondWith(Response response) {
  return [response = std::move(response)](Exchange exchange) mutable {
    exchange.Answer(std::move(response));
  };
}

void RequestHandler::Offload(Exchange exchange, absl::AnyInvocable<Completion()> work,
                             bool is_quick) {
  auto guarded = [this, work = std::move(work)]() mutable -> Completion {
    const internal::Call call(engine_.get());
    if (!call.status().ok()) return [](Exchange refused) { refused.Close(); };
    return work();
  };
  if (engine_->options().memory) return guarded()(std::move(exchange));
  Completion quick_end;
  if (is_quick && standby_.RunWithStandby([&] { quick_end = guarded(); })) {
    return quick_end(std::move(exchange));
  }
  loop_->RunBlocking(
      [this, exchange = std::move(exchange), guarded = std::move(guarded)]() mutable {
        loop_->Post([exchange = std::move(exchange), end = guarded()]() mutable {
          end(std::move(exchange));
        });
      });
}

namespace {

// Deduces the request type of a component's handler function.
template <typename Part, typename Response, typename Request, typename... More>
Request RequestOf(Response (Part::*)(const Request&, More...));
template <typename Part, typename Response, typename Request, typename... More>
Request RequestOf(Response (Part::*)(const Request&, More...) const);
template <typename Part, typename Request>
Request RequestOf(void (Part::*)(Exchange, const Request&));

// Calls a component's handler, passing the request version or the client if it accepts one.
template <auto kFunction, typename Part, typename Request>
auto CallHandler(Part& part, const Request& request, int16_t version, const net::Peer& peer) {
  if constexpr (requires { (part.*kFunction)(request, version); }) {
    return (part.*kFunction)(request, version);
  } else if constexpr (requires { (part.*kFunction)(request, peer); }) {
    return (part.*kFunction)(request, peer);
  } else {
    return (part.*kFunction)(request);
  }
}

// With several brokers, each broker's response lists only what it coordinates.
template <typename Response>
void KeepLocal(const Brokers& brokers, const net::Peer& peer, Response* response) {
  if constexpr (requires { brokers.KeepLocal(peer, response); }) brokers.KeepLocal(peer, response);
}

}  // namespace

template <auto kPart, auto kFunction>
void RequestHandler::Now(Exchange exchange) {
  decltype(RequestOf(kFunction)) request;
  const internal::Call call(engine_.get());
  if (!call.status().ok()) return exchange.Close();
  if (!exchange.Read(&request)) return;
  auto response =
      CallHandler<kFunction>(this->*kPart, request, exchange.version(), exchange.peer());
  KeepLocal(*brokers_, exchange.peer(), &response);
  exchange.Answer(std::move(response));
}

template <auto kPart, auto kFunction>
void RequestHandler::Blocking(Exchange exchange) {
  decltype(RequestOf(kFunction)) request;
  if (!exchange.Read(&request)) return;
  const int16_t version = exchange.version();
  const net::Peer peer = exchange.peer();
  Offload(std::move(exchange), [this, request = std::move(request), version, peer] {
    auto response = CallHandler<kFunction>(this->*kPart, request, version, peer);
    KeepLocal(*brokers_, peer, &response);
    return RespondWith(std::move(response));
  });
}

template <auto kPart, auto kFunction>
void RequestHandler::Later(Exchange exchange) {
  decltype(RequestOf(kFunction)) request;
  if (exchange.Read(&request)) ((this->*kPart).*kFunction)(std::move(exchange), request);
}

const RequestHandler::Entry RequestHandler::kEntries[] = {
    {api::kProduce.key, &RequestHandler::Produce},
    {api::kFetch.key, &RequestHandler::Later<&RequestHandler::fetches_, &Fetches::Fetch>},
    {api::kListOffsets.key,
     &RequestHandler::Blocking<&RequestHandler::records_, &Records::ListOffsets>},
    {api::kOffsetForLeaderEpoch.key,
     &RequestHandler::Blocking<&RequestHandler::records_, &Records::FindEpochs>},
    {api::kDeleteRecords.key,
     &RequestHandler::Blocking<&RequestHandler::records_, &Records::DeleteRecords>},
    {api::kInitProducerId.key, &RequestHandler::InitProducerId},
    {api::kDescribeProducers.key,
     &RequestHandler::Blocking<&RequestHandler::records_, &Records::DescribeProducers>},

    {api::kAddPartitionsToTxn.key, &RequestHandler::AddPartitionsToTransaction},
    {api::kAddOffsetsToTxn.key, &RequestHandler::Blocking<&RequestHandler::transactions_,
                                                          &TransactionCoordinator::AddOffsets>},
    {api::kTxnOffsetCommit.key, &RequestHandler::CommitInTransaction},
    {api::kEndTxn.key,
     &RequestHandler::Blocking<&RequestHandler::transactions_, &TransactionCoordinator::End>},
    {api::kWriteTxnMarkers.key, &RequestHandler::Blocking<&RequestHandler::transactions_,
                                                          &TransactionCoordinator::WriteMarkers>},
    {api::kDescribeTransactions.key,
     &RequestHandler::Blocking<&RequestHandler::transactions_, &TransactionCoordinator::Describe>},
    {api::kListTransactions.key,
     &RequestHandler::Blocking<&RequestHandler::transactions_, &TransactionCoordinator::List>},

    {api::kApiVersions.key, &RequestHandler::DescribeVersions},
    {api::kDescribeCluster.key, &RequestHandler::DescribeCluster},
    {api::kMetadata.key, &RequestHandler::DescribeTopics},
    {api::kCreateTopics.key,
     &RequestHandler::Blocking<&RequestHandler::admin_, &TopicAdmin::CreateTopics>},
    {api::kDeleteTopics.key, &RequestHandler::DeleteTopics},
    {api::kCreatePartitions.key,
     &RequestHandler::Blocking<&RequestHandler::admin_, &TopicAdmin::CreatePartitions>},
    {api::kDescribeConfigs.key,
     &RequestHandler::Now<&RequestHandler::configs_, &Configs::Describe>},
    {api::kIncrementalAlterConfigs.key,
     &RequestHandler::Blocking<&RequestHandler::configs_, &Configs::Change>},
    {api::kAlterConfigs.key,
     &RequestHandler::Blocking<&RequestHandler::configs_, &Configs::Replace>},
    {api::kListConfigResources.key,
     &RequestHandler::Now<&RequestHandler::configs_, &Configs::List>},
    {api::kDescribeTopicPartitions.key,
     &RequestHandler::Now<&RequestHandler::metadata_, &Metadata::DescribePartitions>},

    {api::kDescribeLogDirs.key,
     &RequestHandler::Now<&RequestHandler::placement_, &Placement::DescribeLogDirs>},
    {api::kAlterReplicaLogDirs.key,
     &RequestHandler::Now<&RequestHandler::placement_, &Placement::AlterLogDirs>},
    {api::kElectLeaders.key,
     &RequestHandler::Now<&RequestHandler::placement_, &Placement::ElectLeaders>},
    {api::kAlterPartitionReassignments.key,
     &RequestHandler::Now<&RequestHandler::placement_, &Placement::Reassign>},
    {api::kListPartitionReassignments.key,
     &RequestHandler::Now<&RequestHandler::placement_, &Placement::ListReassignments>},
    {api::kDescribeQuorum.key,
     &RequestHandler::Now<&RequestHandler::placement_, &Placement::DescribeQuorum>},

    {api::kFindCoordinator.key, &RequestHandler::FindCoordinator},
    {api::kJoinGroup.key, &RequestHandler::JoinGroup},
    {api::kSyncGroup.key, &RequestHandler::Later<&RequestHandler::groups_, &Groups::Sync>},
    {api::kHeartbeat.key, &RequestHandler::Now<&RequestHandler::groups_, &Groups::Heartbeat>},
    {api::kLeaveGroup.key, &RequestHandler::Later<&RequestHandler::groups_, &Groups::Leave>},
    {api::kConsumerGroupHeartbeat.key,
     &RequestHandler::Later<&RequestHandler::groups_, &Groups::ConsumerGroupHeartbeat>},
    {api::kConsumerGroupDescribe.key,
     &RequestHandler::Now<&RequestHandler::groups_, &Groups::DescribeNew>},
    {api::kDescribeGroups.key, &RequestHandler::Now<&RequestHandler::groups_, &Groups::Describe>},
    {api::kListGroups.key, &RequestHandler::Now<&RequestHandler::groups_, &Groups::List>},
    {api::kOffsetCommit.key, &RequestHandler::CommitOffsets},
    {api::kOffsetFetch.key, &RequestHandler::FetchOffsets},
    {api::kDeleteGroups.key, &RequestHandler::DeleteGroups},
    {api::kOffsetDelete.key, &RequestHandler::DeleteOffsets},

    {api::kShareGroupHeartbeat.key,
     &RequestHandler::Later<&RequestHandler::groups_, &Groups::ShareGroupHeartbeat>},
    {api::kShareGroupDescribe.key,
     &RequestHandler::Now<&RequestHandler::groups_, &Groups::DescribeShared>},
    {api::kShareFetch.key,
     &RequestHandler::Later<&RequestHandler::share_sessions_, &ShareSessions::Fetch>},
    {api::kShareAcknowledge.key,
     &RequestHandler::Later<&RequestHandler::share_sessions_, &ShareSessions::Acknowledge>},
    {api::kDescribeShareGroupOffsets.key,
     &RequestHandler::Now<&RequestHandler::share_offsets_, &ShareOffsets::Describe>},
    {api::kAlterShareGroupOffsets.key,
     &RequestHandler::Blocking<&RequestHandler::share_offsets_, &ShareOffsets::Alter>},
    {api::kDeleteShareGroupOffsets.key,
     &RequestHandler::Blocking<&RequestHandler::share_offsets_, &ShareOffsets::Delete>},
    {api::kSaslHandshake.key, &RequestHandler::Later<&RequestHandler::sasl_, &Sasl::Handshake>},
    {api::kSaslAuthenticate.key,
     &RequestHandler::Later<&RequestHandler::sasl_, &Sasl::Authenticate>},
    {api::kDescribeUserScramCredentials.key,
     &RequestHandler::Now<&RequestHandler::users_, &Users::Describe>},
    {api::kDescribeClientQuotas.key,
     &RequestHandler::Now<&RequestHandler::users_, &Users::DescribeQuotas>},
    {api::kAlterUserScramCredentials.key,
     &RequestHandler::Blocking<&RequestHandler::users_, &Users::Alter>},
    {api::kDescribeAcls.key, &RequestHandler::Now<&RequestHandler::acls_, &Acls::Describe>},
    {api::kCreateAcls.key, &RequestHandler::Blocking<&RequestHandler::acls_, &Acls::Create>},
    {api::kDeleteAcls.key, &RequestHandler::Blocking<&RequestHandler::acls_, &Acls::Delete>},
};

void RequestHandler::Handle(Exchange exchange) {
  static_assert(std::size(kEntries) == std::size(kApis), "every advertised API needs a handler");
  const Login* const login = Sasl::LoginOf(exchange);
  if (login != nullptr) Refresh();
  if (Sasl::IsToken(exchange)) return sasl_.TakeToken(std::move(exchange));
  const bool is_served = exchange.Open();
  const int16_t api_key = exchange.api().key;
  if (!is_served && api_key == api::kApiVersions.key) {
    // Respond in version 0, so that a newer client can learn which versions are supported.
    exchange.UseOldestVersion();
    ApiVersionsResponse response = ListVersions();
    response.error_code = ErrorCode::kUnsupportedVersion;
    return exchange.Answer(std::move(response));
  }
  const bool is_unauthenticated = login != nullptr && login->trust() != Login::Trust::kTrusted;
  if (!is_served || (is_unauthenticated && !Sasl::IsAllowedBeforeLogin(exchange.api()))) {
    return exchange.Close();
  }
  if (router_ != nullptr) return router_->Route(std::move(exchange));
  if (!hooks_->Intercept(&exchange)) Serve(std::move(exchange));
}

void RequestHandler::CheckPassword(const std::string& user, const std::string& password,
                                   absl::AnyInvocable<void(bool is_right)> then) {
  Refresh();
  // Password hashing takes milliseconds, so keep it off the loop thread.
  loop_->RunBlocking([this, user, password, then = std::move(then)]() mutable {
    loop_->Post([then = std::move(then), is_right = users_.IsPassword(user, password)]() mutable {
      then(is_right);
    });
  });
}

void RequestHandler::Refresh() {
  // Replication changes the users and ACLs only on a follower, so a leader can skip the check. A
  // new leader checks once more, for changes that it received as a follower since the previous
  // request.
  const bool follows = !engine_->role().CheckWritable().ok();
  const bool has_followed = std::exchange(follows_, follows);
  if ((!follows && !has_followed) || (!users_.HasChanged() && !acls_.HasChanged())) return;
  const internal::Call call(engine_.get());
  if (!call.status().ok()) return;
  // If loading fails, keep the users and ACLs that are already loaded. Corruption is reported at
  // the next startup.
  users_.Load().IgnoreError();
  acls_.Load().IgnoreError();
}

void RequestHandler::Serve(Exchange exchange) {
  const Login* const login = Sasl::LoginOf(exchange);
  if (login != nullptr && !access_.Admit(login->user(), &exchange)) return;
  Dispatch(std::move(exchange));
}

void RequestHandler::Dispatch(Exchange exchange) {
  const int16_t api_key = exchange.api().key;
  const auto* const entry =
      std::find_if(std::begin(kEntries), std::end(kEntries),
                   [&](const Entry& known) { return known.api_key == api_key; });
  (this->*entry->answer)(std::move(exchange));
}

void RequestHandler::Refuse(Exchange exchange, ErrorCode code) {
  ProduceRequest produce;
  if (exchange.api().key == api::kProduce.key && exchange.Decode(&produce)) {
    records_.NoteRefused(produce);
  }
  if (!RefuseWhole(&exchange, code)) Dispatch(std::move(exchange));
}

void RequestHandler::Expire() {
  groups_.Tick();
  share_sessions_.Tick();
  transactions_.Expire();
  producers_.Expire(engine_->log_time().Now());
}

void RequestHandler::EvictMembers() {
  fetches_.AnswerAllEmpty();  // an application may treat a closed connection as fatal
  AbandonRequests();
}

void RequestHandler::Reset() {
  for (const std::string& group : engine_->offsets()->Groups()) {
    engine_->groups()->DeleteGroup(group).IgnoreError();
  }
  transactions_.Reset();
  if (!transactions_.is_idle()) ScheduleExpiry(kExpiryInterval);
  configs_.Reset();
  acls_.Reset();
  users_.Reset();
}

ApiVersionsResponse RequestHandler::ListVersions() {
  ApiVersionsResponse response;
  // Transaction version 2 (KIP-890): the first batch implicitly adds its partition to the
  // transaction, and each transaction has its own epoch.
  constexpr int16_t kTransactionVersion = 2;
  response.supported_features = {{"transaction.version", 0, kTransactionVersion}};
  response.finalized_features_epoch = 0;
  response.finalized_features = {{"transaction.version", kTransactionVersion, kTransactionVersion}};
  for (const Api& api : kApis) {
    response.api_keys.push_back({api.key, api.min_version, api.max_version});
  }
  return response;
}

void RequestHandler::DescribeVersions(Exchange exchange) {
  ApiVersionsRequest request;
  if (!exchange.Read(&request)) return;
  if (const ErrorCode code = metadata_.Check(request, exchange.peer()); code != ErrorCode::kNone) {
    ApiVersionsResponse refused;
    refused.error_code = code;
    return exchange.Answer(std::move(refused));
  }
  ApiVersionsResponse response = ListVersions();
  // Java clients before 3.8 reject a supported feature whose minimum version is 0. As in Kafka,
  // such features are therefore sent only in ApiVersions version 4 and later.
  constexpr int16_t kAcceptsMinVersionZero = 4;
  if (exchange.version() < kAcceptsMinVersionZero) response.supported_features.reset();
  exchange.Answer(std::move(response));
}

void RequestHandler::DescribeCluster(Exchange exchange) {
  DescribeClusterRequest request;
  if (exchange.Read(&request)) exchange.Answer(metadata_.Describe(request, exchange.peer()));
}

void RequestHandler::DescribeTopics(Exchange exchange) {
  MetadataRequest request;
  if (!exchange.Read(&request)) return;
  const int16_t version = exchange.version();
  const net::Peer peer = exchange.peer();
  Offload(std::move(exchange), [this, request = std::move(request), version, peer] {
    return RespondWith(metadata_.Describe(request, version, peer));
  });
}

void RequestHandler::DeleteTopics(Exchange exchange) {
  DeleteTopicsRequest request;
  if (!exchange.Read(&request)) return;
  Offload(std::move(exchange), [this, request = std::move(request)] {
    return RespondWith(admin_.DeleteTopics(request));
  });
}

void RequestHandler::Produce(Exchange exchange) {
  ProduceRequest request;
  if (!exchange.Read(&request)) return;
  const int16_t version = exchange.version();
  auto pin = exchange.pin();
  const bool is_quick = IsQuick(request, &topics_);
  auto produce = [this, request = std::move(request), version, pin]() mutable -> Completion {
    hooks_->BeforeProduce(&request);
    PendingProduce pending = records_.Produce(request, version, pin);
    const bool is_acknowledged = pending.IsAcknowledged();
    if (is_acknowledged) pending.Finish(absl::OkStatus());
    return [this, is_acknowledged, acks = request.acks,
            begun = std::move(pending)](Exchange unanswered) mutable {
      is_acknowledged ? AnswerProduce(std::move(unanswered), acks, std::move(begun.response()))
                      : produce_commits_.Add(std::move(unanswered), acks, std::move(begun));
    };
  };
  Offload(std::move(exchange), std::move(produce), is_quick);
}

void RequestHandler::JoinGroup(Exchange exchange) {
  JoinGroupRequest request;
  if (!exchange.Read(&request)) return;
  // After another UNKNOWN_MEMBER_ID, a client may back off for seconds.
  if (hooks_->IsReplaced(request, exchange)) request.member_id.clear();
  groups_.Join(std::move(exchange), request);
}

void RequestHandler::InitProducerId(Exchange exchange) {
  InitProducerIdRequest request;
  if (!exchange.Read(&request)) return;
  if (request.transactional_id.has_value() && expiry_ == nullptr) ScheduleExpiry(kExpiryInterval);
  const int16_t version = exchange.version();
  Offload(std::move(exchange), [this, request = std::move(request), version] {
    return RespondWith(records_.InitProducerId(request, version));
  });
}

void RequestHandler::ScheduleExpiry(absl::Duration delay) {
  expiry_ = loop_->After(delay, [this] {
    const auto look = [this] {
      const internal::Call call(engine_.get());
      if (call.status().ok()) transactions_.Expire();
    };
    engine_->options().memory ? look() : loop_->RunBlocking(look);
    transactions_.is_idle() ? expiry_.reset() : ScheduleExpiry(kExpiryInterval);
  });
}

void RequestHandler::ScheduleProducerExpiry() {
  constexpr absl::Duration kInterval = absl::Minutes(10);  // as in Kafka
  producer_expiry_ = loop_->After(kInterval, [this] {
    loop_->RunBlocking([this] { producers_.Expire(engine_->log_time().Now()); });
    ScheduleProducerExpiry();
  });
}

void RequestHandler::AddPartitionsToTransaction(Exchange exchange) {
  AddPartitionsToTxnRequest request;
  if (!exchange.Read(&request)) return;
  const int16_t version = exchange.version();
  Offload(std::move(exchange), [this, request = std::move(request), version] {
    for (const auto& topic : request.topics) hooks_->BeforeAddToTransaction(topic.name);
    return RespondWith(transactions_.AddPartitions(request, version));
  });
}

void RequestHandler::FetchOffsets(Exchange exchange) {
  OffsetFetchRequest request;
  const internal::Call call(engine_.get());
  if (!call.status().ok()) return exchange.Close();
  if (!exchange.Read(&request)) return;
  OffsetFetchResponse response = groups_.FetchOffsets(request, exchange.version());
  // Old versions have one group, and new ones a list.
  hooks_->AddStartOffsets(request.group_id, exchange.client(), &response.topics);
  for (std::size_t i = 0; i < response.groups.size(); ++i) {
    OffsetFetchResponse::Group& group = response.groups[i];
    hooks_->AddStartOffsets(group.group_id, exchange.client(), &group.topics);
    // Java consumers throw on this error, so spare the members that a reset has removed.
    const bool is_stale = hooks_->HasStaleMembers(group.group_id);
    const ErrorCode checked = is_stale ? ErrorCode::kNone : groups_.CheckFetch(request.groups[i]);
    if (checked != ErrorCode::kNone) group = {group.group_id, {}, checked};
  }
  exchange.Answer(std::move(response));
}

void RequestHandler::CommitOffsets(Exchange exchange) {
  OffsetCommitRequest request;
  if (!exchange.Read(&request)) return;
  const ErrorCode checked = groups_.CheckCommit(request);
  Offload(std::move(exchange), [this, request = std::move(request), checked] {
    return RespondWith(groups_.Commit(request, checked));
  });
}

void RequestHandler::CommitInTransaction(Exchange exchange) {
  TxnOffsetCommitRequest request;
  if (!exchange.Read(&request)) return;
  const ErrorCode checked = groups_.CheckCommit(request);
  const int16_t version = exchange.version();
  Offload(std::move(exchange), [this, request = std::move(request), version, checked] {
    return RespondWith(groups_.Commit(request, version, checked));
  });
}

void RequestHandler::DeleteGroups(Exchange exchange) {
  DeleteGroupsRequest request;
  if (!exchange.Read(&request)) return;
  DeleteGroupsResponse response;
  std::set<std::string> known;  // existing groups, including those without commits
  for (const std::string& group : request.groups) {
    bool was_known = false;
    response.results.push_back({group, groups_.Forget(group, &was_known), {}});
    const bool is_free = response.results.back().error_code == ErrorCode::kNone;
    if (is_free && share_records_.Forget(group)) was_known = true;
    if (was_known) known.insert(group);
  }
  Offload(std::move(exchange), [this, response = std::move(response), known]() mutable {
    for (auto& result : response.results) {
      if (result.error_code != ErrorCode::kNone) continue;
      result.error_code = groups_.Delete(result.group_id);
      const bool is_done = result.error_code == ErrorCode::kGroupIdNotFound;
      if (is_done && known.contains(result.group_id)) result.error_code = ErrorCode::kNone;
    }
    return RespondWith(std::move(response));
  });
}

void RequestHandler::DeleteOffsets(Exchange exchange) {
  OffsetDeleteRequest request;
  if (!exchange.Read(&request)) return;
  auto subscriptions = groups_.SubscriptionsOf(request.group_id);
  const bool is_known = groups_.Knows(request.group_id);  // even without offsets
  Offload(std::move(exchange),
          [this, request = std::move(request), subscriptions = std::move(subscriptions), is_known] {
            OffsetDeleteResponse response = groups_.DeleteOffsets(request, subscriptions);
            if (is_known && response.error_code == ErrorCode::kGroupIdNotFound) {
              response.error_code = ErrorCode::kNone;
            }
            return RespondWith(std::move(response));
          });
}

void RequestHandler::FindCoordinator(Exchange exchange) {
  FindCoordinatorRequest request;
  if (!exchange.Read(&request)) return;
  FindCoordinatorResponse response;
  const Cluster cluster = brokers_->Describe(exchange.peer());
  const int16_t version = exchange.version();
  const std::optional<std::string> unsupported = request.key_type == CoordinatorType::kTransaction
                                                     ? transactions_.WhyUnsupported()
                                                     : std::nullopt;
  const auto find = [&](const std::string& key) -> FindCoordinatorResponse::Coordinator {
    if (!IsCoordinatorKey(request.key_type, key, version)) {
      return {.key = key, .error_code = ErrorCode::kInvalidRequest};
    }
    if (unsupported.has_value()) {
      return {.key = key,
              .error_code = TransactionCoordinator::kUnsupported,
              .error_message = unsupported};
    }
    const Broker* const broker = cluster.Find(
        cluster.is_replicated ? cluster.controller : brokers_->topology()->CoordinatorOf(key));
    if (broker == nullptr) return {.key = key, .error_code = ErrorCode::kCoordinatorNotAvailable};
    return {key, broker->node_id, broker->host, broker->port};
  };
  for (const std::string& key : request.coordinator_keys)
    response.coordinators.push_back(find(key));
  const auto only = find(request.key);  // old request versions have a single key instead of a list
  response.error_code = only.error_code;
  response.error_message = only.error_message;
  response.node_id = only.node_id;
  response.host = only.host;
  response.port = only.port;
  exchange.Answer(std::move(response));
}

}  // namespace eventlog::inline v1::kafka
