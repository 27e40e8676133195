// Tests the bounds of sliding windows, and of windows with an offset or a time zone.
#include <map>
#include <random>
#include <set>
#include <string>

#include "absl/time/civil_time.h"
#include "components/streams/driver.h"
#include "eventlog/eventlog.h"
#include "eventlog/streams.h"
#include "support/catch.h"

namespace eventlog::test {
namespace {

using Text = std::string;

// Uses millisecond timestamps near 1970, to exercise adjacent window bounds and the epoch.
TEST_CASE("sliding window counts match a brute-force computation for random timestamps") {
  std::mt19937 random(GENERATE(range(1U, 21U)));
  constexpr int64_t kDifference = 10;
  StreamsBuilder builder;
  const auto counts =
      builder.Stream<Text, Text>("in")
          .GroupByKey()
          .WindowedBy(SlidingWindows{absl::Milliseconds(kDifference), absl::Hours(1)})
          .Count("counts");
  auto driver = StartDriver(builder);
  std::multiset<int64_t> times;
  for (int i = 0; i < 30; ++i) {
    const int64_t time = *times.insert(static_cast<int64_t>(random() % 150));
    Pipe(&driver, "in", "k", "v", absl::FromUnixMillis(time));
  }
  std::map<int64_t, int64_t> expected, found;
  for (const int64_t time : times) {
    for (const int64_t start : {std::max<int64_t>(time - kDifference, 0), time + 1}) {
      const auto count =
          std::distance(times.lower_bound(start), times.upper_bound(start + kDifference));
      if (count > 0) expected[start] = count;
    }
  }
  const auto windows = driver.streams().Store(counts)->Fetch("k", At(0), At(1));
  for (const auto& [window, count] : *windows) found[absl::ToUnixMillis(window.start)] = count;
  CHECK(found == expected);
}

TEST_CASE("a record updates each sliding window that contains it once, the latest start first") {
  StreamsBuilder builder;
  builder.Stream<Text, Text>("in")
      .GroupByKey()
      .WindowedBy(SlidingWindows{absl::Seconds(100), absl::Seconds(100)})
      .Count("counts")
      .ToStream()
      .SelectKey([](const Windowed<Text>& window, int64_t) {
        return TextOf(absl::ToUnixMillis(window.start));
      })
      .To("out");
  auto driver = StartDriver(builder);
  for (const int second : {200, 210, 220}) Pipe(&driver, "in", "k", "v", At(second));
  CHECK(ReadLines<int64_t>(&driver, "out").size() == 1 + 2 + 3);
  Pipe(&driver, "in", "k", "v", At(215));
  CHECK(ReadLines<int64_t>(&driver, "out") ==
        Lines{"210001=2", "200001=3", "120000=4", "115000=3", "215001=1"});
}

// Returns "start duration=count" for each closed window, with the start in local time.
Lines ClosedWindows(TimeWindows windows, absl::Time from, int hours) {
  const absl::TimeZone zone = windows.time_zone.value_or(absl::UTCTimeZone());
  windows.emit = EmitStrategy::kOnWindowClose;
  StreamsBuilder builder;
  builder.Stream<Text, Text>("in")
      .GroupByKey()
      .WindowedBy(windows)
      .Count("counts")
      .ToStream()
      .Map([zone](const Windowed<Text>& window, int64_t count) {
        return std::pair(absl::FormatTime("%a %d %H:%M ", window.start, zone) +
                             absl::FormatDuration(window.end - window.start),
                         count);
      })
      .To("out");
  auto driver = StartDriver(builder);
  for (int hour = 0; hour <= hours; ++hour) Pipe(&driver, "in", "k", "v", from + absl::Hours(hour));
  return ReadLines<int64_t>(&driver, "out");
}

TEST_CASE("day windows in a time zone last 23 or 25 hours at daylight saving changes") {
  absl::TimeZone berlin;
  REQUIRE(absl::LoadTimeZone("Europe/Berlin", &berlin));
  const auto day = [&](int month, int number) {
    return absl::FromCivil(absl::CivilDay(2026, month, number), berlin);
  };
  TimeWindows days = {.size = absl::Hours(24), .time_zone = berlin};
  CHECK(ClosedWindows(days, day(3, 28), 71) ==
        Lines{"Sat 28 00:00 24h=24", "Sun 29 00:00 23h=23", "Mon 30 00:00 24h=24"});
  CHECK(ClosedWindows(days, day(10, 24), 49) ==
        Lines{"Sat 24 00:00 24h=24", "Sun 25 00:00 25h=25"});
  // 02:30 is skipped on one day and occurs twice on the other.
  days.offset = absl::Minutes(150);
  CHECK(ClosedWindows(days, day(3, 28) + absl::Hours(3), 47) ==
        Lines{"Sat 28 02:30 23h30m=23", "Sun 29 03:00 23h30m=24"});
  CHECK(ClosedWindows(days, day(10, 24) + absl::Hours(3), 49) ==
        Lines{"Sat 24 02:30 24h=24", "Sun 25 02:30 25h=25"});
  const TimeWindows two_days = {
      .size = absl::Hours(48), .advance = absl::Hours(24), .time_zone = berlin};
  CHECK(ClosedWindows(two_days, day(3, 28), 47) ==
        Lines{"Fri 27 00:00 48h=24", "Sat 28 00:00 47h=47"});
}

TEST_CASE("a window offset shifts the windows, and no window starts before 1970") {
  const absl::Time monday = absl::FromCivil(absl::CivilDay(2026, 6, 1), absl::UTCTimeZone());
  for (const int days : {4, -3}) {
    const TimeWindows weeks = {.size = absl::Hours(7 * 24), .offset = absl::Hours(days * 24)};
    CHECK(ClosedWindows(weeks, monday - absl::Hours(1), 169) ==
          Lines{"Mon 25 00:00 168h=1", "Mon 01 00:00 168h=168"});
  }
  CHECK(ClosedWindows({.size = absl::Hours(2), .offset = absl::Hours(1)}, At(0), 3) ==
        Lines{"Thu 01 01:00 2h=2"});
}

TEST_CASE("Start rejects hopping windows with more than a million windows per record") {
  const auto hopping = [](int64_t size) {
    StreamsBuilder builder;
    builder.Stream<Text, Text>("in")
        .GroupByKey()
        .WindowedBy(TimeWindows{.size = absl::Milliseconds(size), .advance = absl::Milliseconds(2)})
        .Count("counts");
    return builder;
  };
  CHECK(TopologyTestDriver::Start(hopping(2'000'000)).ok());
  CHECK_THAT(ValidationErrorsOf(hopping(2'000'001)),
             Catch::Contains("1000001 windows") && Catch::Contains("increase 'advance'"));
}

TEST_CASE("Start rejects invalid time zone and sliding window settings") {
  StreamsBuilder builder;
  const auto grouped = builder.Stream<Text, Text>("in").GroupByKey();
  grouped.WindowedBy(TimeWindows{.size = absl::Hours(1), .time_zone = absl::UTCTimeZone()})
      .Count("hours");
  grouped.WindowedBy(SlidingWindows{}).Count("sliding");
  CHECK_THAT(ValidationErrorsOf(builder),
             Catch::Contains("'size' and 'advance' must be whole days") &&
                 Catch::Contains("SlidingWindows of \"sliding\""));
}

}  // namespace
}  // namespace eventlog::test
