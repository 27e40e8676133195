// The members of a group across restarts of the server.
#include <optional>
#include <string>
#include <vector>

#include "components/kafka/client.h"
#include "eventlog/kafka_server.h"
#include "eventlog/log.h"
#include "kafka/groups/member_notes.h"
#include "kafka/protocol/consumer_group_messages.h"
#include "support/catch.h"
#include "support/golden.h"
#include "support/lab/simulated_disk.h"

namespace eventlog::kafka {
namespace {

// A server with the topic "t", and one member of the group "g" in either protocol.
class Restarts {
 public:
  explicit Restarts(bool is_classic) : is_classic_(is_classic) {
    Open();
    REQUIRE(log.CreateTopic("t", {.partitions = 2}).ok());
    Serve();
    is_classic ? JoinClassic() : Join();
    REQUIRE(Commit() == ErrorCode::kNone);
  }

  ~Restarts() {
    server_.reset();
    log.Close().IgnoreError();
  }

  void Serve() {
    server_ = *KafkaServer::Start(log);
    client_.emplace(server_->address());
  }
  // Keeps only what was durable when the last response arrived.
  void LosePower() {
    auto crashed = disk_->AfterPowerLoss(test::SimulatedDisk::Survival::kNothing, 1);
    server_.reset();
    REQUIRE(log.Close().ok());
    disk_ = std::move(crashed);
    Open();
  }

  void RestoreBackup() {
    REQUIRE(log.Backup("/backup").ok());
    REQUIRE(log.Close().ok());
    REQUIRE(Log::Restore("/backup", "/restored", disk_.get()).ok());
    log = *Log::Open({.directory = "/restored", .file_system = disk_.get()});
  }

  ErrorCode Heartbeat() {
    if (is_classic_) {
      return client_->Call<HeartbeatResponse>(HeartbeatRequest{"g", epoch, id_}, 4).error_code;
    }
    return Send({.group_id = "g", .member_id = id_, .member_epoch = epoch});
  }
  ErrorCode Commit() {
    OffsetCommitRequest request = {.group_id = "g", .generation_id = epoch, .member_id = id_};
    request.topics = {{"t", {}, {{0, 0, -1, ""}}}};
    return client_->Call<OffsetCommitResponse>(request, 9).topics.at(0).partitions.at(0).error_code;
  }
  ErrorCode Leave() {
    if (is_classic_) {
      return client_->Call<LeaveGroupResponse>(LeaveGroupRequest{"g", id_}, 1).error_code;
    }
    return Send({.group_id = "g", .member_id = id_, .member_epoch = -1});
  }

  Log log;
  int32_t epoch = 0;
  int assignments = 0;  // the heartbeat responses that had one

 private:
  void Open() { log = *Log::Open({.directory = "/log", .file_system = disk_.get()}); }
  void JoinClassic() {
    JoinGroupRequest join = {.group_id = "g", .session_timeout_ms = 600'000};
    join.protocol_type = "consumer";
    join.protocols = {{"range", {"subscription"}}};
    const auto joined = client_->Call<JoinGroupResponse>(join, 3);
    id_ = joined.member_id;
    epoch = joined.generation_id;
    SyncGroupRequest sync = {.group_id = "g", .generation_id = epoch, .member_id = id_};
    sync.assignments = {{id_, {"partitions"}}};
    REQUIRE(client_->Call<SyncGroupResponse>(sync, 3).assignment.bytes == "partitions");
  }
  void Join() {
    ConsumerGroupHeartbeatRequest join = {.group_id = "g", .member_id = id_};
    join.rebalance_timeout_ms = 600'000;
    join.subscribed_topic_names = {"t"};
    REQUIRE(Send(join) == ErrorCode::kNone);
    assignments = 0;
  }
  ErrorCode Send(const ConsumerGroupHeartbeatRequest& request) {
    const auto response = client_->Call<ConsumerGroupHeartbeatResponse>(request, 1);
    if (response.error_code == ErrorCode::kNone && request.member_epoch >= 0) {
      CHECK(response.member_epoch >= epoch);
      epoch = response.member_epoch;
      assignments += response.assignment.has_value() ? 1 : 0;
    }
    return response.error_code;
  }

  const bool is_classic_;
  std::string id_ = "member";
  std::unique_ptr<test::SimulatedDisk> disk_ = std::make_unique<test::SimulatedDisk>();
  std::optional<KafkaServer> server_;
  std::optional<Client> client_;
};

}  // namespace

TEST_CASE("a Kafka consumer keeps its partitions through restarts and power loss",
          "[kafka][not-leader]") {
  Restarts test(/*is_classic=*/GENERATE(true, false));
  for (int restart = 0; restart < 3; ++restart) {
    test.LosePower();
    test.Serve();
    CHECK(test.log.DescribeGroup("g")->members.size() == 1);
    CHECK(test.Commit() == ErrorCode::kNone);
    CHECK(test.Heartbeat() == ErrorCode::kNone);
    CHECK(test.assignments == 0);
  }
}

TEST_CASE("a restart does not revive a Kafka consumer that has left", "[kafka]") {
  Restarts test(/*is_classic=*/GENERATE(true, false));
  REQUIRE(test.Leave() == ErrorCode::kNone);
  test.LosePower();
  test.Serve();
  CHECK(test.log.DescribeGroup("g")->members.empty());
}

TEST_CASE("a Kafka consumer joins again if its group was used while no server ran", "[kafka]") {
  Restarts test(/*is_classic=*/GENERATE(true, false));
  test.LosePower();
  const std::vector<TopicPartitionOffset> offsets = {{"t", 1, 0}};
  std::optional<Consumer> native;
  SECTION("its offsets were altered") { REQUIRE(test.log.AlterOffsets("g", offsets).ok()); }
  SECTION("the log was restored") { test.RestoreBackup(); }
  SECTION("it was deleted") { REQUIRE(test.log.DeleteGroup("g").ok()); }
  SECTION("an atomic write committed") {
    WriteBatch batch;
    batch.CommitOffsets({.group = "g"}, offsets);
    REQUIRE(test.log.Write(batch).ok());
  }
  SECTION("a native consumer has joined") {
    native = *test.log.NewConsumer({.group = "g", .topics = {"t"}, .assignor = Assignor::kUniform});
  }
  test.Serve();
  CHECK(test.Heartbeat() == ErrorCode::kUnknownMemberId);
  CHECK(test.Commit() == ErrorCode::kUnknownMemberId);
}

TEMPLATE_TEST_CASE("a note of a group's members is rejected if it is truncated or newer", "[kafka]",
                   GroupNote, ClassicMemberNote, ConsumerMemberNote) {
  std::string bytes = EncodeNote(TestType{});
  CHECK(DecodeNote<TestType>(bytes).has_value());
  for (std::size_t size = 0; size < bytes.size(); ++size) {
    CHECK(!DecodeNote<TestType>(bytes.substr(0, size)).has_value());
  }
  SetNumber<int16_t>(0, kMemberNotesVersion + 1, &bytes);
  CHECK(!DecodeNote<TestType>(bytes).has_value());
}

TEST_CASE("the golden notes of a group's members stay readable", "[kafka]") {
  const auto check = []<typename Note>(const std::string& name, const Note& note) {
    const std::string golden = test::Golden(name, EncodeNote(note));
    CHECK(golden == EncodeNote(note));
    CHECK(EncodeNote(DecodeNote<Note>(golden).value()) == golden);
  };
  check("kafka_group", GroupNote{true, false, 7, "consumer", "range", "leader"});
  check("kafka_classic_member",
        ClassicMemberNote{"static", "client", "host", 1, 2, {{"range", {"topics"}}}, {"assigned"}});
  check("kafka_consumer_member", ConsumerMemberNote{"static",
                                                    "client",
                                                    "host",
                                                    "ann",
                                                    "::1",
                                                    true,
                                                    {"t"},
                                                    "u.*",
                                                    "range",
                                                    1,
                                                    3,
                                                    2,
                                                    {{"t", 4, 5, true}}});
}

}  // namespace eventlog::kafka
