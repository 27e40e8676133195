// Group tests. Those tagged [as-kafka] also run against Apache Kafka (see any_broker.h).
#include <algorithm>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "components/kafka/any_broker.h"
#include "components/kafka/share_client.h"
#include "kafka/protocol/consumer_group_messages.h"
#include "kafka/protocol/transaction_messages.h"

namespace eventlog::kafka {
namespace {

// A KIP-848 group member that subscribes to one topic.
class Member {
 public:
  Member(AnyBroker* broker, std::string group, std::string id,
         std::optional<std::string> instance = std::nullopt)
      : broker_(broker) {
    request_.group_id = std::move(group);
    request_.member_id = std::move(id);
    request_.instance_id = std::move(instance);
  }

  ConsumerGroupHeartbeatResponse Join(const std::string& topic, const std::string& regex = "") {
    ConsumerGroupHeartbeatRequest request = request_;
    request.rebalance_timeout_ms = 60'000;
    request.topic_partitions.emplace();
    if (regex.empty()) request.subscribed_topic_names = {topic};
    if (!regex.empty()) request.subscribed_topic_regex = regex;
    return Send(std::move(request));
  }
  // Sends a heartbeat with the current epoch and partitions, as clients do after a change.
  ConsumerGroupHeartbeatResponse SendHeartbeat() { return SendHeartbeatWith(epoch, partitions); }
  ConsumerGroupHeartbeatResponse SendHeartbeatWith(int32_t its_epoch, std::vector<int32_t> reads) {
    ConsumerGroupHeartbeatRequest request = request_;
    request.member_epoch = its_epoch;
    request.topic_partitions.emplace();
    if (!reads.empty()) request.topic_partitions = {{topic_id_, std::move(reads)}};
    return Send(std::move(request));
  }
  ErrorCode Leave(int32_t its_epoch) {
    request_.member_epoch = its_epoch;
    return Send(request_).error_code;
  }
  void AwaitPartitions(std::size_t count) {
    Await([&] {
      CHECK(SendHeartbeat().error_code == ErrorCode::kNone);
      return partitions.size() == count;
    });
  }
  ErrorCode Commit(int32_t its_epoch, const std::string& topic, std::vector<int32_t> numbers) {
    OffsetCommitRequest request;
    request.group_id = request_.group_id;
    request.member_id = request_.member_id;
    request.generation_id = its_epoch;
    auto& committed = request.topics.emplace_back();
    committed.name = topic;
    for (const int32_t number : numbers) committed.partitions.push_back({number, 1, -1, ""});
    const auto response = broker_->Call<OffsetCommitResponse>(request, 9);
    return response.topics.at(0).partitions.at(0).error_code;
  }

  int32_t epoch = 0;
  std::vector<int32_t> partitions = {};  // the last assignment received

 private:
  ConsumerGroupHeartbeatResponse Send(ConsumerGroupHeartbeatRequest request) {
    auto response = broker_->Call<ConsumerGroupHeartbeatResponse>(std::move(request), 1);
    if (response.error_code != ErrorCode::kNone) return response;
    epoch = response.member_epoch;
    if (!response.assignment.has_value()) return response;
    partitions.clear();
    for (const auto& topic : response.assignment->topic_partitions) {
      topic_id_ = topic.topic_id;
      partitions = topic.partitions;
    }
    return response;
  }

  AnyBroker* const broker_;
  ConsumerGroupHeartbeatRequest request_;
  Uuid topic_id_ = {};
};

const std::string kFirst(22, 'A');
const std::string kSecond(22, 'B');

ConsumerGroupDescribeResponse::Group Describe(AnyBroker* broker, const std::string& group) {
  const ConsumerGroupDescribeRequest request = {{group}, true};
  return broker->Call<ConsumerGroupDescribeResponse>(request, 1).groups.at(0);
}

std::size_t CountIn(const ConsumerGroupDescribeResponse::Assignment& assignment) {
  std::size_t count = 0;
  for (const auto& topic : assignment.topic_partitions) count += topic.partitions.size();
  return count;
}

}  // namespace

TEST_CASE("LeaveGroup without a member id fails and removes no member", "[kafka][as-kafka]") {
  AnyBroker broker;
  broker.AwaitCoordinators();
  broker.CreateTopic("leaves");
  Member member(&broker, "leaving", kFirst);
  REQUIRE(member.Join("leaves").error_code == ErrorCode::kNone);
  for (const char* const group : {"leaving", "no-such-group"}) {
    LeaveGroupRequest request;
    request.group_id = group;
    CHECK(broker.Call<LeaveGroupResponse>(request, 1).error_code == ErrorCode::kUnknownMemberId);
    request.members.emplace_back();
    const auto left = broker.Call<LeaveGroupResponse>(request, 3);
    CHECK(left.members.at(0).error_code == ErrorCode::kUnknownMemberId);
  }
  CHECK(member.SendHeartbeat().error_code == ErrorCode::kNone);
}

TEST_CASE("a member with a stale epoch cannot commit or claim partitions that it has released",
          "[kafka][as-kafka]") {
  AnyBroker broker;
  broker.AwaitCoordinators();
  broker.CreateTopic("given", 4);
  Member first(&broker, "giving", kFirst);
  REQUIRE(first.Join("given").error_code == ErrorCode::kNone);
  first.AwaitPartitions(4);
  const int32_t before = first.epoch;
  Member second(&broker, "giving", kSecond);
  REQUIRE(second.Join("given").error_code == ErrorCode::kNone);

  const auto waiting = Describe(&broker, "giving");
  CHECK(waiting.group_state == "Reconciling");
  REQUIRE(waiting.members.size() == 2);
  for (const auto& member : waiting.members) CHECK(CountIn(member.target_assignment) == 2);
  CHECK(waiting.authorized_operations == 0b1101'0100'1000);

  Await([&] {
    first.SendHeartbeatWith(before, {0, 1, 2, 3});
    return first.partitions.size() == 2;
  });
  std::vector<int32_t> given;
  for (int32_t number = 0; number < 4; ++number) {
    const auto& kept = first.partitions;
    if (std::find(kept.begin(), kept.end(), number) == kept.end()) given.push_back(number);
  }
  CHECK(first.Commit(before, "given", given) == ErrorCode::kNone);  // not released yet
  Await(
      [&] { return first.SendHeartbeat().error_code == ErrorCode::kNone && first.epoch > before; });
  second.AwaitPartitions(2);
  CHECK(first.Commit(before, "given", given) == ErrorCode::kStaleMemberEpoch);
  CHECK(first.Commit(before, "given", first.partitions) == ErrorCode::kNone);
  CHECK(first.SendHeartbeatWith(before, {0, 1, 2, 3}).error_code == ErrorCode::kFencedMemberEpoch);
  CHECK(first.SendHeartbeatWith(before, first.partitions).error_code == ErrorCode::kNone);
  CHECK(Describe(&broker, "giving").group_state == "Stable");
}

TEST_CASE("a replaced static member receives FENCED_INSTANCE_ID", "[kafka][as-kafka]") {
  AnyBroker broker;
  broker.AwaitCoordinators();
  broker.CreateTopic("held");
  Member first(&broker, "holding", kFirst, "instance");
  REQUIRE(first.Join("held").error_code == ErrorCode::kNone);
  const int32_t epoch = first.epoch;
  CHECK(first.Leave(-2) == ErrorCode::kNone);
  Member second(&broker, "holding", kSecond, "instance");
  REQUIRE(second.Join("held").error_code == ErrorCode::kNone);
  CHECK(first.SendHeartbeatWith(epoch, {}).error_code == ErrorCode::kFencedInstanceId);
  CHECK(first.Leave(-1) == ErrorCode::kFencedInstanceId);
  CHECK(second.SendHeartbeat().error_code == ErrorCode::kNone);
}

TEST_CASE("a new topic is balanced across all members whose regex matches it",
          "[kafka][as-kafka]") {
  AnyBroker broker;
  broker.AwaitCoordinators();
  Member first(&broker, "patterns", kFirst);
  Member second(&broker, "patterns", kSecond);
  REQUIRE(first.Join("", "matched-.*").error_code == ErrorCode::kNone);
  REQUIRE(second.Join("", "matched-.*").error_code == ErrorCode::kNone);
  broker.CreateTopic("matched-1", 4);
  std::size_t most = 0;
  Await([&] {
    first.SendHeartbeat();
    most = std::max(most, first.partitions.size());
    second.SendHeartbeat();
    return first.partitions.size() + second.partitions.size() == 4;
  });
  CHECK(most == 2);
}

TEST_CASE("a group whose offsets were all deleted exists until DeleteGroups", "[kafka][as-kafka]") {
  AnyBroker broker;
  broker.AwaitCoordinators();
  broker.CreateTopic("kept");
  OffsetCommitRequest commit;
  commit.group_id = "emptied";
  commit.topics = {{"kept", {}, {OffsetCommitRequest::Partition()}}};
  broker.Call<OffsetCommitResponse>(commit, 8);
  const OffsetDeleteRequest offsets = {"emptied", {{"kept", {{0}}}}};
  CHECK(broker.Call<OffsetDeleteResponse>(offsets, 0).error_code == ErrorCode::kNone);
  const DescribeGroupsRequest describe = {{"emptied"}, false};
  CHECK(broker.Call<DescribeGroupsResponse>(describe, 6).groups.at(0).group_state == "Empty");
  const auto remove = [&] {
    const DeleteGroupsRequest request = {{"emptied"}};
    return broker.Call<DeleteGroupsResponse>(request, 2).results.at(0).error_code;
  };
  CHECK(remove() == ErrorCode::kNone);
  CHECK(remove() == ErrorCode::kGroupIdNotFound);
}

TEST_CASE("OffsetDelete deletes only offsets of topics that the group does not subscribe to",
          "[kafka][as-kafka]") {
  AnyBroker broker;
  broker.AwaitCoordinators();
  broker.CreateTopic("read-before");
  broker.CreateTopic("read-now");
  const auto remove = [&](const std::string& group) {
    const OffsetDeleteRequest request = {group, {{"read-before", {{0}}}, {"read-now", {{0}}}}};
    const auto response = broker.Call<OffsetDeleteResponse>(request, 0);
    CHECK(response.error_code == ErrorCode::kNone);
    std::map<std::string, ErrorCode> codes;
    for (const auto& topic : response.topics) {
      codes[topic.name] = topic.partitions.at(0).error_code;
    }
    return codes;
  };
  const auto committed = [&](const std::string& group) {
    OffsetFetchRequest request;
    request.group_id = group;
    request.topics.emplace().push_back({"read-before", {}, {0}});
    const auto response = broker.Call<OffsetFetchResponse>(request, 7);
    return response.topics.at(0).partitions.at(0).committed_offset;
  };
  const auto commit = [&](const std::string& group) {
    OffsetCommitRequest request;
    request.group_id = group;
    request.topics.push_back({"read-before", {}, {{0, 1, -1, ""}}});
    const auto response = broker.Call<OffsetCommitResponse>(request, 8);
    CHECK(response.topics.at(0).partitions.at(0).error_code == ErrorCode::kNone);
    CHECK(committed(group) == 1);
  };
  const std::map<std::string, ErrorCode> expected = {
      {"read-before", ErrorCode::kNone}, {"read-now", ErrorCode::kGroupSubscribedToTopic}};

  commit("moved-on");
  Member member(&broker, "moved-on", kFirst);
  REQUIRE(member.Join("read-now").error_code == ErrorCode::kNone);
  CHECK(remove("moved-on") == expected);
  CHECK(committed("moved-on") == -1);

  commit("moved-classic");
  JoinGroupRequest join;
  join.group_id = "moved-classic";
  join.session_timeout_ms = join.rebalance_timeout_ms = 30'000;
  join.protocol_type = "consumer";
  ConsumerProtocolSubscription subscription = {0, {"read-now"}};
  std::string metadata;
  Encoder(&metadata, 0, false).Field(subscription);
  metadata.append(4, '\xff');  // no user data
  join.protocols = {{"range", {metadata}}};
  REQUIRE(broker.Call<JoinGroupResponse>(join, 2).error_code == ErrorCode::kNone);
  CHECK(remove("moved-classic") == expected);
  CHECK(committed("moved-classic") == -1);
}

TEST_CASE("a share group delivers smaller batches of records that were released repeatedly",
          "[kafka]") {
  AnyBroker broker;
  broker.AwaitCoordinators();
  broker.CreateTopic("fails");
  IncrementalAlterConfigsRequest begin;
  begin.resources = {
      {ResourceType::kGroup, "failing", {{"share.auto.offset.reset", {}, "earliest"}}}};
  const auto begun = broker.Call<AlterConfigsResponse>(begin, 1);
  REQUIRE(begun.results.at(0).error_code == ErrorCode::kNone);
  Produce(broker.client(), "fails", BatchOf(std::vector<std::string>(100, "x")));
  ShareClient member(broker.address(), "failing", kFirst, "fails");
  std::vector<int64_t> sizes;
  ShareClient::Acknowledgements released;
  while (sizes.size() < 5) {
    const auto taken = member.Fetch(/*max_records=*/500, /*max_wait_ms=*/500, released);
    released.clear();
    int64_t size = 0;
    for (const auto& range : taken.acquired_records) {
      released.push_back({range.first_offset, range.last_offset, {AcknowledgeType::kRelease}});
      size += range.last_offset - range.first_offset + 1;
    }
    if (size > 0) sizes.push_back(size);
  }
  CHECK(sizes == std::vector<int64_t>{100, 100, 100, 50, 1});
}

TEST_CASE("FindCoordinator rejects unknown key types and malformed share group keys",
          "[kafka][as-kafka][not-leader]") {
  AnyBroker broker;
  broker.AwaitCoordinators();
  const auto find = [&](int8_t type, const std::string& key, int16_t version) {
    FindCoordinatorRequest request;
    request.key_type = static_cast<CoordinatorType>(type);
    request.coordinator_keys = {key};
    return broker.Call<FindCoordinatorResponse>(request, version).coordinators.at(0).error_code;
  };
  CHECK(find(0, "g", 6) == ErrorCode::kNone);
  CHECK(find(1, "t", 6) == ErrorCode::kNone);
  CHECK(find(2, "g", 6) == ErrorCode::kInvalidRequest);
  CHECK(find(2, "g:AAAAAAAAQACAAAAAAAAAAA:0", 5) == ErrorCode::kInvalidRequest);
  CHECK(find(3, "g", 6) == ErrorCode::kInvalidRequest);
}

TEST_CASE("committing offset -1 or -2 moves a group to the end or the beginning", "[kafka]") {
  AnyBroker broker;
  broker.CreateTopic("reset");
  for (int i = 0; i < 3; ++i) Produce(broker.client(), "reset", BatchOf({"a"}));
  const auto position_after = [&](int64_t committed) {
    OffsetCommitRequest commit;
    commit.group_id = "resetting";
    commit.topics = {{"reset", {}, {{0, committed, -1, ""}}}};
    const auto response = broker.Call<OffsetCommitResponse>(commit, 8);
    CHECK(response.topics.at(0).partitions.at(0).error_code == ErrorCode::kNone);
    OffsetFetchRequest fetch;
    fetch.group_id = "resetting";
    const auto found = broker.Call<OffsetFetchResponse>(fetch, 7);
    return found.topics.at(0).partitions.at(0).committed_offset;
  };
  CHECK(position_after(-1) == 3);  // KafkaJS sends these two
  CHECK(position_after(-2) == 0);
}

TEST_CASE("the heartbeat interval is short only while a rebalance is in progress",
          "[kafka][not-disk][not-leader]") {
  AnyBroker broker;
  broker.CreateTopic("beats", 2);
  Member first(&broker, "beating", kFirst);
  constexpr int32_t kSoon = 100;
  constexpr int32_t kLater = 5000;
  CHECK(first.Join("beats").heartbeat_interval_ms == kLater);
  Member second(&broker, "beating", kSecond);
  CHECK(second.Join("beats").heartbeat_interval_ms == kSoon);
  CHECK(first.SendHeartbeat().heartbeat_interval_ms == kSoon);  // must release a partition
  first.SendHeartbeat();
  CHECK(second.SendHeartbeat().heartbeat_interval_ms == kLater);
  CHECK(first.SendHeartbeat().heartbeat_interval_ms == kLater);
}

}  // namespace eventlog::kafka
