// Left and outer joins of streams and of tables.
#include <optional>
#include <string>

#include "components/streams/driver.h"
#include "eventlog/eventlog.h"
#include "eventlog/streams.h"
#include "support/catch.h"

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
