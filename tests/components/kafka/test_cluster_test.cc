// Tests the simulated cluster of a TestBroker, and faults that affect a part of a request.
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cerrno>
#include <map>
#include <random>
#include <set>

#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "components/kafka/client.h"
#include "components/kafka/http.h"
#include "components/kafka/requests.h"
#include "eventlog/testing/test_broker.h"
#include "fmt/format.h"
#include "kafka/protocol/admin_messages.h"
#include "kafka/protocol/cluster_messages.h"
#include "kafka/protocol/group_messages.h"
#include "support/catch.h"
#include "support/must.h"

namespace eventlog::kafka {
namespace {

using test::Must;

class ThreeBrokers {
 public:
  explicit ThreeBrokers(const BrokerSetup& setup = {})
      : broker_(Must(TestBroker::Start({}, {}, 3, setup))),
        addresses_(absl::StrSplit(broker_->bootstrap_servers(), ',')) {}

  TestBroker* operator->() const { return broker_.get(); }
  const std::string& address(int32_t broker) const {
    return addresses_.at(static_cast<std::size_t>(broker - 1));
  }
  MetadataResponse Metadata(int32_t broker, const std::string& topic) const {
    MetadataRequest request;
    request.topics.emplace().push_back({{}, topic});
    request.allow_auto_topic_creation = true;
    return Client(address(broker)).Call<MetadataResponse>(request, 12);
  }
  // Describes each partition as "leader of replicas/in-sync replicas".
  std::string Describe(const std::string& topic, int32_t asked = 1) const {
    std::vector<std::string> partitions;
    const MetadataResponse metadata = Metadata(asked, topic);
    for (const auto& each : metadata.topics.at(0).partitions) {
      partitions.push_back(fmt::format("{} of {}/{}", each.leader_id,
                                       absl::StrJoin(each.replica_nodes, ""),
                                       absl::StrJoin(each.isr_nodes, "")));
    }
    return absl::StrJoin(partitions, ", ");
  }
  CreateTopicsResponse::Topic Create(const CreateTopicsRequest::Topic& topic) const {
    return Client(address(1))
        .Call<CreateTopicsResponse>(CreateTopicsRequest{{topic}}, 7)
        .topics.at(0);
  }
  ErrorCode ProduceAt(int32_t broker, const std::string& topic, int16_t acks = -1) const {
    const std::string batch = BatchOf({"v"});
    ProduceRequest request = ProduceTo(topic, batch);
    request.acks = acks;
    const auto response = Client(address(broker)).Call<ProduceResponse>(request, 9);
    return response.topics.at(0).partitions.at(0).error_code;
  }

 private:
  std::unique_ptr<TestBroker> broker_;
  std::vector<std::string> addresses_;
};

bool IsServed(Client* client) {
  return client->TrySend(ApiVersionsRequest(), 0) &&
         client->TryReceive<ApiVersionsResponse>(api::kApiVersions, 0).has_value();
}

bool IsRefused(const std::string& address) {
  const int client = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  sockaddr_in to = {};
  to.sin_family = AF_INET;
  to.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  to.sin_port = htons(static_cast<uint16_t>(std::stoi(address.substr(address.rfind(':') + 1))));
  const bool is_refused =
      connect(client, reinterpret_cast<sockaddr*>(&to), sizeof to) != 0 && errno == ECONNREFUSED;
  close(client);
  return is_refused;
}

// Lists the error code of each partition of a response, which must name each topic once.
template <typename Topic>
std::map<std::string, ErrorCode> CodesOf(const std::vector<Topic>& topics) {
  std::map<std::string, ErrorCode> codes;
  std::set<std::string> names;
  for (const Topic& topic : topics) {
    CHECK(names.insert(topic.name).second);
    for (const auto& partition : topic.partitions) {
      codes[topic.name + std::to_string(partition.index)] = partition.error_code;
    }
  }
  return codes;
}

ProduceRequest ProduceToThree(const std::string& batch) {
  ProduceRequest request = ProduceTo("a", batch);
  request.topics[0].partitions.push_back({1, BytesInFrame{batch}});
  request.topics.push_back(ProduceTo("b", batch).topics.at(0));
  return request;
}

FetchRequest FetchFromTwo(int64_t offset_of_b) {
  FetchRequest request = FetchFrom("a", 0, /*max_wait_ms=*/3'600'000);
  request.topics.push_back(FetchFrom("b", offset_of_b, 0).topics.at(0));
  return request;
}

std::set<std::string> TopicsWithRecords(const FetchResponse& response) {
  std::set<std::string> names;
  for (const auto& topic : response.topics) {
    if (topic.partitions.at(0).records.size() > 0) names.insert(topic.name);
  }
  return names;
}

using Codes = std::map<std::string, ErrorCode>;
constexpr ErrorCode kFine = ErrorCode::kNone;

TEST_CASE("an injected error affects only its topic or partition", "[kafka]") {
  const auto broker = Must(TestBroker::Start({}, {{"a", {.partitions = 2}}, {"b", {}}}));
  Client client(broker->address());
  const std::string batch = BatchOf({"v"});
  const auto produce = [&] {
    return CodesOf(client.Call<ProduceResponse>(ProduceToThree(batch), 9).topics);
  };
  constexpr ErrorCode kFull = ErrorCode::kKafkaStorageError;
  constexpr ErrorCode kLate = ErrorCode::kRequestTimedOut;
  broker->Inject({.api = "Produce", .topic = "a", .error = "KAFKA_STORAGE_ERROR"});
  CHECK(produce() == Codes{{"a0", kFull}, {"a1", kFull}, {"b0", kFine}});
  broker->Inject({.topic = "a", .partition = 1, .error = "KAFKA_STORAGE_ERROR"});
  broker->Inject({.topic = "b", .error = "REQUEST_TIMED_OUT"});
  CHECK(produce() == Codes{{"a0", kFine}, {"a1", kFull}, {"b0", kLate}});
  CHECK(broker->Faults().empty());
  CHECK(broker->Records("a").size() == 1);
  CHECK(broker->Records("b").size() == 1);

  broker->Inject({.topic = "a", .partition = 0, .times = 3, .error = "REQUEST_TIMED_OUT"});
  const auto fetched = client.Call<FetchResponse>(FetchFromTwo(/*offset_of_b=*/1), 11);
  CHECK(CodesOf(fetched.topics) == Codes{{"a0", kLate}, {"b0", kFine}});
  OffsetCommitRequest commit = {.group_id = "g"};
  commit.topics = {{"a", {}, {{0, 1}}}, {"b", {}, {{0, 1}}}};
  CHECK(CodesOf(client.Call<OffsetCommitResponse>(commit, 8).topics) ==
        Codes{{"a0", kLate}, {"b0", kFine}});
  CHECK(broker->log().CommittedOffsets("g")->size() == 1);
  OffsetFetchRequest offsets;
  offsets.groups.emplace_back().group_id = "g";
  offsets.groups[0].topics.emplace() = {{"a", {}, {0, 1}}, {"b", {}, {0}}};
  const auto found = client.Call<OffsetFetchResponse>(offsets, 8);
  REQUIRE(found.groups.size() == 1);
  CHECK(CodesOf(found.groups[0].topics) == Codes{{"a0", kLate}, {"a1", kFine}, {"b0", kFine}});
}

TEST_CASE("an injected error for a topic spares the other topics of admin requests", "[kafka]") {
  TestBroker broker;
  Client client(broker.address());
  broker.Inject({.topic = "a", .times = 2, .error = "POLICY_VIOLATION"});
  const auto codes = [](const auto& topics) {
    Codes found;
    for (const auto& topic : topics)
      found[*std::optional<std::string>(topic.name)] = topic.error_code;
    return found;
  };
  const Codes expected = {{"a", ErrorCode::kPolicyViolation}, {"b", kFine}};
  const CreateTopicsRequest create = {{{"a", 1, 1}, {"b", 1, 1}}};
  CHECK(codes(client.Call<CreateTopicsResponse>(create, 7).topics) == expected);
  MetadataRequest metadata;
  metadata.topics.emplace() = {{{}, "a"}, {{}, "b"}};
  CHECK(codes(client.Call<MetadataResponse>(metadata, 12).topics) == expected);
}

TEST_CASE("a refused batch is not overtaken, while the request's other batches are stored",
          "[kafka]") {
  const auto broker = Must(TestBroker::Start({}, {{"a", {.partitions = 2}}, {"b", {}}}));
  Client client(broker->address());
  broker->Inject({.topic = "a", .partition = 0, .error = "NOT_LEADER_OR_FOLLOWER"});
  client.Call<ProduceResponse>(ProduceToThree(BatchOf({"first"}, 7, 0)), 9);
  const auto next = client.Call<ProduceResponse>(ProduceToThree(BatchOf({"second"}, 7, 1)), 9);
  CHECK(CodesOf(next.topics) ==
        Codes{{"a0", ErrorCode::kOutOfOrderSequenceNumber}, {"a1", kFine}, {"b0", kFine}});
}

TEST_CASE("a delayed topic does not delay the others of a fetch", "[kafka]") {
  TestBroker broker;
  broker.Append("a", {.value = "slow"});
  broker.Append("b", {.value = "quick"});
  Client client(broker.address());
  const auto fetch = [&](int64_t offset_of_b) {
    return TopicsWithRecords(client.Call<FetchResponse>(FetchFromTwo(offset_of_b), 11));
  };
  SECTION("while the delay lasts") {
    broker.Inject({.api = "Fetch", .topic = "a", .delay = absl::Hours(1)});
    CHECK(fetch(0) == std::set<std::string>{"b"});
    CHECK(fetch(0) == std::set<std::string>{"b"});
  }
  SECTION("and is delivered afterwards") {
    broker.Inject({.api = "Fetch",
                   .topic = "a",
                   .times = KafkaFault::kAlways,
                   .delay = absl::Milliseconds(20)});
    std::set<std::string> delivered;
    while (delivered.empty()) delivered = fetch(1);
    CHECK(delivered == std::set<std::string>{"a"});
  }
}

TEST_CASE("topics have the replicas that were requested", "[kafka]") {
  const ThreeBrokers cluster;
  CHECK(cluster.Describe("automatic") == "1 of 123/123");
  CHECK(cluster.Create({"two", 3, 2}).replication_factor == 2);
  CHECK(cluster.Describe("two") == "1 of 12/12, 2 of 23/23, 3 of 31/31");
  CHECK(cluster.Create({"own", -1, -1, {{1, {1, 3}}, {0, {3, 2}}}}).replication_factor == 2);
  CreatePartitionsRequest more = {{{"own", 3}}};
  more.topics[0].assignments.emplace().push_back({{2, 1}});
  Client(cluster.address(1)).Call<CreatePartitionsResponse>(more, 3);
  cluster->CreateTopic("one", {.partitions = 2}, 1);
  int status = 0;
  Http(cluster.address(1), "POST /topics", R"({"name": "posted", "replication_factor": 2})",
       &status);
  Http(cluster.address(1), "POST /baselines", "", &status);
  cluster->Reset();
  CHECK(cluster.Describe("own") == "3 of 32/32, 1 of 13/13, 2 of 21/21");
  CHECK(cluster.Describe("one") == "1 of 1/1, 2 of 2/2");
  CHECK(cluster.Describe("posted") == "1 of 12/12");
  CHECK_FALSE(HttpText(cluster.address(1), "GET /records.jsonl", "", &status).contains("configs"));

  CHECK(cluster.Create({"t", 1, 9}).error_code == ErrorCode::kInvalidReplicationFactor);
  for (const std::vector<int32_t>& wrong : {std::vector{0, 1}, {1, 4}, {2, 2}, {1}}) {
    CHECK(cluster.Create({"t", -1, -1, {{0, {1, 2}}, {1, wrong}}}).error_code ==
          ErrorCode::kInvalidReplicaAssignment);
  }
}

TEST_CASE("a single broker ignores the replication factor and min.insync.replicas",
          "[kafka][not-disk][not-leader]") {
  const auto broker = Must(TestBroker::Start(
      {}, {}, 1,
      {.settings = {{"default.replication.factor", "3"}, {"min.insync.replicas", "2"}}}));
  broker->CreateTopic("t", {}, 9);
  Client client(broker->address());
  CHECK(Produce(&client, "t", BatchOf({"v"})).error_code == kFine);
}

TEST_CASE("a stopped broker refuses clients, and its roles move", "[kafka]") {
  const ThreeBrokers cluster;
  cluster->CreateTopic("t", {.partitions = 2});
  cluster->CreateTopic("single", {}, 1);
  Client connected(cluster.address(1));
  REQUIRE(IsServed(&connected));
  cluster->StopBroker(1);
  CHECK_FALSE(IsServed(&connected));
  CHECK(IsRefused(cluster.address(1)));
  Client bootstrap(cluster->address());
  CHECK(IsServed(&bootstrap));
  int status = 0;
  CHECK(Http(cluster->address(), "GET /brokers", "", &status).at(0).at("running") == false);

  const MetadataResponse metadata = cluster.Metadata(3, "single");
  CHECK(metadata.brokers.size() == 2);
  CHECK(metadata.controller_id == 2);
  CHECK(metadata.topics.at(0).partitions.at(0).error_code == ErrorCode::kLeaderNotAvailable);
  CHECK(metadata.topics.at(0).partitions.at(0).offline_replicas == std::vector{1});
  CHECK(cluster.Describe("t", 3) == "2 of 123/23, 2 of 231/23");
  CHECK(cluster.ProduceAt(2, "t") == kFine);
  CHECK(cluster.ProduceAt(2, "single") == ErrorCode::kNotLeaderOrFollower);
  const FindCoordinatorRequest find = {.key = "g"};
  CHECK(Client(cluster.address(3)).Call<FindCoordinatorResponse>(find, 3).node_id == 2);
  cluster->CreateTopic("new", {}, 1);
  CHECK(cluster.Describe("new", 3) == "2 of 2/2");

  Http(cluster->address(), "POST /brokers/start", R"({"broker": 1})", &status);
  CHECK(cluster.Describe("t") == "2 of 123/123, 2 of 231/231");
  CHECK(cluster.Describe("single") == "1 of 1/1");
  Client(cluster.address(1)).Call<ElectLeadersResponse>(ElectLeadersRequest(), 2);
  CHECK(cluster.Describe("t") == "1 of 123/123, 2 of 231/231");

  for (const char* wrong : {R"({"broker": 4})", "{}", R"({"broker": 1, "hard": true})"}) {
    Http(cluster.address(1), "POST /brokers/stop", wrong, &status);
    CHECK(status == 400);
  }
  cluster->StopBroker(3);
  Http(cluster.address(1), "POST /leaders", R"({"topic": "t", "partition": 0, "broker": 3})",
       &status);
  CHECK(status == 400);
  cluster->Reset();
  CHECK(cluster.Metadata(3, "t").brokers.size() == 3);
}

TEST_CASE("an unclean election gives an offline partition to any replica", "[kafka]") {
  const std::string is_unclean = GENERATE("true", "false");
  const ThreeBrokers cluster({.settings = {{"KAFKA_CFG_UNCLEAN_LEADER_ELECTION_ENABLE", is_unclean},
                                           {"allow.everyone.if.no.acl.found", "true"}}});
  cluster->CreateTopic("t", {}, 2);
  cluster->StopBroker(2);
  cluster->StopBroker(1);
  cluster->StartBroker(2);
  CHECK(cluster.Describe("t", 3) == (is_unclean == "true" ? "2 of 12/2" : "-1 of 12/1"));
}

TEST_CASE("min.insync.replicas rejects acks=all while too few replicas run",
          "[kafka][not-disk][not-leader]") {
  const ThreeBrokers cluster({.settings = {{"min.insync.replicas", "2"}}});
  cluster->CreateTopic("t");
  cluster->CreateTopic("single", {}, 1);
  cluster->StopBroker(2);
  CHECK(cluster.ProduceAt(1, "t") == kFine);
  cluster->StopBroker(3);
  CHECK(cluster.ProduceAt(1, "t") == ErrorCode::kNotEnoughReplicas);
  CHECK(cluster.ProduceAt(1, "t", /*acks=*/1) == kFine);
  CHECK(cluster.ProduceAt(1, "single") == kFine);
  cluster->StartBroker(3);
  CHECK(cluster.ProduceAt(1, "t") == kFine);
  CHECK(cluster->Records("t").size() == 3);
}

TEST_CASE("a partition is led only by a replica that has missed no write", "[kafka][once]") {
  const uint32_t seed = GENERATE(range(1U, 11U));
  std::minstd_rand random(seed);
  const ThreeBrokers cluster;
  cluster->CreateTopic("t");
  std::set<int32_t> running = {1, 2, 3};
  std::set<int32_t> complete = running;  // the replicas that would have all records
  for (int step = 0; step < 30; ++step) {
    const auto broker = static_cast<int32_t>(1 + random() % 3);
    running.erase(broker) > 0 ? cluster->StopBroker(broker)
                              : (running.insert(broker), cluster->StartBroker(broker));
    const bool is_online =
        std::ranges::any_of(running, [&](int32_t b) { return complete.contains(b); });
    if (running.empty()) continue;
    const int32_t leader =
        cluster.Metadata(*running.begin(), "t").topics.at(0).partitions.at(0).leader_id;
    INFO("seed " << seed << ", step " << step);
    REQUIRE((is_online ? complete.contains(leader) && running.contains(leader) : leader == -1));
    for (const int32_t each : running)
      CHECK((cluster.ProduceAt(each, "t") == kFine) == (each == leader));
    if (is_online) complete = running;
  }
}

}  // namespace
}  // namespace eventlog::kafka
