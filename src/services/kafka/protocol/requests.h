// The list of all supported requests and their response types. The ApiVersions response, request
// printing and the tests are all generated from this list.
#pragma once

#include <array>

#include "kafka/protocol/acl_messages.h"
#include "kafka/protocol/admin_messages.h"
#include "kafka/protocol/api.h"
#include "kafka/protocol/cluster_messages.h"
#include "kafka/protocol/consumer_group_messages.h"
#include "kafka/protocol/data_messages.h"
#include "kafka/protocol/group_messages.h"
#include "kafka/protocol/placement_messages.h"
#include "kafka/protocol/security_messages.h"
#include "kafka/protocol/share_messages.h"
#include "kafka/protocol/transaction_messages.h"

namespace eventlog::inline v1::kafka {

template <typename RequestType, typename ResponseType>
struct Served {
  using Request = RequestType;
  using Response = ResponseType;
};

template <typename... Each>
struct ServedList {};

using Requests = ServedList<  // ordered by API key
    Served<ProduceRequest, ProduceResponse>, Served<FetchRequest, FetchResponse>,
    Served<ListOffsetsRequest, ListOffsetsResponse>, Served<MetadataRequest, MetadataResponse>,
    Served<OffsetCommitRequest, OffsetCommitResponse>,
    Served<OffsetFetchRequest, OffsetFetchResponse>,
    Served<FindCoordinatorRequest, FindCoordinatorResponse>,
    Served<JoinGroupRequest, JoinGroupResponse>, Served<HeartbeatRequest, HeartbeatResponse>,
    Served<LeaveGroupRequest, LeaveGroupResponse>, Served<SyncGroupRequest, SyncGroupResponse>,
    Served<DescribeGroupsRequest, DescribeGroupsResponse>,
    Served<ListGroupsRequest, ListGroupsResponse>,
    Served<SaslHandshakeRequest, SaslHandshakeResponse>,
    Served<ApiVersionsRequest, ApiVersionsResponse>,
    Served<CreateTopicsRequest, CreateTopicsResponse>,
    Served<DeleteTopicsRequest, DeleteTopicsResponse>,
    Served<DeleteRecordsRequest, DeleteRecordsResponse>,
    Served<InitProducerIdRequest, InitProducerIdResponse>,
    Served<OffsetForLeaderEpochRequest, OffsetForLeaderEpochResponse>,
    Served<AddPartitionsToTxnRequest, AddPartitionsToTxnResponse>,
    Served<AddOffsetsToTxnRequest, AddOffsetsToTxnResponse>, Served<EndTxnRequest, EndTxnResponse>,
    Served<WriteTxnMarkersRequest, WriteTxnMarkersResponse>,
    Served<TxnOffsetCommitRequest, TxnOffsetCommitResponse>,
    Served<DescribeAclsRequest, DescribeAclsResponse>,
    Served<CreateAclsRequest, CreateAclsResponse>, Served<DeleteAclsRequest, DeleteAclsResponse>,
    Served<DescribeConfigsRequest, DescribeConfigsResponse>,
    Served<AlterConfigsRequest, AlterConfigsResponse>,
    Served<AlterReplicaLogDirsRequest, AlterReplicaLogDirsResponse>,
    Served<DescribeLogDirsRequest, DescribeLogDirsResponse>,
    Served<SaslAuthenticateRequest, SaslAuthenticateResponse>,
    Served<CreatePartitionsRequest, CreatePartitionsResponse>,
    Served<DeleteGroupsRequest, DeleteGroupsResponse>,
    Served<ElectLeadersRequest, ElectLeadersResponse>,
    Served<IncrementalAlterConfigsRequest, AlterConfigsResponse>,
    Served<AlterPartitionReassignmentsRequest, AlterPartitionReassignmentsResponse>,
    Served<ListPartitionReassignmentsRequest, ListPartitionReassignmentsResponse>,
    Served<OffsetDeleteRequest, OffsetDeleteResponse>,
    Served<DescribeClientQuotasRequest, DescribeClientQuotasResponse>,
    Served<DescribeUserScramCredentialsRequest, DescribeUserScramCredentialsResponse>,
    Served<AlterUserScramCredentialsRequest, AlterUserScramCredentialsResponse>,
    Served<DescribeQuorumRequest, DescribeQuorumResponse>,
    Served<DescribeClusterRequest, DescribeClusterResponse>,
    Served<DescribeProducersRequest, DescribeProducersResponse>,
    Served<DescribeTransactionsRequest, DescribeTransactionsResponse>,
    Served<ListTransactionsRequest, ListTransactionsResponse>,
    Served<ConsumerGroupHeartbeatRequest, ConsumerGroupHeartbeatResponse>,
    Served<ConsumerGroupDescribeRequest, ConsumerGroupDescribeResponse>,
    Served<ListConfigResourcesRequest, ListConfigResourcesResponse>,
    Served<DescribeTopicPartitionsRequest, DescribeTopicPartitionsResponse>,
    Served<ShareGroupHeartbeatRequest, ShareGroupHeartbeatResponse>,
    Served<ShareGroupDescribeRequest, ShareGroupDescribeResponse>,
    Served<ShareFetchRequest, ShareFetchResponse>,
    Served<ShareAcknowledgeRequest, ShareAcknowledgeResponse>,
    Served<DescribeShareGroupOffsetsRequest, DescribeShareGroupOffsetsResponse>,
    Served<AlterShareGroupOffsetsRequest, AlterShareGroupOffsetsResponse>,
    Served<DeleteShareGroupOffsetsRequest, DeleteShareGroupOffsetsResponse>>;

template <typename... Each>
constexpr std::array<Api, sizeof...(Each)> ApisOf(ServedList<Each...> /*requests*/) {
  return {Each::Request::kApi...};
}
inline constexpr auto kApis = ApisOf(Requests());

// Calls `visit` with the Served entry for this API key, if there is one.
template <typename Visit, typename... Each>
void VisitServed(int16_t key, const Visit& visit, ServedList<Each...> /*requests*/) {
  static_cast<void>(((Each::Request::kApi.key == key && (visit(Each()), true)) || ...));
}
template <typename Visit>
void VisitServed(int16_t key, const Visit& visit) {
  VisitServed(key, visit, Requests());
}

}  // namespace eventlog::inline v1::kafka
