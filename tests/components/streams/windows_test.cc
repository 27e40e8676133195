// Tests of time windows, session windows, and tables keyed by them.
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "components/streams/driver.h"
#include "eventlog/streams.h"
#include "support/catch.h"
#include "support/worlds.h"

namespace eventlog::test {
namespace {

using Lines = std::vector<std::string>;
using Text = std::string;

const absl::Time kNoon = absl::FromUnixSeconds(1'800'000'000);

TEST_CASE("a record that bridges two sessions merges their results in time order") {
  StreamsBuilder builder;
  builder.Stream<Text, Text>("in")
      .GroupByKey()
      .WindowedBy(SessionWindows{.gap = absl::Seconds(5), .grace = absl::Seconds(10)})
      .Reduce("texts",
              [](const Text& key, const Text& value, const Text& so_far) -> absl::StatusOr<Text> {
                return so_far + key + value;
              })
      .ToStream()
      .Map([](const Session<Text>& session, const Text& text) {
        return std::pair(session.key, text);
      })
      .To("out");
  TopologyTestDriver driver = StartDriver(builder);
  const absl::Time start = absl::FromUnixSeconds(1'800'000'000);
  Pipe(&driver, "in", "k", "1", start);
  Pipe(&driver, "in", "k", "3", start + absl::Seconds(8));
  Pipe(&driver, "in", "k", "2", start + absl::Seconds(4));
  CHECK(ReadLines(&driver, "out") == Lines{"k=1", "k=3", "k=1k3k2"});
}

// Returns "start-end=count" for each session, with times in seconds, such as "1-9=3".
Lines ReadSessions(TopologyTestDriver* driver, std::string_view topic) {
  const auto records = Must(driver->ReadRecords<Session<Text>, int64_t>(topic));
  Lines lines;
  for (const auto& record : records) {
    if (!record.value.has_value()) continue;
    lines.push_back(absl::StrCat(absl::ToInt64Seconds(record.key.start - kNoon), "-",
                                 absl::ToInt64Seconds(record.key.end - kNoon), "=", *record.value));
  }
  return lines;
}

TEST_CASE("a late record merges the sessions before and after it, however old the earlier one is") {
  StreamsBuilder builder;
  builder.Stream<Text, Text>("in")
      .GroupByKey()
      .WindowedBy(SessionWindows{.gap = absl::Seconds(10), .grace = absl::Seconds(10)})
      .Count("sessions")
      .ToStream()
      .To("out");
  TopologyTestDriver driver = StartDriver(builder);
  const auto pipe = [&](const char* key, int second) {
    Pipe(&driver, "in", key, "v", kNoon + absl::Seconds(second));
  };
  SECTION("two single-record sessions") {
    for (const int second : {0, 15}) pipe("k", second);
    pipe("other", 31);
    pipe("k", 5);
    CHECK(ReadSessions(&driver, "out").back() == "0-15=3");
  }
  SECTION("a single-record session followed by a long session") {
    for (const int second : {0, 15, 24, 33, 42, 51, 60, 69}) pipe("k", second);
    pipe("k", 7);
    CHECK(ReadSessions(&driver, "out").back() == "0-69=9");
  }
  SECTION("the record is dropped if the merged session is already closed") {
    for (const int second : {0, 15}) pipe("k", second);
    pipe("other", 36);
    pipe("k", 5);
    CHECK(driver.streams().Describe().tasks[0].late == 1);
  }
}

TEST_CASE("tables keyed by windows or sessions can be joined like other tables") {
  const auto share = [](int64_t one, int64_t other) { return absl::StrCat(one, "/", other); };
  const auto share_if_any = [](int64_t one, const std::optional<int64_t>& other) {
    return absl::StrCat(one, "/", other.value_or(0));
  };
  const auto twice = [](int64_t count) { return 2 * count; };
  StreamsBuilder builder;
  const auto clicks = builder.Stream<Text, Text>("clicks").GroupByKey();
  const auto views = builder.Stream<Text, Text>("views").GroupByKey();
  const TimeWindows minutes = {.size = absl::Minutes(1)};
  const SessionWindows visits = {.gap = absl::Minutes(1)};
  const auto clicked = clicks.WindowedBy(minutes).Count("clicks");
  const auto viewed = views.WindowedBy(minutes).Count("views");
  clicked.Join(viewed, share).ToStream().To("windows");
  clicked.ToStream().LeftJoin(viewed, share_if_any).To("left-join");
  clicked.ToStream().Join(viewed.MapValues(twice), share).To("map-values");
  // The copy has the same keys in a different store order.
  clicked.Join(viewed.ToStream().ToTable("copy"), share).ToStream().To("copy");
  clicks.WindowedBy(visits)
      .Count("click-visits")
      .Join(views.WindowedBy(visits).Count("view-visits"), share)
      .ToStream()
      .To("sessions");

  TopologyTestDriver driver = StartDriver(builder);
  for (int i = 0; i < 3; ++i) Pipe(&driver, "views", "page", "v", kNoon);
  Pipe(&driver, "clicks", "page", "v", kNoon);
  for (const char* topic : {"windows", "left-join", "copy", "sessions"}) {
    INFO(topic);
    CHECK(ReadTopic(&driver.log(), topic) == Lines{"1/3"});
  }
  CHECK(ReadTopic(&driver.log(), "map-values") == Lines{"1/6"});
}

TEST_CASE("a table keeps closed windows and sessions for the configured retention") {
  const absl::Duration retention =
      GENERATE(absl::ZeroDuration(), absl::Minutes(5), absl::InfiniteDuration());
  StreamsBuilder builder;
  const auto counts = builder.Stream<Text, Text>("in")
                          .GroupByKey()
                          .WindowedBy(TimeWindows{.size = absl::Minutes(1), .retention = retention})
                          .Count("windows");
  const auto sessions = builder.Stream<Text, Text>("in")
                            .GroupByKey()
                            .WindowedBy(SessionWindows{.gap = absl::Minutes(1),
                                                       .emit = EmitStrategy::kOnWindowClose,
                                                       .retention = retention})
                            .Count("sessions");
  sessions.ToStream().To("out");
  TopologyTestDriver driver = StartDriver(builder);
  for (const int minute : {0, 4}) Pipe(&driver, "in", "k", "v", kNoon + absl::Minutes(minute));
  const auto window = driver.streams().Store(counts)->Get({"k", kNoon});
  const auto session = driver.streams().Store(sessions)->Get({"k", kNoon, kNoon});
  CHECK(window->has_value() == (retention > absl::ZeroDuration()));
  CHECK(session->has_value() == (retention > absl::ZeroDuration()));
  CHECK(ReadSessions(&driver, "out") == Lines{"0-0=1"});
  // With any retention, a far-future record is rejected instead of closing windows.
  const absl::Time future = kNoon + absl::Hours(24 * 365);
  REQUIRE(driver.log().OpenTopic("in")->Append({.key = "k", .timestamp = future}).ok());
  CHECK(absl::IsInvalidArgument(driver.streams().CatchUp()));
}

}  // namespace
}  // namespace eventlog::test
