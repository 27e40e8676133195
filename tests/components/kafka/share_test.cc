// Share groups, in which Kafka clients and in-process workers consume the same queue.
#include <algorithm>
#include <atomic>
#include <optional>
#include <thread>

#include "client/handle_access.h"
#include "components/kafka/requests.h"
#include "components/kafka/share_client.h"
#include "engine/engine.h"
#include "eventlog/kafka_server.h"
#include "eventlog/redrive.h"
#include "eventlog/testing/test_broker.h"
#include "group/share_groups.h"
#include "kafka/protocol/admin_messages.h"
#include "kafka/protocol/group_messages.h"
#include "support/catch.h"
#include "support/temp_dir.h"

namespace eventlog::kafka {
namespace {

using Type = AcknowledgeType;
using Offsets = std::vector<int64_t>;

void Append(Log* log, int count) {
  const Topic topic = *log->OpenTopic("t");
  for (int i = 0; i < count; ++i) {
    REQUIRE(topic.Append({.value = std::to_string(i)}).ok());
  }
}

// A broker with an empty topic, and a member that has opened its share session.
struct OneMember {
  OneMember() {
    REQUIRE(broker.log().CreateTopic("t").ok());
    member.emplace(broker.address(), "g", "m", "t");
    CHECK(member->Take(1).empty());
  }
  TestBroker broker;
  std::optional<ShareClient> member;
};

}  // namespace

TEST_CASE("Kafka clients and in-process workers share a queue and accept each record once",
          "[kafka]") {
  constexpr int kRecords = 400;
  const test::TempDir directory;
  const bool memory = GENERATE(true, false);
  Log log =
      *Log::Open(memory ? LogOptions{.memory = true} : LogOptions{.directory = directory.path()});
  REQUIRE(log.CreateTopic("t").ok());
  ShareConsumer worker =
      *log.NewShareConsumer({.group = "g", .topics = {"t"}, .max_poll_records = 10});
  const KafkaServer server = *KafkaServer::Start(log);
  Append(&log, kRecords);

  std::vector<std::atomic<int>> accepted(kRecords);
  std::atomic<int> done = 0;
  const auto accept = [&](int64_t offset) {
    ++accepted[static_cast<std::size_t>(offset)];
    ++done;
  };
  std::thread in_process([&] {
    while (done < kRecords) {
      ConsumerRecords records;
      if (!worker.Poll(absl::Milliseconds(20), &records).ok()) return;
      for (const RecordView& record : records) {
        if (worker.Accept(record).ok()) accept(record.offset());
      }
    }
  });
  ShareClient first(server.address(), "g", "a", "t");
  ShareClient second(server.address(), "g", "b", "t");
  while (done < kRecords) {
    for (ShareClient* const client : {&first, &second}) {
      for (const int64_t offset : client->Take(10, 20)) {
        if (client->Acknowledge(offset, Type::kAccept) == ErrorCode::kNone) accept(offset);
      }
    }
  }
  in_process.join();
  CHECK(
      std::all_of(accepted.begin(), accepted.end(), [](const auto& times) { return times == 1; }));
}

TEST_CASE("a redriven job reaches the Kafka clients of its share group, and no others", "[kafka]") {
  OneMember group;
  ShareClient other(group.broker.address(), "other", "m", "t");
  CHECK(other.Take(1).empty());
  Log& log = group.broker.log();
  REQUIRE(log.OpenTopic("t")->Append({.key = "ann", .value = "a"}).ok());
  CHECK(group.member->Take(10) == Offsets{0});
  CHECK(group.member->Acknowledge(0, Type::kReject) == ErrorCode::kNone);
  REQUIRE(Redrive(&log, {.group = "g"})->moved == 1);
  REQUIRE(log.OpenTopic("t")->Append({.value = "b"}).ok());
  const auto fetched = group.member->Fetch(10);
  REQUIRE(fetched.acquired_records.size() == 1);
  CHECK(fetched.acquired_records[0].first_offset == 1);
  CHECK(other.Take(10) == Offsets{0, 2});
  const auto response = other.client()->Call<FetchResponse>(FetchFrom("t", 0, 0), 12);
  const std::string bytes = response.topics.at(0).partitions.at(0).records.Join();
  CHECK((bytes.find("ann") != std::string::npos && bytes.find("ann") == bytes.rfind("ann")));
}

TEST_CASE("a share client's records are released immediately when it disconnects", "[kafka]") {
  OneMember group;
  Append(&group.broker.log(), 3);
  CHECK(group.member->Take(10) == Offsets{0, 1, 2});
  CHECK(group.member->Acknowledge(1, Type::kAccept) == ErrorCode::kNone);
  ShareClient other(group.broker.address(), "g", "other", "t");
  CHECK(other.Take(10).empty());
  other.SendFetch(10, 10'000);
  group.member.reset();
  const auto taken = other.ReceiveFetch();
  REQUIRE(taken.acquired_records.size() == 2);
  CHECK(taken.acquired_records[0].first_offset == 0);
  CHECK(taken.acquired_records[1].last_offset == 2);
  CHECK(taken.acquired_records[1].delivery_count == 2);
}

TEST_CASE("a record whose acquisition lock expires is delivered to another member", "[kafka]") {
  OneMember group;
  Append(&group.broker.log(), 2);
  CHECK(group.member->Take(10) == Offsets{0, 1});
  group.broker.Advance(absl::Seconds(20));
  CHECK(group.member->Acknowledge(0, Type::kRenew) == ErrorCode::kNone);
  group.broker.Advance(absl::Seconds(20));
  ShareClient other(group.broker.address(), "g", "other", "t");
  CHECK(other.Take(10, 10'000) == Offsets{1});
  CHECK(group.member->Acknowledge(1, Type::kAccept) == ErrorCode::kInvalidRecordState);
  CHECK(group.member->Acknowledge(0, Type::kAccept) == ErrorCode::kNone);
  CHECK(other.Acknowledge(1, Type::kAccept) == ErrorCode::kNone);
}

TEST_CASE("ShareFetch waits for new records and for released ones", "[kafka]") {
  OneMember group;
  group.member->SendFetch(10, 10'000);
  Append(&group.broker.log(), 1);
  CHECK(group.member->ReceiveFetch().acquired_records.size() == 1);
  ShareClient other(group.broker.address(), "g", "other", "t");
  CHECK(other.Take(10).empty());
  other.SendFetch(10, 10'000);
  CHECK(group.member->Acknowledge(0, Type::kRelease) == ErrorCode::kNone);
  CHECK(other.ReceiveFetch().acquired_records.size() == 1);
}

TEST_CASE("an invalid share acknowledgement changes nothing in its partition", "[kafka]") {
  OneMember group;
  ShareClient& member = *group.member;
  Append(&group.broker.log(), 6);
  CHECK(member.Take(5) == Offsets{0, 1, 2, 3, 4});
  CHECK(member.Acknowledge({{0, 1, {Type::kAccept, Type::kGap}}, {3, 3, {Type::kAccept}}}) ==
        ErrorCode::kNone);
  CHECK(member.Acknowledge({{0, 1, {Type::kAccept}}}) == ErrorCode::kNone);  // already finished
  CHECK(member.Acknowledge({{2, 3, {Type::kAccept}}}) == ErrorCode::kInvalidRecordState);
  const std::vector<ShareClient::Acknowledgements> wrong = {
      {{2, 9, {Type::kAccept}}},                              // never acquired
      {{2, INT64_MAX, {Type::kAccept}}},                      //
      {{4, 2, {Type::kAccept}}},                              //
      {{-1, 2, {Type::kAccept}}},                             //
      {{2, 2, {}}},                                           //
      {{2, 2, {Type::kAccept, Type::kAccept}}},               //
      {{2, 2, {static_cast<Type>(9)}}},                       //
      {{2, 2, {static_cast<Type>(-1)}}},                      //
      {{2, 2, {Type::kRenew}}},                               // is_renew_ack is not set
      {{4, 4, {Type::kAccept}}, {2, 2, {Type::kAccept}}},     // out of order
      {{2, 2, {Type::kAccept}}, {2, 4, {Type::kAccept}}},     // overlapping
      {{2, 2, {Type::kAccept}}, {100, 100, {Type::kAccept}}}  //
  };
  for (const auto& acknowledgements : wrong) {
    INFO(acknowledgements[0].first_offset << " to " << acknowledgements[0].last_offset);
    CHECK(member.Acknowledge(acknowledgements) == ErrorCode::kInvalidRequest);
  }
  ShareClient other(group.broker.address(), "g", "other", "t");
  CHECK(other.Take(10) == Offsets{5});
  CHECK(other.Acknowledge(2, Type::kAccept) == ErrorCode::kInvalidRecordState);
  CHECK(member.Acknowledge({{2, 2, {Type::kAccept}}, {4, 4, {Type::kAccept}}}) == ErrorCode::kNone);
}

TEST_CASE("a share session rejects wrong epochs and invalid requests", "[kafka]") {
  OneMember group;
  ShareClient& member = *group.member;
  const auto fetched = [&](int32_t epoch, const std::string& name = "m", bool renews = false) {
    ShareFetchRequest request = member.FetchRequest(1, 0);
    request.share_session_epoch = epoch;
    request.member_id = name;
    request.is_renew_ack = renews;
    return member.client()->Call<ShareFetchResponse>(request, 2).error_code;
  };
  CHECK(fetched(7) == ErrorCode::kInvalidShareSessionEpoch);
  CHECK(fetched(1, "nobody") == ErrorCode::kShareSessionNotFound);
  CHECK(fetched(-1, "nobody") == ErrorCode::kShareSessionNotFound);
  CHECK(fetched(1, "") == ErrorCode::kInvalidRequest);
  CHECK(fetched(1, "m", true) == ErrorCode::kInvalidRequest);  // a renewal must not fetch
  const ShareClient::Acknowledgements accept = {{0, 0, {Type::kAccept}}};
  CHECK(member.AcknowledgeAt(0, accept).error_code == ErrorCode::kInvalidShareSessionEpoch);
  CHECK(member.AcknowledgeAt(7, accept).error_code == ErrorCode::kInvalidShareSessionEpoch);
  ShareFetchRequest opening = member.FetchRequest(1, 0, accept);
  opening.share_session_epoch = 0;
  CHECK(member.client()->Call<ShareFetchResponse>(opening, 2).error_code ==
        ErrorCode::kInvalidRequest);

  Append(&group.broker.log(), 1);
  CHECK(member.Take(1) == Offsets{0});
  CHECK(member.AcknowledgeAt(-1, {}).error_code == ErrorCode::kNone);
  CHECK(member.AcknowledgeAt(-1, {}).error_code == ErrorCode::kShareSessionNotFound);
  ShareClient other(group.broker.address(), "g", "other", "t");
  CHECK(other.Take(1) == Offsets{0});
}

TEST_CASE("ShareFetch reports unknown partitions and topic ids individually", "[kafka]") {
  OneMember group;
  ShareFetchRequest request = group.member->FetchRequest(1, 10'000);
  request.topics[0].partitions = {{0, {}}, {7, {{0, 0, {Type::kAccept}}}}, {-1, {}}};
  request.topics.push_back({{}, {{1}}, {{0, {{0, 0, {Type::kAccept}}}}}});
  const auto response = group.member->client()->Call<ShareFetchResponse>(request, 2);
  std::map<int32_t, std::pair<ErrorCode, ErrorCode>> codes;
  for (const auto& topic : response.topics) {
    for (const auto& partition : topic.partitions) {
      const int32_t key = topic.topic_id == group.member->topic_id() ? partition.index : 100;
      codes[key] = {partition.error_code, partition.acknowledge_error_code};
    }
  }
  const ErrorCode unknown = ErrorCode::kUnknownTopicOrPartition;
  CHECK(codes.size() == 3);
  CHECK(codes[7] == std::pair(unknown, unknown));
  CHECK(codes[-1] == std::pair(unknown, ErrorCode::kNone));
  CHECK(codes[100] == std::pair(ErrorCode::kUnknownTopicId, ErrorCode::kUnknownTopicId));
}

TEST_CASE("rejected and repeatedly released records go to the dead-letter topic", "[kafka]") {
  OneMember group;
  Append(&group.broker.log(), 1);
  for (int delivery = 1; delivery <= 5; ++delivery) {
    const auto taken = group.member->Fetch(1);
    REQUIRE(taken.acquired_records.size() == 1);
    CHECK(taken.acquired_records[0].first_offset == 0);
    CHECK(taken.acquired_records[0].delivery_count == delivery);
    CHECK(group.member->Acknowledge(0, Type::kRelease) == ErrorCode::kNone);
  }
  Append(&group.broker.log(), 1);
  REQUIRE(group.member->Take(10) == Offsets{1});
  CHECK(group.member->Acknowledge(1, Type::kReject) == ErrorCode::kNone);
  Consumer letters = *group.broker.log().NewConsumer({.topics = {"g.dead-letters"}});
  std::vector<std::string> reasons;
  while (reasons.size() < 2) {
    ConsumerRecords records;
    REQUIRE(letters.Poll(absl::Seconds(10), &records).ok());
    for (const RecordView& record : records) {
      reasons.emplace_back(*record.headers().Last("__dlq.errors.message"));
    }
  }
  CHECK(reasons ==
        std::vector<std::string>{"delivery count limit reached", "rejected by a client"});
}

TEST_CASE("records that a share client has accepted are not redelivered after a restart",
          "[kafka]") {
  const test::TempDir directory;
  const auto in_a_new_process = [&](const auto& use) {
    Log log = *Log::Open({.directory = directory.path()});
    REQUIRE(log.OpenTopic("t").ok());
    KafkaServer server = *KafkaServer::Start(log);
    {
      ShareClient client(server.address(), "g", "m", "t");
      use(&log, &client);
    }
    server = KafkaServer();
    REQUIRE(log.Close().ok());
  };
  in_a_new_process([](Log* log, ShareClient* client) {
    Append(log, 2);
    CHECK(client->Take(10).empty());  // a new group starts at the end
    Append(log, 3);
    CHECK(client->Take(10) == Offsets{2, 3, 4});
    CHECK(client->Acknowledge(3, Type::kAccept) == ErrorCode::kNone);
  });
  in_a_new_process([](Log*, ShareClient* client) { CHECK(client->Take(10) == Offsets{2, 4}); });
}

TEST_CASE("TestBroker::Reset deletes all share groups", "[kafka]") {
  OneMember group;
  Append(&group.broker.log(), 2);
  CHECK(group.member->Take(1) == Offsets{0});
  group.broker.Reset();
  CHECK(group.broker.log().ListGroups()->empty());
  CHECK(group.member->SendHeartbeat(1).error_code == ErrorCode::kUnknownMemberId);
  REQUIRE(group.broker.log().CreateTopic("t").ok());
  ShareClient again(group.broker.address(), "g", "m", "t");
  CHECK(again.Take(1).empty());
  Append(&group.broker.log(), 1);
  CHECK(again.Take(1) == Offsets{0});
}

TEST_CASE("ShareGroupHeartbeat tracks epochs, subscriptions and session expiry", "[kafka]") {
  OneMember group;
  ShareClient& member = *group.member;
  CHECK(member.SendHeartbeat(7).error_code == ErrorCode::kFencedMemberEpoch);
  const auto epoch = member.SendHeartbeat(1).member_epoch;
  CHECK(epoch == 1);
  CHECK_FALSE(member.SendHeartbeat(epoch).assignment.has_value());
  REQUIRE(group.broker.log().CreateTopic("u", {.partitions = 3}).ok());
  const auto more = member.SendHeartbeat(epoch, {{"t", "u", "missing"}});
  REQUIRE(more.assignment.has_value());
  CHECK(more.assignment->topic_partitions.size() == 2);
  CHECK(more.member_epoch == epoch + 1);
  CHECK(member.SendHeartbeat(epoch).error_code ==
        ErrorCode::kNone);  // the response may have been lost
  const auto refused = [&](const std::string& name, const std::string& who, int32_t at,
                           std::optional<std::vector<std::string>> topics) {
    ShareGroupHeartbeatRequest request;
    request.group_id = name;
    request.member_id = who;
    request.member_epoch = at;
    request.subscribed_topic_names = std::move(topics);
    return member.client()->Call<ShareGroupHeartbeatResponse>(request, 1).error_code;
  };
  CHECK(refused("g", "nobody", 1, std::nullopt) == ErrorCode::kUnknownMemberId);
  CHECK(refused("g", "nobody", -1, std::nullopt) == ErrorCode::kUnknownMemberId);
  CHECK(refused("nothing", "m", 1, std::nullopt) == ErrorCode::kUnknownMemberId);
  CHECK(refused("", "m", 0, {{"t"}}) == ErrorCode::kInvalidRequest);
  CHECK(refused("g", "", 0, {{"t"}}) == ErrorCode::kInvalidRequest);
  CHECK(refused("g", "m", -2, {{"t"}}) == ErrorCode::kInvalidRequest);
  CHECK(refused("g", "m", 0, std::nullopt) == ErrorCode::kInvalidRequest);
  const TopicPartitionOffset offset = {.topic = "t"};
  REQUIRE(group.broker.log().AlterOffsets("offsets", {&offset, 1}).ok());
  CHECK(refused("offsets", "m", 0, {{"t"}}) == ErrorCode::kGroupIdNotFound);
  group.broker.Advance(absl::Minutes(1));
  absl::SleepFor(absl::Milliseconds(150));  // sessions are checked every 100 ms
  CHECK(member.SendHeartbeat(epoch + 1).error_code == ErrorCode::kUnknownMemberId);
}

TEST_CASE("admin clients can list share groups and describe, alter and delete their offsets",
          "[kafka]") {
  OneMember group;
  Client* const client = group.member->client();
  Append(&group.broker.log(), 4);
  CHECK(group.member->Take(3) == Offsets{0, 1, 2});
  CHECK(group.member->Acknowledge({{0, 0, {Type::kAccept}}, {2, 2, {Type::kAccept}}}) ==
        ErrorCode::kNone);
  const auto start = [&] {
    DescribeShareGroupOffsetsRequest request;
    request.groups = {{"g", std::nullopt}};
    const auto response = client->Call<DescribeShareGroupOffsetsResponse>(request, 1);
    if (response.groups.at(0).topics.empty()) return std::pair<int64_t, int64_t>(-1, -1);
    const auto& partition = response.groups[0].topics[0].partitions.at(0);
    return std::pair(partition.start_offset, partition.lag);
  };
  CHECK(start() == std::pair<int64_t, int64_t>(1, 2));
  const auto alter = [&](const std::string& topic, int64_t offset) {
    AlterShareGroupOffsetsRequest request;
    request.group_id = "g";
    request.topics = {{topic, {{0, offset}}}};
    const auto response = client->Call<AlterShareGroupOffsetsResponse>(request, 0);
    return response.error_code != ErrorCode::kNone
               ? response.error_code
               : response.topics.at(0).partitions.at(0).error_code;
  };
  const auto remove = [&] {
    DeleteShareGroupOffsetsRequest request;
    request.group_id = "g";
    request.topics = {{"t"}};
    return client->Call<DeleteShareGroupOffsetsResponse>(request, 0).error_code;
  };
  const auto drop = [&] {
    DeleteGroupsRequest request;
    request.groups = {"g"};
    return client->Call<DeleteGroupsResponse>(request, 2).results.at(0).error_code;
  };
  const auto listed = [&] {
    ListGroupsRequest request;
    request.types_filter = {"share"};
    const auto response = client->Call<ListGroupsResponse>(request, 5);
    return response.groups.empty() ? "" : response.groups[0].group_state;
  };
  CHECK(listed() == "Stable");
  CHECK(alter("t", 0) == ErrorCode::kNonEmptyGroup);
  CHECK(remove() == ErrorCode::kNonEmptyGroup);
  CHECK(drop() == ErrorCode::kNonEmptyGroup);
  CHECK(group.member->AcknowledgeAt(-1, {}).error_code == ErrorCode::kNone);
  CHECK(group.member->SendHeartbeat(-1).error_code == ErrorCode::kNone);

  CHECK(listed() == "Empty");
  CHECK(alter("missing", 0) == ErrorCode::kUnknownTopicOrPartition);
  CHECK(alter("t", 3) == ErrorCode::kNone);
  CHECK(start() == std::pair<int64_t, int64_t>(3, 1));
  CHECK(alter("t", 0) == ErrorCode::kNone);
  {
    ShareClient again(group.broker.address(), "g", "again", "t");
    CHECK(again.Take(10) == Offsets{0, 1, 2, 3});
    CHECK(again.AcknowledgeAt(-1, {}).error_code == ErrorCode::kNone);
    CHECK(again.SendHeartbeat(-1).error_code == ErrorCode::kNone);
  }
  CHECK(remove() == ErrorCode::kNone);
  CHECK(start().first == -1);
  CHECK(alter("t", 0) == ErrorCode::kNone);
  CHECK(drop() == ErrorCode::kNone);
  CHECK(drop() == ErrorCode::kGroupIdNotFound);
  CHECK(listed().empty());
}

TEST_CASE("a share group's deleted offsets are gone while another thread still uses its queue",
          "[kafka]") {
  OneMember group;
  Log& log = group.broker.log();
  Append(&log, 2);
  CHECK(group.member->Take(2) == Offsets{0, 1});
  CHECK(group.member->Acknowledge({{0, 0, {Type::kAccept}}}) == ErrorCode::kNone);
  CHECK(group.member->AcknowledgeAt(-1, {}).error_code == ErrorCode::kNone);
  CHECK(group.member->SendHeartbeat(-1).error_code == ErrorCode::kNone);
  const auto in_use = internal::HandleAccess::State(log)->shares()->QueuesOf("g");
  REQUIRE(in_use.size() == 1);

  if (GENERATE(true, false)) {
    DeleteShareGroupOffsetsRequest request;
    request.group_id = "g";
    request.topics = {{"t"}};
    CHECK(group.member->client()->Call<DeleteShareGroupOffsetsResponse>(request, 0).error_code ==
          ErrorCode::kNone);
  } else {
    CHECK(log.DeleteGroup("g").ok());
  }
  CHECK(log.CommittedOffsets("g").value().empty());
  CHECK(log.ListGroups().value().empty());
}

TEST_CASE("share.auto.offset.reset determines where a share group starts", "[kafka]") {
  TestBroker broker;
  const Topic topic = *broker.log().CreateTopic("t");
  REQUIRE(topic.Append({.value = "old", .timestamp = absl::Now() - absl::Hours(30)}).ok());
  REQUIRE(topic.Append({.value = "new"}).ok());
  const auto begins_with = [&](const std::string& reset) {
    Client client(broker.address());
    IncrementalAlterConfigsRequest request;
    request.resources = {{ResourceType::kGroup, reset, {{"share.auto.offset.reset", {}, reset}}}};
    const auto changed = client.Call<AlterConfigsResponse>(request, 1);
    CHECK(changed.results.at(0).error_code == ErrorCode::kNone);
    return ShareClient(broker.address(), reset, "m", "t").Take(10);
  };
  CHECK(begins_with("earliest") == Offsets{0, 1});
  CHECK(begins_with("by_duration:P1DT5H30M") == Offsets{1});
  CHECK(begins_with("by_duration:PT31H") == Offsets{0, 1});
  CHECK(begins_with("latest").empty());
}

TEST_CASE("only the first batch of a share fetch may exceed its limit", "[kafka][not-leader]") {
  OneMember one;
  Client producer(one.broker.address());
  const std::string batch = BatchOf({std::string(1000, 'x')});
  for (int i = 0; i < 9; ++i) Produce(&producer, "t", batch);
  const auto taken_with = [&](std::size_t max_bytes) {
    auto request = one.member->FetchRequest(/*max_records=*/10, /*max_wait_ms=*/0);
    request.max_bytes = static_cast<int32_t>(max_bytes);
    int64_t taken = 0;
    for (const auto& range : one.member->Fetch(request).acquired_records) {
      taken += range.last_offset - range.first_offset + 1;
    }
    return taken;
  };
  CHECK(taken_with(0) == 0);
  CHECK(taken_with(1) == 1);
  CHECK(taken_with(2 * batch.size() - 1) == 1);
}

}  // namespace eventlog::kafka
