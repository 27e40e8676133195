// Tests the order in which records of several topics and partitions are processed.
#include <algorithm>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "components/streams/driver.h"
#include "eventlog/eventlog.h"
#include "eventlog/streams.h"
#include "eventlog/testing/manual_clock.h"
#include "streams/plan.h"
#include "streams/task.h"
#include "support/catch.h"
#include "support/worlds.h"

namespace eventlog::test {
namespace {

using Text = std::string;
using Lines = std::vector<std::string>;

Text OrderOf(const Text& order, const std::optional<Text>& customer) {
  return order + " of " + customer.value_or("nobody");
}

// Appends the records in one atomic write.
absl::Status Write(const Log& log, const std::vector<std::pair<const char*, Text>>& records) {
  Log here = log.NewHandle();
  WriteBatch batch;
  for (const auto& [topic, value] : records) {
    batch.Append(*here.OpenTopic(topic), {.key = "k", .value = value});
  }
  return here.Write(batch);
}

TEST_CASE("a stream-table join sees a table update from the same atomic write as the record") {
  StreamsBuilder builder;
  const auto orders = builder.Stream<Text, Text>("orders");  // declared before the tables
  const auto names = builder.Table<Text, Text>("names", "names");
  const auto by_key = builder.Stream<Text, Text>("towns")
                          .SelectKey([](const Text&) { return Text("k"); })
                          .ToTable("towns");
  const auto visits = builder.Stream<Text, Text>("visits").GroupByKey().Count("visits");
  const auto both = [](const Text& one, const Text& other) { return one + " in " + other; };
  orders.LeftJoin(names, OrderOf).To("stored");
  orders.LeftJoin(by_key, OrderOf).To("repartitioned");
  orders.LeftJoin(names.Join(by_key, both), OrderOf).To("joined");
  orders.Join(visits, [](const Text& order, int64_t count) { return order + TextOf(count); })
      .To("counted");
  TopologyTestDriver driver = StartDriver(builder);
  REQUIRE(
      Write(driver.log(), {{"orders", "tea"}, {"names", "ann"}, {"towns", "rome"}, {"visits", "1"}})
          .ok());
  REQUIRE(driver.streams().CatchUp().ok());
  CHECK(ReadLines(&driver, "stored") == Lines{"k=tea of ann"});
  CHECK(ReadLines(&driver, "repartitioned") == Lines{"k=tea of rome"});
  CHECK(ReadLines(&driver, "joined") == Lines{"k=tea of ann in rome"});
  CHECK(ReadLines(&driver, "counted") == Lines{"k=tea1"});
}

TEST_CASE("a stream-table join sees a table update that was written during processing") {
  StreamsBuilder builder;
  const Log* log = nullptr;
  builder.Stream<Text, Text>("orders")
      .Peek([&log](const Text& order) {
        if (order == "first") REQUIRE(Write(*log, {{"names", "ann"}, {"orders", "last"}}).ok());
      })
      .LeftJoin(builder.Table<Text, Text>("names", "names"), OrderOf)
      .To("out");
  TopologyTestDriver driver = StartDriver(builder);
  log = &driver.log();
  // More records than one poll returns, so the last order is read by the next poll.
  std::vector<std::pair<const char*, Text>> orders(4500, {"orders", "more"});
  orders.front().second = "first";
  REQUIRE(Write(*log, orders).ok());
  REQUIRE(driver.streams().CatchUp().ok());
  const Lines lines = ReadLines(&driver, "out");
  REQUIRE(lines.size() == 4501);
  CHECK(lines.front() == "k=first of nobody");
  CHECK(lines.back() == "k=last of ann");
}

TEST_CASE("a record appended mid-poll is not dropped as late because another partition is ahead") {
  StreamsBuilder builder;
  const absl::Time begin = absl::FromUnixSeconds(1'800'000'000);
  std::optional<Topic> in;
  builder.Stream<Text, Text>("in")
      .SelectKey([&in, begin](const Text& value) {
        if (value == "first") {
          // Partition 0 has already been polled, and partition 1 will be polled again.
          REQUIRE(in->Append({.value = "a", .timestamp = begin, .partition = 0}).ok());
          const absl::Time later = begin + absl::Seconds(20);
          REQUIRE(in->Append({.value = "b", .timestamp = later, .partition = 1}).ok());
        }
        return Text("k");
      })
      .GroupByKey()
      .WindowedBy(TimeWindows{.size = absl::Seconds(10)})
      .Count("windows");
  ManualClock clock;
  clock.SetWall(begin);
  Log log = OpenLog({.memory = true, .clock = &clock});
  in = *log.OpenTopic("in", {.partitions = 2});
  REQUIRE(in->Append({.value = "first", .timestamp = begin, .partition = 1}).ok());
  auto streams = Must(Streams::Start(log, builder, {.application_id = "app"}));
  REQUIRE(streams.CatchUp().ok());
  int64_t late = 0;
  for (const auto& task : streams.Describe().tasks) late += task.late;
  CHECK(late == 0);
}

// Tasks poll their partitions at different times.
TEST_CASE(
    "a task polls again so that it is not behind records that another task has already read") {
  using namespace streams_internal;  // NOLINT(build/namespaces)
  Log log = OpenLog({.memory = true});
  const Topic in = *log.OpenTopic("in", {.partitions = 2});
  Topology topology;
  topology.AddNode({.name = "Source",
                    .step = [](StreamTask&, const Item&, Next) { return absl::OkStatus(); },
                    .source = topology.AddTopic("in")});
  const StreamsOptions options = {.application_id = "app"};
  const auto plan = Must(MakePlan(&log, topology, options));
  const Program program = {topology, options, &log, log.options(), plan};
  Task first(program, 0, 0);
  Task second(program, 0, 1);
  REQUIRE(first.Open().ok());
  REQUIRE(second.Open().ok());

  Ahead ahead;
  REQUIRE(first.inputs().ReadAhead(1000, &ahead).ok());
  for (const int32_t partition : {0, 1}) {
    REQUIRE(in.Append({.value = "v",
                       .timestamp = absl::FromUnixSeconds(partition + 1),
                       .partition = partition})
                .ok());
  }
  REQUIRE(second.inputs().ReadAhead(1000, &ahead).ok());
  CHECK(ahead.latest == 2'000);
  for (Task* const task : {&first, &second}) {
    REQUIRE(task->Run({.time = ahead.latest}).ok());
    CHECK(task->Describe().records == 1);
  }
}

}  // namespace
}  // namespace eventlog::test
