// Tests that clients cannot make the server's memory grow without bound.
#include <zstd.h>

#include "client/handle_access.h"
#include "components/cli/tool.h"
#include "components/kafka/ask.h"
#include "components/kafka/client.h"
#include "components/kafka/requests.h"
#include "engine/engine.h"
#include "engine/topics/open_topics.h"
#include "eventlog/kafka_server.h"
#include "eventlog/testing/manual_clock.h"
#include "kafka/protocol/cluster_messages.h"
#include "kafka/transactions/producers.h"
#include "support/catch.h"
#include "support/held_calls.h"
#include "support/temp_dir.h"

namespace eventlog::kafka {
namespace {

// Returns the batch as a client sends it with this timestamp, and with zstd if `compresses`.
std::string Rebuilt(const std::string& sent, absl::Time time, bool compresses = false) {
  ClientBatch batch;
  std::string why;
  REQUIRE(DecodeClientBatch(sent, sent.size(), 0, &batch, &why) == ErrorCode::kNone);
  internal::StoredBatch stored = {.header = batch.header, .records = batch.records};
  stored.header.base_timestamp_ms = stored.header.max_timestamp_ms = absl::ToUnixMillis(time);
  stored.header.kafka_crc = 0;
  std::string body(ZSTD_compressBound(sent.size()), '\0');
  if (compresses) {
    body.resize(
        ZSTD_compress(body.data(), body.size(), batch.records.data(), batch.records.size(), 1));
    stored.compressed = body;
    stored.header.attributes = internal::WithCodec(0, internal::Codec::kZstd);
  }
  std::string rebuilt;
  AppendBatch(stored, &rebuilt);
  return rebuilt;
}

std::size_t CountProducers(Client* client) {
  const DescribeProducersRequest request = {{{.name = "t", .partitions = {0}}}};
  const auto response = client->Call<DescribeProducersResponse>(request, 0);
  return response.topics.at(0).partitions.at(0).active_producers.size();
}

TEST_CASE("a request waits for the disk before it decompresses more than 64 MiB", "[kafka][once]") {
  constexpr int32_t kPartitions = 500;
  constexpr int32_t kFitting = 336;  // with the one that exceeds the limit
  test::HeldCalls disk;
  Log log = *Log::Open({.directory = "log", .file_system = disk.files()});
  const Topic topic = *log.CreateTopic("t", {.partitions = kPartitions});
  const std::string batch = Rebuilt(BatchOf({std::string(200'000, 'v')}), absl::Now(), true);
  ProduceRequest request = ProduceTo("t", batch);
  for (int32_t i = 1; i < kPartitions; ++i) {
    request.topics[0].partitions.push_back({i, BytesInFrame{batch}});
  }
  const KafkaServer server = *KafkaServer::Start(log);
  Client client(server.address());
  client.Call<ProduceResponse>(request, 9);  // creates the files
  disk.Hold("SyncData", "log/journal");
  client.Send(request, 9);
  disk.AwaitCall();
  const int64_t end_beyond = topic.GetWatermarks(kFitting)->log_end_offset;
  disk.Release();
  CHECK(end_beyond == 1);
  const auto response = client.Receive<ProduceResponse>(ProduceRequest::kApi, 9);
  for (const auto& partition : response.topics.at(0).partitions) CHECK(partition.base_offset == 1);
}

TEST_CASE("a log in memory rejects records at its limit, until some are deleted", "[kafka][once]") {
  const auto broker = *TestBroker::Start({.max_memory_bytes = 1'000'000}, {{"t", {}}});
  Client client(broker->address());
  const std::string batch = BatchOf({std::string(99'000, 'v')});
  for (int i = 0; i < 10; ++i) REQUIRE(Produce(&client, "t", batch).error_code == ErrorCode::kNone);
  const ProduceResponse::Partition refused = Produce(&client, "t", batch);
  CHECK(refused.error_code == ErrorCode::kPolicyViolation);
  CHECK_THAT(refused.error_message.value_or(""), Catch::Contains("--max-memory"));
  Ask(*broker, "POST /topics/t", nlohmann::json({{"value", std::string(99'000, 'v')}}).dump(), 503);
  CHECK(broker->Records("t").size() == 10);
  REQUIRE(broker->log().DeleteTopic("t").ok());
  broker->CreateTopic("t");
  CHECK(Produce(&client, "t", batch).error_code == ErrorCode::kNone);
}

TEST_CASE("a producer is forgotten after a day without use, whatever its timestamps",
          "[kafka][once]") {
  TestBroker broker;
  broker.CreateTopic("t");
  Client client(broker.address());
  for (int64_t id = 1; id <= 3; ++id) Produce(&client, "t", BatchOf({"v"}, id, 0));
  broker.Advance(absl::Hours(23));
  CHECK(CountProducers(&client) == 3);
  CHECK(Produce(&client, "t", BatchOf({"v"}, 1, 1)).base_offset == 3);
  broker.Advance(absl::Hours(2));
  CHECK(CountProducers(&client) == 1);
  CHECK(Produce(&client, "t", BatchOf({"v"}, 1, 1)).base_offset == 3);
  CHECK(Produce(&client, "t", BatchOf({"v"}, 2, 1)).base_offset == 4);
}

TEST_CASE("a restarted server does not load expired producers, but finds a retried batch",
          "[kafka][once]") {
  const test::TempDir directory;
  ManualClock clock;
  const absl::Time then = clock.Now();
  const auto batch_of = [then](int64_t id) {
    return Rebuilt(BatchOf({std::string(10'000, 'v')}, id, 0), then);
  };
  for (const int start : {0, 1, 2}) {
    Log log = *Log::Open({.directory = directory.path(), .clock = &clock});
    REQUIRE(log.OpenTopic("t", {.durability = Durability::kProcess}).ok());
    KafkaServer server = *KafkaServer::Start(log);
    Client client(server.address());
    for (int64_t id = 0; start == 0 && id < 200; ++id) Produce(&client, "t", batch_of(id));
    CHECK((start < 2 ? CountProducers(&client) == 200 : CountProducers(&client) < 10));
    CHECK(Produce(&client, "t", batch_of(7)).base_offset == 7);
    server.Close();
    REQUIRE(log.Close().ok());
    clock.Advance(absl::Hours(13));
  }
}

TEST_CASE("a running server keeps the producer snapshot current and small", "[kafka][once]") {
  const test::TempDir directory;
  Log log = *Log::Open({.directory = directory.path()});
  const Topic topic = *log.OpenTopic("t", {.durability = Durability::kProcess});
  const auto engine = internal::HandleAccess::State(log);
  const auto state = *engine->topics().Find("t");
  Producers producers;
  const auto send = [&](int64_t id, int32_t sequence) {
    const internal::BatchHeader batch = {.writer = {id, 0}, .base_sequence = sequence};
    const auto append = [&topic](const internal::Appended&) {
      const int64_t offset = topic.Append({.value = std::string(8000, 'v')})->offset;
      return Producers::Result{ErrorCode::kNone, {offset, offset + 1}};
    };
    REQUIRE(producers.Append(state, 0, batch, false, append).code == ErrorCode::kNone);
  };
  for (int64_t id = 1; id <= 6000; ++id) send(id, 0);
  for (int32_t sequence = 0; sequence < 8; ++sequence) send(0, sequence);
  REQUIRE(log.RunMaintenance().ok());
  const internal::ProducerSnapshots& snapshots = *engine->producer_snapshots();
  const internal::Partition& partition = *state->partition(0);
  REQUIRE(snapshots.IsBehind(partition));
  producers.Expire(engine->log_time().Now());
  CHECK_FALSE(snapshots.IsBehind(partition));
  REQUIRE(snapshots.Find(partition, {0, 0}).size() == 5);
  CHECK(snapshots.Find(partition, {0, 0}).back().base_offset == 6007);
  CHECK(snapshots.Find(partition, {1006, 0}).size() == 1);
  CHECK(snapshots.Find(partition, {1005, 0}).empty());
}

TEST_CASE("serve rejects an endless file of users", "[kafka][once]") {
  const auto result = test::RunTool({"serve", "--memory", "--users", "/dev/zero", "--", "true"});
  CHECK(result.exit_code != 0);
  CHECK_THAT(result.err, Catch::Contains("exceeds the limit of 1 MiB"));
}

}  // namespace
}  // namespace eventlog::kafka
