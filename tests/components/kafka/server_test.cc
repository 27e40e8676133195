// Tests KafkaServer with well-behaved and misbehaving clients.
#include <sys/stat.h>
#include <zstd.h>

#include <atomic>
#include <thread>

#include "components/kafka/client.h"
#include "components/kafka/requests.h"
#include "eventlog/errors.h"
#include "eventlog/kafka_server.h"
#include "eventlog/testing/fault_file_system.h"
#include "eventlog/testing/manual_clock.h"
#include "format/record.h"
#include "kafka/protocol/admin_messages.h"
#include "kafka/protocol/batch.h"
#include "kafka/protocol/cluster_messages.h"
#include "kafka/protocol/consumer_group_messages.h"
#include "kafka/protocol/crc32c.h"
#include "kafka/protocol/data_messages.h"
#include "kafka/protocol/group_messages.h"
#include "kafka/protocol/placement_messages.h"
#include "support/catch.h"
#include "support/child_report.h"
#include "support/free_port.h"
#include "support/no_threads.h"
#include "support/polling.h"
#include "support/temp_dir.h"

namespace eventlog::kafka {
namespace {

struct Service {
  explicit Service(LogOptions options = {.memory = true}) : log(*Log::Open(std::move(options))) {
    server = *KafkaServer::Start(log);
  }
  Log log;
  KafkaServer server;
};

}  // namespace

TEST_CASE("Kafka clients and the application see each other's records", "[kafka]") {
  const test::TempDir directory;
  const bool memory = GENERATE(true, false);
  Service service(memory ? LogOptions{.memory = true} : LogOptions{.directory = directory.path()});
  const Topic topic = *service.log.CreateTopic("t");
  Client client(service.server.address());
  CHECK(Produce(&client, "t", BatchOf({"a", "b"})).base_offset == 0);
  REQUIRE(topic.Append({.value = "c"}).ok());
  CHECK(ValuesOf(client.Call<FetchResponse>(FetchFrom("t", 0, 0), 11)) == "a b c ");
  Consumer consumer = *service.log.NewConsumer({.topics = {"t"}});
  const ConsumerRecords records = test::MustPoll(consumer, absl::Seconds(10));
  REQUIRE(records.size() >= 2);
  CHECK(records[1].value() == "b");
}

TEST_CASE("a server on a read-only log serves fetches and rejects Produce", "[kafka]") {
  const test::TempDir directory;
  Log log = *Log::Open({.directory = directory / "log"});
  const Topic topic = *log.CreateTopic("t");
  const Service service({.directory = directory / "log", .open_mode = OpenMode::kReadOnly});
  Client client(service.server.address());
  FetchRequest request = FetchFrom("t", 0, /*max_wait_ms=*/60'000);
  client.Send(request, 11);
  REQUIRE(topic.Append({.value = "a"}).ok());
  CHECK(ValuesOf(client.Receive<FetchResponse>(FetchRequest::kApi, 11)) == "a ");
  CHECK(Produce(&client, "t", BatchOf({"b"})).error_code == ErrorCode::kTopicAuthorizationFailed);
  CHECK(topic.GetWatermarks(0)->high_watermark == 1);
}

TEST_CASE("the server handles requests when no more threads can be started", "[kafka]") {
  const test::TempDir directory;
  REQUIRE(chmod(directory.path().c_str(), 0777) == 0);
  CHECK(test::ReportOfChild([&] {
          test::StopBeingRoot();
          Service service({.directory = directory / "log"});
          static_cast<void>(service.log.CreateTopic("t"));
          test::AllowNoFurtherThread();
          Client client(service.server.address());
          Produce(&client, "t", BatchOf({"a", "b"}));
          return ValuesOf(client.Call<FetchResponse>(FetchFrom("t", 0, 0), 11));
        }) == "a b ");
}

TEST_CASE("Fetch returns the first batch even if max_bytes is 0", "[kafka]") {
  Log log = *Log::Open({.memory = true});
  REQUIRE(log.CreateTopic("t")->Append({.value = "a"}).ok());
  const KafkaServer server = *KafkaServer::Start(log);
  Client client(server.address());
  FetchRequest request = FetchFrom("t", 0, /*max_wait_ms=*/60'000);
  request.topics[0].partitions[0].max_bytes = 0;
  CHECK(ValuesOf(client.Call<FetchResponse>(request, 11)) == "a ");
}

TEST_CASE("Fetch returns a mix of small and large batches intact", "[kafka]") {
  const test::TempDir directory;
  Service service({.directory = directory.path()});
  const Topic topic = *service.log.CreateTopic("t");
  Client client(service.server.address());
  std::string expected;
  for (std::size_t i = 0; i < 150; ++i) {
    const std::string value(i % 3 == 1 ? 10 : 20'000 + i, static_cast<char>('a' + i % 26));
    REQUIRE(Produce(&client, "t", BatchOf({value})).error_code == ErrorCode::kNone);
    expected += value + " ";
  }
  FetchRequest request = FetchFrom("t", 0, 0);
  request.max_bytes = request.topics[0].partitions[0].max_bytes = 4 << 20;
  CHECK((ValuesOf(client.Call<FetchResponse>(request, 11)) == expected));
}

TEST_CASE("Fetch reads past a large batch only if one more fits, or min_bytes needs it",
          "[kafka][once]") {
  const test::TempDir directory;
  FaultFileSystem files(FileSystem::Posix());
  const std::string large(600'000, 'a');
  {
    Service service({.directory = directory.path()});
    REQUIRE(service.log.CreateTopic("t").ok());
    Client client(service.server.address());
    for (int i = 0; i < 3; ++i) REQUIRE(Produce(&client, "t", BatchOf({large})).base_offset == i);
  }
  Service service({.directory = directory.path(), .file_system = &files});
  Client client(service.server.address());
  std::atomic<int> reads = 0;
  files.Intercept([&reads](const FaultFileSystem::Call& call) {
    if (call.name == "ReadAt" && call.path.ends_with(".log")) ++reads;
    return absl::OkStatus();
  });
  FetchRequest request = FetchFrom("t", 0, /*max_wait_ms=*/3'600'000);
  CHECK((ValuesOf(client.Call<FetchResponse>(request, 11)) == large + " "));
  CHECK(reads == 1);
  request.min_bytes = 1 << 20;
  CHECK((ValuesOf(client.Call<FetchResponse>(request, 11)) == large + " "));
  files.Heal();
}

TEST_CASE("Fetch returns no record twice if a compaction merges its batches", "[kafka][once]") {
  const test::TempDir directory;
  FaultFileSystem files(FileSystem::Posix());
  std::atomic<bool> has_compacted = false;
  Service service({.directory = directory.path(), .file_system = &files});
  const Topic topic = *service.log.CreateTopic("t", {.cleanup_policy = CleanupPolicy::kCompact});
  for (const char* value : {"old", "first"})
    REQUIRE(topic.Append({.key = "a", .value = value}).ok());
  REQUIRE(topic.Compact().ok());
  for (const char* value : {"old", "b"}) REQUIRE(topic.Append({.key = "b", .value = value}).ok());
  files.Intercept([&](const FaultFileSystem::Call& call) {
    const bool reads_segment = call.name == "ReadAt" && call.path.ends_with(".log");
    return reads_segment && !has_compacted.exchange(true) ? topic.Compact() : absl::OkStatus();
  });
  Client client(service.server.address());
  const auto response = client.Call<FetchResponse>(FetchFrom("t", 0, 0), 11);
  files.Heal();
  CHECK(has_compacted);
  const std::string records = response.topics.at(0).partitions.at(0).records.Join();
  CHECK(records.find("first") != std::string::npos);
  CHECK(records.find("first") == records.rfind("first"));
}

TEST_CASE("Produce to a replicated topic without replicas fails with NOT_ENOUGH_REPLICAS",
          "[kafka]") {
  const test::TempDir directory;
  Log log = *Log::Open({.directory = directory.path()});
  REQUIRE(log.CreateTopic("t", {.durability = Durability::kReplicated}).ok());
  const KafkaServer server = *KafkaServer::Start(log);
  Client client(server.address());
  const auto send = [&client](int32_t sequence) {
    return Produce(&client, "t", BatchOf({"a"}, /*producer_id=*/7, sequence)).error_code;
  };
  CHECK(send(0) == ErrorCode::kNotEnoughReplicas);
  CHECK(log.OpenTopic("t")->GetWatermarks(0)->high_watermark == 0);
  REQUIRE(log.AlterTopic("t", {.durability = Durability::kDisk}).ok());
  CHECK(send(1) == ErrorCode::kOutOfOrderSequenceNumber);  // sequence 0 must be retried first
  CHECK(send(0) == ErrorCode::kNone);
  CHECK(send(1) == ErrorCode::kNone);
}

TEST_CASE("a guest becomes the owner to serve a shared log, unless the owner serves it",
          "[kafka][promise:step-down]") {
  const test::TempDir directory;
  Log first = *Log::Open({.directory = directory.path(), .shared = true});
  Log second = *Log::Open({.directory = directory.path(), .shared = true});
  const Topic topic = *first.CreateTopic("t");
  std::string appended;
  for (const auto& [log, other] : {std::pair(&second, &first), std::pair(&first, &second)}) {
    const KafkaServer server = *KafkaServer::Start(*log);
    CHECK(log->is_owner());
    const absl::Status refused = KafkaServer::Start(*other).status();
    CHECK(ReasonOf(refused) == ErrorReason::kNotLeader);
    CHECK_THAT(refused.ToString(), Catch::Contains("serves the log to Kafka clients itself"));
    REQUIRE(topic.Append({.value = "a"}).ok());
    appended += "a ";
    Client client(server.address());
    CHECK(ValuesOf(client.Call<FetchResponse>(FetchFrom("t", 0, /*max_wait_ms=*/60'000), 11)) ==
          appended);
  }
}

TEST_CASE("Metadata returns the advertised address", "[kafka]") {
  Log log = *Log::Open({.memory = true});
  const KafkaServer server =
      *KafkaServer::Start(log, {.advertised_address = "kafka.example:19092"});
  Client client(server.address());
  const auto response = client.Call<MetadataResponse>(MetadataRequest(), 8);
  REQUIRE(response.brokers.size() == 1);
  CHECK(response.brokers[0].host == "kafka.example");
  CHECK(response.brokers[0].port == 19092);
  Log other = *Log::Open({.memory = true});
  const auto wrong = KafkaServer::Start(other, {.advertised_address = "kafka.example"});
  CHECK(ReasonOf(wrong.status()) == ErrorReason::kInvalidOption);
}

TEST_CASE("each listener advertises its own address", "[kafka]") {
  Log log = *Log::Open({.memory = true});
  const std::string free = "127.0.0.1:" + std::to_string(test::FreePort());
  const KafkaServer server =
      *KafkaServer::Start(log, {.more_listeners = {{free, "neighbour.example:29092"}}});
  const auto advertised = [](const std::string& address) {
    const auto response = Client(address).Call<MetadataResponse>(MetadataRequest(), 8);
    REQUIRE(response.brokers.size() == 1);
    return response.brokers[0].host + ":" + std::to_string(response.brokers[0].port);
  };
  CHECK(advertised(server.address()) == server.address());
  CHECK(advertised(free) == "neighbour.example:29092");
  Log other = *Log::Open({.memory = true});
  const auto refused = KafkaServer::Start(other, {.more_listeners = {{"0.0.0.0:0"}}});
  CHECK(ReasonOf(refused.status()) == ErrorReason::kInvalidOption);
  const auto taken = KafkaServer::Start(other, {.more_listeners = {{free}}});
  CHECK(absl::IsFailedPrecondition(taken.status()));
}

TEST_CASE("ApiVersions responses before v4 omit features whose minimum version is 0", "[kafka]") {
  Service service;
  Client client(service.server.address());
  const auto version = static_cast<int16_t>(GENERATE(3, 4));
  const auto response = client.Call<ApiVersionsResponse>(ApiVersionsRequest(), version);
  CHECK(response.supported_features.has_value() == (version == 4));
  CHECK(response.finalized_features.has_value());
}

TEST_CASE("a failed Produce with acks=0 closes the connection", "[kafka]") {
  Log log = *Log::Open({.memory = true});
  const Topic topic = *log.CreateTopic("t");
  KafkaServer server = *KafkaServer::Start(log);
  Client client(server.address());
  const std::string batch = BatchOf({"a"});
  ProduceRequest request = ProduceTo("t", batch);
  request.acks = 0;
  client.Send(request, 9);
  request.topics[0].name = "unknown";
  client.Send(request, 9);
  CHECK(client.IsClosed());
  CHECK(topic.GetWatermarks(0)->high_watermark == 1);
}

TEST_CASE("only one KafkaServer can serve a log at a time", "[kafka]") {
  Log log = *Log::Open({.memory = true});
  KafkaServer server = *KafkaServer::Start(log);
  CHECK(absl::IsFailedPrecondition(KafkaServer::Start(log).status()));
  server = KafkaServer();
  CHECK(KafkaServer::Start(log).ok());
}

TEST_CASE("closing a KafkaServer frees its connections, its port and its log", "[kafka]") {
  Log log = *Log::Open({.memory = true});
  KafkaServer server = *KafkaServer::Start(log);
  const std::string address = server.address();
  Client client(address);
  server.Close();
  server.Close();
  CHECK(server.address().empty());
  CHECK(client.IsClosed());
  CHECK(KafkaServer::Start(log, {.listen = address}).ok());
}

TEST_CASE("a Fetch at the end of a partition waits for the next record", "[kafka]") {
  Service service;
  const Topic topic = *service.log.CreateTopic("t");
  Client client(service.server.address());
  client.Send(FetchFrom("t", 0, 60'000), 11);
  absl::Status appended;
  std::thread later([&] {
    absl::SleepFor(absl::Milliseconds(20));
    appended = topic.Append({.value = "news"}).status();
  });
  CHECK(ValuesOf(client.Receive<FetchResponse>(api::kFetch, 11)) == "news ");
  later.join();
  CHECK(appended.ok());
  CHECK(ValuesOf(client.Call<FetchResponse>(FetchFrom("t", 1, 10), 11)).empty());
}

TEST_CASE("a retried batch of an idempotent producer is appended only once", "[kafka]") {
  Service service;
  REQUIRE(service.log.CreateTopic("t").ok());
  Client client(service.server.address());
  const auto id = client.Call<InitProducerIdResponse>(InitProducerIdRequest(), 4).producer_id;
  CHECK(Produce(&client, "t", BatchOf({"a", "b"}, id, 0)).base_offset == 0);
  CHECK(Produce(&client, "t", BatchOf({"c"}, id, 2)).base_offset == 2);
  CHECK(Produce(&client, "t", BatchOf({"a", "b"}, id, 0)).base_offset == 0);
  CHECK(Produce(&client, "t", BatchOf({"e"}, id, 4)).error_code ==
        ErrorCode::kOutOfOrderSequenceNumber);
  CHECK(ValuesOf(client.Call<FetchResponse>(FetchFrom("t", 0, 0), 11)) == "a b c ");
}

TEST_CASE("produced data that exceeds retention_bytes triggers retention before the next interval",
          "[kafka]") {
  const test::TempDir directory;
  ManualClock clock;
  clock.Advance(absl::Now() - clock.Now());  // so that no record is in the future
  Service service({.directory = directory.path(), .background_thread = false, .clock = &clock});
  const Topic topic =
      *service.log.CreateTopic("t", {.retention_bytes = 1, .segment_bytes = 64 << 10});
  REQUIRE(service.log.RunMaintenance().ok());  // the next regular check is in five minutes
  Client client(service.server.address());
  const std::string batch = BatchOf({std::string(40'000, 'x')});
  for (int i = 0; i < 5; ++i) REQUIRE(Produce(&client, "t", batch).error_code == ErrorCode::kNone);
  clock.Advance(absl::Minutes(1));
  REQUIRE(service.log.RunMaintenance().ok());
  CHECK(topic.GetWatermarks(0)->log_start_offset > 0);
}

TEST_CASE("an idempotent producer's sequence numbers survive a restart", "[kafka][not-leader]") {
  const test::TempDir directory;
  const auto in_a_new_process = [&](const auto& use) {
    Service service({.directory = directory.path()});
    REQUIRE(service.log.OpenTopic("t").ok());
    Client client(service.server.address());
    use(&client);
    service.server = KafkaServer();
    REQUIRE(service.log.Close().ok());
  };
  in_a_new_process([](Client* client) {
    CHECK(Produce(client, "t", BatchOf({"a", "b"}, 7, 0)).base_offset == 0);
    CHECK(Produce(client, "t", BatchOf({"c"}, 7, 2)).base_offset == 2);
  });
  in_a_new_process([](Client* client) {
    CHECK(Produce(client, "t", BatchOf({"c"}, 7, 2)).base_offset == 2);
    CHECK(Produce(client, "t", BatchOf({"e"}, 7, 4)).error_code ==
          ErrorCode::kOutOfOrderSequenceNumber);
    CHECK(Produce(client, "t", BatchOf({"d"}, 7, 3)).base_offset == 3);
    CHECK(ValuesOf(client->Call<FetchResponse>(FetchFrom("t", 0, 0), 11)) == "a b c d ");
  });
}

TEST_CASE("a retry after a restart is recognized although many records follow the original",
          "[kafka][once]") {
  const test::TempDir directory;
  const bool continues = GENERATE(false, true);  // whether a later batch follows these records
  const std::string timestamps = GENERATE("CreateTime", "LogAppendTime");
  {
    Service service({.directory = directory.path()});
    TopicOptions options = {.segment_bytes = 4 << 20};
    options.configs = {{"kafka.message.timestamp.type", timestamps}};
    const Topic topic = *service.log.OpenTopic("t", options);
    Client client(service.server.address());
    CHECK(Produce(&client, "t", BatchOf({"a", "b"}, 7, 0)).base_offset == 0);
    const std::string value(500'000, 'v');
    for (int i = 0; i < 50; ++i) REQUIRE(topic.Append({.value = value}).ok());
    if (continues) CHECK(Produce(&client, "t", BatchOf({"c"}, 7, 2)).base_offset == 52);
    service.server = KafkaServer();
    REQUIRE(service.log.Close().ok());
  }
  Service service({.directory = directory.path()});
  Client client(service.server.address());
  CHECK(Produce(&client, "t", BatchOf({"a", "b"}, 7, 0)).base_offset == 0);
  CHECK(Produce(&client, "t", BatchOf({"c"}, 7, 2)).base_offset == 52);
  CHECK(Produce(&client, "t", BatchOf({"d"}, 7, 3)).base_offset == 53);
}

TEST_CASE("a retry after a restart is recognized although the original was deleted",
          "[kafka][not-leader]") {
  const test::TempDir directory;
  {
    Service service({.directory = directory.path()});
    REQUIRE(service.log.CreateTopic("t").ok());
    Client client(service.server.address());
    CHECK(Produce(&client, "t", BatchOf({"a", "b"}, 7, 0)).base_offset == 0);
    CHECK(Produce(&client, "t", BatchOf({"c"}, 7, 2)).base_offset == 2);
    CHECK(Produce(&client, "t", BatchOf({"idle"}, 8, 0)).base_offset == 3);
  }
  const int64_t deleted = GENERATE(2, 4);
  for (const int64_t before : {int64_t{1}, deleted}) {  // without a server
    Log log = *Log::Open({.directory = directory.path()});
    REQUIRE(log.OpenTopic("t")->DeleteRecords(0, before).ok());
  }
  Service service({.directory = directory.path()});
  Client client(service.server.address());
  CHECK(Produce(&client, "t", BatchOf({"a", "b"}, 7, 0)).base_offset == 0);
  CHECK(Produce(&client, "t", BatchOf({"b"}, 7, 1)).error_code ==
        ErrorCode::kOutOfOrderSequenceNumber);
  CHECK(Produce(&client, "t", BatchOf({"c"}, 7, 2)).base_offset == 2);
  CHECK(Produce(&client, "t", BatchOf({"d"}, 7, 3)).base_offset == 4);
  CHECK(Produce(&client, "t", BatchOf({"back"}, 8, 1)).base_offset == 5);

  REQUIRE(service.log.DeleteTopic("t").ok());
  REQUIRE(service.log.CreateTopic("t").ok());
  CHECK(Produce(&client, "t", BatchOf({"a", "b"}, 7, 0)).base_offset == 0);
  CHECK(ValuesOf(client.Call<FetchResponse>(FetchFrom("t", 0, 0), 11)) == "a b ");
}

TEST_CASE("Fetch returns a compressed batch exactly as it was produced", "[kafka][not-leader]") {
  Service service;
  const Topic topic = *service.log.CreateTopic("t");
  REQUIRE(topic.Append({.value = "first"}).ok());
  std::string sent = BatchOf({"a", "b"});
  constexpr std::size_t kHeaderBytes = 61;
  std::string body(1000, '\0');
  body.resize(ZSTD_compress(body.data(), body.size(), sent.data() + kHeaderBytes,
                            sent.size() - kHeaderBytes, 1));
  sent = sent.substr(0, kHeaderBytes) + body;
  SetNumber(8, static_cast<int32_t>(sent.size() - 12), &sent);
  SetNumber(21, static_cast<int16_t>(internal::Codec::kZstd), &sent);
  SetNumber(17, Crc32c(std::string_view(sent).substr(21)), &sent);

  Client client(service.server.address());
  CHECK(Produce(&client, "t", sent).base_offset == 1);
  const auto fetched = client.Call<FetchResponse>(FetchFrom("t", 1, 0), 11);
  const std::string bytes = fetched.topics.at(0).partitions.at(0).records.Join();
  CHECK(bytes.substr(16) == sent.substr(16));  // all but the offset, length and leader epoch
  Consumer consumer = *service.log.NewConsumer({.topics = {"t"}});
  std::string values;
  while (values.size() < 7) {
    const ConsumerRecords records = test::MustPoll(consumer, absl::Seconds(10));
    for (const RecordView& record : records) values += record.value();
  }
  CHECK(values == "firstab");
}

TEST_CASE("an exclusive in-process consumer and Kafka clients cannot use the same group",
          "[kafka]") {
  Service service;
  REQUIRE(service.log.CreateTopic("t").ok());
  Consumer consumer = *service.log.NewConsumer({.group = "g", .topics = {"t"}});
  Client client(service.server.address());
  JoinGroupRequest join;
  join.group_id = "g";
  join.session_timeout_ms = 10'000;
  join.protocol_type = "consumer";
  join.protocols = {{"range", {}}};
  CHECK(client.Call<JoinGroupResponse>(join, 0).error_code == ErrorCode::kGroupMaxSizeReached);
  OffsetCommitRequest commit;
  commit.group_id = "g";
  commit.topics = {{"t", {}, {OffsetCommitRequest::Partition()}}};
  const auto code_of = [&] {
    return client.Call<OffsetCommitResponse>(commit, 8).topics[0].partitions[0].error_code;
  };
  CHECK(code_of() == ErrorCode::kUnknownMemberId);
  REQUIRE(consumer.Close().ok());
  CHECK(code_of() == ErrorCode::kNone);
  const auto joined = client.Call<JoinGroupResponse>(join, 0);
  CHECK(joined.error_code == ErrorCode::kNone);
  const auto refused = service.log.NewConsumer({.group = "g", .topics = {"t"}});
  CHECK(ReasonOf(refused.status()) == ErrorReason::kGroupActive);
  LeaveGroupRequest leave;
  leave.group_id = "g";
  leave.member_id = joined.member_id;
  CHECK(client.Call<LeaveGroupResponse>(leave, 0).error_code == ErrorCode::kNone);
  CHECK(service.log.NewConsumer({.group = "g", .topics = {"t"}}).ok());
}

TEST_CASE("KIP-848 clients and in-process consumers rebalance within one group", "[kafka]") {
  Service service;
  const Topic topic = *service.log.CreateTopic("t", {.partitions = 4});
  Consumer consumer =
      *service.log.NewConsumer({.group = "g", .topics = {"t"}, .assignor = Assignor::kUniform});
  ConsumerRecords records = test::MustPoll(consumer);
  CHECK(consumer.Assignment().size() == 4);

  Client client(service.server.address());
  ConsumerGroupHeartbeatRequest heartbeat;
  heartbeat.group_id = "g";
  heartbeat.member_id = "m";
  heartbeat.rebalance_timeout_ms = 10'000;
  heartbeat.subscribed_topic_names = {"t"};
  heartbeat.topic_partitions.emplace();
  const auto beat = [&] {
    const auto response = client.Call<ConsumerGroupHeartbeatResponse>(heartbeat, 1);
    CHECK(response.error_code == ErrorCode::kNone);
    heartbeat.member_epoch = response.member_epoch;
    heartbeat.rebalance_timeout_ms = -1;
    heartbeat.subscribed_topic_names.reset();
    heartbeat.topic_partitions.reset();
    return response;
  };
  const auto size_of = [](const ConsumerGroupHeartbeatResponse& response) {
    REQUIRE(response.assignment.has_value());
    const auto& topics = response.assignment->topic_partitions;
    return topics.empty() ? 0 : topics[0].partitions.size();
  };
  CHECK(size_of(beat()) == 0);                                  // the consumer still owns all four
  REQUIRE(consumer.Poll(absl::ZeroDuration(), &records).ok());  // learns of the revocation
  REQUIRE(consumer.Poll(absl::ZeroDuration(), &records).ok());  // releases the partitions
  auto given = beat();
  CHECK(size_of(given) == 2);
  CHECK(consumer.Assignment().size() == 2);
  CHECK_FALSE(beat().assignment.has_value());

  // A third member joins, so the client may have to release a partition.
  Consumer third =
      *service.log.NewConsumer({.group = "g", .topics = {"t"}, .assignor = Assignor::kUniform});
  const auto fewer = beat();
  const std::size_t kept = fewer.assignment.has_value() ? size_of(fewer) : 2;
  REQUIRE(consumer.Poll(absl::ZeroDuration(), &records).ok());
  REQUIRE(consumer.Poll(absl::ZeroDuration(), &records).ok());
  heartbeat.topic_partitions.emplace();
  if (fewer.assignment.has_value()) heartbeat.topic_partitions = fewer.assignment->topic_partitions;
  if (kept == 1) beat();
  REQUIRE(third.Poll(absl::ZeroDuration(), &records).ok());
  CHECK(consumer.Assignment().size() + third.Assignment().size() + kept == 4);
  CHECK(third.Assignment().size() == 1);

  heartbeat.member_epoch += 1;
  heartbeat.topic_partitions.reset();
  CHECK(client.Call<ConsumerGroupHeartbeatResponse>(heartbeat, 1).error_code ==
        ErrorCode::kFencedMemberEpoch);
  const auto described = client.Call<ConsumerGroupDescribeResponse>(
      ConsumerGroupDescribeRequest{{"g", "nobody"}, false}, 1);
  REQUIRE(described.groups.size() == 2);
  CHECK(described.groups[0].members.size() == 3);
  CHECK(described.groups[1].error_code == ErrorCode::kGroupIdNotFound);
  heartbeat.member_epoch = -1;
  CHECK(client.Call<ConsumerGroupHeartbeatResponse>(heartbeat, 1).error_code == ErrorCode::kNone);
  CHECK(service.log.DescribeGroup("g")->members.size() == 2);
}

TEST_CASE("a deleted and recreated topic is reassigned with its new topic id", "[kafka]") {
  Service service;
  REQUIRE(service.log.CreateTopic("t", {.partitions = 3}).ok());
  Client client(service.server.address());
  ConsumerGroupHeartbeatRequest heartbeat;
  heartbeat.group_id = "g";
  heartbeat.member_id = "m";
  heartbeat.rebalance_timeout_ms = 10'000;
  heartbeat.subscribed_topic_names = {"t"};
  const auto partitions = [&] {
    const auto response = client.Call<ConsumerGroupHeartbeatResponse>(heartbeat, 1);
    REQUIRE(response.assignment.has_value());
    REQUIRE(response.assignment->topic_partitions.size() == 1);
    heartbeat.member_epoch = response.member_epoch;
    return response.assignment->topic_partitions[0];
  };
  const auto before = partitions();
  CHECK(before.partitions.size() == 3);
  REQUIRE(service.log.DeleteTopic("t").ok());
  REQUIRE(service.log.CreateTopic("t", {.partitions = 2}).ok());
  const auto after = partitions();
  CHECK(after.partitions.size() == 2);
  CHECK(after.topic_id != before.topic_id);
}

TEST_CASE("a work queue's name cannot be used as a consumer group", "[kafka]") {
  Service service;
  REQUIRE(service.log.CreateTopic("t")->Append({.value = "job"}).ok());
  ShareConsumer jobs = *service.log.NewShareConsumer({.group = "jobs", .topics = {"t"}});
  const ConsumerRecords job = test::MustPoll(jobs);
  REQUIRE(job.size() == 1);
  REQUIRE(jobs.Accept(job[0]).ok());
  jobs = ShareConsumer();
  Client client(service.server.address());
  JoinGroupRequest join;
  join.group_id = "jobs";
  join.session_timeout_ms = 10'000;
  join.protocol_type = "consumer";
  join.protocols = {{"range", {}}};
  CHECK(client.Call<JoinGroupResponse>(join, 0).error_code ==
        ErrorCode::kInconsistentGroupProtocol);
  OffsetCommitRequest commit;
  commit.group_id = "jobs";
  commit.topics = {{"t", {}, {OffsetCommitRequest::Partition()}}};
  const auto committed = client.Call<OffsetCommitResponse>(commit, 8);
  CHECK(committed.topics[0].partitions[0].error_code == ErrorCode::kGroupIdNotFound);
}

TEST_CASE("offsets that Kafka clients commit are visible through Log::CommittedOffsets",
          "[kafka]") {
  Service service;
  REQUIRE(service.log.CreateTopic("t").ok());
  Client client(service.server.address());
  OffsetCommitRequest commit;
  commit.group_id = "g";
  OffsetCommitRequest::Partition partition;
  partition.committed_offset = 7;
  partition.committed_metadata = "note";
  commit.topics = {{"t", {}, {partition}}, {"missing", {}, {partition}}};
  const auto committed = client.Call<OffsetCommitResponse>(commit, 8);
  CHECK(committed.topics[0].partitions[0].error_code == ErrorCode::kNone);
  CHECK(committed.topics[1].partitions[0].error_code == ErrorCode::kUnknownTopicOrPartition);
  CHECK(service.log.CommittedOffsets("g")->at(0).offset == 7);
  OffsetFetchRequest fetch;
  fetch.group_id = "g";
  const auto found = client.Call<OffsetFetchResponse>(fetch, 7);
  REQUIRE(found.topics.size() == 1);
  CHECK(found.topics[0].partitions.at(0).committed_offset == 7);
  CHECK(found.topics[0].partitions.at(0).metadata == "note");
}

TEST_CASE("clients can see __consumer_offsets but cannot modify it", "[kafka]") {
  Service service;
  REQUIRE(service.log.CreateTopic("t").ok());
  REQUIRE(service.log.AlterOffsets("g", {{"t", 0, 0}}).ok());
  Client client(service.server.address());
  const std::string offsets = "__consumer_offsets";
  const auto topics = client.Call<MetadataResponse>(MetadataRequest(), 9).topics;
  REQUIRE(topics.size() == 2);
  CHECK(topics[1].name == offsets);
  CHECK(topics[1].is_internal);
  CHECK(Produce(&client, offsets, BatchOf({"a"})).error_code == ErrorCode::kInvalidTopic);
  DeleteRecordsRequest remove;
  remove.topics = {{offsets, {{0, -1}}}};
  CHECK(client.Call<DeleteRecordsResponse>(remove, 1).topics.at(0).partitions.at(0).error_code ==
        ErrorCode::kInvalidTopic);
}

TEST_CASE("partitions cannot be reassigned to other brokers or directories",
          "[kafka][not-disk][not-leader]") {
  Service service;
  REQUIRE(service.log.CreateTopic("t").ok());
  Client client(service.server.address());
  const auto reassign = [&](std::optional<std::vector<int32_t>> replicas) {
    AlterPartitionReassignmentsRequest request;
    request.topics = {{"t", {{0, std::move(replicas)}}}};
    const auto response = client.Call<AlterPartitionReassignmentsResponse>(request, 1);
    return response.responses.at(0).partitions.at(0).error_code;
  };
  CHECK(reassign(std::vector<int32_t>{1}) == ErrorCode::kNone);
  CHECK(reassign(std::vector<int32_t>{1, 2}) == ErrorCode::kInvalidReplicaAssignment);
  CHECK(reassign(std::nullopt) == ErrorCode::kNoReassignmentInProgress);
  const auto move_to = [&](const std::string& directory) {
    AlterReplicaLogDirsRequest request;
    request.dirs = {{directory, {{"t", {0}}}}};
    const auto response = client.Call<AlterReplicaLogDirsResponse>(request, 2);
    return response.results.at(0).partitions.at(0).error_code;
  };
  CHECK(move_to("memory") == ErrorCode::kNone);
  CHECK(move_to("/elsewhere") == ErrorCode::kLogDirNotFound);
  DescribeQuorumRequest quorum;
  quorum.topics = {{"__cluster_metadata", {{0}}}};
  const auto described = client.Call<DescribeQuorumResponse>(quorum, 2);
  CHECK(described.topics.at(0).partitions.at(0).leader_id == 1);
}

TEST_CASE("a malformed or unsupported request closes the connection", "[kafka]") {
  Service service;
  const std::string address = service.server.address();
  const auto frame = [](std::string text) {
    return std::string("\0\0\0", 3) + static_cast<char>(text.size()) + std::move(text);
  };
  const std::string unknown_key("\x7f\0\0\0\0\0\0\1\xff\xff", 10);
  const std::string newer_fetch("\0\1\0\x63\0\0\0\1\xff\xff", 10);
  const std::string no_body("\0\1\0\4\0\0\0\1\xff\xff", 10);
  for (const std::string& bytes : {std::string("\xff\xff\xff\xff"), frame(""), frame("x"),
                                   frame(unknown_key), frame(newer_fetch), frame(no_body)}) {
    Client client(address);
    client.Write(bytes);
    CHECK(client.IsClosed());
  }
  CHECK(Client(address).Call<ApiVersionsResponse>(ApiVersionsRequest(), 0).api_keys.size() > 20);
}

TEST_CASE("an ApiVersions request that is too new receives the supported versions", "[kafka]") {
  Service service;
  Client client(service.server.address());
  client.Write(std::string("\0\0\0\xa\0\x12\0\x63\0\0\0\0\xff\xff", 14));
  const auto response = client.Receive<ApiVersionsResponse>(api::kApiVersions, 0);
  CHECK(response.error_code == ErrorCode::kUnsupportedVersion);
  CHECK(response.api_keys.size() > 20);
}

TEST_CASE("a non-loopback listen address without TLS requires insecure_plaintext", "[kafka]") {
  Log log = *Log::Open({.memory = true});
  const auto refused = KafkaServer::Start(log, {.listen = "0.0.0.0:0"});
  CHECK(ReasonOf(refused.status()) == ErrorReason::kInvalidOption);
  CHECK(KafkaServer::Start(log, {.listen = "0.0.0.0:0", .insecure_plaintext = true}).ok());
  const auto name = KafkaServer::Start(log, {.listen = "127.somewhere.example:0"});
  CHECK(name.status().message().find("other machines may reach") != std::string::npos);
  for (const char* const wrong : {"", "9092", "127.0.0.1", "127.0.0.1:x", "127.0.0.1:70000"}) {
    CHECK(ReasonOf(KafkaServer::Start(log, {.listen = wrong}).status()) ==
          ErrorReason::kInvalidOption);
  }
  const KafkaServer first = *KafkaServer::Start(log);
  Log other = *Log::Open({.memory = true});
  CHECK(
      absl::IsFailedPrecondition(KafkaServer::Start(other, {.listen = first.address()}).status()));
}

TEST_CASE("stopping the server disconnects clients that are waiting in a Fetch", "[kafka]") {
  Service service;
  REQUIRE(service.log.CreateTopic("t").ok());
  Client client(service.server.address());
  client.Send(FetchFrom("t", 0, 60'000), 11);
  absl::SleepFor(absl::Milliseconds(10));
  service.server = KafkaServer();
  CHECK(client.IsClosed());
}

}  // namespace eventlog::kafka
