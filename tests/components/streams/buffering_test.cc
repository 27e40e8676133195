// Tests of Suppress, versioned tables, and stream-table joins with a grace period.
#include <map>
#include <optional>
#include <random>
#include <string>

#include "components/streams/driver.h"
#include "eventlog/eventlog.h"
#include "eventlog/streams.h"
#include "support/catch.h"
#include "support/worlds.h"

namespace eventlog::test {
namespace {

using Text = std::string;
using Catch::Contains;

TEST_CASE("Suppress emits a key's last update after the time limit or when the buffer is full") {
  StreamsBuilder builder;
  const auto held = builder.Table<Text, Text>("in", "table")
                        .Suppress("held", {.time_limit = absl::Seconds(10), .max_records = 2});
  held.ToStream().To("out");
  builder.Stream<Text, Text>("asks").LeftJoin(held, LeftBoth).To("answers");
  held.GroupBy([](const Text& value) { return std::pair(value, value); })
      .Count("values")
      .ToStream()
      .To("values");
  auto driver = StartDriver(builder);
  Pipe(&driver, "in", "a", "1", At(0));
  REQUIRE(driver.PipeInput("in", "a", "2", At(9), {{"of", "two"}}).ok());
  Pipe(&driver, "asks", "a", "?", At(9));
  CHECK(ReadTimed(&driver, "out").empty());
  REQUIRE(driver.PipeInput("in", "b", "1", At(10), {{"of", "b"}}).ok());
  CHECK(ReadTimed(&driver, "out") == Lines{"a=2@9 of:two"});
  Pipe(&driver, "in", "a", "3", At(11));
  Delete(&driver, "in", "a", At(12));
  Pipe(&driver, "asks", "a", "?", At(12));
  Pipe(&driver, "in", "c", "1", At(13));
  Pipe(&driver, "in", "d", "1", At(14));
  CHECK(ReadTimed(&driver, "out") == Lines{"b=1@10 of:b", "a=null@12"});
  CHECK(ReadLines(&driver, "answers") == Lines{"a=?+none", "a=?+2"});
  // The aggregation subtracts the last emitted value, not a suppressed intermediate one.
  CHECK(ReadLines<int64_t>(&driver, "values") == Lines{"2=1", "1=1", "2=0"});
}

TEST_CASE("Suppress emits a windowed result with its original bounds when the input goes idle") {
  StreamsBuilder builder;
  builder.Stream<Text, Text>("in")
      .GroupByKey()
      .WindowedBy(TimeWindows{.size = absl::Hours(1)})
      .Count("counts")
      .Suppress("held", {.time_limit = absl::Seconds(10)})
      .ToStream()
      .Map([](const Windowed<Text>& window, int64_t count) {
        return std::pair(absl::FormatDuration(window.end - window.start), count);
      })
      .To("out");
  auto driver = StartDriver(builder, {.application_id = "app", .idle_time = absl::Seconds(1)});
  for (int i = 0; i < 3; ++i) Pipe(&driver, "in", "k", "v");
  REQUIRE(driver.AdvanceWallClockTime(absl::Seconds(11)).ok());
  CHECK(ReadLines<int64_t>(&driver, "out") == Lines{"1h=3"});
}

TEST_CASE("buffered results that exceed one write call each function once per record", "[once]") {
  Log log = OpenLog({.memory = true, .max_write_bytes = 256 << 10, .max_record_bytes = 16 << 10});
  const Topic in = *log.OpenTopic("in");
  for (const char* topic : {"other", "out"}) REQUIRE(log.OpenTopic(topic).ok());
  constexpr int kKeys = 5000;
  constexpr absl::Duration kWait = absl::Seconds(10);
  for (int i = 0; i <= kKeys; ++i) {
    const absl::Time time = At(i < kKeys ? 100 : 200);
    REQUIRE(in.Append({.key = TextOf(i), .value = Text(100, 'v'), .timestamp = time}).ok());
  }
  StreamsBuilder builder;
  int inputs = 0;
  int results = 0;
  const auto stream = builder.Stream<Text, Text>("in").Peek([&inputs](const Text&) { ++inputs; });
  const auto other = builder.Stream<Text, Text>("other");
  const auto emit = [&results](const KStream<Text, Text>& due) {
    due.Peek([&results](const Text&) { ++results; }).To("out");
  };
  const int kind = GENERATE(0, 1, 2, 3);
  if (kind == 0) emit(stream.ToTable("table").Suppress("held", {kWait}).ToStream());
  if (kind == 1) emit(stream.LeftJoin(other, {kWait, kWait}, "held", LeftBoth));
  if (kind == 2) emit(stream.OuterJoin(other, {100 * kWait, kWait}, "held", OuterBoth));
  if (kind == 3) emit(stream.LeftJoin(other.ToTable("table", {kWait}), kWait, "held", LeftBoth));
  REQUIRE(Streams::Start(log, builder, {.application_id = "app"})->CatchUp() == absl::OkStatus());
  CHECK(log.OpenTopic("out")->GetWatermarks(0)->high_watermark == kKeys);
  CHECK(inputs == kKeys + 1);
  CHECK(results == kKeys);
}

TEST_CASE("Suppress with a zero time limit emits all results of an input record immediately") {
  Log log = OpenLog({.memory = true, .max_write_bytes = 256 << 10, .max_record_bytes = 16 << 10});
  REQUIRE(log.OpenTopic("in")->Append({.key = "k", .value = Text(1000, 'v')}).ok());
  const Topic out = *log.OpenTopic("out");
  StreamsBuilder builder;
  builder.Stream<Text, Text>("in")
      .FlatMapValues([](const Text& value) { return Lines(30, value); })
      .ToTable("table")
      .Suppress("held", {absl::ZeroDuration()})
      .ToStream()
      .To("out");
  REQUIRE(Streams::Start(log, builder, {.application_id = "app"})->CatchUp() == absl::OkStatus());
  CHECK(out.GetWatermarks(0)->high_watermark == 30);
}

TEST_CASE("a versioned table with infinite history rejects a far-future record") {
  StreamsBuilder builder;
  builder.Table<Text, Text>("in", "table", {absl::InfiniteDuration()});
  auto driver = StartDriver(builder);
  REQUIRE(driver.log().OpenTopic("in")->Append({.key = "k", .timestamp = At(1LL << 37)}).ok());
  CHECK_THAT(driver.streams().CatchUp().ToString(), Contains("more than an hour ahead"));
}

TEST_CASE("an error while emitting a buffered result stops Streams and dead-letters nothing") {
  StreamsBuilder builder;
  const auto in = builder.Stream<Text, Text>("in");
  const auto refuse = [](const Text&) -> absl::StatusOr<Text> { return absl::InternalError("no"); };
  const auto last = [](const Text& value, const Text&) { return value; };
  constexpr absl::Duration kWait = absl::Seconds(10);
  constexpr EmitStrategy kOnce = EmitStrategy::kOnWindowClose;
  switch (GENERATE(0, 1, 2, 3)) {
    case 0:
      in.ToTable("table").Suppress("held", {kWait}).ToStream().MapValues(refuse);
      break;
    case 1:
      in.LeftJoin(builder.Stream<Text, Text>("other"), {.after = kWait}, "held", LeftBoth)
          .MapValues(refuse);
      break;
    case 2:
      in.GroupByKey()
          .WindowedBy(TimeWindows{.size = kWait, .emit = kOnce})
          .Reduce("held", last)
          .MapValues(refuse);
      break;
    default:
      in.GroupByKey()
          .WindowedBy(SessionWindows{.gap = kWait, .emit = kOnce})
          .Reduce("held", last)
          .MapValues(refuse);
  }
  auto driver = StartDriver(builder, {.application_id = "app", .dead_letter_topic = "dead"});
  Pipe(&driver, "in", "a", "v", At(0));
  CHECK_THAT(driver.PipeInput("in", "b", "v", At(60)).ToString(),
             Contains("cannot process the results buffered in \"held"));
  CHECK(driver.streams().Describe().state == StreamsDescription::State::kStopped);
  CHECK(ReadLines(&driver, "dead").empty());
}

TEST_CASE("a stream joins the version of a versioned table that was valid at the record's time") {
  std::mt19937 random(GENERATE(1U, 2U, 3U));
  constexpr int64_t kHistory = 20;
  StreamsBuilder builder;
  const auto table = builder.Table<Text, Text>("rates", "rates", {absl::Seconds(kHistory)});
  builder.Stream<Text, Text>("asks").LeftJoin(table, LeftBoth).To("out");
  auto driver = StartDriver(builder);
  std::map<int64_t, std::optional<Text>> versions;
  int64_t newest = 0, late = 0;
  for (int64_t step = 0; step < 600; ++step) {
    const auto some_time = [&] { return 100 + step / 2 - static_cast<int64_t>(random() % 30); };
    const int64_t time = some_time();
    const std::optional<Text> value =
        random() % 4 == 0 ? std::nullopt : std::optional(TextOf(step));
    value.has_value() ? Pipe(&driver, "rates", "k", *value, At(time))
                      : Delete(&driver, "rates", "k", At(time));
    if (time >= newest - kHistory) versions[time] = value;
    if (time < newest - kHistory) ++late;
    newest = std::max(newest, time);
    const int64_t asked = some_time();
    const auto behind = versions.upper_bound(asked);
    const bool is_known = behind != versions.begin() && asked >= newest - kHistory;
    Pipe(&driver, "asks", "k", "", At(asked));
    REQUIRE(ReadLines(&driver, "out") ==
            Lines{"k=" + LeftBoth("", is_known ? std::prev(behind)->second : std::nullopt)});
    REQUIRE(*driver.streams().Store(table)->Get("k") == versions.rbegin()->second);
  }
  CHECK(driver.streams().Describe().tasks.front().late == late);
}

TEST_CASE("table joins and aggregations ignore out-of-order updates of a versioned table") {
  StreamsBuilder builder;
  const auto table = builder.Table<Text, Text>("in", "table", {absl::Hours(1)});
  table.ToStream().To("changes");
  table.LeftJoin(builder.Table<Text, Text>("other", "other"), LeftBoth).ToStream().To("joined");
  table.GroupBy([](const Text& value) { return std::pair(value, value); })
      .Count("groups")
      .ToStream()
      .To("groups");
  auto driver = StartDriver(builder);
  Pipe(&driver, "in", "k", "new", At(20));
  Pipe(&driver, "in", "k", "old", At(10));
  CHECK(ReadLines(&driver, "changes") == Lines{"k=new", "k=old"});
  CHECK(ReadLines(&driver, "joined") == Lines{"k=new+none"});
  CHECK(ReadLines<int64_t>(&driver, "groups") == Lines{"new=1"});
}

TEST_CASE("a stream-table join with a grace period waits for late table updates") {
  StreamsBuilder builder;
  const auto rates = builder.Table<Text, Text>("rates", "rates", {absl::Hours(1)});
  builder.Stream<Text, Text>("orders")
      .LeftJoin(rates, absl::Seconds(5), "wait", LeftBoth)
      .To("out");
  auto driver = StartDriver(builder);
  Pipe(&driver, "rates", "eur", "1.0", At(0));
  for (const char* twin : {"tea", "jam"}) {
    REQUIRE(driver.PipeInput("orders", "eur", twin, At(10), {{"of", twin}}).ok());
  }
  Pipe(&driver, "rates", "eur", "1.1", At(9));
  Pipe(&driver, "rates", "eur", "1.2", At(11));
  REQUIRE(driver.PipeInput("orders", std::nullopt, "anonymous", At(11)).ok());
  Pipe(&driver, "orders", "eur", "next", At(15));
  Pipe(&driver, "orders", "eur", "late", At(8));
  CHECK(ReadTimed(&driver, "out") == Lines{"null=anonymous+none@11", "eur=tea+1.1@10 of:tea",
                                           "eur=jam+1.1@10 of:jam", "eur=late+1.0@8"});
}

TEST_CASE("Start rejects invalid Suppress, grace and history_retention settings") {
  StreamsBuilder builder;
  const auto plain = builder.Table<Text, Text>("plain", "plain");
  const auto versioned = builder.Table<Text, Text>("versioned", "versioned", {absl::Seconds(1)});
  builder.Table<Text, Text>("negative", "negative", {absl::Seconds(-1)});
  plain.Suppress("for ever", {});
  versioned.Suppress("versions", {absl::Seconds(1)});
  plain.ToStream().Join(plain, absl::Seconds(1), "no-history", Both);
  plain.ToStream().Join(versioned, absl::Seconds(2), "short-history", Both);
  CHECK_THAT(ValidationErrorsOf(builder),
             Contains("\"negative\" must not be negative") &&
                 Contains("\"for ever\" requires time_limit") &&
                 Contains("\"versions\" does not support a versioned table") &&
                 Contains("grace of \"no-history\"") && Contains("grace of \"short-history\""));
}

}  // namespace
}  // namespace eventlog::test
