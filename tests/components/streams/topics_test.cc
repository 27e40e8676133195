// Tests of source topics, patterns, dynamic output topics and timestamp extractors.
#include <optional>
#include <string>
#include <vector>

#include "components/streams/driver.h"
#include "core/multiprocess/processes.h"
#include "eventlog/eventlog.h"
#include "eventlog/streams.h"
#include "support/catch.h"
#include "support/worlds.h"

namespace eventlog::test {
namespace {

using Text = std::string;
using Catch::Contains;

// Extracts the time from a value of the form "second text".
absl::StatusOr<absl::Time> TimeIn(const Text& value) {
  if (value == "never") return absl::InfiniteFuture();
  if (value.find(' ') == Text::npos) return absl::InvalidArgumentError("no time in it");
  return At(std::stoll(value));
}

TEST_CASE(
    "a timestamp extractor sets the timestamps of results and the order across input topics") {
  Log log = OpenLog({.memory = true});
  const Topic prices = *log.OpenTopic("prices");
  const Topic orders = *log.OpenTopic("orders");
  REQUIRE(log.OpenTopic("out").ok());
  for (const char* price : {"10 cheap", "30 dear"}) {
    REQUIRE(prices.Append({.key = "tea", .value = price, .timestamp = At(900)}).ok());
  }
  for (const char* order : {"20 one", "40 two"}) {
    REQUIRE(orders.Append({.key = "tea", .value = order, .timestamp = At(1)}).ok());
  }
  StreamsBuilder builder;
  builder.Stream<Text, Text>("orders", TimeIn)
      .Join(builder.Stream<Text, Text>("prices", TimeIn).ToTable("prices"), Both)
      .To("out");
  REQUIRE(Streams::Start(log, builder, {.application_id = "app"})->CatchUp() == absl::OkStatus());
  ConsumerRecords records;
  auto consumer = log.NewConsumer({.topics = {"out"}});
  REQUIRE(consumer->Poll(absl::ZeroDuration(), &records).ok());
  REQUIRE(records.size() == 2);
  CHECK(records[0].value() == "20 one+10 cheap");
  CHECK(records[0].timestamp() == At(20));
  CHECK(records[1].value() == "40 two+30 dear");
}

TEST_CASE("a record with an invalid extracted timestamp is dead-lettered, but a tombstone is not") {
  StreamsBuilder builder;
  builder.Stream<Text, Text>("in", TimeIn).To("out");
  auto driver = StartDriver(builder, {.application_id = "app", .dead_letter_topic = "dead"});
  for (const char* value : {"bad", "-5 early", "never", "7 good"}) {
    Pipe(&driver, "in", "k", value, At(50));
  }
  Delete(&driver, "in", "k", At(60));
  CHECK(ReadTimed(&driver, "out") == Lines{"k=7 good@7", "k=null@60"});
  const Lines dead = ReadTimed(&driver, "dead");
  REQUIRE(dead.size() == 3);
  CHECK_THAT(dead[0], Catch::StartsWith("k=bad@50") && Contains("no time in it"));
  CHECK_THAT(dead[1], Contains("must be between the years 1970 and 9999"));
  CHECK_THAT(dead[2], Contains("must be between the years 1970 and 9999"));
}

TEST_CASE("To routes records to dynamic topics and dead-letters those with an invalid topic") {
  StreamsBuilder builder;
  const auto in = builder.Stream<Text, Text>("in");
  in.To([](const Text& value) { return value; });
  in.GroupByKey().Count("counts");
  auto driver = StartDriver(builder, {.application_id = "app", .dead_letter_topic = "dead"});
  for (const char* topic : {"eu", "us"}) REQUIRE(driver.log().OpenTopic(topic).ok());
  for (const char* topic :
       {"eu", "us", "eu", "asia", "no name", "", "app-counts-changelog", "__consumer_offsets"}) {
    Pipe(&driver, "in", "k", topic);
  }
  Delete(&driver, "in", "k");
  CHECK(ReadLines(&driver, "eu") == Lines{"k=eu", "k=eu"});
  CHECK(ReadLines(&driver, "us") == Lines{"k=us"});
  CHECK(ReadLines(&driver, "dead").size() == 6);
  CHECK(ReasonOf(driver.log().DescribeTopic("asia").status()) == ErrorReason::kUnknownTopic);

  REQUIRE(driver.log().OpenTopic("asia").ok());
  REQUIRE(driver.log().DeleteTopic("us").ok());
  Pipe(&driver, "in", "k", "asia");
  CHECK(ReadLines(&driver, "asia") == Lines{"k=asia"});
  CHECK(!driver.PipeInput("in", "k", "us").ok());  // the write fails and the tasks restart
  REQUIRE(driver.streams().CatchUp() == absl::OkStatus());
  CHECK(ReadLines(&driver, "dead") == Lines{"k=us"});
}

TEST_CASE("writing to a missing topic fails even if the processor ignores the result of Forward") {
  StreamsBuilder builder;
  builder.Stream<Text, Text>("in")
      .ProcessValues<Text>([](FixedKeyProcessorContext<Text>& context, const Text& value) {
        context.Forward(value).IgnoreError();
        return absl::OkStatus();
      })
      .To([](const Text& value) { return value; });
  CHECK(ReasonOf(StartDriver(builder).PipeInput("in", "k", "asia")) == ErrorReason::kUnknownTopic);
}

TEST_CASE("a stream reads several topics, and patterns exclude the application's own topics") {
  StreamsBuilder builder;
  builder.Stream<Text, Text>({"a", "b", "c.*"}).GroupByKey().Count("counts").ToStream().To("out");
  auto driver = StartDriver(builder, {.application_id = "c.app", .dead_letter_topic = "c.dead"});
  for (const char* topic : {"a", "c.1", "b", "c.2"}) Pipe(&driver, topic, "k", "v");
  REQUIRE(driver.log().OpenTopic("c.dead")->Append({.key = "k", .value = "v"}).ok());
  REQUIRE(driver.streams().CatchUp() == absl::OkStatus());
  CHECK(ReadLines<int64_t>(&driver, "out") == Lines{"k=1", "k=2", "k=3", "k=4"});
  CHECK(ReasonOf(driver.PipeInput("d", "k", "v")) == ErrorReason::kUnknownTopic);
}

TEST_CASE("a source pattern tracks topics that are created and deleted while Streams runs") {
  Log log = OpenLog({.memory = true});
  StreamsBuilder builder;
  const auto counts =
      builder.Stream<Text, Text>("shop.*").Repartition("all").GroupByKey().Count("counts");
  auto streams = Streams::Start(log, builder, {.application_id = "app"});
  REQUIRE(streams.status() == absl::OkStatus());
  REQUIRE(streams->CatchUp() == absl::OkStatus());
  const auto store = *streams->Store(counts);
  const auto add = [&](const char* topic, int32_t partitions) {
    REQUIRE(log.OpenTopic(topic, {.partitions = partitions})
                ->Append({.key = "k", .value = "v", .partition = partitions - 1})
                .ok());
  };
  add("shop.1", 2);
  CHECK(Eventually([&] { return *store.Get("k") == 1; }));  // without calling CatchUp
  add("shop.2", 5);
  REQUIRE(streams->CatchUp() == absl::OkStatus());
  CHECK(*store.Get("k") == 2);
  REQUIRE(log.DeleteTopic("shop.1").ok());
  add("shop.3", 1);
  add("shop.1", 1);
  REQUIRE(streams->CatchUp() == absl::OkStatus());
  CHECK(*store.Get("k") == 4);
  CHECK(streams->Describe().state == StreamsDescription::State::kRunning);
}

TEST_CASE("stream time does not regress when the topic that advanced it is deleted") {
  StreamsBuilder builder;
  builder.Stream<Text, Text>("in.*")
      .GroupByKey()
      .WindowedBy(TimeWindows{.size = absl::Minutes(1), .emit = EmitStrategy::kOnWindowClose})
      .Count("counts")
      .ToStream()
      .SelectKey([](const Windowed<Text>& window, int64_t) { return window.key; })
      .To("out");
  auto driver = StartDriver(builder);
  Pipe(&driver, "in.a", "k", "v", At(1));
  Pipe(&driver, "in.b", "j", "v", At(70));
  REQUIRE(driver.log().DeleteTopic("in.b").ok());
  if (GENERATE(false, true)) REQUIRE(driver.log().DeleteTopic("in.a").ok());
  driver.streams().CatchUp().IgnoreError();  // the tasks restart
  Pipe(&driver, "in.a", "j", "v", At(71));
  CHECK(ReadLines<int64_t>(&driver, "out") == Lines{"k=1"});
}

TEST_CASE("a running application reports when its topics are no longer co-partitioned") {
  Log log = OpenLog({.memory = true});
  REQUIRE(log.OpenTopic("shop.1", {.partitions = 2}).ok());
  StreamsBuilder builder;
  builder.Stream<Text, Text>("shop.*").GroupByKey().Count("counts");
  auto streams = Streams::Start(log, builder, {.application_id = "app", .num_stream_threads = 0});
  REQUIRE(log.OpenTopic("shop.2", {.partitions = 3}).ok());
  CHECK_THAT(streams->CatchUp().ToString(), Contains("Repartition") && Contains("shop.2: 3"));
  CHECK(streams->Describe().state == StreamsDescription::State::kRetrying);
  REQUIRE(log.DeleteTopic("shop.2").ok());
  CHECK(streams->CatchUp() == absl::OkStatus());
  REQUIRE(log.AlterTopic("shop.1", {.partitions = 4}).ok());
  CHECK(ReasonOf(streams->CatchUp()) == ErrorReason::kConfigMismatch);
}

TEST_CASE("a stateless application reads partitions that are added to its topic") {
  StreamsBuilder builder;
  builder.Stream<Text, Text>("in").To("out");
  auto driver = StartDriver(builder);
  REQUIRE(driver.log().AlterTopic("in", {.partitions = 3}).ok());
  REQUIRE(driver.log().OpenTopic("in")->Append({.key = "k", .value = "v", .partition = 2}).ok());
  REQUIRE(driver.streams().CatchUp() == absl::OkStatus());
  CHECK(ReadLines(&driver, "out") == Lines{"k=v"});
}

TEST_CASE("Start rejects invalid source topics and patterns") {
  StreamsBuilder builder;
  builder.Stream<Text, Text>(std::vector<Text>());
  builder.Stream<Text, Text>({"a", "a"});
  builder.Stream<Text, Text>("shop-[0-9]*");
  builder.Stream<Text, Text>("timed", TimeIn);
  builder.Stream<Text, Text>("timed");
  builder.Stream<Text, Text>("ti*");
  builder.Stream<Text, Text>("round.*").Repartition("on").To("round.again");
  CHECK_THAT(ValidationErrorsOf(builder), Contains("round.again matches the pattern"));
  CHECK_THAT(ValidationErrorsOf(builder),
             Contains("a stream must have at least one topic") &&
                 Contains("lists the topic a twice") && Contains("only * is a wildcard") &&
                 Contains("the source of only one stream") && Contains("timed is read twice"));
}

}  // namespace
}  // namespace eventlog::test
