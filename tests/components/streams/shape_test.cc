// Tests that a new version of an application does not misinterpret the stores of the previous
// version.
#include <functional>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "components/streams/driver.h"
#include "eventlog/eventlog.h"
#include "eventlog/status_macros.h"
#include "eventlog/streams.h"
#include "eventlog/testing/manual_clock.h"
#include "streams/commit_metadata.h"
#include "support/catch.h"
#include "support/worlds.h"

namespace eventlog::test {
namespace {

using Catch::Contains;
using Text = std::string;
using Grouped = KGroupedStream<Text, Text>;
using Program = std::function<void(const Grouped& in)>;

struct Amount {
  int64_t cents = 0;
};

}  // namespace
}  // namespace eventlog::test

template <>
struct eventlog::Serde<eventlog::test::Amount>
    : eventlog::MembersSerde<&eventlog::test::Amount::cents> {};

namespace eventlog::test {
namespace {

// Appends a record and runs one version of the application.
absl::Status RunOnce(Log* log, const Program& program) {
  StreamsBuilder builder;
  program(builder.Stream<Text, Text>("in").GroupByKey());
  EVENTLOG_ASSIGN_OR_RETURN(const Topic in, log->OpenTopic("in"));
  EVENTLOG_RETURN_IF_ERROR(in.Append({.key = "k", .value = "v"}));
  EVENTLOG_ASSIGN_OR_RETURN(auto streams, Streams::Start(*log, builder, {.application_id = "app"}));
  EVENTLOG_RETURN_IF_ERROR(streams.CatchUp());
  return streams.Close();
}

Program Windows(const TimeWindows& windows) {
  return [windows](const Grouped& in) { in.WindowedBy(windows).Count("store"); };
}
Program Sessions(const SessionWindows& windows) {
  return [windows](const Grouped& in) { in.WindowedBy(windows).Count("store"); };
}
template <typename A>
Program Aggregate() {
  return [](const Grouped& in) {
    in.Aggregate("store", A(), [](const Text&, A so_far) { return so_far; });
  };
}

struct LogInMemory {
  ManualClock clock;
  Log log = OpenLog({.memory = true, .clock = &clock});
};

TEST_CASE("Start rejects a topology that changes the windows or types of an existing store") {
  const TimeWindows minutes = {.size = absl::Minutes(1)};
  const auto [before, after, had, has] =
      GENERATE_COPY(values<std::tuple<Program, Program, Text, Text>>(
          {{Windows(minutes), Windows({.size = absl::Minutes(5)}), "1m windows, string, int64",
            "5m windows, string, int64"},
           {Windows(minutes), Windows({.size = absl::Minutes(1), .advance = absl::Seconds(10)}),
            "1m windows", "1m windows every 10s"},
           {Sessions({.gap = absl::Minutes(1)}), Sessions({.gap = absl::Minutes(2)}), "1m sessions",
            "2m sessions"},
           {Aggregate<int64_t>(), Windows(minutes), "entries", "1m windows"},
           {Windows(minutes), Sessions({.gap = absl::Minutes(1)}), "1m windows", "1m sessions"},
           {Aggregate<int64_t>(), Aggregate<double>(), "entries, string, int64",
            "entries, string, double"}}));
  LogInMemory memory;
  REQUIRE(RunOnce(&memory.log, before).ok());
  for (int i = 0; i < 2; ++i) {
    const absl::Status refused = RunOnce(&memory.log, after);
    CHECK(ReasonOf(refused) == ErrorReason::kConfigMismatch);
    CHECK_THAT(Text(refused.message()), Contains("the store \"store\" contains " + had) &&
                                            Contains("expects " + has) && Contains("Reset"));
  }
  CHECK(RunOnce(&memory.log, before).ok());
}

TEST_CASE("Start accepts changes that do not affect the format of a store") {
  const TimeWindows minutes = {.size = absl::Minutes(1)};
  TimeWindows others = minutes;
  others.grace = absl::Minutes(1);
  others.emit = EmitStrategy::kOnWindowClose;
  others.retention = absl::Hours(1);
  const auto [before, after] = GENERATE_COPY(
      values<std::pair<Program, Program>>({{Windows(minutes), Windows(others)},
                                           // A user-defined type may be replaced in a later
                                           // version.
                                           {Aggregate<Amount>(), Aggregate<Text>()}}));
  LogInMemory memory;
  REQUIRE(RunOnce(&memory.log, before).ok());
  const absl::Status status = RunOnce(&memory.log, after);
  INFO(status);
  CHECK(status.ok());
}

TEST_CASE("Start accepts a store whose types and windows were never recorded, and records them") {
  LogInMemory memory;
  const Program minutes = Windows({.size = absl::Minutes(1)});
  REQUIRE(RunOnce(&memory.log, minutes).ok());
  {
    // Remove the shape, as in commits of older eventlog versions and of Kafka Streams.
    auto offsets = *memory.log.CommittedOffsets("app");
    REQUIRE(offsets.size() == 1);
    auto metadata = streams_internal::DecodeCommitMetadata(offsets[0].metadata);
    REQUIRE(std::exchange(metadata.shapes, {}).size() == 1);
    offsets[0].metadata = EncodeCommitMetadata(metadata);
    auto consumer = memory.log.NewConsumer({.group = "app", .topics = {"in"}});
    REQUIRE(consumer->Commit(offsets).ok());
  }
  REQUIRE(RunOnce(&memory.log, minutes).ok());
  CHECK(ReasonOf(RunOnce(&memory.log, Windows({.size = absl::Minutes(5)}))) ==
        ErrorReason::kConfigMismatch);
}

}  // namespace
}  // namespace eventlog::test
