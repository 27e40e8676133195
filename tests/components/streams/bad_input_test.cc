// Tests that a failing record or function either produces a dead letter or stops the application,
// and has no other effect.
#include <string>
#include <vector>

#include "components/streams/driver.h"
#include "eventlog/eventlog.h"
#include "eventlog/streams.h"
#include "eventlog/testing/fault_file_system.h"
#include "eventlog/testing/manual_clock.h"
#include "eventlog/testing/memory_file_system.h"
#include "support/catch.h"
#include "support/worlds.h"

namespace eventlog::test {
namespace {

using Catch::Contains;
using State = StreamsDescription::State;
using Text = std::string;
using Lines = std::vector<std::string>;

const StreamsOptions kWithDeadLetters = {
    .application_id = "app", .num_stream_threads = 0, .dead_letter_topic = "dead"};

std::string HeaderOf(const Record& record, std::string_view key) {
  return std::string(record.headers.view().Last(key).value_or("none"));
}

std::vector<Record> ReadRecords(Log* log, const std::string& topic) {
  auto consumer = Must(log->NewConsumer({.topics = {topic}}));
  std::vector<Record> result;
  Drain(consumer, [&](const RecordView& record) { result.push_back(record.ToOwned()); });
  return result;
}

// Builds a topology that counts all records, and then fails for those that match `is_bad`.
StreamsBuilder CountAndCheck(bool (*is_bad)(const Text&)) {
  StreamsBuilder builder;
  const auto in = builder.Stream<Text, Text>("in");
  in.GroupByKey().Count("counts").ToStream().To("out");
  in.MapValues([is_bad](const Text& value) -> absl::StatusOr<Text> {
      if (is_bad(value)) return absl::InvalidArgumentError("what is this?");
      return value;
    }).To("checked");
  return builder;
}

TEST_CASE("a record that a function rejects is dead-lettered and has no other effect") {
  const StreamsBuilder program = CountAndCheck([](const Text& value) { return value == "bad"; });
  TopologyTestDriver driver = StartDriver(program, kWithDeadLetters);
  for (const char* value : {"1", "bad", "2"}) Pipe(&driver, "in", "key", value);
  CHECK(ReadLines<int64_t>(&driver, "out") == Lines{"key=1", "key=2"});
  CHECK(ReadLines(&driver, "checked") == Lines{"key=1", "key=2"});
  const auto dead = ReadRecords(&driver.log(), "dead");
  REQUIRE(dead.size() == 1);
  CHECK(dead[0].value == "bad");
  CHECK(HeaderOf(dead[0], "__streams.errors.message") == "what is this?");
  CHECK(HeaderOf(dead[0], "__streams.errors.exception") == "INVALID_ARGUMENT");
  CHECK(HeaderOf(dead[0], "__dlq.errors.offset") == "1");
  CHECK(driver.streams().Describe().tasks[0].dead_letters == 1);
}

TEST_CASE("without a dead-letter topic, Streams stops at a bad record and later resumes there") {
  const int threads = GENERATE(0, 2);
  Log log = OpenLog({.memory = true});
  for (const char* topic : {"in", "out", "checked"}) REQUIRE(log.OpenTopic(topic).ok());
  for (const char* value : {"1", "bad", "2"}) {
    REQUIRE(log.OpenTopic("in")->Append({.key = "key", .value = value}).ok());
  }
  const StreamsOptions options = {.application_id = "app", .num_stream_threads = threads};
  {
    const StreamsBuilder program = CountAndCheck([](const Text& value) { return value == "bad"; });
    auto streams = Must(Streams::Start(log, program, options));
    for (int i = 0; i < 2; ++i) {
      const absl::Status stopped = streams.CatchUp();
      CHECK(absl::IsInvalidArgument(stopped));
      CHECK_THAT(std::string(stopped.message()),
                 Contains("what is this?") && Contains("in-0 offset 1"));
    }
    CHECK(streams.Describe().state == State::kStopped);
    CHECK(absl::IsInvalidArgument(streams.Close()));
  }
  CHECK(ReadTopic(&log, "checked") == Lines{"1"});
  CHECK(ReadTopic(&log, "out") == Lines{ToBytes(int64_t{1})});
  const StreamsBuilder fixed = CountAndCheck([](const Text&) { return false; });
  auto streams = Streams::Start(log, fixed, options);
  REQUIRE(streams->CatchUp().ok());
  CHECK(ReadTopic(&log, "checked") == Lines{"1", "bad", "2"});
}

TEST_CASE("a record that cannot be deserialized is dead-lettered with its key and headers") {
  StreamsBuilder builder;
  builder.Stream<Text, int64_t>("in").To("out");
  TopologyTestDriver driver = StartDriver(builder, kWithDeadLetters);
  const Topic in = *driver.log().OpenTopic("in");
  REQUIRE(in.Append({.key = "k", .value = "no number", .headers = {{"trace", "7"}}}).ok());
  REQUIRE(driver.streams().CatchUp().ok());
  const auto dead = ReadRecords(&driver.log(), "dead");
  REQUIRE(dead.size() == 1);
  CHECK(dead[0].key == "k");
  CHECK(HeaderOf(dead[0], "trace") == "7");
  CHECK(HeaderOf(dead[0], "__streams.errors.message") ==
        "cannot deserialize a number: expected 8 bytes, got 9");
  CHECK(ReadRecords(&driver.log(), "out").empty());
}

TEST_CASE("a record with a far-future timestamp is dead-lettered and closes no windows") {
  StreamsBuilder builder;
  builder.Stream<Text, Text>("in")
      .GroupByKey()
      .WindowedBy(TimeWindows{.size = absl::Seconds(10), .emit = EmitStrategy::kOnWindowClose})
      .Count("windows")
      .ToStream()
      .Map([](const Windowed<Text>& window, int64_t count) { return std::pair(window.key, count); })
      .To("out");
  TopologyTestDriver driver = StartDriver(builder, kWithDeadLetters);
  const Topic in = *driver.log().OpenTopic("in");
  const absl::Time now = driver.log().options().clock->Now();
  for (const absl::Duration ahead :
       {absl::ZeroDuration(), absl::Hours(24 * 365), absl::Seconds(1), absl::Seconds(10)}) {
    REQUIRE(in.Append({.key = "k", .value = "v", .timestamp = now + ahead}).ok());
  }
  REQUIRE(driver.streams().CatchUp().ok());
  CHECK(ReadLines<int64_t>(&driver, "out") == Lines{"k=2"});
  const auto dead = ReadRecords(&driver.log(), "dead");
  REQUIRE(dead.size() == 1);
  CHECK_THAT(HeaderOf(dead[0], "__streams.errors.message"), Contains("ahead of the clock"));
}

// A log with a small max_write_bytes.
struct SmallWrites {
  ManualClock clock;
  Log log = OpenLog(
      {.memory = true, .max_write_bytes = 64 << 10, .max_record_bytes = 32 << 10, .clock = &clock});
  Topic in = *log.OpenTopic("in");
  Topic out = *log.OpenTopic("out");
  Topic dead = *log.OpenTopic("dead");
};

TEST_CASE("a record whose results exceed the write size limit is not dead-lettered") {
  SmallWrites small;
  StreamsBuilder builder;
  builder.Stream<Text, int64_t>("in")
      .FlatMapValues([](int64_t copies) {
        return std::vector<Text>(static_cast<std::size_t>(copies), Text(1000, 'x'));
      })
      .To("out");
  auto streams = Must(Streams::Start(small.log, builder, kWithDeadLetters));
  int64_t results = 0;
  for (const int64_t copies : {1, 30, 30, 30, 500, 30, 1}) {
    results += copies;
    REQUIRE(small.in.Append({.key = "k", .value = ToBytes(copies)}).ok());
  }
  REQUIRE(streams.CatchUp().ok());
  CHECK(small.out.GetWatermarks(0)->high_watermark == results);
  CHECK(ReadRecords(&small.log, "dead").empty());
}

TEST_CASE("a record is dead-lettered if a result or store entry exceeds max_record_bytes") {
  SmallWrites small;
  StreamsBuilder builder;
  const auto in = builder.Stream<Text, Text>("in");
  const auto longer = [](const Text& value, const Text& so_far) { return so_far + value; };
  const bool is_stored = GENERATE(false, true);
  if (is_stored) {
    in.GroupByKey().Reduce("all", longer);
  } else {
    in.MapValues([](const Text& value) { return value + value; }).To("out");
  }
  auto streams = Must(Streams::Start(small.log, builder, kWithDeadLetters));
  for (int i = 0; i < 3; ++i) {
    REQUIRE(small.in.Append({.key = "k", .value = Text(i == 1 ? 20'000 : 13'000, 'x')}).ok());
  }
  REQUIRE(streams.CatchUp().ok());
  const auto dead = ReadRecords(&small.log, "dead");
  REQUIRE(dead.size() == 1);
  CHECK(dead[0].value->size() == 20'000);
  CHECK_THAT(HeaderOf(dead[0], "__streams.errors.message"), Contains("max_record_bytes"));
}

TEST_CASE("Streams dead-letters many large records despite a small write size limit") {
  SmallWrites small;
  StreamsBuilder builder;
  builder.Stream<Text, int64_t>("in").To("out");
  auto streams = Must(Streams::Start(small.log, builder, kWithDeadLetters));
  const Text large(10'000, 'h');
  for (int i = 0; i < 20; ++i) {
    REQUIRE(small.in.Append({.value = "bad", .headers = {{"large", large}}}).ok());
  }
  REQUIRE(small.in.Append({.value = Text((32 << 10) - 100, 'x')}).ok());
  REQUIRE(streams.CatchUp().ok());
  CHECK(ReadRecords(&small.log, "dead").size() == 21);
}

TEST_CASE("Streams writes the results that precede a bad record, even if the disk was full first",
          "[not-leader]") {
  MemoryFileSystem disk;
  FaultFileSystem calls(&disk);
  ManualClock clock;
  Log log = OpenLog({.directory = "log", .clock = &clock, .file_system = &calls});
  for (const char* topic : {"in", "out", "checked"}) REQUIRE(log.OpenTopic(topic).ok());
  for (const char* value : {"1", "bad"}) {
    REQUIRE(log.OpenTopic("in")->Append({.key = "key", .value = value}).ok());
  }
  const StreamsBuilder program = CountAndCheck([](const Text& value) { return value == "bad"; });
  auto streams = Must(Streams::Start(log, program, {.application_id = "app"}));
  calls.FailAll("WriteAt", FaultFileSystem::Fault::kDiskFull);
  calls.FailAll("Allocate", FaultFileSystem::Fault::kDiskFull);
  CHECK(ReasonOf(streams.CatchUp()) == ErrorReason::kDiskFull);
  CHECK(streams.Describe().state == State::kRetrying);
  calls.Heal();
  CHECK_THAT(std::string(streams.CatchUp().message()), Contains("what is this?"));
  CHECK(streams.Describe().state == State::kStopped);
  CHECK(ReadTopic(&log, "checked") == Lines{"1"});
}

TEST_CASE("Streams skips input records that were deleted before it read them") {
  Log log = OpenLog({.memory = true});
  const Topic in = *log.OpenTopic("in");
  for (const char* topic : {"out", "checked"}) REQUIRE(log.OpenTopic(topic).ok());
  const StreamsBuilder program = CountAndCheck([](const Text&) { return false; });
  const StreamsOptions options = {.application_id = "app", .num_stream_threads = 0};
  const auto append = [&](int count) {
    for (int i = 0; i < count; ++i) REQUIRE(in.Append({.key = "key", .value = "v"}).ok());
  };
  append(3);
  {
    auto streams = Streams::Start(log, program, options);
    REQUIRE(streams->CatchUp().ok());
  }
  append(5);
  REQUIRE(in.DeleteRecords(0, 6).ok());
  auto streams = Must(Streams::Start(log, program, options));
  REQUIRE(streams.CatchUp().ok());
  CHECK(ReadTopic(&log, "checked").size() == 5);
  append(4);
  REQUIRE(in.DeleteRecords(0, 10).ok());  // while the application runs
  REQUIRE(streams.CatchUp().ok());
  CHECK(ReadTopic(&log, "checked").size() == 7);
}

TEST_CASE("Streams reads a recreated input topic from the beginning") {
  Log log = OpenLog({.memory = true});
  for (const char* topic : {"in", "out", "checked"}) REQUIRE(log.OpenTopic(topic).ok());
  const StreamsBuilder program = CountAndCheck([](const Text&) { return false; });
  auto streams = Streams::Start(log, program, {.application_id = "app", .num_stream_threads = 0});
  for (int round = 0; round < 2; ++round) {
    for (int i = 0; i < 3; ++i) {
      REQUIRE(log.OpenTopic("in")->Append({.key = "key", .value = "v"}).ok());
    }
    const absl::Status done = streams->CatchUp();
    INFO(done);
    REQUIRE(done.ok());
    REQUIRE(log.DeleteTopic("in").ok());
    CHECK(ReasonOf(streams->CatchUp()) == ErrorReason::kUnknownTopic);
    REQUIRE(log.OpenTopic("in").ok());
  }
  CHECK(ReadTopic(&log, "checked").size() == 6);
}

}  // namespace
}  // namespace eventlog::test
