// Authentication and authorization.
#include <memory>
#include <string>
#include <thread>

#include "absl/strings/escaping.h"
#include "client/handle_access.h"
#include "components/kafka/client.h"
#include "components/kafka/requests.h"
#include "components/kafka/secure_server.h"
#include "eventlog/errors.h"
#include "eventlog/kafka_server.h"
#include "eventlog/log.h"
#include "kafka/protocol/acl_messages.h"
#include "kafka/protocol/admin_messages.h"
#include "kafka/protocol/cluster_messages.h"
#include "kafka/protocol/data_messages.h"
#include "kafka/protocol/group_messages.h"
#include "kafka/protocol/placement_messages.h"
#include "kafka/protocol/security_messages.h"
#include "kafka/protocol/share_messages.h"
#include "kafka/security/acls.h"
#include "kafka/security/sasl.h"
#include "kafka/security/scram.h"
#include "kafka/security/users.h"
#include "net/frame_server.h"
#include "net/loop.h"
#include "support/catch.h"
#include "support/temp_dir.h"

namespace eventlog::kafka {
namespace {

MetadataRequest AllTopics() { return {}; }

}  // namespace

TEST_CASE("a client must authenticate before it can send a Metadata request", "[kafka]") {
  SecureServer secure;
  Client anonymous(secure.server.address());
  CHECK(anonymous.Call<ApiVersionsResponse>(ApiVersionsRequest(), 3).error_code ==
        ErrorCode::kNone);
  anonymous.Send(AllTopics(), 9);
  CHECK(anonymous.IsClosed());

  Client client(secure.server.address());
  CHECK(LogIn(&client, kAdmin, "a-secret").error_code == ErrorCode::kNone);
  CHECK(client.Call<MetadataResponse>(AllTopics(), 9).brokers.size() == 1);
  CHECK(SendToken(&client, "again").error_code == ErrorCode::kIllegalSaslState);
}

TEST_CASE("a wrong password and an unknown user produce the same authentication error", "[kafka]") {
  SecureServer secure;
  const std::string user = GENERATE("alice", "nobody", "");
  Client client(secure.server.address());
  const auto refused = LogIn(&client, user, "wrong");
  CHECK(refused.error_code == ErrorCode::kSaslAuthenticationFailed);
  CHECK(refused.error_message == "Authentication failed: Invalid username or password");
  CHECK(client.IsClosed());
}

TEST_CASE("SaslHandshake rejects an unknown mechanism and lists the supported ones", "[kafka]") {
  SecureServer secure;
  Client client(secure.server.address());
  const auto refused = client.Call<SaslHandshakeResponse>(SaslHandshakeRequest{"GSSAPI"}, 1);
  CHECK(refused.error_code == ErrorCode::kUnsupportedSaslMechanism);
  CHECK(refused.mechanisms == std::vector<std::string>{"PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512"});
  CHECK(client.IsClosed());
}

TEST_CASE("old clients authenticate with raw SASL tokens after SaslHandshake v0", "[kafka]") {
  SecureServer secure;
  Client client(secure.server.address());
  client.Call<SaslHandshakeResponse>(SaslHandshakeRequest{"PLAIN"}, 0);
  client.Write(std::string("\0\0\0\x0f\0admin\0a-secret", 19));
  CHECK(client.Read(4) == std::string(4, '\0'));
  CHECK(client.Call<MetadataResponse>(AllTopics(), 9).brokers.size() == 1);
}

TEST_CASE("a large frame from an unauthenticated client closes the connection", "[kafka]") {
  SecureServer secure;
  Client client(secure.server.address());
  client.Write(std::string("\0\x01\0\x01", 4));
  CHECK(client.IsClosed());
}

// The example of RFC 7677.
TEST_CASE("SCRAM matches the example of RFC 7677 and rejects altered proofs", "[kafka]") {
  constexpr ScramMechanism kMechanism = ScramMechanism::kSha256;
  std::string salt;
  REQUIRE(absl::Base64Unescape("W22ZaJ0SNY7soEsUEjb6gQ==", &salt));
  const ScramCredential credential = MakeScramCredential(kMechanism, "pencil", salt, 4096);
  CHECK(IsPassword(kMechanism, credential, "pencil"));
  CHECK_FALSE(IsPassword(kMechanism, credential, "pencils"));
  ScramExchange exchange(kMechanism);
  CHECK(exchange.Begin("n,,n=user,r=rOprNGfwEbeRWgbNEkqO") == "user");
  CHECK(exchange.Challenge(credential, "%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0") ==
        "r=rOprNGfwEbeRWgbNEkqO%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0,s=W22ZaJ0SNY7soEsUEjb6gQ==,i=4096");
  const std::string proof =
      "c=biws,r=rOprNGfwEbeRWgbNEkqO%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0,"
      "p=dHzbZapWIk4jUhN+Ute9ytag9zjfMHgsqmmiz7AndVQ=";
  CHECK(exchange.Finish(proof) == "v=6rriTRBi23WpRR/wtup+mMhUZUn/dB5nLTJRsjl95G4=");
  for (std::size_t i = 0; i + 1 < proof.size(); ++i) {  // the final '=' is only padding
    std::string other = proof;
    other[i] = other[i] == 'A' ? 'B' : 'A';
    CHECK_FALSE(exchange.Finish(other).has_value());
    CHECK_FALSE(exchange.Finish(proof.substr(0, i)).has_value());
  }
}

TEST_CASE("ScramExchange parses the user name and rejects malformed first messages", "[kafka]") {
  const auto user = [](std::string_view message) {
    return ScramExchange(ScramMechanism::kSha256).Begin(message);
  };
  CHECK(user("n,,n=a=2Cb=3Dc,r=x") == "a,b=c");
  CHECK(user("n,a=bob,n=bob,r=x") == "bob");
  for (const char* const wrong :
       {"", "n", "n,", "n,,", "n,,n=bob", "n,,n=,r=x", "n,,n=bob,r=", "n,a=eve,n=bob,r=x",
        "p=tls-unique,,n=bob,r=x", "n,,m=1,n=bob,r=x", "n,,n=a=2c,r=x", "n,,n=a=,r=x"}) {
    CHECK_FALSE(user(wrong).has_value());
  }
}

TEST_CASE("users and ACLs that clients create survive a restart", "[kafka]") {
  const test::TempDir directory;
  {
    SecureServer secure({.directory = directory.path()});
    const auto admin = ClientOf(secure, kAdmin, "a-secret");
    AlterUserScramCredentialsRequest request;
    const std::string salted(64, 'x');
    request.upsertions = {{"bob", ScramMechanism::kSha512, 8192, {"salt"}, {salted}},
                          {"eve", ScramMechanism::kSha512, 100, {"salt"}, {salted}}};
    const auto altered = admin->Call<AlterUserScramCredentialsResponse>(request, 0);
    REQUIRE(altered.results.size() == 2);
    CHECK(altered.results[0].error_code == ErrorCode::kNone);
    CHECK(altered.results[1].error_code == ErrorCode::kUnacceptableCredential);
    Allow(admin.get(), AclResource::kTopic, "t", AclOperation::kRead);
  }
  SecureServer secure({.directory = directory.path()});
  const auto admin = ClientOf(secure, kAdmin, "a-secret");
  DescribeUserScramCredentialsRequest request;
  request.users = {{{"bob"}, {"eve"}}};
  const auto users = admin->Call<DescribeUserScramCredentialsResponse>(request, 0);
  REQUIRE(users.results.size() == 2);
  REQUIRE(users.results[0].credential_infos.size() == 1);
  CHECK(users.results[0].credential_infos[0].iterations == 8192);
  CHECK(users.results[1].error_code == ErrorCode::kResourceNotFound);
  const auto acls = admin->Call<DescribeAclsResponse>(DescribeAclsRequest(), 3);
  REQUIRE(acls.resources.size() == 1);
  CHECK(acls.resources[0].resource_name == "t");
  CHECK(acls.resources[0].acls[0].principal == "User:alice");
}

TEST_CASE("ACLs control which topics a user can see, write and read", "[kafka]") {
  SecureServer secure;
  REQUIRE(secure.log.CreateTopic("mine").ok());
  REQUIRE(secure.log.CreateTopic("other").ok());
  const auto admin = ClientOf(secure, kAdmin, "a-secret");
  const auto alice = ClientOf(secure, "alice", "alice's");
  const std::string batch = BatchOf({"a"});
  CHECK(Produce(alice.get(), "mine", batch).error_code == ErrorCode::kTopicAuthorizationFailed);
  CHECK(alice->Call<MetadataResponse>(AllTopics(), 9).topics.empty());

  Allow(admin.get(), AclResource::kTopic, "mine", AclOperation::kAll);
  CHECK(Produce(alice.get(), "mine", batch).error_code == ErrorCode::kNone);
  const auto seen = alice->Call<MetadataResponse>(AllTopics(), 9);
  REQUIRE(seen.topics.size() == 1);
  CHECK(seen.topics[0].name == "mine");

  // An unauthorized topic does not fail the other topics of the request.
  ProduceRequest both = ProduceTo("mine", batch);
  both.topics.push_back(ProduceTo("other", batch).topics[0]);
  const auto answer = alice->Call<ProduceResponse>(both, 9);
  REQUIRE(answer.topics.size() == 2);
  CHECK(answer.topics[0].partitions[0].base_offset == 1);
  CHECK(answer.topics[1].name == "other");
  CHECK(answer.topics[1].partitions[0].error_code == ErrorCode::kTopicAuthorizationFailed);
  CHECK(secure.log.OpenTopic("other")->GetWatermarks(0)->high_watermark == 0);

  Allow(admin.get(), AclResource::kTopic, "*", AclOperation::kWrite, AclPermission::kDeny);
  CHECK(Produce(alice.get(), "mine", batch).error_code == ErrorCode::kTopicAuthorizationFailed);
  CHECK(ValuesOf(alice->Call<FetchResponse>(FetchFrom("mine", 0, 0), 11)) == "a a ");
}

TEST_CASE("each resource type has its own authorization error code", "[kafka]") {
  SecureServer secure;
  REQUIRE(secure.log.CreateTopic("t").ok());
  const auto alice = ClientOf(secure, "alice", "alice's");
  HeartbeatRequest heartbeat;
  heartbeat.group_id = "g";
  CHECK(alice->Call<HeartbeatResponse>(heartbeat, 4).error_code ==
        ErrorCode::kGroupAuthorizationFailed);
  CHECK(alice->Call<DescribeQuorumResponse>(DescribeQuorumRequest(), 0).error_code ==
        ErrorCode::kClusterAuthorizationFailed);
  CHECK(alice->Call<InitProducerIdResponse>(InitProducerIdRequest(), 4).error_code ==
        ErrorCode::kClusterAuthorizationFailed);
  CHECK(alice->Call<DescribeAclsResponse>(DescribeAclsRequest(), 3).error_code ==
        ErrorCode::kClusterAuthorizationFailed);
  InitProducerIdRequest transactional;
  transactional.transactional_id = "x";
  CHECK(alice->Call<InitProducerIdResponse>(transactional, 4).error_code ==
        ErrorCode::kTransactionalIdAuthorizationFailed);
  OffsetFetchRequest fetch;
  fetch.groups.emplace_back().group_id = "g";
  const auto fetched = alice->Call<OffsetFetchResponse>(fetch, 8);
  REQUIRE(fetched.groups.size() == 1);
  CHECK(fetched.groups[0].group_id == "g");
  CHECK(fetched.groups[0].error_code == ErrorCode::kGroupAuthorizationFailed);
  OffsetCommitRequest commit;
  commit.group_id = "g";
  commit.topics = {{"t", {}, {{}}}};
  const auto committed = alice->Call<OffsetCommitResponse>(commit, 8);
  REQUIRE(committed.topics.size() == 1);
  CHECK(committed.topics[0].partitions[0].error_code == ErrorCode::kGroupAuthorizationFailed);
}

TEST_CASE("a share session is bound to its user and rechecks that user's ACLs", "[kafka]") {
  SecureServer secure;
  const Topic topic = *secure.log.CreateTopic("t");
  const auto admin = ClientOf(secure, kAdmin, "a-secret");
  const auto alice = ClientOf(secure, "alice", "alice's");
  Allow(admin.get(), AclResource::kGroup, "g", AclOperation::kRead);
  ShareFetchRequest request;
  request.group_id = "g";
  request.member_id = "m";
  request.max_records = 10;
  request.max_bytes = 1 << 20;
  const auto found = admin->Call<MetadataResponse>(AllTopics(), 12);
  request.topics = {{{}, found.topics.at(0).topic_id, {{0, {}}}}};
  const auto fetch = [&](const auto& client) {
    return client->template Call<ShareFetchResponse>(request, 1);
  };
  CHECK(fetch(admin).error_code == ErrorCode::kNone);
  REQUIRE(topic.Append({.value = "a"}).ok());
  request.share_session_epoch = 1;
  const auto named = std::exchange(request.topics, {});
  CHECK(fetch(alice).error_code == ErrorCode::kShareSessionNotFound);
  CHECK_FALSE(fetch(admin).topics.at(0).partitions.at(0).records.bytes.empty());

  Allow(admin.get(), AclResource::kTopic, "t", AclOperation::kRead);
  request.topics = named;
  request.member_id = "alice";
  request.share_session_epoch = 0;
  CHECK(fetch(alice).error_code == ErrorCode::kNone);
  Allow(admin.get(), AclResource::kTopic, "t", AclOperation::kRead, AclPermission::kDeny);
  request.share_session_epoch = 1;
  request.topics = {};
  CHECK(fetch(alice).topics.at(0).partitions.at(0).error_code ==
        ErrorCode::kTopicAuthorizationFailed);
}

TEST_CASE("ACLs match by prefix and host and grant implied operations", "[kafka]") {
  const Log log = *Log::Open({.memory = true});
  Acls acls(internal::HandleAccess::State(log).get());
  const Principal alice = {"alice", "10.0.0.1"};
  const auto allows = [&](AclOperation operation, std::string_view topic) {
    return acls.Allow(alice, operation, AclResource::kTopic, topic);
  };
  CHECK(allows(AclOperation::kWrite, "t"));  // ACLs are not enforced yet
  acls.Enforce({"admin"});
  CHECK_FALSE(allows(AclOperation::kWrite, "t"));
  CHECK(acls.Allow({"admin", ""}, AclOperation::kWrite, AclResource::kTopic, "t"));
  const auto add = [&](const Acl& acl) { return acls.Create({{acl}}).results.at(0).error_code; };
  Acl acl = {
      AclResource::kTopic,  "logs-", AclPattern::kPrefixed, "User:*", "*", AclOperation::kWrite,
      AclPermission::kAllow};
  CHECK(add(acl) == ErrorCode::kNone);
  CHECK(allows(AclOperation::kWrite, "logs-a"));
  CHECK(allows(AclOperation::kDescribe, "logs-a"));
  CHECK_FALSE(allows(AclOperation::kRead, "logs-a"));
  CHECK_FALSE(allows(AclOperation::kWrite, "logs"));
  CHECK(acls.AllowSome(alice, AclOperation::kWrite, AclResource::kTopic));
  for (const char* const other : {"logs-aa", "logs-b", "logs", "log", "z"}) {
    Acl similar = acl;
    similar.resource_name = other;
    similar.operation = AclOperation::kRead;
    CHECK(add(similar) == ErrorCode::kNone);
  }
  CHECK(allows(AclOperation::kWrite, "logs-ab"));  // similar prefixes do not hide "logs-"
  CHECK(allows(AclOperation::kRead, "logs-ab"));
  CHECK_FALSE(allows(AclOperation::kRead, "lo"));
  acl.host = "10.0.0.1";
  acl.permission_type = AclPermission::kDeny;
  CHECK(add(acl) == ErrorCode::kNone);
  CHECK_FALSE(allows(AclOperation::kWrite, "logs-a"));
  CHECK(allows(AclOperation::kDescribe, "logs-a"));  // denying Write does not deny Describe
  CHECK(acls.Allow({"alice", "10.0.0.2"}, AclOperation::kWrite, AclResource::kTopic, "logs-a"));

  AclFilter filter;
  filter.pattern_type = AclPattern::kMatch;
  filter.resource_name = "logs-b";
  filter.permission_type = AclPermission::kDeny;
  CHECK(acls.Delete({{filter}}).filter_results.at(0).matching_acls.size() == 1);
  CHECK(allows(AclOperation::kWrite, "logs-a"));
  for (const auto& [change, principal] : {std::pair("", "User:a"), {"t", "alice"}, {"t", ":a"}}) {
    acl.resource_name = change;
    acl.principal = principal;
    CHECK(add(acl) == ErrorCode::kInvalidRequest);
  }
}

TEST_CASE("decoding rejects truncated, oversized and newer-format credentials and ACLs",
          "[kafka]") {
  const Acl acl = {
      AclResource::kTopic,  "t", AclPattern::kLiteral, "User:a", "*", AclOperation::kRead,
      AclPermission::kAllow};
  const ScramCredential credential = {4096, "salt", "stored", "server"};
  const ScramKey key = {"bob", ScramMechanism::kSha512};
  CHECK(*DecodeAcl(EncodeAcl(acl)) == acl);
  CHECK(*DecodeScramCredential(EncodeScramCredential(credential)) == credential);
  CHECK(*DecodeScramKey(EncodeScramKey(key)) == key);
  const auto refuses = [](const std::string& bytes, const auto& decode) {
    for (std::size_t size = 0; size < bytes.size(); ++size) {
      CHECK_FALSE(decode(bytes.substr(0, size)).ok());
    }
    CHECK_FALSE(decode(bytes + "x").ok());
    std::string newer = bytes;
    ++newer[0];
    CHECK(ReasonOf(decode(newer).status()) == ErrorReason::kNewerFormat);
  };
  refuses(EncodeAcl(acl), DecodeAcl);
  refuses(EncodeScramCredential(credential), DecodeScramCredential);
  refuses(EncodeScramKey(key), DecodeScramKey);
}

TEST_CASE("even a super user cannot fetch the topic that stores credentials", "[kafka]") {
  SecureServer secure;
  const auto admin = ClientOf(secure, kAdmin, "a-secret");
  const auto answer = admin->Call<FetchResponse>(FetchFrom(std::string(kUsersTopic), 0, 0), 11);
  CHECK(answer.topics.at(0).partitions.at(0).error_code == ErrorCode::kUnknownTopicOrPartition);
}

TEST_CASE("a client that does not authenticate in time is disconnected", "[kafka]") {
  net::Loop loop;
  net::FrameServerOptions options;
  options.host = "127.0.0.1";
  options.new_session = [] { return std::make_shared<Login>(); };
  options.max_login = absl::Milliseconds(50);
  const auto server = net::FrameServer::Listen(&loop, options, nullptr);
  REQUIRE(server.ok());
  const std::string address = "127.0.0.1:" + std::to_string((*server)->port());
  std::thread thread([&loop] { loop.Run(); });
  CHECK(Client(address).IsClosed());
  loop.Stop();
  thread.join();
}

}  // namespace eventlog::kafka
