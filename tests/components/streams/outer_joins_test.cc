// Left and outer joins of streams and of tables, and late records in stream-stream joins.
#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "components/streams/driver.h"
#include "eventlog/eventlog.h"
#include "eventlog/streams.h"
#include "eventlog/testing/manual_clock.h"
#include "support/catch.h"
#include "support/worlds.h"

namespace eventlog::test {
namespace {

using Text = std::string;

constexpr JoinWindows kWindows = {absl::Seconds(2), absl::Seconds(10), absl::Seconds(1)};

TEST_CASE("a left join emits an unmatched record when its join window closes") {
  StreamsBuilder builder;
  builder.Stream<Text, Text>("orders")
      .LeftJoin(builder.Stream<Text, Text>("payments"), kWindows, "paid", LeftBoth)
      .To("out");
  auto driver = StartDriver(builder);
  Pipe(&driver, "orders", "a", "tea", At(100));
  for (const char* twin : {"jam", "more jam"}) Pipe(&driver, "orders", "b", twin, At(100));
  Pipe(&driver, "payments", "c", "stray", At(101));
  Pipe(&driver, "payments", "a", "cash", At(111));  // outside the window, but within grace
  CHECK(ReadTimed(&driver, "out").empty());
  Pipe(&driver, "payments", "a", "card", At(110));
  CHECK(ReadTimed(&driver, "out") == Lines{"a=tea+card@110"});
  Pipe(&driver, "payments", "c", "stray", At(112));
  CHECK(ReadTimed(&driver, "out") == Lines{"b=jam+none@100", "b=more jam+none@100"});

  REQUIRE(driver.PipeInput("orders", std::nullopt, "anonymous", At(112)).ok());
  Pipe(&driver, "orders", "d", "late", At(101));
  Delete(&driver, "orders", "e", At(500));
  CHECK(ReadTimed(&driver, "out") == Lines{"null=anonymous+none@112", "d=late+none@101"});
}

TEST_CASE("an outer join emits each side's unmatched records when that side's window closes") {
  StreamsBuilder builder;
  builder.Stream<Text, Text>("orders")
      .OuterJoin(builder.Stream<Text, Text>("payments"), kWindows, "paid", OuterBoth)
      .To("out");
  auto driver = StartDriver(builder, {.application_id = "app", .idle_time = absl::Hours(1)});
  const absl::Time now = driver.log().options().clock->Now();
  Pipe(&driver, "orders", "a", "tea", now);
  Pipe(&driver, "payments", "b", "cash", now + absl::Seconds(1));
  Pipe(&driver, "payments", "c", "card", now + absl::Seconds(5));
  CHECK(ReadLines(&driver, "out") == Lines{"b=none+cash"});
  REQUIRE(driver.AdvanceWallClockTime(absl::Hours(2)).ok());  // idle_time closes the other windows
  CHECK(ReadLines(&driver, "out") == Lines{"a=tea+none", "c=none+card"});
}

TEST_CASE("a stream-stream join counts the records that may have missed a match as late") {
  StreamsBuilder builder;
  builder.Stream<Text, Text>("orders")
      .Join(builder.Stream<Text, Text>("payments"), kWindows, "paid", Both)
      .To("out");
  auto driver = StartDriver(builder);
  const auto late_after = [&](const char* topic, const Text& key, int64_t second) {
    Pipe(&driver, topic, key, topic, At(second));
    return driver.streams().Describe().tasks[0].late;
  };
  CHECK(late_after("orders", "a", 100) == 0);
  CHECK(late_after("orders", "b", 88) == 0);
  CHECK(late_after("orders", "c", 87) == 1);    // its own side retains 13 seconds
  CHECK(late_after("payments", "d", 97) == 1);  // its window plus grace ends at 100
  CHECK(late_after("payments", "b", 96) == 2);
  CHECK(ReadLines(&driver, "out") == Lines{"b=orders+payments"});
}

// An outer join that restarts, and so restores its stores, for each call of Run.
class RestartedJoin {
 public:
  explicit RestartedJoin(int64_t max_record_bytes = 128 << 10)
      : log_(OpenLog({.memory = true, .max_record_bytes = max_record_bytes, .clock = &clock_})) {
    clock_.SetWall(At(1000));
    builder_.Stream<Text, Text>("left")
        .OuterJoin(builder_.Stream<Text, Text>("right"), kWindows, "join", OuterBoth)
        .Peek(
            [this](const Text& key, const Text& value) { results_.push_back(key + "=" + value); });
    for (const char* topic : {"left", "right"}) REQUIRE(log_.OpenTopic(topic).ok());
  }
  void Append(const char* topic, const Text& key, const Text& value, int64_t second) {
    REQUIRE(
        log_.OpenTopic(topic)->Append({.key = key, .value = value, .timestamp = At(second)}).ok());
  }
  // Returns the new results.
  Lines Run() {
    auto streams = Streams::Start(log_, builder_, {.application_id = "app"});
    REQUIRE(streams.status() == absl::OkStatus());
    REQUIRE(streams->CatchUp() == absl::OkStatus());
    REQUIRE(streams->Close() == absl::OkStatus());
    return std::exchange(results_, {});
  }

 private:
  ManualClock clock_;
  Log log_;
  StreamsBuilder builder_;
  Lines results_;
};

// Long and short values alternate, so that a short one would still fit into a full list.
Text NumberedValue(int number) { return TextOf(number) + Text(number % 2 == 0 ? 2000 : 0, '.'); }

TEST_CASE("unmatched records with one key and time may together exceed max_record_bytes") {
  const bool is_left = GENERATE(true, false);
  const char* const own = is_left ? "left" : "right";
  const char* const other = is_left ? "right" : "left";
  RestartedJoin join(GENERATE(4 << 10, 128 << 10));
  Lines matched, unmatched;
  for (int i = 0; i < 300; ++i) {
    const Text value = NumberedValue(i);
    for (const char* key : {"a", "b"}) join.Append(own, key, value, 100);
    matched.push_back("a=" + (is_left ? Both(value, "x") : Both("x", value)));
    unmatched.push_back("b=" + (is_left ? Both(value, "none") : Both("none", value)));
    if (i % 100 == 99) REQUIRE(join.Run().empty());
  }
  join.Append(other, "a", "x", 101);
  CHECK((join.Run() == matched));
  join.Append(other, "c", "x", 200);
  CHECK((join.Run() == unmatched));
}

TEST_CASE("a list of unmatched records stays within every value of max_record_bytes") {
  // Each record adds six bytes to the list, so one of these limits is reached exactly.
  RestartedJoin join(1024 + GENERATE(0, 1, 2, 3, 4, 5));
  const Text key(300, 'k');
  for (int i = 0; i < 200; ++i) join.Append("left", key, "v", 100);
  join.Append("right", "other", "x", 200);
  CHECK((join.Run() == Lines(200, key + "=v+none")));
}

TEST_CASE("a join continues from a changelog with a list of unmatched records above 64 KiB") {
  RestartedJoin join;
  REQUIRE(join.Run().empty());
  constexpr int32_t kListed = 100;
  Text list = "\1" + ToBytes(kListed);
  Lines expected;
  for (int i = 0; i < kListed + 3; ++i) {
    const Text value = NumberedValue(i);
    expected.push_back("k=" + Both(value, "none"));
    if (i < kListed) {
      list += ToBytes(static_cast<int32_t>(value.size() + 1)) + "\1" + value;
    } else {
      join.Append("left", "k", value, 100);
    }
  }
  join.Append("app-join-outer-shared-join-store-changelog", ToBytes(int64_t{100'000}) + "\1k", list,
              100);
  REQUIRE(join.Run().empty());
  join.Append("right", "other", "x", 200);
  CHECK((join.Run() == expected));
}

TEST_CASE("left and outer table-table joins update when either table changes") {
  StreamsBuilder builder;
  const auto names = builder.Table<Text, Text>("names", "names");
  const auto phones = builder.Table<Text, Text>("phones", "phones");
  names.LeftJoin(phones, LeftBoth).ToStream().To("left");
  const auto outer = names.OuterJoin(phones, OuterBoth);
  outer.ToStream().To("outer");
  builder.Stream<Text, Text>("calls").Join(outer, Both).To("known");
  auto driver = StartDriver(builder);
  Pipe(&driver, "phones", "1", "555", At(5));
  Pipe(&driver, "calls", "1", "ring", At(6));
  Pipe(&driver, "names", "1", "ann", At(2));
  Delete(&driver, "phones", "1", At(7));
  Delete(&driver, "names", "1", At(8));
  Delete(&driver, "names", "1", At(9));
  Pipe(&driver, "calls", "1", "ring", At(10));
  CHECK(ReadTimed(&driver, "left") == Lines{"1=ann+555@5", "1=ann+none@7", "1=null@8"});
  CHECK(ReadTimed(&driver, "outer") ==
        Lines{"1=none+555@5", "1=ann+555@5", "1=ann+none@7", "1=null@8"});
  CHECK(ReadTimed(&driver, "known") == Lines{"1=ring+none+555@6"});
}

}  // namespace
}  // namespace eventlog::test
