// Tests of the Processor API: Process, ProcessValues, state stores and punctuations.
#include <optional>
#include <string>
#include <vector>

#include "components/streams/driver.h"
#include "eventlog/eventlog.h"
#include "eventlog/status_macros.h"
#include "eventlog/streams.h"
#include "support/catch.h"

namespace eventlog::test {
namespace {

using Text = std::string;
using Context = ProcessorContext<Text, Text>;
using FixedContext = FixedKeyProcessorContext<Text>;
using Store = KeyValueStore<Text, Text>;

TEST_CASE("an aggregation after ProcessValues needs no repartition topic") {
  StreamsBuilder builder;
  const auto changes = builder.Stream<Text, Text>("in").ProcessValues<Text>(
      [](FixedContext& context, const Text& key, const Text& value, Store& last) -> absl::Status {
        EVENTLOG_ASSIGN_OR_RETURN(const auto before, last.Get(key));
        last.Put(key, value);
        return before == value ? absl::OkStatus() : context.Forward(value);
      },
      builder.AddStateStore<Text, Text>("last"));
  changes.GroupByKey().Count("changes").ToStream().To("out");
  auto driver = StartDriver(builder);
  for (const char* value : {"on", "on", "off"}) Pipe(&driver, "in", "lamp", value);
  CHECK(ReadLines<int64_t>(&driver, "out") == Lines{"lamp=1", "lamp=2"});
  CHECK(*driver.log().ListTopics() ==
        Lines{"in", "out", "test-changes-changelog", "test-last-changelog"});
}

TEST_CASE("ProcessValues can receive keyless records and tombstones, and can forward tombstones") {
  StreamsBuilder builder;
  const auto in = builder.Stream<Text, Text>("in");
  in.ProcessValues<Text>([](FixedContext& context, const Text&) {
      return context.Forward(std::nullopt);
    }).To("deleted");
  in.ProcessValues<Text>([](FixedContext& context, const std::optional<Text>& value) {
      return context.Forward(value.value_or("gone"));
    }).To("named");
  auto driver = StartDriver(builder);
  REQUIRE(driver.PipeInput("in", std::nullopt, "v", At(1)).ok());
  Delete(&driver, "in", "k", At(2));
  CHECK(ReadTimed(&driver, "deleted") == Lines{"null=null@1", "k=null@2"});
  CHECK(ReadTimed(&driver, "named") == Lines{"null=v@1", "k=gone@2"});
}

TEST_CASE("the timestamp and headers given to Forward apply only to that result") {
  StreamsBuilder builder;
  builder.Stream<Text, Text>("in")
      .Process<Text, Text>([](Context& context, const Text& key, const Text& value) {
        const absl::Time time = At(std::stoll(value));
        const std::vector<Header> headers = {{"step", "one"}};
        EVENTLOG_RETURN_IF_ERROR(context.Forward(key, "own", {time, headers}));
        EVENTLOG_RETURN_IF_ERROR(context.Forward(key, "bare", {.headers = HeadersView()}));
        return context.Forward(key, "plain");
      })
      .ProcessValues<Text>([](FixedContext& context, const Text& value) {
        return context.Forward(value + "/" + Text(context.headers().Last("step").value_or("")));
      })
      .To("out");
  auto driver = StartDriver(builder);
  REQUIRE(driver.PipeInput("in", "k", "7", At(1), {{"trace", "t"}}).ok());
  CHECK(ReadTimed(&driver, "out") ==
        Lines{"k=own/one@7 step:one", "k=bare/@1", "k=plain/@1 trace:t"});
  CHECK_THAT(driver.PipeInput("in", "k", "-1").ToString(),
             Catch::Contains("must be between the years 1970"));
}

TEST_CASE("a processor can have several stream-time and wall-clock punctuations") {
  const auto make_punctuator = [](const char* name) {
    return [name](Context& context, Store& store) -> absl::Status {
      EVENTLOG_ASSIGN_OR_RETURN(const auto last, store.Get("last"));
      return context.Forward(name, last.value_or(""));
    };
  };
  StreamsBuilder builder;
  builder.Stream<Text, Text>("in")
      .Process<Text, Text>(
          [](Context&, const Text&, const Text& value, Store& store) {
            store.Put("last", value);
            return absl::OkStatus();
          },
          {.interval = absl::Seconds(10)}, make_punctuator("ten"),
          Punctuation{.interval = absl::Seconds(30)}, make_punctuator("thirty"),
          Punctuation{absl::Minutes(1), PunctuationType::kWallClockTime}, make_punctuator("clock"),
          builder.AddStateStore<Text, Text>("last"))
      .To("out");
  auto driver = StartDriver(builder);
  for (const int second : {1, 12, 15, 31}) Pipe(&driver, "in", "k", TextOf(second), At(second));
  REQUIRE(driver.AdvanceWallClockTime(absl::Minutes(1)).ok());
  CHECK(ReadLines(&driver, "out") ==
        Lines{"ten=1", "thirty=1", "ten=12", "ten=31", "thirty=31", "clock=31"});
}

TEST_CASE("a ProcessValues punctuation can update its store") {
  StreamsBuilder builder;
  const auto marks = builder.AddStateStore<Text, Text>("marks");
  builder.Stream<Text, Text>("in").ProcessValues<Text>(
      [](FixedContext&, const Text&, Store&) { return absl::OkStatus(); },
      {.interval = absl::Seconds(10)},
      [](ProcessingContext& context, Store& store) {
        store.Put("last", TextOf(absl::ToUnixSeconds(context.timestamp())));
        return absl::OkStatus();
      },
      marks);
  auto driver = StartDriver(builder);
  for (const int second : {1, 12, 15}) Pipe(&driver, "in", "k", "v", At(second));
  CHECK(*driver.streams().Store(marks)->Get("last") == "12");
}

TEST_CASE("streams, tables and stores of a different StreamsBuilder are rejected") {
  StreamsBuilder other;
  for (const char* name : {"a", "b", "c"}) other.Table<Text, Text>(name, name);
  const auto store = other.AddStateStore<Text, Text>("store");
  const auto table = other.Table<Text, Text>("table", "table");
  const auto global = other.GlobalTable<Text, Text>("global");
  const auto same = [](const Text& value) { return value; };
  StreamsBuilder builder;
  const auto in = builder.Stream<Text, Text>("in");
  CHECK(ReasonOf(StartDriver(builder).streams().Store(store).status()) ==
        ErrorReason::kInvalidOption);
  in.ProcessValues<Text>([](FixedContext&, const Text&, Store&) { return absl::OkStatus(); },
                         store);
  in.Join(table, Both).Join(global, same, Both).Merge(table.ToStream());
  in.Join(table.ToStream(), {}, "pairs", Both);
  in.ToTable("own").Join(table, Both).Join(table, "foreign", same, Both);
  CHECK_THAT(ValidationErrorsOf(builder), Catch::Contains("of a different StreamsBuilder"));
}

}  // namespace
}  // namespace eventlog::test
