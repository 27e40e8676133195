#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_split.h"
#include "components/streams/driver.h"
#include "eventlog/streams.h"
#include "support/catch.h"
#include "support/worlds.h"

namespace eventlog::test {
namespace {

using Lines = std::vector<std::string>;
using Text = std::string;

TEST_CASE("the stateless stream operators produce the expected records") {
  StreamsBuilder builder;
  const auto in = builder.Stream<Text, Text>("in");
  in.Filter([](const Text& value) { return value != "b"; }).To("filter");
  in.MapValues([](const Text& key, const Text& value) { return key + value; }).To("map-values");
  in.FlatMapValues([](const Text&) { return Lines{"x", "y"}; }).To("flat-map-values");
  in.Map([](const Text& key, const Text& value) { return std::pair(value, key); }).To("map");
  in.FlatMap([](const Text& value) {
      return std::vector<std::pair<Text, int64_t>>{{value, 1}, {value, 2}};
    }).To("flat-map");
  in.SelectKey([](const Text& value) { return value; }).To("select-key");
  in.Merge(builder.Stream<Text, Text>("other")).To("merge");

  TopologyTestDriver driver = StartDriver(builder);
  Pipe(&driver, "in", "1", "a");
  Pipe(&driver, "in", "2", "b");
  Pipe(&driver, "other", "3", "c");
  CHECK(ReadLines(&driver, "filter") == Lines{"1=a"});
  CHECK(ReadLines(&driver, "map-values") == Lines{"1=1a", "2=2b"});
  CHECK(ReadLines(&driver, "flat-map-values") == Lines{"1=x", "1=y", "2=x", "2=y"});
  CHECK(ReadLines(&driver, "map") == Lines{"a=1", "b=2"});
  CHECK(ReadLines<int64_t>(&driver, "flat-map") == Lines{"a=1", "a=2", "b=1", "b=2"});
  CHECK(ReadLines(&driver, "select-key") == Lines{"a=a", "b=b"});
  CHECK(ReadLines(&driver, "merge") == Lines{"1=a", "2=b", "3=c"});
}

TEST_CASE("Branch sends a record to the first matching branch, or else to the default branch") {
  StreamsBuilder builder;
  const auto begins = [](const char* letter) {
    return [letter](const Text& value) { return value.starts_with(letter); };
  };
  const auto [a, ab, others] = builder.Stream<Text, Text>("in").Branch(begins("a"), begins("ab"));
  a.To("a");
  ab.To("ab");
  others.To("others");
  TopologyTestDriver driver = StartDriver(builder);
  for (const char* value : {"abc", "b", "a"}) Pipe(&driver, "in", "k", value);
  REQUIRE(driver.PipeInput("in", "k", std::nullopt).ok());
  CHECK(ReadLines(&driver, "a") == Lines{"k=abc", "k=a"});
  CHECK(ReadLines(&driver, "ab").empty());
  CHECK(ReadLines(&driver, "others") == Lines{"k=b", "k="});
}

TEST_CASE("tombstones pass through key-preserving operators and are dropped by the others") {
  StreamsBuilder builder;
  const auto in = builder.Stream<Text, Text>("in");
  in.Filter([](const Text&) { return false; }).To("filter");
  in.MapValues([](const Text& value) { return value; }).To("map-values");
  in.SelectKey([](const Text& value) { return value; }).To("select-key");
  in.GroupByKey().Count("counts").ToStream().To("counts");
  in.ToTable("table").ToStream().To("table-out");
  TopologyTestDriver driver = StartDriver(builder);
  Pipe(&driver, "in", "k", "v");
  REQUIRE(driver.PipeInput("in", "k", std::nullopt).ok());
  CHECK(ReadLines(&driver, "filter") == Lines{"k="});
  CHECK(ReadLines(&driver, "map-values") == Lines{"k=v", "k="});
  CHECK(ReadLines(&driver, "select-key") == Lines{"v=v"});
  CHECK(ReadLines<int64_t>(&driver, "counts") == Lines{"k=1"});
  CHECK(ReadLines(&driver, "table-out") == Lines{"k=v", "k="});
  CHECK(driver.streams().Describe().tasks[0].dropped == 2);
}

TEST_CASE("functions that take a std::optional value also receive tombstones") {
  using Value = std::optional<Text>;
  using Context = ProcessorContext<Text, Text>;
  const auto name = [](const Value& value) { return value.value_or("none"); };
  StreamsBuilder builder;
  const auto in = builder.Stream<Text, Text>("in");
  in.Filter([](const Value& value) { return value.has_value(); }).To("filter");
  in.MapValues(name).To("map-values");
  // Returning nullopt produces a tombstone.
  in.MapValues([](const Text& key, const Value& value) {
      return value.has_value() ? Value() : Value(key);
    }).To("turned");
  in.SelectKey(name).To("select-key");
  in.Map([](const Text& key, const Value& value) { return std::pair(key + "!", value); }).To("map");
  in.FlatMap([](const Text& key, const Value& value) {
      return std::vector<std::pair<Text, Value>>{{key, value}, {key + "!", value}};
    }).To("flat-map");
  in.FlatMapValues([](const Value& value) {
      return std::vector<Value>{value, "x"};
    }).To("flat-map-values");
  const auto [gone, rest] = in.Branch([](const Value& value) { return !value.has_value(); });
  gone.To("gone");
  rest.To("rest");
  in.Process<Text, Text>([](Context& context, const Text& key, const Value& value) {
      return value.has_value() ? context.Forward(key + "!", *value)
                               : context.Forward(key + "!", std::nullopt);
    }).To("process");
  // So tombstones also delete rows of a rekeyed table.
  const auto table =
      in.SelectKey([](const Text& key, const Value&) { return key + "!"; }).ToTable("table");

  TopologyTestDriver driver = StartDriver(builder);
  Pipe(&driver, "in", "k", "v");
  const auto store = driver.streams().Store(table);
  CHECK(*store->Get("k!") == "v");
  REQUIRE(driver.PipeInput("in", "k", std::nullopt).ok());
  CHECK(*store->Get("k!") == std::nullopt);
  CHECK(ReadLines(&driver, "filter") == Lines{"k=v"});
  CHECK(ReadLines(&driver, "map-values") == Lines{"k=v", "k=none"});
  CHECK(ReadLines(&driver, "turned") == Lines{"k=", "k=k"});
  CHECK(ReadLines(&driver, "select-key") == Lines{"v=v", "none="});
  CHECK(ReadLines(&driver, "map") == Lines{"k!=v", "k!="});
  CHECK(ReadLines(&driver, "flat-map") == Lines{"k=v", "k!=v", "k=", "k!="});
  CHECK(ReadLines(&driver, "flat-map-values") == Lines{"k=v", "k=x", "k=", "k=x"});
  CHECK(ReadLines(&driver, "gone") == Lines{"k="});
  CHECK(ReadLines(&driver, "rest") == Lines{"k=v"});
  CHECK(ReadLines(&driver, "process") == Lines{"k!=v", "k!="});
  CHECK(driver.streams().Describe().tasks[0].dropped == 0);
}

TEST_CASE("generic lambdas that take a std::optional value also receive tombstones") {
  using Value = std::optional<Text>;
  StreamsBuilder builder;
  const auto in = builder.Stream<Text, Text>("in");
  const auto store = builder.AddStateStore<Text, Text>("store");
  in.Filter([](const auto&, Value value) { return value.has_value(); }).To("filter");
  in.SelectKey([](const auto& key, const Value&) { return key + "!"; }).To("select-key");
  // The result is an ordinary value, so the stream has the type that the lambda returns.
  const KStream<Text, Value> kept = in.MapValues([](auto&&, const Value& value) { return value; });
  kept.MapValues([](const auto&, const Value& value) { return value.value_or("none"); }).To("kept");
  const auto forward = [](auto& context, const auto& key, const Value& value, auto&) {
    return context.Forward(key, value.value_or("none"));
  };
  in.Process<Text, Text>(forward, store).To("process");
  in.ProcessValues<Text>([](auto& context, const Value& value) {
      return context.Forward(value.value_or("none"));
    }).To("process-values");
  // These take no std::optional<Text>. The first would not compile for one.
  in.MapValues([](const auto& key, const auto& value) { return key + value.substr(0); }).To("auto");
  in.MapValues([](const auto& key, std::optional<std::string_view>) { return key; }).To("view");

  TopologyTestDriver driver = StartDriver(builder);
  Pipe(&driver, "in", "k", "v");
  Delete(&driver, "in", "k");
  CHECK(ReadLines(&driver, "filter") == Lines{"k=v"});
  CHECK(ReadLines(&driver, "select-key") == Lines{"k!=v", "k!="});
  for (const char* topic : {"kept", "process", "process-values"}) {
    INFO(topic);
    CHECK(ReadLines(&driver, topic) == Lines{"k=v", "k=none"});
  }
  CHECK(ReadLines(&driver, "auto") == Lines{"k=kv", "k="});
  CHECK(ReadLines(&driver, "view") == Lines{"k=k", "k="});
}

TEST_CASE("a left join keeps a record without a key, even after a repartition") {
  StreamsBuilder builder;
  const auto in = builder.Stream<Text, Text>("in");
  const auto table = builder.Table<Text, Text>("table", "table");
  const auto either = [](const Text& value, const std::optional<Text>& found) {
    return value + found.value_or("?");
  };
  in.LeftJoin(table, either).To("direct");
  in.Repartition("again").LeftJoin(table, either).To("repartitioned");
  TopologyTestDriver driver = StartDriver(builder);
  REQUIRE(driver.log().OpenTopic("in")->Append({.value = "a"}).ok());
  REQUIRE(driver.streams().CatchUp().ok());
  for (const char* topic : {"direct", "repartitioned"}) {
    CHECK(ReadTopic(&driver.log(), topic) == Lines{"a?"});
  }
}

TEST_CASE("table operators consider both the old and the new value of an update") {
  StreamsBuilder builder;
  const auto left = builder.Table<Text, Text>("left", "left");
  const auto right = builder.Table<Text, Text>("right", "right");
  const auto both = [](const Text& one, const Text& other) { return one + other; };
  const auto loud = [](const Text& value) { return value + "!"; };
  left.MapValues(loud).Join(right, both).ToStream().To("joined");
  left.Filter([](const Text& value) { return value != "no"; }).ToStream().To("filtered");
  TopologyTestDriver driver = StartDriver(builder);
  Pipe(&driver, "left", "k", "a");
  Pipe(&driver, "right", "k", "b");
  Pipe(&driver, "left", "k", "no");
  Pipe(&driver, "left", "k", "no");
  REQUIRE(driver.PipeInput("right", "k", std::nullopt).ok());
  CHECK(ReadLines(&driver, "joined") == Lines{"k=a!b", "k=no!b", "k=no!b", "k="});
  CHECK(ReadLines(&driver, "filtered") == Lines{"k=a", "k="});
}

TEST_CASE("a keyless record is dead-lettered if the operator's function has a key parameter") {
  StreamsBuilder builder;
  const auto in = builder.Stream<Text, Text>("in");
  in.MapValues([](const Text& key, const Text& value) { return key + value; }).To("out");
  TopologyTestDriver driver =
      StartDriver(builder, {.application_id = "test", .dead_letter_topic = "letters"});
  REQUIRE(driver.log().OpenTopic("in")->Append({.value = "a"}).ok());
  REQUIRE(driver.streams().CatchUp().ok());
  CHECK(ReadLines(&driver, "out").empty());
  CHECK(ReadLines(&driver, "letters") == Lines{"=a"});
}

TEST_CASE("results inherit the headers of their input record") {
  StreamsBuilder builder;
  builder.Stream<Text, Text>("in")
      .GroupBy([](const Text& value) { return value; })
      .Count("counts")
      .ToStream()
      .To("out");
  TopologyTestDriver driver = StartDriver(builder);
  const auto in = driver.log().OpenTopic("in");
  REQUIRE(in->Append({.value = "a", .headers = {{"trace", "1"}}}).ok());
  REQUIRE(in->Append({.value = "a"}).ok());
  REQUIRE(driver.streams().CatchUp().ok());
  auto out = driver.log().NewConsumer({.topics = {"out"}});
  const ConsumerRecords records = MustPoll(*out);
  REQUIRE(records.size() == 2);
  CHECK(records[0].headers().Last("trace") == "1");
  CHECK(records[1].headers().empty());
}

TEST_CASE("a stream-time punctuation is triggered by record timestamps") {
  StreamsBuilder builder;
  using Context = ProcessorContext<Text, int64_t>;
  using Counts = KeyValueStore<Text, int64_t>;
  const auto counts = builder.AddStateStore<Text, int64_t>("counts");
  builder.Stream<Text, Text>("in")
      .Process<Text, int64_t>(
          [](Context&, const Text& key, const Text&, Counts& store) -> absl::Status {
            const auto count = store.Get(key);
            if (!count.ok()) return count.status();
            store.Put(key, count->value_or(0) + 1);
            return absl::OkStatus();
          },
          {.interval = absl::Seconds(10)},
          [](Context& context, Counts& store) {
            return store.All([&](const Text& key, int64_t count, absl::Time) {
              return context.Forward(key, count).ok();
            });
          },
          counts)
      .To("out");
  TopologyTestDriver driver = StartDriver(builder);
  // It fires on the first record, and whenever stream time passes a multiple of the interval.
  const absl::Time start = absl::FromUnixSeconds(1'800'000'000);
  for (const int second : {4, 7, 13, 16, 39}) {
    Pipe(&driver, "in", second == 7 ? "b" : "a", "v", start + absl::Seconds(second));
  }
  CHECK(ReadLines<int64_t>(&driver, "out") == Lines{"a=1", "a=2", "b=1", "a=4", "b=1"});
}

}  // namespace
}  // namespace eventlog::test
