// Tests of sources. The clock is manual, so CatchUp does the work.
#include <string>
#include <vector>

#include "components/connect/systems.h"
#include "eventlog/connector.h"
#include "eventlog/eventlog.h"
#include "eventlog/testing/manual_clock.h"
#include "support/catch.h"
#include "support/worlds.h"

namespace eventlog::test {
namespace {

using Catch::Contains;

struct World {
  Connector Start(ConnectorOptions options = {}) {
    if (options.name.empty()) options.name = "source";
    return Must(Connector::Start(log, std::make_unique<OriginTask>(&origin), options));
  }

  ManualClock clock;
  Log log = *Log::Open({.memory = true, .clock = &clock});
  Origin origin;
};

std::vector<std::string> Numbers(int end) {
  std::vector<std::string> numbers;
  for (int i = 0; i < end; ++i) numbers.push_back(std::to_string(i));
  return numbers;
}

TEST_CASE("a restarted source resumes at the position stored in the log") {
  World world;
  for (const int end : {100, 200}) {
    world.origin.end = end;
    Connector connector = world.Start();
    REQUIRE(connector.CatchUp(absl::ZeroDuration()) == absl::OkStatus());
    CHECK(connector.Describe().records == 100);
  }
  CHECK(ReadTopic(&world.log, "numbers") == Numbers(200));
}

TEST_CASE("a source runs in only one process of a shared log and survives owner failover") {
  const TempDir directory;
  Log owner = OpenLog({.directory = directory.path(), .shared = true});
  Log guest = OpenLog({.directory = directory.path(), .shared = true});
  Origin origin;
  origin.end = 5000;
  const auto start = [&](Log& log) {
    return Connector::Start(log, std::make_unique<OriginTask>(&origin),
                            {.name = "source", .max_poll_records = 10});
  };
  auto connector = start(guest);
  REQUIRE(connector.status() == absl::OkStatus());
  CHECK(ReasonOf(start(owner).status()) == ErrorReason::kGroupActive);
  REQUIRE(owner.Close().ok());
  CHECK(connector->CatchUp(absl::Minutes(1)) == absl::OkStatus());
  CHECK((ReadTopic(&guest, "numbers") == Numbers(5000)));
}

TEST_CASE("a source connector stores each record exactly once, whichever call to its task fails") {
  World world;
  world.origin.end = 50;
  const std::string failing = GENERATE("Start", "Poll", "Commit");
  int calls = 0;
  world.origin.fault = [&](std::string_view call, bool) {
    return call == failing && ++calls % 3 != 0 ? absl::UnavailableError("away") : absl::OkStatus();
  };
  Connector connector = world.Start();
  CHECK(connector.CatchUp(absl::Hours(1)) == absl::OkStatus());
  CHECK(ReadTopic(&world.log, "numbers") == Numbers(50));
}

TEST_CASE("a source connector stores its position even if the transform drops all records") {
  World world;
  world.origin.end = 10;
  {
    Connector connector = world.Start({.transform = [](Record&) { return false; }});
    REQUIRE(connector.CatchUp(absl::ZeroDuration()) == absl::OkStatus());
    CHECK(connector.Describe().records == 0);
  }
  REQUIRE(world.Start().CatchUp(absl::ZeroDuration()) == absl::OkStatus());
  CHECK(world.log.ListTopics()->empty());
}

TEST_CASE("a record that the log rejects blocks the source, and the error names its topic") {
  World world;
  world.origin.end = 2;
  bool large = true;
  Connector connector = world.Start({.transform = [&](Record& record) {
    if (large && record.value == "1") record.value = std::string(2 << 20, 'x');
    return true;
  }});
  const absl::Status late = connector.CatchUp(absl::Seconds(1));
  CHECK_THAT(std::string(late.message()),
             Contains("topic numbers: cannot append a record of 20971"));
  CHECK(ReadTopic(&world.log, "numbers").empty());
  large = false;
  CHECK(connector.CatchUp(absl::Seconds(1)) == absl::OkStatus());
  CHECK(ReadTopic(&world.log, "numbers") == Numbers(2));
}

// A source that never advances its position.
class StuckSource : public SourceTask {
 public:
  absl::Status Start(std::string_view /*position*/) override { return absl::OkStatus(); }
  absl::Status Poll(absl::Duration /*timeout*/, SourceRecords* out) override {
    out->records.push_back({.topic = "lost", .value = "v"});
    out->position = "here";
    return absl::OkStatus();
  }
};

TEST_CASE("a source connector fails if its task returns records without advancing its position") {
  World world;
  auto connector = Connector::Start(world.log, std::make_unique<StuckSource>(), {.name = "lost"});
  const absl::Status late = connector->CatchUp(absl::Seconds(1));
  CHECK_THAT(std::string(late.message()), Contains("without advancing its position"));
  CHECK(ReadTopic(&world.log, "lost").size() == 1);
}

TEST_CASE("a source continues writing after its topic is deleted and recreated") {
  World world;
  world.origin.end = 2;
  Connector connector = world.Start();
  REQUIRE(connector.CatchUp(absl::ZeroDuration()) == absl::OkStatus());
  REQUIRE(world.log.DeleteTopic("numbers").ok());
  world.origin.end = 4;
  REQUIRE(connector.CatchUp(absl::Seconds(1)) == absl::OkStatus());
  CHECK(ReadTopic(&world.log, "numbers") == std::vector<std::string>{"2", "3"});
}

// A source that always returns a record, but reports when it has caught up.
class Endless : public SourceTask {
 public:
  absl::Status Start(std::string_view /*position*/) override { return absl::OkStatus(); }
  absl::Status Poll(absl::Duration /*timeout*/, SourceRecords* out) override {
    out->records.push_back({.topic = "endless", .value = "v"});
    out->position = std::to_string(++polls_);
    out->caught_up = polls_ >= 5;
    return absl::OkStatus();
  }

 private:
  int polls_ = 0;
};

TEST_CASE("CatchUp returns for a source that always has more records") {
  World world;
  auto connector = Connector::Start(world.log, std::make_unique<Endless>(), {.name = "endless"});
  CHECK(connector->CatchUp(absl::ZeroDuration()) == absl::OkStatus());
  CHECK(ReadTopic(&world.log, "endless").size() == 5);
}

// A source that warns of data loss with its second record.
class LossySource : public SourceTask {
 public:
  absl::Status Start(std::string_view /*position*/) override { return absl::OkStatus(); }
  absl::Status Poll(absl::Duration /*timeout*/, SourceRecords* out) override {
    if (++polls_ == 2) out->warning = "some are lost";
    if (polls_ <= 3) out->records.push_back({.topic = "rest", .value = "v"});
    return absl::OkStatus();
  }

 private:
  int polls_ = 0;
};

TEST_CASE("a source's warning is reported, and the source continues") {
  std::vector<std::string> events;
  ManualClock clock;
  Log log = *Log::Open({.memory = true, .clock = &clock, .observer = [&](const LogEvent& event) {
                          if (event.kind == LogEvent::Kind::kConnectorError) {
                            events.emplace_back(event.message);
                          }
                        }});
  auto connector = Connector::Start(log, std::make_unique<LossySource>(), {.name = "plant"});
  REQUIRE(connector->CatchUp(absl::ZeroDuration()) == absl::OkStatus());
  const ConnectorDescription now = connector->Describe();
  CHECK(now.state == ConnectorDescription::State::kRunning);
  CHECK(now.records == 3);
  CHECK(now.warning == "some are lost");
  CHECK(events == std::vector<std::string>{"connector plant: some are lost"});
}

TEST_CASE("invalid source options are rejected") {
  World world;
  const auto started = Connector::Start(
      world.log, std::make_unique<OriginTask>(&world.origin),
      {.topics = {"t"}, .dead_letter_topic = "d", .retry_backoff = absl::Hours(1)});
  CHECK(ReasonOf(started.status()) == ErrorReason::kInvalidOption);
  CHECK_THAT(std::string(started.status().message()),
             Contains("name must not be empty; retry_backoff must be 1 ms to 1 min; the option "
                      "'topics' applies only to sinks"));
}

}  // namespace
}  // namespace eventlog::test
