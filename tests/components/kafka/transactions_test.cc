// Kafka transactions: what they write, what consumers see, and what survives a restart.
#include <algorithm>
#include <atomic>
#include <filesystem>
#include <string>
#include <vector>

#include "components/cli/tool.h"
#include "components/connect/systems.h"
#include "components/kafka/client.h"
#include "components/kafka/requests.h"
#include "components/kafka/share_client.h"
#include "components/kafka/transactional_producer.h"
#include "engine/transactions/transactional_id.h"
#include "eventlog/kafka_server.h"
#include "eventlog/testing/fault_file_system.h"
#include "eventlog/testing/manual_clock.h"
#include "eventlog/testing/test_broker.h"
#include "kafka/protocol/admin_messages.h"
#include "kafka/protocol/group_messages.h"
#include "kafka/protocol/transaction_messages.h"
#include "support/catch.h"
#include "support/eventually.h"
#include "support/log_files.h"
#include "support/paths.h"
#include "support/polling.h"
#include "support/temp_dir.h"

namespace eventlog::kafka {
namespace {

std::string ReadBy(Log* log, IsolationLevel level) {
  Consumer consumer = *log->NewConsumer({.topics = {"t"}, .isolation_level = level});
  std::string values;
  test::Drain(consumer,
              [&](const RecordView& record) { values += std::string(record.value()) + " "; });
  return values;
}

std::string Committed(Log* log) { return ReadBy(log, IsolationLevel::kReadCommitted); }
std::string All(Log* log) { return ReadBy(log, IsolationLevel::kReadUncommitted); }

// Returns the first offsets of the aborted transactions that a Fetch reports for clients to skip.
std::vector<int64_t> AbortedFrom(Client* client, int64_t offset, int64_t* stable) {
  FetchRequest request = FetchFrom("t", offset, 0);
  request.isolation_level = kReadCommitted;
  const auto response = client->Call<FetchResponse>(request, 11);
  const auto& partition = response.topics.at(0).partitions.at(0);
  *stable = partition.last_stable_offset;
  std::vector<int64_t> aborted;
  for (const auto& each : partition.aborted_transactions.value()) {
    aborted.push_back(each.first_offset);
  }
  return aborted;
}

int64_t CommittedOffset(Client* client, bool require_stable, ErrorCode* code) {
  OffsetFetchRequest request;
  request.group_id = "g";
  auto& topic = request.topics.emplace().emplace_back();
  topic.name = "t";
  topic.partitions = {0};
  request.require_stable = require_stable;
  const auto response = client->Call<OffsetFetchResponse>(request, 7);
  *code = response.topics.at(0).partitions.at(0).error_code;
  return response.topics.at(0).partitions.at(0).committed_offset;
}

}  // namespace

TEST_CASE("read_committed consumers see the start of an open transaction as the end offset",
          "[kafka][not-leader]") {
  Log log = *Log::Open({.memory = true});
  const Topic topic = *log.CreateTopic("t");
  KafkaServer server = *KafkaServer::Start(log);
  REQUIRE(topic.Append({.value = "a"}).ok());
  TransactionalProducer producer(server.address(), "p");
  REQUIRE(producer.Send("t", "open") == ErrorCode::kNone);
  Consumer consumer = *log.NewConsumer({.topics = {"t"},
                                        .until = OffsetSpec::Latest(),
                                        .isolation_level = IsolationLevel::kReadCommitted});
  CHECK(*consumer.Lag() == 1);
  CHECK(consumer.ListOffsets(OffsetSpec::Latest())->at(0).offset == 1);
  const ConsumerRecords records = test::MustPoll(consumer);
  CHECK(records.size() == 1);
  CHECK(records.caught_up());
  CHECK(*consumer.Lag() == 0);
}

TEST_CASE("read_committed consumers see only committed transactions", "[kafka][not-leader]") {
  const test::TempDir directory;
  const bool memory = GENERATE(true, false);
  Log log =
      *Log::Open(memory ? LogOptions{.memory = true} : LogOptions{.directory = directory.path()});
  const Topic topic = *log.CreateTopic("t");
  KafkaServer server = *KafkaServer::Start(log);
  TransactionalProducer producer(server.address(), "p");
  REQUIRE(topic.Append({.value = "plain"}).ok());
  CHECK(producer.Send("t", "a") == ErrorCode::kNone);
  CHECK(producer.Send("t", "b") == ErrorCode::kNone);
  REQUIRE(topic.Append({.value = "behind"}).ok());
  CHECK(Committed(&log) == "plain ");
  CHECK(All(&log) == "plain a b behind ");
  CHECK(topic.GetWatermarks(0)->last_stable_offset == 1);
  CHECK(producer.End(/*commits=*/true) == ErrorCode::kNone);
  CHECK(Committed(&log) == "plain a b behind ");

  CHECK(producer.Send("t", "bad") == ErrorCode::kNone);
  CHECK(producer.End(/*commits=*/false) == ErrorCode::kNone);
  CHECK(producer.Send("t", "good") == ErrorCode::kNone);
  CHECK(producer.End(/*commits=*/true) == ErrorCode::kNone);
  CHECK(Committed(&log) == "plain a b behind good ");
  CHECK(All(&log) == "plain a b behind bad good ");

  int64_t stable = 0;
  CHECK(AbortedFrom(producer.client(), 0, &stable) == std::vector<int64_t>{5});
  CHECK(stable == 9);  // each marker occupies an offset
  CHECK(AbortedFrom(producer.client(), 7, &stable).empty());
}

TEST_CASE("TestBroker::Records returns only committed records", "[kafka][not-leader]") {
  TestBroker broker;
  broker.CreateTopic("t");
  TransactionalProducer producer(broker.address(), "p");
  for (const bool commits : {false, true}) {
    CHECK(producer.Send("t", commits ? "good" : "bad") == ErrorCode::kNone);
    CHECK(producer.End(commits) == ErrorCode::kNone);
  }
  CHECK(producer.Send("t", "open") == ErrorCode::kNone);
  const std::vector<Record> records = broker.Records("t");
  REQUIRE(records.size() == 1);
  CHECK(records[0].value == "good");
}

TEST_CASE("consume --isolation-level selects committed or all records", "[kafka][not-leader]") {
  const test::TempDir directory;
  const std::string path = directory / "log";
  {
    Log log = *Log::Open({.directory = path});
    REQUIRE(log.CreateTopic("t").ok());
    KafkaServer server = *KafkaServer::Start(log);
    TransactionalProducer producer(server.address(), "p");
    CHECK(producer.Send("t", "bad") == ErrorCode::kNone);
    CHECK(producer.End(/*commits=*/false) == ErrorCode::kNone);
    CHECK(producer.Send("t", "good") == ErrorCode::kNone);
    CHECK(producer.End(/*commits=*/true) == ErrorCode::kNone);
    TransactionalProducer open(server.address(), "open");
    CHECK(open.Send("t", "open") == ErrorCode::kNone);
  }
  const std::string group = GENERATE("", "g");
  const auto consumed = [&](const std::string& level) {
    test::Arguments arguments = {"consume",           path, "t", "--format", "%s ",
                                 "--isolation-level", level};
    if (!group.empty()) arguments.insert(arguments.end(), {"--group", group + level});
    return test::RunTool(arguments).out;
  };
  CHECK(consumed("read_committed") == "good ");
  CHECK(consumed("read_uncommitted") == "bad good open ");
  CHECK(test::RunTool({"consume", path, "t", "--isolation-level", "none"}).exit_code == 2);
}

TEST_CASE("a read-only log sees only committed transactions with read_committed",
          "[kafka][not-leader]") {
  const test::TempDir directory;
  Log log = *Log::Open({.directory = directory.path()});
  const Topic topic = *log.CreateTopic("t");
  KafkaServer server = *KafkaServer::Start(log);
  TransactionalProducer producer(server.address(), "p");
  Log reader = *Log::Open({.directory = directory.path(),
                           .open_mode = OpenMode::kReadOnly,
                           .background_thread = false});
  const auto committed = [&reader] {
    REQUIRE(reader.RunMaintenance().ok());
    return Committed(&reader);
  };
  CHECK(committed().empty());
  CHECK(producer.Send("t", "bad") == ErrorCode::kNone);
  CHECK(committed().empty());
  CHECK(producer.End(/*commits=*/false) == ErrorCode::kNone);
  CHECK(committed().empty());
  CHECK(producer.Send("t", "good") == ErrorCode::kNone);
  CHECK(producer.End(/*commits=*/true) == ErrorCode::kNone);
  REQUIRE(topic.Append({.value = "plain"}).ok());
  CHECK(producer.Send("t", "open") == ErrorCode::kNone);
  // A read-only log sees a record a few milliseconds after it is acknowledged.
  CHECK(test::Eventually(
      [&] { return committed() == "good plain " && All(&reader) == "bad good plain open "; }));
  CHECK(committed() == "good plain ");
}

TEST_CASE("a transaction's offsets are committed only if the transaction commits",
          "[kafka][not-leader]") {
  Log log = *Log::Open({.memory = true});
  REQUIRE(log.CreateTopic("t").ok());
  KafkaServer server = *KafkaServer::Start(log);
  TransactionalProducer producer(server.address(), "p");
  ErrorCode code = ErrorCode::kNone;
  for (const bool commits : {false, true}) {
    CHECK(producer.SendOffset("g", "t", 7) == ErrorCode::kNone);
    CHECK(CommittedOffset(producer.client(), false, &code) == -1);
    CHECK(code == ErrorCode::kNone);
    CommittedOffset(producer.client(), true, &code);
    CHECK(code == ErrorCode::kUnstableOffsetCommit);
    CHECK(producer.End(commits) == ErrorCode::kNone);
    CHECK(CommittedOffset(producer.client(), true, &code) == (commits ? 7 : -1));
    CHECK(code == ErrorCode::kNone);
  }
}

TEST_CASE("of overlapping transactions, the offset that was sent last wins, also after a restart",
          "[kafka][not-leader]") {
  const test::TempDir directory;
  std::vector<int> order = {0, 1, 2};
  for (int i = GENERATE(range(0, 6)); i > 0; --i) std::next_permutation(order.begin(), order.end());
  const int aborted = GENERATE(-1, 2);
  std::vector<internal::WriterIdentity> producers;
  int64_t expected = -1;
  for (int step = -1; step < 3; ++step) {
    Log log = *Log::Open({.directory = directory.path()});
    REQUIRE(log.OpenTopic("t").ok());
    const KafkaServer server = *KafkaServer::Start(log);
    for (int i = 0; step < 0 && i < 3; ++i) {
      TransactionalProducer producer(server.address(), std::to_string(i));
      REQUIRE(producer.SendOffset("g", "t", i) == ErrorCode::kNone);
      producers.push_back(producer.producer());
    }
    if (step < 0) continue;
    const int i = order[static_cast<std::size_t>(step)];
    const auto [id, epoch] = producers[static_cast<std::size_t>(i)];
    Client client(server.address());
    const EndTxnRequest end = {std::to_string(i), id, epoch, i != aborted};
    REQUIRE(client.Call<EndTxnResponse>(end, kEndTxnVersion).error_code == ErrorCode::kNone);
    if (i != aborted) expected = std::max<int64_t>(expected, i);
    ErrorCode code = ErrorCode::kNone;
    CAPTURE(order, aborted, step);
    CHECK(CommittedOffset(&client, false, &code) == expected);
  }
}

TEST_CASE("a pending offset is dropped with its topic, group or offset", "[kafka][not-leader]") {
  Log log = *Log::Open({.memory = true});
  REQUIRE(log.CreateTopic("t").ok());
  const KafkaServer server = *KafkaServer::Start(log);
  TransactionalProducer producer(server.address(), "p");
  Client* const client = producer.client();
  REQUIRE(producer.SendOffset("g", "t", 7) == ErrorCode::kNone);
  SECTION("topic") {
    REQUIRE(log.DeleteTopic("t").ok());
    REQUIRE(log.CreateTopic("t").ok());
  }
  SECTION("group") {
    const auto deleted = client->Call<DeleteGroupsResponse>(DeleteGroupsRequest{{"g"}}, 2);
    CHECK(deleted.results.at(0).error_code == ErrorCode::kNone);
  }
  SECTION("offset") {
    const OffsetDeleteRequest request = {"g", {{"t", {{0}}}}};
    CHECK(client->Call<OffsetDeleteResponse>(request, 0).error_code == ErrorCode::kNone);
  }
  ErrorCode code = ErrorCode::kNone;
  CommittedOffset(client, true, &code);
  CHECK(code == ErrorCode::kNone);
  CHECK(producer.End(/*commits=*/true) == ErrorCode::kNone);
  CHECK(CommittedOffset(client, true, &code) == -1);
}

TEST_CASE("the stored state of a transactional ID is read in versions 2 and 3", "[kafka][once]") {
  const int version = GENERATE(2, 3);
  const std::string stored = test::ReadFileText(
      test::SourcePath("tests/support/golden/transactional_ids/v" + std::to_string(version)));
  const internal::TransactionalId id = *internal::TransactionalId::Decode(stored);
  CHECK(id.is_open());
  const internal::PendingOffset& offset = id.offsets().at({"g", {"t", 1}});
  CHECK(offset.offset == 5);
  CHECK(offset.metadata == "m");
  CHECK(offset.topic_id == (version == 3 ? 2 : -1));
  CHECK(offset.rank == (version == 3 ? 1 : 0));
  CHECK((id.Encode() == stored) == (version == 3));
}

TEST_CASE("a transaction commits its offsets even after the clock was set back",
          "[kafka][not-leader]") {
  ManualClock clock;
  Log log = *Log::Open({.memory = true, .clock = &clock});
  REQUIRE(log.CreateTopic("t").ok());
  KafkaServer server = *KafkaServer::Start(log);
  TransactionalProducer producer(server.address(), "p");
  for (const int64_t offset : {5, 7}) {
    CHECK(producer.SendOffset("g", "t", offset) == ErrorCode::kNone);
    CHECK(producer.End(/*commits=*/true) == ErrorCode::kNone);
    CHECK(log.CommittedOffsets("g")->front().offset == offset);
    clock.SetWall(clock.Now() - absl::Hours(1));
  }
  // A commit that is made outside the transaction while it is open takes precedence.
  CHECK(producer.SendOffset("g", "t", 8) == ErrorCode::kNone);
  REQUIRE(log.AlterOffsets("g", {{"t", 0, 1}}).ok());
  CHECK(producer.End(/*commits=*/true) == ErrorCode::kNone);
  CHECK(log.CommittedOffsets("g")->front().offset == 1);
}

TEST_CASE("a fenced producer cannot write records, commit offsets or end its transaction",
          "[kafka][not-leader]") {
  Log log = *Log::Open({.memory = true});
  REQUIRE(log.CreateTopic("t").ok());
  KafkaServer server = *KafkaServer::Start(log);
  TransactionalProducer silent(server.address(), "p");  // has not written anything yet
  TransactionalProducer zombie(server.address(), "p");
  CHECK(zombie.Send("t", "half") == ErrorCode::kNone);
  TransactionalProducer producer(server.address(), "p");
  CHECK(Committed(&log).empty());
  CHECK(zombie.Send("t", "late") == ErrorCode::kInvalidProducerEpoch);
  REQUIRE(log.CreateTopic("new").ok());  // has seen none of the producers
  CHECK(silent.Send("new", "late") == ErrorCode::kInvalidProducerEpoch);
  CHECK(zombie.SendOffset("g", "t", 1) == ErrorCode::kInvalidProducerEpoch);
  CHECK(zombie.End(/*commits=*/true) == ErrorCode::kProducerFenced);
  CHECK(producer.Send("t", "whole") == ErrorCode::kNone);
  CHECK(producer.End(/*commits=*/true) == ErrorCode::kNone);
  CHECK(Committed(&log) == "whole ");
}

TEST_CASE("InitProducerId rejects a fenced producer and accepts a retry by the current one",
          "[kafka][not-leader]") {
  Log log = *Log::Open({.memory = true});
  KafkaServer server = *KafkaServer::Start(log);
  const TransactionalProducer zombie(server.address(), "p");
  const TransactionalProducer producer(server.address(), "p");
  Client client(server.address());
  InitProducerIdRequest request;
  request.transactional_id = "p";
  request.transaction_timeout_ms = 60'000;
  const auto init_as = [&](const internal::WriterIdentity& known) {
    request.producer_id = known.producer_id;
    request.producer_epoch = known.producer_epoch;
    return client.Call<InitProducerIdResponse>(request, 4);
  };
  CHECK(init_as(zombie.producer()).error_code == ErrorCode::kProducerFenced);
  const auto again = init_as(producer.producer());
  CHECK(again.error_code == ErrorCode::kNone);
  CHECK(again.producer_epoch == producer.producer().producer_epoch + 1);
  CHECK(init_as(producer.producer()).producer_epoch == again.producer_epoch);  // a retry
  // The server no longer knows this transactional id, but the producer still has an epoch for it.
  request.transactional_id = "forgotten";
  const auto anew = init_as({77, 5});
  CHECK(anew.error_code == ErrorCode::kNone);
  CHECK(anew.producer_id != 77);
}

TEST_CASE("invalid partitions and offsets are rejected without failing the transaction",
          "[kafka][not-leader]") {
  const test::TempDir directory;
  {
    Log log = *Log::Open({.directory = directory.path()});
    REQUIRE(log.CreateTopic("t").ok());
    KafkaServer server = *KafkaServer::Start(log);
    TransactionalProducer producer(server.address(), "p");
    AddPartitionsToTxnRequest add;
    add.transactional_id = "p";
    add.producer_id = producer.producer().producer_id;
    add.producer_epoch = producer.producer().producer_epoch;
    add.topics = {{"t", {0, 99}}};
    const auto added = producer.client()->Call<AddPartitionsToTxnResponse>(add, 3);
    CHECK(added.topics.at(0).partitions.at(0).error_code == ErrorCode::kOperationNotAttempted);
    CHECK(added.topics.at(0).partitions.at(1).error_code == ErrorCode::kUnknownTopicOrPartition);
    CHECK(producer.Send("t", "a") == ErrorCode::kNone);
    CHECK(producer.SendOffset("g", "t", -3) != ErrorCode::kNone);
    CHECK(producer.SendOffset("g", "t", 1, /*leader_epoch=*/-2) != ErrorCode::kNone);
    CHECK(producer.SendOffset("g", "t", 1) == ErrorCode::kNone);
    CHECK(producer.End(/*commits=*/true) == ErrorCode::kNone);
    // Old clients must send AddOffsetsToTxn first.
    CHECK(producer.SendOffset("g", "t", 2, -1, /*version=*/3) == ErrorCode::kInvalidTxnState);
  }
  Log log = *Log::Open({.directory = directory.path()});
  CHECK(Committed(&log) == "a ");
  CHECK(log.DescribeGroup("g")->partitions.at(0).committed.offset == 1);
}

TEST_CASE("WriteTxnMarkers rejects invalid partitions and succeeds if no transaction is open",
          "[kafka][not-leader]") {
  const test::TempDir directory;
  {
    Log log = *Log::Open({.directory = directory.path()});
    REQUIRE(log.CreateTopic("t").ok());
    const TopicPartitionOffset offset = {.topic = "t"};
    REQUIRE(log.AlterOffsets("g", {&offset, 1}).ok());
    KafkaServer server = *KafkaServer::Start(log);
    Client client(server.address());
    const auto write = [&](const std::string& topic, int32_t partition, int64_t producer_id) {
      WriteTxnMarkersRequest request;
      auto& marker = request.markers.emplace_back();
      marker.producer_id = producer_id;
      marker.producer_epoch = 0;
      marker.topics = {{topic, {partition}}};
      const auto response = client.Call<WriteTxnMarkersResponse>(request, 1);
      return response.markers.at(0).topics.at(0).partitions.at(0).error_code;
    };
    CHECK(write("__consumer_offsets", 0, 1) == ErrorCode::kInvalidTopic);
    CHECK(write("t", 1, 1) == ErrorCode::kUnknownTopicOrPartition);
    CHECK(write("t", 0, -2) == ErrorCode::kInvalidProducerEpoch);
    CHECK(write("t", 0, 1) == ErrorCode::kNone);
  }
  CHECK(Log::Open({.directory = directory.path()}).ok());
}

TEST_CASE("recovery finds open transactions, also with kSkipDamaged", "[kafka][not-leader]") {
  const test::TempDir directory;
  const test::TempDir killed;  // the files as a killed process leaves them
  const RecoveryMode mode = GENERATE(RecoveryMode::kRefuse, RecoveryMode::kSkipDamaged);
  // No checkpoint may change the files while they are copied.
  Log log = *Log::Open(
      {.directory = directory.path(), .tuning = {.checkpoint_interval = absl::Hours(1)}});
  REQUIRE(log.CreateTopic("t").ok());
  KafkaServer server = *KafkaServer::Start(log);
  TransactionalProducer producer(server.address(), "p");
  REQUIRE(log.OpenTopic("t")->Append({.value = "plain"}).ok());
  CHECK(producer.Send("t", "open") == ErrorCode::kNone);
  std::filesystem::copy(directory.path(), killed.path() + "/log",
                        std::filesystem::copy_options::recursive);
  Log after = *Log::Open({.directory = killed.path() + "/log", .recovery_mode = mode});
  CHECK(Committed(&after) == "plain ");
  CHECK(All(&after) == "plain open ");
}

TEST_CASE("an idempotent producer's retry after a failed fsync does not duplicate its batch",
          "[kafka][not-leader]") {
  const test::TempDir directory;
  FaultFileSystem disk(FileSystem::Posix());
  Log log = *Log::Open({.directory = directory.path(), .file_system = &disk});
  REQUIRE(log.CreateTopic("t").ok());
  KafkaServer server = *KafkaServer::Start(log);
  Client client(server.address());
  CHECK(Produce(&client, "t", BatchOf({"a"}, 7, 0)).error_code == ErrorCode::kNone);
  disk.Intercept([](const FaultFileSystem::Call& call) {
    return call.name.starts_with("Sync")
               ? FaultFileSystem::ErrorOf(FaultFileSystem::Fault::kIoError, call)
               : absl::OkStatus();
  });
  const std::string batch = BatchOf({"b"}, 7, 1);
  CHECK(Produce(&client, "t", batch).error_code != ErrorCode::kNone);
  disk.Heal();
  REQUIRE(log.Reopen().ok());
  CHECK(Produce(&client, "t", batch).error_code == ErrorCode::kNone);
  CHECK(All(&log) == "a b ");
}

TEST_CASE("EndTxn can be retried after a lost response, but only with the same outcome",
          "[kafka][not-leader]") {
  Log log = *Log::Open({.memory = true});
  REQUIRE(log.CreateTopic("t").ok());
  KafkaServer server = *KafkaServer::Start(log);
  TransactionalProducer producer(server.address(), "p");
  CHECK(producer.End(/*commits=*/true) == ErrorCode::kInvalidTxnState);  // nothing is open
  CHECK(producer.Send("t", "a") == ErrorCode::kNone);
  CHECK(producer.End(/*commits=*/true, /*receives_response=*/false) == ErrorCode::kNone);
  CHECK(producer.End(/*commits=*/false, /*receives_response=*/false) ==
        ErrorCode::kInvalidTxnState);
  CHECK(producer.End(/*commits=*/true) == ErrorCode::kNone);
  CHECK(producer.Send("t", "b") == ErrorCode::kNone);
  CHECK(producer.End(/*commits=*/false) == ErrorCode::kNone);
  CHECK(Committed(&log) == "a ");
}

TEST_CASE("missing markers of a transaction are written before the next one begins",
          "[kafka][not-leader]") {
  const test::TempDir directory;
  FaultFileSystem disk(FileSystem::Posix());
  Log log = *Log::Open({.directory = directory.path(), .file_system = &disk});
  REQUIRE(log.CreateTopic("t").ok());
  KafkaServer server = *KafkaServer::Start(log);
  TransactionalProducer producer(server.address(), "p");
  CHECK(producer.Send("t", "a") == ErrorCode::kNone);
  std::atomic<int> writes = 0;
  disk.Intercept([&writes](const FaultFileSystem::Call& call) {
    // the first write stores the decision
    const bool fails = call.name.starts_with("Write") && ++writes > 1;
    return fails ? FaultFileSystem::ErrorOf(FaultFileSystem::Fault::kDiskFull, call)
                 : absl::OkStatus();
  });
  const auto& [id, epoch] = producer.producer();
  constexpr int16_t kKeepsEpoch = 4;
  const EndTxnRequest end = {"p", id, epoch, /*committed=*/true};
  const auto ended = producer.client()->Call<EndTxnResponse>(end, kKeepsEpoch);
  CHECK(ended.error_code == ErrorCode::kCoordinatorNotAvailable);
  disk.Heal();
  AddOffsetsToTxnRequest next;
  next.transactional_id = "p";
  next.producer_id = id;
  next.producer_epoch = epoch;
  next.group_id = "g";
  const auto begun = producer.client()->Call<AddOffsetsToTxnResponse>(next, 3);
  CHECK(begun.error_code == ErrorCode::kNone);
  CHECK(Committed(&log) == "a ");
}

TEST_CASE("a transaction is aborted when it exceeds its timeout", "[kafka][not-leader]") {
  TestBroker broker;
  REQUIRE(broker.log().CreateTopic("t").ok());
  TransactionalProducer producer(broker.address(), "p");
  CHECK(producer.Send("t", "late") == ErrorCode::kNone);
  REQUIRE(broker.log().OpenTopic("t")->Append({.value = "next"}).ok());
  CHECK(Committed(&broker.log()).empty());
  broker.Advance(absl::Minutes(2));
  CHECK(Committed(&broker.log()) == "next ");
  CHECK(producer.End(/*commits=*/true) != ErrorCode::kNone);
}

TEST_CASE("an open transaction can be committed or aborted after a restart",
          "[kafka][not-leader]") {
  const test::TempDir directory;
  const bool commits = GENERATE(true, false);
  const auto in_a_new_process = [&](const auto& use) {
    Log log = *Log::Open({.directory = directory.path()});
    REQUIRE(log.OpenTopic("t").ok());
    KafkaServer server = *KafkaServer::Start(log);
    use(&log, server.address());
    server = KafkaServer();
    REQUIRE(log.Close().ok());
  };
  internal::WriterIdentity producer;
  in_a_new_process([&](Log* log, const std::string& address) {
    TransactionalProducer first(address, "p");
    CHECK(first.Send("t", "aborted") == ErrorCode::kNone);
    CHECK(first.End(/*commits=*/false) == ErrorCode::kNone);
    CHECK(first.Send("t", "a") == ErrorCode::kNone);
    CHECK(first.SendOffset("g", "t", 7) == ErrorCode::kNone);
    producer = first.producer();
    CHECK(Committed(log).empty());
  });
  in_a_new_process([&](Log* log, const std::string& address) {
    CHECK(Committed(log).empty());
    CHECK(All(log) == "aborted a ");
    Client client(address);
    const EndTxnRequest end = {"p", producer.producer_id, producer.producer_epoch, commits};
    CHECK(client.Call<EndTxnResponse>(end, kEndTxnVersion).error_code == ErrorCode::kNone);
    CHECK(Committed(log) == (commits ? "a " : ""));
    ErrorCode code = ErrorCode::kNone;
    CHECK(CommittedOffset(&client, true, &code) == (commits ? 7 : -1));
  });
  in_a_new_process(
      [&](Log* log, const std::string&) { CHECK(Committed(log) == (commits ? "a " : "")); });
}

TEST_CASE("a read_committed share group skips aborted records", "[kafka][not-leader]") {
  TestBroker broker;
  REQUIRE(broker.log().CreateTopic("t").ok());
  TransactionalProducer producer(broker.address(), "p");
  IncrementalAlterConfigsRequest request;
  request.resources = {
      {ResourceType::kGroup, "g", {{"share.isolation.level", {}, "read_committed"}}}};
  producer.client()->Call<AlterConfigsResponse>(request, 1);
  ShareClient member(broker.address(), "g", "m", "t");
  CHECK(member.Take(1).empty());  // sets the group's start offset
  CHECK(producer.Send("t", "aborted") == ErrorCode::kNone);
  CHECK(producer.End(/*commits=*/false) == ErrorCode::kNone);
  CHECK(producer.Send("t", "committed") == ErrorCode::kNone);
  CHECK(member.Take(10, 20).empty());
  CHECK(producer.End(/*commits=*/true) == ErrorCode::kNone);
  CHECK(member.Take(10, 20) == std::vector<int64_t>{2});
}

TEST_CASE("compaction removes the records of aborted transactions", "[kafka][not-leader]") {
  const test::TempDir directory;
  Log log = *Log::Open({.directory = directory.path()});
  Topic topic = *log.CreateTopic("t", {.cleanup_policy = CleanupPolicy::kCompact});
  KafkaServer server = *KafkaServer::Start(log);
  REQUIRE(topic.Append({.key = "k", .value = "committed"}).ok());
  TransactionalProducer producer(server.address(), "p");
  const auto send = [&](const std::string& value) { return producer.Send("t", value); };
  CHECK(send("aborted") == ErrorCode::kNone);
  CHECK(producer.End(/*commits=*/false) == ErrorCode::kNone);
  CHECK(topic.Latest("k")->value == "committed");
  REQUIRE(topic.Compact().ok());
  CHECK(All(&log) == "committed ");
  CHECK(topic.Latest("k")->value == "committed");
}

TEST_CASE("a producer can continue after its batches were compacted and the server restarted",
          "[kafka][not-leader]") {
  const test::TempDir directory;
  Log log = *Log::Open({.directory = directory.path()});
  Topic topic = *log.CreateTopic("t", {.cleanup_policy = CleanupPolicy::kCompact});
  KafkaServer server = *KafkaServer::Start(log);
  TransactionalProducer producer(server.address(), "p");
  CHECK(producer.Send("t", "aborted") == ErrorCode::kNone);
  const auto [id, epoch] = producer.producer();
  // With this EndTxn version the producer keeps its epoch, so its sequence continues.
  const EndTxnRequest end = {"p", id, epoch, /*committed=*/false};
  CHECK(producer.client()->Call<EndTxnResponse>(end, 4).error_code == ErrorCode::kNone);
  REQUIRE(topic.Compact().ok());
  server = KafkaServer();
  server = *KafkaServer::Start(log);
  Client client(server.address());
  const auto send = [&](int32_t sequence) {
    const std::string batch = BatchOf({"v"}, id, sequence, epoch, /*transactional=*/true);
    ProduceRequest request = ProduceTo("t", batch);
    request.transactional_id = "p";
    const auto response = client.Call<ProduceResponse>(request, 12);
    return response.topics.at(0).partitions.at(0).error_code;
  };
  CHECK(send(1) == ErrorCode::kNone);
  CHECK(send(3) == ErrorCode::kOutOfOrderSequenceNumber);
  CHECK(send(2) == ErrorCode::kNone);
}

TEST_CASE("a sink connector delivers only committed records and then reports no lag",
          "[kafka][not-leader]") {
  Log log = *Log::Open({.memory = true});
  REQUIRE(log.CreateTopic("t").ok());
  const KafkaServer server = *KafkaServer::Start(log);
  TransactionalProducer producer(server.address(), "p");
  CHECK(producer.Send("t", "aborted") == ErrorCode::kNone);
  CHECK(producer.End(/*commits=*/false) == ErrorCode::kNone);
  CHECK(producer.Send("t", "committed") == ErrorCode::kNone);
  CHECK(producer.End(/*commits=*/true) == ErrorCode::kNone);
  test::Target target;
  Connector sink = *Connector::Start(log, std::make_unique<test::TargetTask>(&target),
                                     {.name = "sink", .topics = {"t"}});
  REQUIRE(sink.CatchUp(absl::Seconds(30)) == absl::OkStatus());
  CHECK(target.Values() == std::vector<std::string>{"committed"});
  CHECK(sink.Describe().lag == 0);
}

TEST_CASE("a transactional producer continues after a reset, without its earlier work",
          "[kafka][not-leader]") {
  const auto broker = *TestBroker::Start({}, {{"t", {}}});
  TransactionalProducer producer(broker->address(), "tx");
  const auto count_ids = [&producer] {
    const ListTransactionsRequest list;
    return producer.client()->Call<ListTransactionsResponse>(list, 1).transactions.size();
  };
  CHECK(producer.SendOffset("g", "t", 1) == ErrorCode::kNone);
  CHECK(producer.Send("t", "before") == ErrorCode::kNone);
  if (GENERATE(true, false)) {  // otherwise the transaction stays open
    CHECK(producer.End(/*commits=*/true) == ErrorCode::kNone);
  }
  for (int resets = GENERATE(1, 2); resets > 0; --resets) broker->Reset();
  CHECK(count_ids() == 0);
  CHECK(producer.Send("t", "after") == ErrorCode::kNone);
  CHECK(producer.End(/*commits=*/true) == ErrorCode::kNone);
  CHECK(Committed(&broker->log()) == "after ");
  CHECK(broker->log().CommittedOffsets("g")->empty());
  CHECK(count_ids() == 1);
  broker->Reset();
  CHECK(TransactionalProducer(broker->address(), "tx").producer().producer_epoch == 0);
}

TEST_CASE("DescribeProducers reports the last sequence number and the open transaction",
          "[kafka][not-leader]") {
  TestBroker broker;
  broker.Append("t", {.value = "plain"});
  TransactionalProducer producer(broker.address(), "id");
  for (const char* value : {"a", "b", "c"}) REQUIRE(producer.Send("t", value) == ErrorCode::kNone);
  const auto describe = [&](int32_t partition) {
    const DescribeProducersRequest request = {{{.name = "t", .partitions = {partition}}}};
    return producer.client()
        ->Call<DescribeProducersResponse>(request, 0)
        .topics.at(0)
        .partitions.at(0);
  };
  const auto active = describe(0).active_producers;
  REQUIRE(active.size() == 1);
  CHECK(active[0].producer_id == producer.producer().producer_id);
  CHECK(active[0].last_sequence == 2);
  CHECK(active[0].current_txn_start_offset == 1);
  REQUIRE(producer.End(/*commits=*/true) == ErrorCode::kNone);
  CHECK(describe(0).active_producers.at(0).current_txn_start_offset == -1);
  CHECK(describe(1).error_code == ErrorCode::kUnknownTopicOrPartition);
}

}  // namespace eventlog::kafka
