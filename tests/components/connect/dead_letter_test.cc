// Tests of the dead letters of sources and sinks, and of their redrive.
#include "eventlog/dead_letter.h"

#include <string>
#include <utility>
#include <vector>

#include "components/connect/systems.h"
#include "eventlog/connector.h"
#include "eventlog/eventlog.h"
#include "eventlog/metrics.h"
#include "eventlog/redrive.h"
#include "eventlog/testing/manual_clock.h"
#include "support/catch.h"
#include "support/worlds.h"

namespace eventlog::test {
namespace {

using Catch::Contains;
using Strings = std::vector<std::string>;

// Returns the same result until the log has stored it.
class FixedSource final : public SourceTask {
 public:
  explicit FixedSource(SourceRecords result) : result_(std::move(result)) {}

  absl::Status Start(std::string_view position) override {
    is_done_ = !position.empty();
    return absl::OkStatus();
  }
  absl::Status Poll(absl::Duration /*timeout*/, SourceRecords* out) override {
    out->remaining = 0;
    if (!std::exchange(is_done_, true)) *out = result_;
    return absl::OkStatus();
  }

 private:
  const SourceRecords result_;
  bool is_done_ = false;
};

struct DeadLetterWorld {
  Connector StartSource(const std::string& dead_letter_topic) {
    SourceRecords result = {.position = "end", .remaining = 2};
    const absl::Time time = clock.Now();
    result.records = {{.topic = "orders", .offset = 1, .timestamp = time, .value = "first"},
                      {.topic = "stock", .offset = 2, .value = "without a key"},
                      {.topic = "orders", .offset = 3, .value = std::string(100'000, 'x')},
                      {.topic = "orders", .offset = 4, .value = "last"}};
    REQUIRE(log.OpenTopic("stock", {.cleanup_policy = CleanupPolicy::kCompact}).ok());
    return Connector::Start(log, std::make_unique<FixedSource>(result),
                            {.name = "source", .dead_letter_topic = dead_letter_topic})
        .value();
  }
  RedriveCounts RedriveAll(const std::string& name) {
    return Redrive(&log, {.group = name, .dead_letter_topic = "dead", .connector = true}).value();
  }

  ManualClock clock;
  Log log = *Log::Open(
      {.memory = true, .max_write_bytes = 64 << 10, .max_record_bytes = 8 << 10, .clock = &clock});
};

TEST_CASE("a rejected record of a source is named, and its backlog ages") {
  DeadLetterWorld world;
  Connector source = world.StartSource("");
  CHECK_THAT(source.CatchUp(absl::Seconds(90)).ToString(), Contains("record 2 for topic stock"));
  CHECK(source.Describe().lag == 6);
  CHECK_THAT(PrometheusText(world.log),
             Contains("eventlog_connector_backlog{connector=\"source\"} 6") &&
                 Contains("eventlog_connector_backlog_age_seconds{connector=\"source\"} 90"));
}

TEST_CASE("the dead letters of a source lose nothing, and stop no other record") {
  DeadLetterWorld world;
  Connector source = world.StartSource("dead");
  REQUIRE(source.CatchUp(absl::Seconds(1)) == absl::OkStatus());
  CHECK(ReadTopic(&world.log, "orders") == Strings{"first", "last"});
  CHECK(source.Describe().dead_letters == 2);
  CHECK(source.Describe().lag == 0);
  CHECK_THAT(source.Describe().warning, Contains("record 3 for topic orders"));

  REQUIRE(world.log.DeleteTopic("stock").ok());
  CHECK(world.RedriveAll("source").moved == 1);
  CHECK(ReadTopic(&world.log, "stock") == Strings{"without a key"});
  std::string parts;
  for (const std::string& part : ReadTopic(&world.log, "dead")) parts += part;
  CHECK(parts == std::string(100'000, 'x'));
}

TEST_CASE("a redrive delivers the dead letters of a sink to that sink only") {
  DeadLetterWorld world;
  const Topic orders = *world.log.OpenTopic("orders");
  for (const char* value : {"a", "bad", "c"}) {
    REQUIRE(orders.Append({.key = "k", .value = value, .headers = {{"h", "1"}}}).ok());
  }
  Target target;
  if (GENERATE(false, true)) target.offsets.emplace();
  const auto start = [&] {
    return Connector::Start(world.log, std::make_unique<TargetTask>(&target),
                            {.name = "sink", .topics = {"orders"}, .dead_letter_topic = "dead"})
        .value();
  };
  Connector sink = start();
  REQUIRE(sink.CatchUp(absl::Seconds(1)).ok());
  CHECK(world.RedriveAll("sink").moved == 1);
  REQUIRE(sink.CatchUp(absl::Seconds(1)).ok());
  CHECK(sink.Describe().dead_letters == 2);

  target.refused = "";
  CHECK(world.RedriveAll("sink").moved == 1);
  REQUIRE(sink.CatchUp(absl::Seconds(1)).ok());
  REQUIRE(sink.Close().ok());
  REQUIRE(start().CatchUp(absl::Seconds(1)).ok());
  REQUIRE(target.Values() == Strings{"a", "c", "bad"});
  CHECK(target.rows[2].topic == "orders");
  CHECK(target.rows[2].offset == 1);
  CHECK(target.rows[2].headers == target.rows[0].headers);
  CHECK(ReadTopic(&world.log, "orders").size() == 3);
  CHECK(ReadTopic(&world.log, "dead").empty());
}

}  // namespace
}  // namespace eventlog::test
