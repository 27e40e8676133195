// Tests of starting, stopping, resuming and describing a streams application.
#include <string>
#include <vector>

#include "components/streams/driver.h"
#include "eventlog/eventlog.h"
#include "eventlog/streams.h"
#include "support/catch.h"
#include "support/restored_log.h"
#include "support/worlds.h"

namespace eventlog::test {
namespace {

using Catch::Contains;
using Text = std::string;

// Counts the records of "in" by value.
struct CountProgram {
  StreamsBuilder builder;
  KTable<Text, int64_t> counts = builder.Stream<Text, Text>("in")
                                     .GroupBy([](const Text& value) { return value; })
                                     .Count("counts");
  CountProgram() { counts.ToStream().To("out"); }
};

Log OpenWithTopics(Place* place) {
  Log log = OpenLog(place->options());
  REQUIRE(log.OpenTopic("in", {.partitions = 3}).ok());
  REQUIRE(log.OpenTopic("out", {.partitions = 2}).ok());
  return log;
}

void Append(Log* log, int from, int to) {
  const auto in = log->OpenTopic("in");
  for (int i = from; i < to; ++i) {
    REQUIRE(in->Append({.value = std::to_string(i % 7), .partition = i % 3}).ok());
  }
}

int64_t CountOf(const Streams& streams, const CountProgram& program, const Text& key) {
  const auto store = Must(streams.Store(program.counts));
  return store.Get(key)->value_or(0);
}

TEST_CASE("Streams resumes where it stopped, with any number of threads", "[once]") {
  const int threads = GENERATE(0, 1, 4);
  Place place(GENERATE(World::kMemoryFileSystem, World::kDirectory));
  for (int run = 0; run < 3; ++run) {
    Log log = OpenWithTopics(&place);
    const CountProgram program;
    auto streams = Must(Streams::Start(log, program.builder,
                                       {.application_id = "app", .num_stream_threads = threads}));
    CHECK(CountOf(streams, program, "3") == run * 100);
    Append(&log, run * 700, run * 700 + 700);
    REQUIRE(streams.CatchUp().ok());
    CHECK(CountOf(streams, program, "3") == (run + 1) * 100);
    REQUIRE(streams.Close().ok());
    REQUIRE(log.Close().ok());
  }
}

TEST_CASE("Streams does not repeat a punctuation after a restart") {
  using Context = ProcessorContext<Text, Text>;
  StreamsBuilder builder;
  builder.Stream<Text, Text>("in")
      .Process<Text, Text>([](Context&, const Text&, const Text&) { return absl::OkStatus(); },
                           {.interval = absl::Seconds(10)},
                           [](Context& context) { return context.Forward("time", "goes on"); })
      .To("out");
  Log log = OpenLog({.memory = true});
  const auto in = log.OpenTopic("in");
  const auto out = log.OpenTopic("out");
  for (const int second : {1, 2, 12}) {
    REQUIRE(
        in->Append({.key = "k", .value = "v", .timestamp = absl::FromUnixSeconds(second)}).ok());
    auto streams =
        Must(Streams::Start(log, builder, {.application_id = "app", .num_stream_threads = 0}));
    REQUIRE(streams.CatchUp().ok());
    CHECK(out->GetWatermarks(0)->high_watermark == (second == 12 ? 2 : 1));
  }
}

TEST_CASE("Streams::Start reports all invalid settings together, and all missing topics together") {
  Log log = OpenLog({.memory = true});
  REQUIRE(log.OpenTopic("orders", {.partitions = 4}).ok());
  REQUIRE(log.OpenTopic("customers", {.partitions = 2}).ok());
  const auto both = [](const Text& one, const Text& other) { return one + other; };
  StreamsBuilder builder;
  const auto customers = builder.Table<Text, Text>("customers", "customers");
  const auto orders = builder.Stream<Text, Text>("orders");
  orders.Join(customers, both).To("out");
  orders.SelectKey([](const Text& order) { return order; }).Join(customers, both).To("out");
  orders.GroupByKey().Count("customers");
  orders.GroupByKey().WindowedBy(TimeWindows{.size = absl::ZeroDuration()}).Count("windows");
  const absl::Status invalid =
      Streams::Start(log, builder, {.commit_interval = absl::Hours(2)}).status();
  CHECK(ReasonOf(invalid) == ErrorReason::kInvalidOption);
  for (const char* part :
       {"'application_id' must not be empty", "'commit_interval' must be between 0 and 1 h",
        "customers: 2", "orders: 4", "call Repartition", "duplicate store name \"customers\"",
        "TimeWindows of \"windows\""}) {
    CHECK_THAT(std::string(invalid.message()), Contains(part));
  }
  StreamsBuilder other;
  other.Stream<Text, Text>("ordres").To("nowhere");
  const absl::Status missing = Streams::Start(log, other, {.application_id = "a"}).status();
  CHECK(ReasonOf(missing) == ErrorReason::kUnknownTopic);
  CHECK_THAT(std::string(missing.message()), Contains("ordres, nowhere"));
}

TEST_CASE("only one instance of an application can run, and Reset makes it start over") {
  Place place(World::kMemoryFileSystem);
  Log log = OpenWithTopics(&place);
  const CountProgram program;
  CHECK(ReasonOf(Streams::Reset(log, program.builder, "app")) == ErrorReason::kUnknownGroup);
  auto streams = Streams::Start(log, program.builder, {.application_id = "app"});
  REQUIRE(streams.ok());
  const auto second = Streams::Start(log, program.builder, {.application_id = "app"});
  CHECK(ReasonOf(second.status()) == ErrorReason::kGroupActive);
  CHECK(ReasonOf(Streams::Reset(log, program.builder, "app")) == ErrorReason::kGroupActive);
  Append(&log, 0, 7);
  REQUIRE(streams->CatchUp().ok());
  REQUIRE(streams->Close().ok());

  REQUIRE(log.OpenTopic("app-eu-counts-changelog").ok());  // another application's topic
  REQUIRE(Streams::Reset(log, program.builder, "app").ok());
  CHECK(*log.ListTopics() == std::vector<std::string>{"app-eu-counts-changelog", "in", "out"});
  streams = Streams::Start(log, program.builder, {.application_id = "app"});
  REQUIRE(streams.ok());
  REQUIRE(streams->CatchUp().ok());
  CHECK(CountOf(*streams, program, "3") == 1);
}

TEST_CASE("only materialized tables of the running topology can be queried") {
  StreamsBuilder builder;
  const auto table = builder.Table<Text, Text>("in", "table");
  const auto computed = table.MapValues([](const Text& value) { return value; });
  TopologyTestDriver driver = StartDriver(builder);
  const CountProgram other;
  CHECK(driver.streams().Store(table).ok());
  for (const absl::Status& refused :
       {driver.streams().Store(computed).status(), driver.streams().Store(other.counts).status()}) {
    CHECK(ReasonOf(refused) == ErrorReason::kInvalidOption);
  }
  CHECK(ReasonOf(Streams().Store(table).status()) == ErrorReason::kClosed);
  CHECK(ReasonOf(Streams().CatchUp()) == ErrorReason::kClosed);
}

TEST_CASE("StreamsBuilder::Describe uses the format of Kafka Streams") {
  const CountProgram program;
  CHECK(program.builder.Describe() ==
        "Topologies:\n"
        "   Sub-topology: 0\n"
        "    Source: Source-0 (topics: [in])\n"
        "      --> SelectKey-1\n"
        "    Processor: SelectKey-1 (stores: [])\n"
        "      --> Sink-2\n"
        "      <-- Source-0\n"
        "    Sink: Sink-2 (topic: counts-repartition)\n"
        "      <-- SelectKey-1\n"
        "\n"
        "   Sub-topology: 1\n"
        "    Source: Source-3 (topics: [counts-repartition])\n"
        "      --> Count-4\n"
        "    Processor: Count-4 (stores: [counts])\n"
        "      --> Sink-5\n"
        "      <-- Source-3\n"
        "    Sink: Sink-5 (topic: out)\n"
        "      <-- Count-4\n"
        "\n");
}

TEST_CASE("the lag of a task excludes the gap of a restore", "[once]") {
  const TempDir root;
  Log log = OpenLogWithGap(root);
  Must(log.OpenTopic("out"));
  StreamsBuilder builder;
  builder.Stream<Text, Text>("events").To("out");
  auto streams =
      Must(Streams::Start(log, builder, {.application_id = "app", .num_stream_threads = 0}));
  CHECK(streams.Describe().tasks.at(0).lag == 3);
}

TEST_CASE("Streams::Describe reports the state, and the lag and record count of each task") {
  Place place(World::kMemoryFileSystem);
  Log log = OpenWithTopics(&place);
  Append(&log, 0, 30);
  const CountProgram program;
  auto streams = Must(
      Streams::Start(log, program.builder, {.application_id = "app", .num_stream_threads = 0}));
  StreamsDescription now = streams.Describe();
  CHECK(now.state == StreamsDescription::State::kRunning);
  REQUIRE(now.tasks.size() == 6);
  CHECK(now.tasks[0].lag == 10);
  REQUIRE(streams.CatchUp().ok());
  now = streams.Describe();
  int64_t records = 0;
  for (const auto& task : now.tasks) {
    CHECK(task.lag == 0);
    records += task.records;
  }
  CHECK(records == 60);
  REQUIRE(log.Close().ok());
  CHECK(ReasonOf(streams.CatchUp()) == ErrorReason::kClosed);
  CHECK(streams.Describe().state == StreamsDescription::State::kStopped);
}

TEST_CASE("Streams can dead-letter a record that exceeds the current max_record_bytes") {
  Place place(World::kMemoryFileSystem);
  {
    Log log = OpenWithTopics(&place);
    REQUIRE(log.OpenTopic("failed").ok());
    REQUIRE(log.OpenTopic("in")->Append({.value = std::string(10'000, 'x')}).ok());
    REQUIRE(log.Close().ok());
  }
  LogOptions options = place.options();
  options.max_record_bytes = 1024;
  Log log = OpenLog(options);
  StreamsBuilder builder;
  builder.Stream<Text, Text>("in")
      .Filter([](const Text&) { return absl::StatusOr<bool>(absl::InternalError("no")); })
      .To("out");
  auto streams = Must(Streams::Start(
      log, builder,
      {.application_id = "app", .num_stream_threads = 0, .dead_letter_topic = "failed"}));
  CHECK(streams.CatchUp() == absl::OkStatus());
  CHECK(ReadTopic(&log, "failed") == std::vector<std::string>{std::string(10'000, 'x')});
}

}  // namespace
}  // namespace eventlog::test
