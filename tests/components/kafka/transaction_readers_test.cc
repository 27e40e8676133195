// What the library and the CLI read of Kafka transactions by default, and how transactions end
// while no server runs.
#include <atomic>
#include <optional>
#include <string>

#include "components/cli/tool.h"
#include "components/kafka/transactional_producer.h"
#include "eventlog/eventlog.h"
#include "eventlog/kafka_server.h"
#include "eventlog/testing/manual_clock.h"
#include "support/catch.h"
#include "support/temp_dir.h"

namespace eventlog::kafka {
namespace {

std::string ValuesOf(const ConsumerRecords& records) {
  std::string values;
  for (const RecordView& record : records) values += std::string(record.value()) + " ";
  return values;
}

// Reads until the consumer has caught up. Appends "..." if it was held back.
std::string ReadOn(Consumer* consumer) {
  std::string values;
  ConsumerRecords records;
  do {
    REQUIRE(consumer->Poll(absl::ZeroDuration(), &records).ok());
    values += ValuesOf(records);
  } while (!records.caught_up());
  return values + (records.held_back() ? "..." : "");
}

std::string ReadTopic(Log* log) {
  Consumer consumer = *log->NewConsumer({.topics = {"t"}});
  return ReadOn(&consumer);
}

// A log whose topic "t" has an aborted, a committed and an open record, all with the key "k".
struct HeldLog {
  explicit HeldLog(bool memory = false, const TopicOptions& topic_options = {})
      : log(*Log::Open(Options(memory))), topic(*log.CreateTopic("t", topic_options)) {
    clock.Advance(absl::FromUnixMillis(1'700'000'000'000) - clock.Now());  // as in BatchOf
    REQUIRE(producer.Init() == ErrorCode::kNone);
    REQUIRE(producer.Send("t", "aborted") == ErrorCode::kNone);
    REQUIRE(producer.End(/*commits=*/false) == ErrorCode::kNone);
    REQUIRE(producer.Send("t", "committed") == ErrorCode::kNone);
    REQUIRE(producer.End(/*commits=*/true) == ErrorCode::kNone);
    REQUIRE(producer.Send("t", "open") == ErrorCode::kNone);
  }
  LogOptions Options(bool memory = false) {
    return {.directory = memory ? "" : path,
            .memory = memory,
            .background_thread = false,
            .clock = &clock,
            .observer = [this](const LogEvent& event) {
              if (event.kind == LogEvent::Kind::kHeldBack) ++reports;
            }};
  }
  void Append(const std::string& value) const {
    REQUIRE(topic.Append({.key = "k", .value = value, .partition = 0}).ok());
  }
  void Reopen(absl::Duration after) {
    server = KafkaServer();
    REQUIRE(log.Close().ok());
    clock.Advance(after);
    log = *Log::Open(Options());
    topic = *log.OpenTopic("t");
  }

  const test::TempDir temp;
  const std::string path = temp / "log";
  ManualClock clock;
  std::atomic<int> reports = 0;
  Log log;
  Topic topic;
  KafkaServer server = *KafkaServer::Start(log);
  TransactionalProducer producer{server.address(), "p"};
};

}  // namespace

TEST_CASE("a consumer reads committed records by default, and says when it is held back",
          "[kafka][not-leader]") {
  HeldLog held(GENERATE(true, false), {.partitions = GENERATE(1, 20)});
  held.Append("plain");
  const auto until = GENERATE(std::optional<OffsetSpec>(), OffsetSpec::Latest(),
                              OffsetSpec::ForTimestamp(absl::InfiniteFuture()));
  Consumer consumer = *held.log.NewConsumer({.topics = {"t"}, .until = until});
  CHECK(ReadOn(&consumer) == "committed ...");
  CHECK(ReadOn(&consumer) == "...");
  CHECK(held.reports == 1);
  REQUIRE(held.producer.End(/*commits=*/true) == ErrorCode::kNone);
  CHECK(ReadOn(&consumer) == "open plain ");
}

TEST_CASE("after its first report, a consumer reports only transactions that last",
          "[kafka][not-leader]") {
  HeldLog held(/*memory=*/true);
  Consumer consumer = *held.log.NewConsumer({.topics = {"t"}});
  CHECK(ReadOn(&consumer) == "committed ...");
  REQUIRE(held.producer.End(/*commits=*/true) == ErrorCode::kNone);
  CHECK(ReadOn(&consumer) == "open ");
  REQUIRE(held.producer.Send("t", "next") == ErrorCode::kNone);
  CHECK(ReadOn(&consumer) == "...");
  CHECK(held.reports == 1);
  ConsumerRecords records;
  REQUIRE(consumer.Poll(absl::Seconds(30), &records).ok());
  CHECK(held.reports == 2);
  REQUIRE(consumer.ListOffsets(OffsetSpec::Latest()).ok());  // as every CatchUp does
  CHECK(held.reports == 3);
}

TEST_CASE("a work queue runs and lists only committed jobs", "[kafka][not-leader]") {
  HeldLog held(GENERATE(true, false));
  held.Append("plain");
  const JobQueue queue = *JobQueue::Open(held.topic, "workers");
  CHECK(queue.Count()->waiting == 2);
  CHECK(queue.IdAt(0, 5).ok());  // behind the open transaction
  ShareConsumer worker =
      *held.log.NewShareConsumer({.group = "workers", .topics = {"t"}, .max_poll_records = 9});
  ConsumerRecords jobs;
  REQUIRE(worker.Poll(absl::ZeroDuration(), &jobs).ok());
  REQUIRE(ValuesOf(jobs) == "committed ");
  REQUIRE(worker.Accept(jobs[0]).ok());
  REQUIRE(worker.Poll(absl::Seconds(1), &jobs).ok());
  CHECK((jobs.empty() && jobs.held_back() && held.reports == 1));
  const bool commits = GENERATE(true, false);
  REQUIRE(held.producer.End(commits) == ErrorCode::kNone);
  REQUIRE(worker.Poll(absl::ZeroDuration(), &jobs).ok());
  CHECK(ValuesOf(jobs) == (commits ? "open plain " : "plain "));
}

TEST_CASE("key lookups return only committed records", "[kafka][not-leader]") {
  HeldLog held(GENERATE(true, false), {.key_index = true});
  const Record latest = *held.topic.Latest("k");
  CHECK(latest.value == "committed");
  const ProducerRecord next = {.key = "k", .value = "next", .expected_version = latest.offset};
  CHECK(ReasonOf(held.topic.Append(next).status()) == ErrorReason::kConflict);
  held.Append("plain");
  CHECK(held.topic.Latest("k")->value == "plain");
  ConsumerRecords history;
  REQUIRE(held.topic.History("k", 0, &history).ok());
  CHECK(ValuesOf(history) == "committed ");
  CHECK((history.held_back() && held.reports == 1));
  REQUIRE(held.producer.End(/*commits=*/true) == ErrorCode::kNone);
  REQUIRE(held.topic.History("k", 0, &history).ok());
  CHECK(ValuesOf(history) == "committed open plain ");
  CHECK_FALSE(history.held_back());
}

TEST_CASE("a log without a server aborts an expired transaction and fences its producer",
          "[kafka][not-leader]") {
  HeldLog held;
  held.Append("plain");
  SECTION("while it is open") {
    held.server = KafkaServer();
    for (const char* const expected : {"committed ...", "committed plain "}) {
      held.clock.Advance(absl::Seconds(40));
      REQUIRE(held.log.RunMaintenance().ok());
      CHECK(ReadTopic(&held.log) == expected);
    }
  }
  SECTION("when it is opened") {
    held.Reopen(absl::Seconds(61));
    CHECK(ReadTopic(&held.log) == "committed plain ");
  }
  SECTION("although short-lived processes keep appending") {
    held.Reopen(absl::Seconds(40));
    held.Append("later");
    CHECK(ReadTopic(&held.log) == "committed ...");
    held.Reopen(absl::Seconds(40));
    CHECK(ReadTopic(&held.log) == "committed plain later ");
  }
  const KafkaServer server = *KafkaServer::Start(held.log);
  const auto [id, epoch] = held.producer.producer();
  Client client(server.address());
  const EndTxnRequest commit = {"p", id, epoch, /*committed=*/true};
  CHECK(client.Call<EndTxnResponse>(commit, 4).error_code == ErrorCode::kProducerFenced);
  const std::string batch = BatchOf({"late"}, id, 1, epoch, /*transactional=*/true);
  ProduceRequest late = ProduceTo("t", batch);
  late.transactional_id = "p";
  CHECK(client.Call<ProduceResponse>(late, 12).topics.at(0).partitions.at(0).error_code ==
        ErrorCode::kInvalidProducerEpoch);
}

TEST_CASE("consume prints committed records, and notes an open transaction",
          "[kafka][not-leader]") {
  HeldLog held(/*memory=*/false, {.key_index = true});
  held.Append("plain");
  held.server = KafkaServer();
  REQUIRE(held.log.Close().ok());
  for (const test::Arguments& more :
       {test::Arguments{}, {"--until", "6"}, {"--until", "end"}, {"--key", "k"}}) {
    test::Arguments arguments = {"consume", held.path, "t", "--format", "%s "};
    arguments.insert(arguments.end(), more.begin(), more.end());
    const test::ToolResult result = test::RunTool(arguments);
    CHECK(result.exit_code == 0);
    CHECK(result.out == "committed ");
    CHECK_THAT(result.err, Catch::Contains("t-0: an open transaction"));
  }
  // A group opens the log for writing, long after the time of the manual clock.
  CHECK(test::RunTool({"consume", held.path, "t", "--format", "%s ", "--group", "g"}).out ==
        "committed plain ");
}

}  // namespace eventlog::kafka
