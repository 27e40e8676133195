// Seeded random requests from several clients. Each must get exactly one well-formed response.
// They also run while the disk fails and across resets, and must reveal nothing that an ACL denies.
#include <chrono>
#include <list>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "components/kafka/direct_server.h"
#include "components/kafka/random_client.h"
#include "engine/call.h"
#include "eventlog/testing/fault_file_system.h"
#include "eventlog/testing/manual_clock.h"
#include "eventlog/testing/memory_file_system.h"
#include "kafka/protocol/requests.h"
#include "kafka/request/request_json.h"
#include "support/catch.h"
#include "support/eventually.h"

namespace eventlog::kafka {
namespace {

constexpr uint64_t kSeeds = 30;
constexpr int kSteps = 600;

// Returns the APIs that a session uses most.
std::vector<Api> FocusOf(uint64_t seed) {
  using namespace api;  // NOLINT(google-build-using-namespace): the table names most of its members
  const std::vector<Api> kinds[] = {
      {kJoinGroup, kJoinGroup, kSyncGroup, kSyncGroup, kHeartbeat, kLeaveGroup, kOffsetCommit,
       kFetch},
      {kConsumerGroupHeartbeat, kConsumerGroupHeartbeat, kConsumerGroupHeartbeat, kOffsetCommit,
       kOffsetFetch, kConsumerGroupDescribe, kFetch},
      {kShareGroupHeartbeat, kShareFetch, kShareFetch, kShareAcknowledge, kProduce},
      {kInitProducerId, kAddPartitionsToTxn, kProduce, kAddOffsetsToTxn, kTxnOffsetCommit, kEndTxn},
      {kApis.begin(), kApis.end()}};
  return kinds[seed % std::size(kinds)];
}

struct SessionOptions {
  std::string user =
      {};  // "admin", or "alice", who may use everything but "secret" and the cluster
  Faults* faults = nullptr;
  FileSystem* files = nullptr;
};

class RandomSession {
 public:
  RandomSession(uint64_t seed, const SessionOptions& options)
      : log(*Log::Open({.directory = options.files ? "/log" : "",
                        .memory = !options.files,
                        .clock = &clock,
                        .file_system = options.files})),
        server(log,
               options.user.empty()
                   ? KafkaSecurityOptions()
                   : KafkaSecurityOptions{{{"admin", "admin"}, {"alice", "alice"}}, {"admin"}},
               options.faults),
        options_(options),
        rng_(seed),
        focus_(FocusOf(seed)),
        admin_(server.Connect(options.user.empty() ? "" : "admin")),
        peer_(server.Connect(options.user)) {
    REQUIRE(log.OpenTopic("secret")->Append({.value = "confidential"}).ok());
    REQUIRE(log.AlterOffsets("secret", {TopicPartitionOffset{"secret", 0, 1}}).ok());
    RestoreTopics();
    for (uint64_t i = 0; i < 3; ++i) clients_.emplace_back(seed * 3 + i, &topic_ids_);
    if (options.user == "alice") Restrict();
  }

  void RestoreTopics() {
    for (const char* name : {"x", "y"}) log.CreateTopic(name, {.partitions = 2}).IgnoreError();
    for (const auto& topic : server.Call<MetadataResponse>(admin_, MetadataRequest()).topics) {
      topic_ids_[*topic.name] = topic.topic_id;
    }
  }

  void Run(int steps) {
    for (int step = 0; step < steps; ++step) {
      const Api api = rng_.Chance(64) ? Any(kApis) : Any(focus_);
      if (api.name.starts_with("Sasl")) continue;
      const int16_t version = rng_.Chance(96) ? api.max_version : Any(VersionsOf(api));
      peer_.connection = rng_.Below(clients_.size());
      RandomClient* const client = &clients_[peer_.connection];
      const std::string body = client->NewRequest(api, version);
      pending_.push_back({client, api, version, body, server.Send(peer_, api, version, body)});
      const bool may_block =
          is_draining_ || api.key == api::kJoinGroup.key || api.key == api::kSyncGroup.key;
      if (!may_block) pending_.back().reply.wait();
      CheckReplies();
      if (rng_.Chance(8)) Advance(absl::Seconds(rng_.Below(40)));
      if (rng_.Chance(8)) RestoreTopics();
      if (rng_.Chance(2)) Disconnect(peer_.connection);
    }
  }

  // Sends requests while the consumers are drained, and then resets the broker.
  void Reset() {
    server.Do([this](RequestHandler&) {
      server.interceptor()->drain()->Begin(
          {{.group = "x", .member_id = "other", .connection = 0}, {.group = "y", .connection = 1}});
    });
    is_draining_ = true;
    Run(20);
    is_draining_ = false;
    server.Do([this](RequestHandler&) {
      const internal::Call call(internal::HandleAccess::State(log).get());
      server.interceptor()->Reset();
      server.interceptor()->drain()->End();
    });
    pending_.clear();  // a reset closes their connections
  }

  // Lets all timeouts pass.
  void Finish() {
    CHECK(test::Eventually([this] {
      if (!pending_.empty()) Advance(absl::Hours(1000));
      CheckReplies();
      return pending_.empty();
    }));
  }

  // Returns whether the server closes the connection after a request that lacks its last byte.
  bool RejectsTruncated(const Api& api) {
    std::string body = clients_[0].NewRequest(api, api.max_version);
    body.pop_back();
    return !server.Send(peer_, api, api.max_version, body).get().has_value();
  }

  // Returns whether a random request gets a response without errors.
  bool Succeeds(const Api& api) {
    const auto response =
        server.Send(peer_, api, api.max_version, clients_[0].NewRequest(api, api.max_version))
            .get();
    return response.has_value() &&
           clients_[0].ReadResponse(api, api.max_version, *response).empty();
  }

  ManualClock clock;
  Log log;
  DirectServer server;
  std::set<std::string_view> succeeded;  // the names of APIs

 private:
  struct Pending {
    RandomClient* client;
    Api api;
    int16_t version;
    std::string body;
    DirectServer::Reply reply;
  };

  template <typename List>
  typename List::value_type Any(const List& list) {
    return list[rng_.Below(list.size())];
  }
  void Disconnect(uint64_t connection) {
    server.Do([=](auto& handler) { handler.Disconnect(connection); });
    pending_.remove_if([&](const Pending& each) { return each.client == &clients_[connection]; });
  }
  void Advance(absl::Duration time) {
    clock.Advance(time);
    server.Do([this](RequestHandler& handler) {
      if (server.interceptor() != nullptr) return server.interceptor()->Expire();
      if (const internal::Call call(handler.engine().get()); call.status().ok()) handler.Expire();
    });
  }
  void Restrict() {
    CreateAclsRequest request;
    for (const auto type :
         {AclResource::kTopic, AclResource::kGroup, AclResource::kTransactionalId}) {
      request.creations.push_back({type, "*", AclPattern::kLiteral, "User:*", "*",
                                   AclOperation::kAll, AclPermission::kAllow});
      request.creations.push_back({type, "sec", AclPattern::kPrefixed, "User:alice", "*",
                                   AclOperation::kAll, AclPermission::kDeny});
    }
    server.Call<CreateAclsResponse>(admin_, request);
  }
  void CheckReplies() {
    pending_.remove_if([this](Pending& each) {
      const bool is_ready =
          each.reply.wait_for(std::chrono::seconds(0)) == std::future_status::ready;
      if (is_ready) CheckReply(&each);
      return is_ready;
    });
  }
  void CheckReply(Pending* sent) {
    CAPTURE(sent->api.name, sent->version, *ToJsonText(sent->api, sent->version, sent->body));
    const std::optional<std::string> response = sent->reply.get();
    REQUIRE(response.has_value());
    const Errors errors = sent->client->ReadResponse(sent->api, sent->version, *response);
    if (errors.empty()) succeeded.insert(sent->api.name);
    if (options_.files == nullptr) CHECK_FALSE(errors.contains(ErrorCode::kUnknownServerError));
    if (options_.user != "alice") return;
    CHECK_FALSE(absl::StrContains(*response, "confidential"));
    if (!absl::StrContains(sent->body, "secret"))
      CHECK_FALSE(absl::StrContains(*response, "secret"));
    const auto secret = log.DescribeTopic("secret");
    REQUIRE(secret.ok());
    REQUIRE(secret->partitions.size() == 1);
    REQUIRE(secret->partitions[0].watermarks.log_start_offset == 0);
    REQUIRE(secret->partitions[0].watermarks.high_watermark == 1);
    REQUIRE(log.CommittedOffsets("secret")->size() == 1);
  }

  const SessionOptions options_;
  test::Rng rng_;
  const std::vector<Api> focus_;
  const net::Peer admin_;
  net::Peer peer_;
  RandomClient::TopicIds topic_ids_;
  std::vector<RandomClient> clients_;
  std::list<Pending> pending_;
  bool is_draining_ = false;
};

TEST_CASE("random requests each get one well-formed response", "[kafka][once]") {
  std::set<std::string_view> succeeded;
  for (uint64_t seed = 0; seed < kSeeds; ++seed) {
    CAPTURE(seed);
    RandomSession session(seed, {.user = seed % 2 == 0 ? "admin" : ""});
    session.Run(kSteps);
    session.Finish();
    succeeded.merge(session.succeeded);
  }
  for (const char* api :
       {"SyncGroup", "Heartbeat", "ShareAcknowledge", "TxnOffsetCommit", "EndTxn"}) {
    CHECK(succeeded.contains(api));
  }
}

TEST_CASE("random requests neither reveal nor change what an ACL denies", "[kafka][once]") {
  for (uint64_t seed = 100; seed < 100 + kSeeds; ++seed) {
    CAPTURE(seed);
    RandomSession session(seed, {.user = "alice"});
    session.Run(kSteps);
  }
}

TEST_CASE("random requests get responses while the disk fails", "[kafka][once]") {
  using Fault = FaultFileSystem::Fault;
  for (uint64_t seed = 200; seed < 200 + kSeeds; ++seed) {
    CAPTURE(seed);
    MemoryFileSystem memory;
    FaultFileSystem files(&memory);
    RandomSession session(seed, {.user = "admin", .files = &files});
    session.Run(kSteps / 3);
    files.Intercept([seed](const FaultFileSystem::Call& call) {
      return FaultFileSystem::ErrorOf(seed % 2 == 0 ? Fault::kIoError : Fault::kDiskFull, call);
    });
    session.Run(kSteps / 3);
    files.Heal();
    CHECK(session.log.Reopen() == absl::OkStatus());
    session.Run(kSteps / 3);
    session.Finish();
  }
}

TEST_CASE("a reset after random requests leaves no topics and no groups", "[kafka][once]") {
  for (uint64_t seed = 300; seed < 300 + kSeeds; ++seed) {
    CAPTURE(seed);
    Faults faults;
    RandomSession session(seed, {.faults = &faults});
    for (int i = 0; i < 6; ++i) {
      session.Run(kSteps / 6);
      session.Reset();
      CHECK(*session.log.ListTopics() == std::vector<std::string>());
      CHECK(*session.log.ListGroups() == std::vector<std::string>());
      session.RestoreTopics();
    }
  }
}

TEST_CASE("a truncated request of any API closes the connection", "[kafka][once]") {
  Faults faults;
  RandomSession secure(0, {.user = "alice"}), test_broker(0, {.faults = &faults});
  faults.ForgetRequests();
  for (const Api& api : kApis) {
    CAPTURE(api.name);
    CHECK(secure.RejectsTruncated(api));
    CHECK(test_broker.RejectsTruncated(api));
  }
  CHECK(faults.Requests("").empty());
}

TEST_CASE("after the log is closed, only requests that do not use it succeed", "[kafka][once]") {
  RandomSession session(0, {.user = "admin"});
  REQUIRE(session.log.Close().ok());
  std::set<std::string_view> succeeded;
  for (const Api& api : kApis) {
    if (!api.name.starts_with("Sasl") && session.Succeeds(api)) succeeded.insert(api.name);
  }
  for (const char* api : {"ApiVersions", "DescribeCluster", "DescribeConfigs", "FindCoordinator"})
    succeeded.erase(api);
  CHECK(succeeded == std::set<std::string_view>());
}

}  // namespace
}  // namespace eventlog::kafka
