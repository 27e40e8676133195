#include "kafka/security/access.h"

#include <algorithm>
#include <array>
#include <iterator>
#include <optional>
#include <type_traits>
#include <utility>
#include <vector>

#include "engine/topics/open_topics.h"
#include "kafka/protocol/requests.h"
#include "kafka/request/refusal.h"

namespace eventlog::inline v1::kafka {
namespace {

// A required permission: `operation` must be allowed on every resource of this type that the
// request names.
struct Need {
  AclResource type = {};
  AclOperation operation = {};
};
using Needs = std::array<Need, 3>;

ErrorCode RefusalOf(AclResource type) {
  switch (type) {
    case AclResource::kTopic:
      return ErrorCode::kTopicAuthorizationFailed;
    case AclResource::kGroup:
      return ErrorCode::kGroupAuthorizationFailed;
    case AclResource::kTransactionalId:
      return ErrorCode::kTransactionalIdAuthorizationFailed;
    default:
      return ErrorCode::kClusterAuthorizationFailed;
  }
}

AclResource TypeOf(ResourceType type) {
  switch (type) {
    case ResourceType::kTopic:
      return AclResource::kTopic;
    case ResourceType::kGroup:
      return AclResource::kGroup;
    default:
      return AclResource::kCluster;
  }
}

template <typename T>
void MoveAll(std::vector<T>* from, std::vector<T>* to) {
  std::move(from->begin(), from->end(), std::back_inserter(*to));
  from->clear();
}

// Authorizes one request of one client.
class RequestAuthorizer {
 public:
  RequestAuthorizer(const Acls* acls, TopicFinder* topics, const Needs* needs, Principal who)
      : acls_(acls), topics_(topics), needs_(needs), who_(std::move(who)) {}

  bool Allow(AclOperation operation, AclResource type, std::string_view name) const {
    if (acls_->Allow(who_, operation, type, name)) return true;
    // As in Kafka, Create on the cluster allows creating any topic, and Write on any topic implies
    // IdempotentWrite.
    if (operation == AclOperation::kCreate && type == AclResource::kTopic) {
      return acls_->Allow(who_, operation, AclResource::kCluster, kClusterName);
    }
    return operation == AclOperation::kIdempotentWrite &&
           acls_->AllowSome(who_, AclOperation::kWrite, AclResource::kTopic);
  }
  // Returns kNone if the request's required operations are allowed on the resource. Also returns
  // kNone if `name` is nullopt, which means that the resource does not exist.
  ErrorCode Check(AclResource type, const std::optional<std::string>& name) const {
    if (type == AclResource{}) return ErrorCode::kNone;  // the element is not a resource
    const bool is_allowed = std::all_of(needs_->begin(), needs_->end(), [&](const Need& need) {
      return need.type != type || !name.has_value() || Allow(need.operation, type, *name);
    });
    return is_allowed ? ErrorCode::kNone : RefusalOf(type);
  }

  // Authorizes the request as a whole.
  template <typename Request>
  ErrorCode CheckAll(const Request& request) const;
  // Authorizes one element of the request.
  template <typename Request, typename Element>
  ErrorCode CheckPart(const Request& request, const Element& element, AclResource type) const;
  // Removes from the response everything that the client may not see.
  template <typename Request, typename Response>
  void Hide(const Request& request, Response* response) const;

 private:
  using Resources = std::vector<std::pair<AclResource, std::string>>;

  ErrorCode CheckEach(const Resources& named, bool needs_cluster) const {
    for (const auto& [type, name] : named) {
      const ErrorCode code = Check(type, name);
      if (code != ErrorCode::kNone) return code;
    }
    return needs_cluster ? Check(AclResource::kCluster, std::string(kClusterName))
                         : ErrorCode::kNone;
  }
  // Returns the resource name of a request element, or nullopt for an unknown topic id.
  template <typename Element>
  std::optional<std::string> NameOf(const Element& element) const {
    if constexpr (requires { element.group_id; }) {
      return element.group_id;
    } else {
      return topics_->NameOf(element);
    }
  }
  template <typename Topic>
  bool IsHidden(const Topic& topic) const {
    return Check(AclResource::kTopic, NameOf(topic)) != ErrorCode::kNone;
  }
  template <typename Topic>
  void HideOffsets(bool asks_for_all, std::vector<Topic>* topics) const;
  template <typename Group>
  void HideMembers(Group* group) const;
  void Narrow(AclResource type, std::string_view name, int32_t* operations) const;

  const Acls* acls_;
  TopicFinder* topics_;
  const Needs* needs_;
  Principal who_;
};

template <typename Request>
ErrorCode RequestAuthorizer::CheckAll(const Request& request) const {
  Resources named;
  bool needs_cluster = true;
  // config requests are authorized separately for each resource
  if constexpr (requires { request.resources; }) needs_cluster = false;
  if constexpr (requires { request.transactional_id; }) {
    const std::optional<std::string> id = request.transactional_id;
    if (id.has_value()) named.emplace_back(AclResource::kTransactionalId, *id);
    // A producer with a transactional id needs a permission on that id, not on the cluster.
    needs_cluster = !id.has_value();
  }
  if constexpr (requires { request.group_id; }) {
    bool has_groups = false;  // newer request versions list `groups` instead of one `group_id`
    if constexpr (requires { request.groups; }) has_groups = !request.groups.empty();
    const std::optional<std::string> group = request.group_id;
    if (!has_groups) named.emplace_back(AclResource::kGroup, group.value_or(""));
  }
  if constexpr (requires { request.coordinator_keys; }) {
    if (request.coordinator_keys.empty()) named.emplace_back(TypeOfKey(request), request.key);
  }
  if constexpr (requires { request.subscribed_topic_names; }) {
    if (request.subscribed_topic_names.has_value()) {
      for (const std::string& topic : *request.subscribed_topic_names) {
        named.emplace_back(AclResource::kTopic, topic);
      }
    }
  }
  if constexpr (requires { request.transactions; }) {
    // Only brokers send a list of transactions, so it requires only a cluster permission.
    needs_cluster = !request.transactions.empty();
    if (needs_cluster) named.clear();
  }
  return CheckEach(named, needs_cluster);
}

template <typename Request, typename Element>
ErrorCode RequestAuthorizer::CheckPart(const Request& request, const Element& element,
                                       AclResource type) const {
  if constexpr (requires { request.resources; }) {
    const AclResource own = TypeOf(element.type);
    return Check(own, own == AclResource::kCluster ? std::string(kClusterName) : element.name);
  } else {
    const std::optional<std::string> name = NameOf(element);
    const ErrorCode code = Check(type, name);
    if constexpr (requires { request.allow_auto_topic_creation; }) {
      const bool creates = code == ErrorCode::kNone && name.has_value() &&
                           request.allow_auto_topic_creation &&
                           topics_->ByName(*name).topic == nullptr;
      if (creates && !Allow(AclOperation::kCreate, type, *name)) return RefusalOf(type);
    }
    return code;
  }
}

template <typename Topic>
void RequestAuthorizer::HideOffsets(bool asks_for_all, std::vector<Topic>* topics) const {
  const auto is_hidden = [this](const Topic& topic) { return this->IsHidden(topic); };
  if (asks_for_all) std::erase_if(*topics, is_hidden);
  for (Topic& topic : *topics) {
    if (!is_hidden(topic)) continue;
    topic = RefusedPart<Topic>(topic, ErrorCode::kTopicAuthorizationFailed);
  }
}

// As in Kafka, hides all members if the group is assigned a topic that the client may not see.
template <typename Group>
void RequestAuthorizer::HideMembers(Group* group) const {
  const auto has_hidden = [this](const auto& member) {
    const auto& topics = member.assignment.topic_partitions;
    return std::any_of(topics.begin(), topics.end(),
                       [this](const auto& topic) { return this->IsHidden(topic); });
  };
  if (std::none_of(group->members.begin(), group->members.end(), has_hidden)) return;
  group->error_code = ErrorCode::kTopicAuthorizationFailed;
  group->members.clear();
}

// In an authorized_operations bit field, clears the operations that the client is not authorized
// for.
void RequestAuthorizer::Narrow(AclResource type, std::string_view name, int32_t* operations) const {
  if (*operations == INT32_MIN) return;  // the client did not request this field
  for (int bit = 0; bit <= static_cast<int>(AclOperation::kTwoPhaseCommit); ++bit) {
    const bool is_set = (*operations >> bit & 1) != 0;
    if (is_set && !Allow(static_cast<AclOperation>(bit), type, name)) *operations ^= 1 << bit;
  }
}

template <typename Request, typename Response>
void RequestAuthorizer::Hide(const Request& request, Response* response) const {
  if constexpr (std::is_same_v<Request, OffsetFetchRequest>) {
    HideOffsets(!request.topics.has_value(), &response->topics);
    for (auto& group : response->groups) {
      const bool asks_for_all =
          std::any_of(request.groups.begin(), request.groups.end(), [&](const auto& asked) {
            return asked.group_id == group.group_id && !asked.topics.has_value();
          });
      HideOffsets(asks_for_all, &group.topics);
    }
  } else if constexpr (std::is_same_v<Request, MetadataRequest>) {
    std::erase_if(response->topics, [this](const auto& topic) { return this->IsHidden(topic); });
  } else if constexpr (std::is_same_v<Request, DescribeTransactionsRequest>) {
    for (auto& transaction : response->transactions) {
      std::erase_if(transaction.topics,
                    [this](const auto& topic) { return this->IsHidden(topic); });
    }
  } else if constexpr (std::is_same_v<Request, DescribeShareGroupOffsetsRequest>) {
    for (std::size_t i = 0; i < response->groups.size(); ++i) {
      HideOffsets(!request.groups[i].topics.has_value(), &response->groups[i].topics);
    }
  } else if constexpr (std::is_same_v<Request, ListGroupsRequest>) {
    if (Allow(AclOperation::kDescribe, AclResource::kCluster, kClusterName)) return;
    std::erase_if(response->groups, [this](const auto& group) {
      return Check(AclResource::kGroup, group.group_id) != ErrorCode::kNone;
    });
  } else if constexpr (std::is_same_v<Request, ListTransactionsRequest>) {
    std::erase_if(response->transactions, [this](const auto& transaction) {
      return Check(AclResource::kTransactionalId, transaction.transactional_id) != ErrorCode::kNone;
    });
  }
  if constexpr (requires { response->groups[0].members[0].assignment.topic_partitions; }) {
    for (auto& group : response->groups) HideMembers(&group);
  }
  if constexpr (requires { response->cluster_authorized_operations; }) {
    Narrow(AclResource::kCluster, kClusterName, &response->cluster_authorized_operations);
  }
  if constexpr (requires { response->topics[0].topic_authorized_operations; }) {
    for (auto& topic : response->topics) {
      Narrow(AclResource::kTopic, topic.name.value_or(""), &topic.topic_authorized_operations);
    }
  }
  if constexpr (requires { response->groups[0].authorized_operations; }) {
    for (auto& group : response->groups) {
      Narrow(AclResource::kGroup, group.group_id, &group.authorized_operations);
    }
  }
}

// Turns a request for all topics into a request that names each topic that the client may see.
// Returns false if there are no such topics.
bool NameAll(const RequestAuthorizer& authorizer, const std::vector<std::string>& topics,
             DescribeTopicPartitionsRequest* request) {
  for (const std::string& name : topics) {
    if (authorizer.Check(AclResource::kTopic, name) == ErrorCode::kNone)
      request->topics.push_back({name});
  }
  return !request->topics.empty();
}

// Whether the response can include resources that the request did not name.
template <typename Request>
constexpr bool kNeedsFiltering =
    std::is_same_v<Request, MetadataRequest> || std::is_same_v<Request, ListGroupsRequest> ||
    std::is_same_v<Request, OffsetFetchRequest> ||
    std::is_same_v<Request, DescribeClusterRequest> ||
    std::is_same_v<Request, DescribeTopicPartitionsRequest> ||
    std::is_same_v<Request, DescribeGroupsRequest> ||
    std::is_same_v<Request, ListTransactionsRequest> ||
    std::is_same_v<Request, DescribeTransactionsRequest> ||
    std::is_same_v<Request, DescribeShareGroupOffsetsRequest> ||
    std::is_same_v<Request, ShareGroupDescribeRequest> ||
    std::is_same_v<Request, ConsumerGroupDescribeRequest>;

template <typename Request, typename Response>
bool AdmitAs(const RequestAuthorizer& authorizer, const internal::Engine& engine,
             Exchange* exchange) {
  Request request;
  // The request is malformed; its handler will close the connection.
  if (!exchange->Decode(&request)) return true;
  Response refused;
  const ErrorCode code = authorizer.CheckAll(request);
  if constexpr (requires { refused.error_code; }) refused.error_code = code;
  bool is_reduced = code != ErrorCode::kNone;
  bool is_empty = is_reduced;
  if constexpr (std::is_same_v<Request, DescribeTopicPartitionsRequest>) {
    is_reduced = request.topics.empty();
    is_empty = is_reduced && !NameAll(authorizer, engine.topics().Names(), &request);
  }
  VisitLists(request, [&]<typename Element>(std::vector<Element>& elements, AclResource type) {
    auto& answers = ResultsFor<Element>(refused);
    using Answer = typename std::remove_reference_t<decltype(answers)>::value_type;
    const std::size_t erased = std::erase_if(elements, [&](const Element& element) {
      const ErrorCode part =
          code != ErrorCode::kNone ? code : authorizer.CheckPart(request, element, type);
      // A DescribeLogDirs response has no field in which to report a rejected topic.
      const bool has_room = !requires(Answer answer) { answer.log_dir; };
      if (part != ErrorCode::kNone && has_room)
        answers.push_back(RefusedPart<Answer>(element, part));
      return part != ErrorCode::kNone;
    });
    is_reduced = is_reduced || erased > 0;
    // A Metadata response must list the brokers even if all topics are rejected.
    is_empty = is_empty || (erased > 0 && elements.empty() && !requires { refused.brokers; });
  });
  if constexpr (requires { request.acks; }) {
    // With acks=0 there is no response, so closing the connection is the only way to signal an
    // error.
    if (is_reduced && request.acks == 0) return exchange->Close(), false;
  }
  if (is_empty) return exchange->Answer(std::move(refused)), false;
  if (!is_reduced && !kNeedsFiltering<Request>) return true;
  if (is_reduced) exchange->Replace(request);
  exchange->ChangeResponse<Response>([authorizer, request, refused](Response* response) mutable {
    authorizer.Hide(request, response);
    VisitLists(request, [&]<typename Element>(const std::vector<Element>&, AclResource) {
      MoveAll(&ResultsFor<Element>(refused), &ResultsFor<Element>(*response));
    });
  });
  return true;
}

using On = AclResource;
using To = AclOperation;

struct Row {
  int16_t api_key = 0;
  Needs needs = {};
};

template <typename Request>
constexpr Row For(Need first = {}, Need second = {}, Need third = {}) {
  return {Request::kApi.key, {first, second, third}};
}

// The permissions that each request requires, as in Kafka.
constexpr Row kRows[] = {
    For<ProduceRequest>({On::kTransactionalId, To::kWrite}, {On::kTopic, To::kWrite}),
    For<FetchRequest>({On::kTopic, To::kRead}),
    For<ListOffsetsRequest>({On::kTopic, To::kDescribe}),
    For<OffsetForLeaderEpochRequest>({On::kTopic, To::kDescribe}),
    For<DeleteRecordsRequest>({On::kTopic, To::kDelete}),
    For<DescribeProducersRequest>({On::kTopic, To::kRead}),
    For<InitProducerIdRequest>({On::kTransactionalId, To::kWrite},
                               {On::kCluster, To::kIdempotentWrite}),

    For<AddPartitionsToTxnRequest>({On::kTransactionalId, To::kWrite}, {On::kTopic, To::kWrite},
                                   {On::kCluster, To::kClusterAction}),
    For<AddOffsetsToTxnRequest>({On::kTransactionalId, To::kWrite}, {On::kGroup, To::kRead}),
    For<TxnOffsetCommitRequest>({On::kTransactionalId, To::kWrite}, {On::kGroup, To::kRead},
                                {On::kTopic, To::kRead}),
    For<EndTxnRequest>({On::kTransactionalId, To::kWrite}),
    For<WriteTxnMarkersRequest>({On::kCluster, To::kAlter}),
    For<DescribeTransactionsRequest>({On::kTransactionalId, To::kDescribe},
                                     {On::kTopic, To::kDescribe}),
    For<ListTransactionsRequest>({On::kTransactionalId, To::kDescribe}),

    For<ShareGroupHeartbeatRequest>({On::kGroup, To::kRead}, {On::kTopic, To::kDescribe}),
    For<ShareGroupDescribeRequest>({On::kGroup, To::kDescribe}, {On::kTopic, To::kDescribe}),
    For<ShareFetchRequest>({On::kGroup, To::kRead}, {On::kTopic, To::kRead}),
    For<ShareAcknowledgeRequest>({On::kGroup, To::kRead}, {On::kTopic, To::kRead}),
    For<DescribeShareGroupOffsetsRequest>({On::kGroup, To::kDescribe}, {On::kTopic, To::kDescribe}),
    For<AlterShareGroupOffsetsRequest>({On::kGroup, To::kRead}, {On::kTopic, To::kRead}),
    For<DeleteShareGroupOffsetsRequest>({On::kGroup, To::kDelete}, {On::kTopic, To::kRead}),

    For<JoinGroupRequest>({On::kGroup, To::kRead}),
    For<SyncGroupRequest>({On::kGroup, To::kRead}),
    For<HeartbeatRequest>({On::kGroup, To::kRead}),
    For<LeaveGroupRequest>({On::kGroup, To::kRead}),
    For<ConsumerGroupHeartbeatRequest>({On::kGroup, To::kRead}, {On::kTopic, To::kDescribe}),
    For<ConsumerGroupDescribeRequest>({On::kGroup, To::kDescribe}, {On::kTopic, To::kDescribe}),
    For<DescribeGroupsRequest>({On::kGroup, To::kDescribe}),
    For<ListGroupsRequest>({On::kGroup, To::kDescribe}),
    For<DeleteGroupsRequest>({On::kGroup, To::kDelete}),
    For<FindCoordinatorRequest>({On::kGroup, To::kDescribe}, {On::kTransactionalId, To::kDescribe}),
    For<OffsetCommitRequest>({On::kGroup, To::kRead}, {On::kTopic, To::kRead}),
    For<OffsetFetchRequest>({On::kGroup, To::kDescribe}, {On::kTopic, To::kDescribe}),
    For<OffsetDeleteRequest>({On::kGroup, To::kDelete}, {On::kTopic, To::kRead}),

    For<MetadataRequest>({On::kTopic, To::kDescribe}),
    For<DescribeTopicPartitionsRequest>({On::kTopic, To::kDescribe}),
    For<CreateTopicsRequest>({On::kTopic, To::kCreate}),
    For<CreatePartitionsRequest>({On::kTopic, To::kAlter}),
    For<DeleteTopicsRequest>({On::kTopic, To::kDelete}),

    For<DescribeConfigsRequest>({On::kTopic, To::kDescribeConfigs},
                                {On::kGroup, To::kDescribeConfigs},
                                {On::kCluster, To::kDescribeConfigs}),
    For<AlterConfigsRequest>({On::kTopic, To::kAlterConfigs}, {On::kGroup, To::kAlterConfigs},
                             {On::kCluster, To::kAlterConfigs}),
    For<IncrementalAlterConfigsRequest>({On::kTopic, To::kAlterConfigs},
                                        {On::kGroup, To::kAlterConfigs},
                                        {On::kCluster, To::kAlterConfigs}),
    For<ListConfigResourcesRequest>({On::kCluster, To::kDescribeConfigs}),

    For<DescribeLogDirsRequest>({On::kCluster, To::kDescribe}),
    For<DescribeQuorumRequest>({On::kCluster, To::kDescribe}),
    For<ListPartitionReassignmentsRequest>({On::kCluster, To::kDescribe}),
    For<AlterReplicaLogDirsRequest>({On::kCluster, To::kAlter}),
    For<ElectLeadersRequest>({On::kCluster, To::kAlter}),
    For<AlterPartitionReassignmentsRequest>({On::kCluster, To::kAlter}),

    For<DescribeUserScramCredentialsRequest>({On::kCluster, To::kDescribe}),
    For<AlterUserScramCredentialsRequest>({On::kCluster, To::kAlter}),
    For<DescribeClientQuotasRequest>({On::kCluster, To::kDescribeConfigs}),
    For<DescribeAclsRequest>({On::kCluster, To::kDescribe}),
    For<CreateAclsRequest>({On::kCluster, To::kAlter}),
    For<DeleteAclsRequest>({On::kCluster, To::kAlter}),

    // These require no permissions.
    For<ApiVersionsRequest>(),
    For<SaslHandshakeRequest>(),
    For<SaslAuthenticateRequest>(),
    For<DescribeClusterRequest>(),
};

constexpr const Row* FindRow(int16_t api_key) {
  return std::find_if(std::begin(kRows), std::end(kRows),
                      [&](const Row& row) { return row.api_key == api_key; });
}

static_assert(std::all_of(std::begin(kApis), std::end(kApis),
                          [](const Api& api) { return FindRow(api.key) != std::end(kRows); }),
              "every supported API needs an entry in kRows");

}  // namespace

bool Access::Admit(const std::string& user, Exchange* exchange) const {
  const Row& row = *FindRow(exchange->api().key);
  const RequestAuthorizer authorizer(acls_, topics_, &row.needs, {user, exchange->peer().host});
  bool is_left = true;
  VisitServed(row.api_key, [&]<typename Request, typename Response>(Served<Request, Response>) {
    is_left = AdmitAs<Request, Response>(authorizer, *engine_, exchange);
  });
  return is_left;
}

}  // namespace eventlog::inline v1::kafka
