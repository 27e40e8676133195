// Tests the group commit of Produce requests, and requests that a client sends without waiting.
#include <deque>
#include <thread>

#include "components/kafka/client.h"
#include "components/kafka/requests.h"
#include "components/kafka/transactional_producer.h"
#include "eventlog/kafka_server.h"
#include "eventlog/replica.h"
#include "eventlog/testing/fault_network.h"
#include "support/catch.h"
#include "support/held_calls.h"

namespace eventlog::kafka {
namespace {

constexpr int16_t kVersion = 9;

struct DiskServer {
  DiskServer() {
    Client client(server.address());  // the first idempotent batch creates the producer snapshots
    REQUIRE(Produce(&client, "t", BatchOf({"first"}, 100, 0)).base_offset == 0);
    for (int32_t i = 1; i < kPartitions; ++i) {
      REQUIRE(topic.Append({.value = "first", .partition = i}).ok());
    }
  }
  ~DiskServer() { disk.Release(); }
  DiskServer(const DiskServer&) = delete;
  DiskServer& operator=(const DiskServer&) = delete;

  void AwaitLogEnd(int32_t partition, int64_t end) const {
    while (topic.GetWatermarks(partition)->log_end_offset < end) std::this_thread::yield();
  }
  static ProduceResponse::Partition Receive(Client* client) {
    const auto response = client->Receive<ProduceResponse>(ProduceRequest::kApi, kVersion);
    return response.topics.at(0).partitions.at(0);
  }

  static constexpr int32_t kPartitions = 8;
  test::HeldCalls disk;
  Log log = *Log::Open({.directory = "log", .file_system = disk.files()});
  const Topic topic = *log.CreateTopic("t", {.partitions = kPartitions});
  KafkaServer server = *KafkaServer::Start(log);
};

TEST_CASE_METHOD(DiskServer, "partitions, pipelined requests and connections share an fsync",
                 "[kafka][once]") {
  constexpr int kClients = 12;
  constexpr int kRequests = 4;
  disk.Hold("SyncData", "log/");
  std::deque<Client> clients;
  for (int id = 0; id < kClients; ++id) {
    Client& client = clients.emplace_back(server.address());
    for (int32_t sequence = 0; sequence < kRequests; ++sequence) {
      const std::string batch = BatchOf({"v"}, id, sequence);
      ProduceRequest request = ProduceTo("t", batch);
      for (int32_t i = 1; i < kPartitions; ++i) {
        request.topics[0].partitions.push_back({i, BytesInFrame{batch}});
      }
      client.Send(request, kVersion);
    }
  }
  AwaitLogEnd(kPartitions - 1, 1 + kClients * kRequests);
  CHECK(topic.GetWatermarks(0)->high_watermark == 1);
  disk.Release();
  for (Client& client : clients) {
    for (int64_t before = 0, i = 0; i < kRequests; ++i) {
      const int64_t offset = Receive(&client).base_offset;
      CHECK(offset > std::exchange(before, offset));
    }
  }
  CHECK(disk.calls() <= 2);
}

TEST_CASE_METHOD(DiskServer,
                 "on a slow disk, the markers of a transaction are written concurrently",
                 "[kafka][once]") {
  TransactionalProducer producer(server.address(), "p");
  const auto [id, epoch] = producer.producer();
  const std::string batch = BatchOf({"v"}, id, 0, epoch, /*transactional=*/true);
  ProduceRequest request = ProduceTo("t", batch);
  request.transactional_id = "p";
  for (int32_t i = 1; i < kPartitions; ++i) {
    request.topics[0].partitions.push_back({i, BytesInFrame{batch}});
  }
  producer.client()->Call<ProduceResponse>(request, 12);
  // The first fsync is slow, and the second one waits for the third to begin.
  const auto syncs = std::make_shared<std::atomic<int>>(0);
  disk.files()->Intercept([syncs](const FaultFileSystem::Call& call) {
    if (call.name != "SyncData" || !call.path.contains("segments/1-")) return absl::OkStatus();
    const int number = ++*syncs;
    if (number == 1) std::this_thread::sleep_for(std::chrono::milliseconds(30));
    while (number == 2 && *syncs == 2) std::this_thread::yield();
    return absl::OkStatus();
  });
  CHECK(producer.End(/*commits=*/true) == ErrorCode::kNone);
  CHECK(*syncs >= kPartitions);
  for (int32_t i = 0; i < kPartitions; ++i) CHECK(topic.GetWatermarks(i)->high_watermark == 3);
}

TEST_CASE_METHOD(DiskServer, "a request that follows a Produce sees its records", "[kafka][once]") {
  disk.Hold("SyncData", "journal");
  Client client(server.address());
  const std::string batch = BatchOf({"a"});
  ProduceRequest unanswered = ProduceTo("t", batch);
  unanswered.acks = 0;
  client.Send(ProduceTo("t", batch), kVersion);
  client.Send(unanswered, kVersion);
  client.Send(FetchFrom("t", 1, 0), 11);
  client.Send(ProduceTo("t", batch), kVersion);
  client.EndWriting();
  AwaitLogEnd(0, 3);
  disk.Release();
  CHECK(Receive(&client).base_offset == 1);
  CHECK(ValuesOf(client.Receive<FetchResponse>(FetchRequest::kApi, 11)) == "a a ");
  CHECK(Receive(&client).base_offset == 3);
  CHECK(client.IsClosed());
}

TEST_CASE_METHOD(DiskServer, "a client may send more requests than the server reads ahead",
                 "[kafka][once]") {
  disk.Hold("SyncData", "journal");
  Client client(server.address());
  for (int32_t i = 0; i < 200; ++i) client.Send(ProduceTo("t", BatchOf({"a"}, 7, i)), kVersion);
  AwaitLogEnd(0, 65);
  CHECK(topic.GetWatermarks(0)->log_end_offset == 65);
  disk.Release();
  for (int64_t i = 1; i <= 200; ++i) CHECK(Receive(&client).base_offset == i);
}

TEST_CASE_METHOD(DiskServer, "a duplicate of a pending batch fails if the original does",
                 "[kafka][once]") {
  std::atomic<bool> is_held = true;
  disk.files()->Intercept([&](const FaultFileSystem::Call& call) {
    if (call.name != "SyncData") return absl::OkStatus();
    while (is_held) std::this_thread::yield();
    return absl::InternalError("the device is broken");
  });
  Client client(server.address());
  for (const int32_t sequence : {0, 0, 1}) {
    client.Send(ProduceTo("t", BatchOf({"a"}, 7, sequence)), kVersion);
  }
  AwaitLogEnd(0, 3);
  is_held = false;
  for (int i = 0; i < 3; ++i) CHECK(Receive(&client).error_code != ErrorCode::kNone);
  disk.files()->Heal();
  REQUIRE(log.Reopen().ok());
  CHECK(Produce(&client, "t", BatchOf({"a"}, 7, 0)).base_offset == 1);
  CHECK(topic.GetWatermarks(0)->high_watermark == 2);
}

TEST_CASE_METHOD(DiskServer, "a batch that a full disk has rejected is stored by its retry",
                 "[kafka][once]") {
  Client client(server.address());
  CHECK(Produce(&client, "t", BatchOf({"a"}, 7, 0)).base_offset == 1);
  disk.files()->Intercept([](const FaultFileSystem::Call& call) {
    const bool is_journal = call.name == "WriteAt" && call.path.ends_with(".journal");
    return is_journal ? FaultFileSystem::ErrorOf(FaultFileSystem::Fault::kDiskFull, call)
                      : absl::OkStatus();
  });
  CHECK(Produce(&client, "t", BatchOf({"b"}, 7, 1)).error_code != ErrorCode::kNone);
  disk.files()->Heal();
  const auto retried = Produce(&client, "t", BatchOf({"b"}, 7, 1));
  CHECK(retried.error_code == ErrorCode::kNone);
  CHECK(retried.base_offset == 2);
  CHECK(topic.GetWatermarks(0)->high_watermark == 3);
}

TEST_CASE_METHOD(DiskServer, "a batch that is not in a segment yet is served and deduplicated",
                 "[kafka][once]") {
  disk.files()->Intercept([](const FaultFileSystem::Call& call) {
    const bool is_segment = call.name == "Allocate" && call.path.ends_with(".log");
    return is_segment ? FaultFileSystem::ErrorOf(FaultFileSystem::Fault::kDiskFull, call)
                      : absl::OkStatus();
  });
  const std::string batch = BatchOf({"a", "b"}, 7, 0);
  for (int start = 0; start < 2; ++start) {
    Client client(server.address());
    CHECK(Produce(&client, "t", batch).base_offset == 1);
    const auto fetched = client.Call<FetchResponse>(FetchFrom("t", 2, 0), 11);
    constexpr std::size_t kCrcAt = 17;  // the server sets the offset and the epoch before it
    CHECK(fetched.topics.at(0).partitions.at(0).records.Join().substr(kCrcAt) ==
          batch.substr(kCrcAt));
    server = KafkaServer();
    server = *KafkaServer::Start(log);
  }
  disk.files()->Heal();
}

TEST_CASE("a batch that is retried on the next leader is stored once", "[kafka][once]") {
  FaultNetwork network(Clock::System());
  const auto open = [&](const char* name) {
    return *Replica::Open({.memory = true}, network.Node(name));
  };
  Replica first = open("first");
  REQUIRE(first.AwaitLeadership(absl::Minutes(1)).ok());
  Replica second = open("second");
  const Topic topic = *first.log().OpenTopic("t", {.durability = Durability::kReplicated});
  REQUIRE(topic.Append({.value = "first"}).ok());
  const auto produce = [](Replica* leader, int32_t sequence) {
    const KafkaServer server = *KafkaServer::Start(leader->log());
    Client client(server.address());
    return Produce(&client, "t", BatchOf({"a", "b"}, 7, sequence)).base_offset;
  };
  CHECK(produce(&first, 0) == 1);
  network.Isolate("first");
  REQUIRE(second.AwaitLeadership(absl::Minutes(1)).ok());
  const Replica third = open("third");
  REQUIRE(second.log().OpenTopic("t")->Append({.value = "second"}).ok());
  CHECK(produce(&second, 0) == 1);
  CHECK(produce(&second, 2) == 4);
}

}  // namespace
}  // namespace eventlog::kafka
