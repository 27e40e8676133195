// The ACLs that each API requires.
#include <algorithm>
#include <memory>
#include <vector>

#include "components/kafka/sample_request.h"
#include "components/kafka/secure_server.h"
#include "kafka/protocol/requests.h"
#include "support/catch.h"

namespace eventlog::kafka {
namespace {

using Op = AclOperation;

struct Grant {
  AclResource type;
  Op operation;
  ErrorCode error_without;
};
Grant OnTopic(Op op) { return {AclResource::kTopic, op, ErrorCode::kTopicAuthorizationFailed}; }
Grant OnGroup(Op op) { return {AclResource::kGroup, op, ErrorCode::kGroupAuthorizationFailed}; }
Grant OnCluster(Op op) {
  return {AclResource::kCluster, op, ErrorCode::kClusterAuthorizationFailed};
}
Grant OnTransaction(Op op) {
  return {AclResource::kTransactionalId, op, ErrorCode::kTransactionalIdAuthorizationFailed};
}

Api Between(int16_t first, int16_t last, Api api) {
  api.min_version = first;
  api.max_version = last;
  return api;
}

struct Requirement {
  std::vector<Grant> grants;
  std::vector<Api> apis;
};

std::vector<Requirement> Requirements() {
  using namespace api;  // NOLINT(google-build-using-namespace): the table names all of its members
  return {
      {{OnTopic(Op::kRead)}, {kFetch, kDescribeProducers}},
      {{OnTopic(Op::kDescribe)},
       {kListOffsets, kOffsetForLeaderEpoch, kMetadata, kDescribeTopicPartitions}},
      {{OnTopic(Op::kCreate)}, {kCreateTopics}},
      {{OnTopic(Op::kAlter)}, {kCreatePartitions}},
      {{OnTopic(Op::kDelete)}, {kDeleteRecords, kDeleteTopics}},
      {{OnTopic(Op::kDescribeConfigs)}, {kDescribeConfigs}},
      {{OnTopic(Op::kAlterConfigs)}, {kAlterConfigs, kIncrementalAlterConfigs}},
      {{OnGroup(Op::kRead)}, {kJoinGroup, kSyncGroup, kHeartbeat, kLeaveGroup}},
      {{OnGroup(Op::kDescribe)},
       {kFindCoordinator, kDescribeGroups, kConsumerGroupDescribe, kShareGroupDescribe}},
      {{OnGroup(Op::kDelete)}, {kDeleteGroups}},
      {{OnGroup(Op::kRead), OnTopic(Op::kDescribe)},
       {kConsumerGroupHeartbeat, kShareGroupHeartbeat}},
      {{OnGroup(Op::kRead), OnTopic(Op::kRead)},
       {kOffsetCommit, kShareFetch, kShareAcknowledge, kAlterShareGroupOffsets}},
      {{OnGroup(Op::kDescribe), OnTopic(Op::kDescribe)},
       {kOffsetFetch, kDescribeShareGroupOffsets}},
      {{OnGroup(Op::kDelete), OnTopic(Op::kRead)}, {kOffsetDelete, kDeleteShareGroupOffsets}},
      {{OnTransaction(Op::kWrite)}, {kInitProducerId, kEndTxn}},
      {{OnTransaction(Op::kDescribe)}, {kDescribeTransactions}},
      {{OnTransaction(Op::kWrite), OnTopic(Op::kWrite)},
       {kProduce, Between(0, 3, kAddPartitionsToTxn)}},
      {{OnTransaction(Op::kWrite), OnGroup(Op::kRead)}, {kAddOffsetsToTxn}},
      {{OnTransaction(Op::kWrite), OnGroup(Op::kRead), OnTopic(Op::kRead)}, {kTxnOffsetCommit}},
      {{OnCluster(Op::kClusterAction)}, {Between(4, 5, kAddPartitionsToTxn)}},
      {{OnCluster(Op::kDescribeConfigs)}, {kListConfigResources, kDescribeClientQuotas}},
      // Before version 3, a DescribeLogDirs response has no field for this error.
      {{OnCluster(Op::kDescribe)},
       {Between(3, 5, kDescribeLogDirs), kDescribeQuorum, kListPartitionReassignments,
        kDescribeUserScramCredentials, kDescribeAcls}},
      {{OnCluster(Op::kAlter)},
       {kWriteTxnMarkers, kAlterReplicaLogDirs, kElectLeaders, kAlterPartitionReassignments,
        kAlterUserScramCredentials, kCreateAcls, kDeleteAcls}},
      {{},
       {kApiVersions, kSaslHandshake, kSaslAuthenticate, kDescribeCluster, kListGroups,
        kListTransactions}},
  };
}

struct AuthorizationFixture {
  // Replaces alice's ACLs with `grants` on the resources named "x", except for `omitted`.
  void SetGrants(const std::vector<Grant>& grants, const Grant* omitted = nullptr) const {
    admin->Call<DeleteAclsResponse>(DeleteAclsRequest{{AclFilter()}}, 3);
    for (const Grant& grant : grants) {
      if (&grant == omitted) continue;
      const bool is_cluster = grant.type == AclResource::kCluster;
      Allow(admin.get(), grant.type, is_cluster ? "kafka-cluster" : "x", grant.operation);
    }
  }
  // Checks the authorization errors that each version of the API returns to alice.
  void CheckErrors(const Api& api, const Errors& expected) {
    for (const int16_t version : VersionsOf(api)) {
      CAPTURE(api.name, version);
      REQUIRE(secure.log.OpenTopic("x").ok());
      const MetadataRequest find = {.topics = {{{{}, "x"}}}};
      const Uuid id = admin->Call<MetadataResponse>(find, 12).topics.at(0).topic_id;
      Errors errors = CallWithSample(alice.get(), api, version, {"x", id});
      std::erase_if(errors, [](ErrorCode code) { return !IsAuthorizationError(code); });
      CHECK(errors == expected);
    }
  }
  static bool IsAuthorizationError(ErrorCode code) {
    const Grant kinds[] = {OnTopic({}), OnGroup({}), OnCluster({}), OnTransaction({})};
    return std::any_of(std::begin(kinds), std::end(kinds),
                       [code](const Grant& kind) { return kind.error_without == code; });
  }

  SecureServer secure;
  const std::unique_ptr<Client> admin = ClientOf(secure, kAdmin, "a-secret");
  const std::unique_ptr<Client> alice = ClientOf(secure, "alice", "alice's");
};

TEST_CASE("every version of every API needs each of its ACLs, and no other", "[kafka][once]") {
  std::set<int16_t> keys;
  for (const auto& [grants, apis] : Requirements()) {
    AuthorizationFixture fixture;
    for (const Grant& omitted : grants) {
      fixture.SetGrants(grants, &omitted);
      for (const Api& api : apis) fixture.CheckErrors(api, {omitted.error_without});
    }
    fixture.SetGrants(grants);
    for (const Api& api : apis) {
      fixture.CheckErrors(api, {});
      keys.insert(api.key);
    }
  }
  CHECK(keys.size() == kApis.size());
}

TEST_CASE("lists of groups and offsets omit what the user may not describe", "[kafka]") {
  AuthorizationFixture fixture;
  for (const char* topic : {"x", "secret"}) {
    REQUIRE(fixture.secure.log.OpenTopic(topic)->Append({.value = "v"}).ok());
    for (const char* group : {"x", "secret"}) {
      REQUIRE(fixture.secure.log.AlterOffsets(group, {TopicPartitionOffset{topic, 0, 1}}).ok());
    }
  }
  fixture.SetGrants({OnGroup(Op::kDescribe), OnTopic(Op::kDescribe)});
  Client& alice = *fixture.alice;
  const auto has_only_x = [](const auto& list) { return list.size() == 1 && list[0].name == "x"; };
  OffsetFetchRequest all_offsets;
  all_offsets.group_id = "x";
  all_offsets.groups.emplace_back().group_id = "x";
  CHECK(has_only_x(alice.Call<OffsetFetchResponse>(all_offsets, 7).topics));
  CHECK(has_only_x(alice.Call<OffsetFetchResponse>(all_offsets, 8).groups.at(0).topics));
  CHECK(alice.Call<OffsetFetchResponse>(all_offsets, 10).groups.at(0).topics.size() == 1);
  CHECK(has_only_x(
      alice.Call<DescribeTopicPartitionsResponse>(DescribeTopicPartitionsRequest(), 0).topics));
  const auto groups = alice.Call<ListGroupsResponse>(ListGroupsRequest(), 4).groups;
  REQUIRE(groups.size() == 1);
  CHECK(groups[0].group_id == "x");
  fixture.SetGrants({OnCluster(Op::kDescribe)});
  CHECK(alice.Call<ListGroupsResponse>(ListGroupsRequest(), 4).groups.size() == 2);
}

}  // namespace
}  // namespace eventlog::kafka
