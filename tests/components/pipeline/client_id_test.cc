// Tests of the default MQTT client ID, which distinguishes logs that use the same pipeline file.
#include <string>
#include <vector>

#include "absl/time/clock.h"
#include "components/mqtt/broker.h"
#include "eventlog/eventlog.h"
#include "eventlog/mqtt_source.h"
#include "pipeline/pipeline.h"
#include "support/catch.h"
#include "support/log_files.h"
#include "support/temp_dir.h"
#include "support/worlds.h"

namespace eventlog::pipeline {
namespace {

using Strings = std::vector<std::string>;

Pipeline PlantPipeline(const test::Mosquitto& broker,
                       const std::string& settings = "subscriptions = ['sensors/#']") {
  return *ParsePipeline("pipeline.toml", "[plant]\nfrom = '" + broker.server() +
                                             "'\ntopic = 'readings'\n" + settings);
}

Log NewLog() {
  Log log = test::OpenLog({.memory = true});
  REQUIRE(log.CreateTopic("readings").ok());
  return log;
}

// Runs the pipeline's only connector.
std::unique_ptr<Running> Start(const Pipeline& pipeline, Log& log) {
  return test::Must(pipeline.connectors.at(0).start(log, /*standby=*/false));
}

// Blocks until the log has stored the source's position, which implies that the broker has a
// session.
void AwaitSession(Log& log) {
  for (int i = 0; i < 2'000 && log.CommittedOffsets("plant")->empty(); ++i) {
    absl::SleepFor(absl::Milliseconds(5));
  }
  REQUIRE(!log.CommittedOffsets("plant")->empty());
}

Strings AwaitReadings(Log* log, std::size_t count) {
  for (int i = 0; i < 2'000 && test::ReadTopic(log, "readings").size() < count; ++i) {
    absl::SleepFor(absl::Milliseconds(5));
  }
  return test::ReadTopic(log, "readings");
}

TEST_CASE("two logs with the same pipeline file each receive all MQTT messages", "[pipeline]") {
  const test::Mosquitto broker;
  const Pipeline pipeline = PlantPipeline(broker);
  Log logs[] = {NewLog(), NewLog()};
  std::vector<std::unique_ptr<Running>> running;
  for (Log& log : logs) {
    running.push_back(Start(pipeline, log));
    AwaitSession(log);
  }
  test::Publisher(broker).Publish({"sensors/a", "1"});
  for (Log& log : logs) CHECK(AwaitReadings(&log, 1) == Strings{"1"});

  running.clear();
  test::Publisher(broker).Publish({"sensors/a", "2"});
  for (Log& log : logs) running.push_back(Start(pipeline, log));
  for (Log& log : logs) CHECK(AwaitReadings(&log, 2) == Strings{"1", "2"});
}

TEST_CASE("a pipeline's MQTT source keeps a client ID it used before, so queued messages arrive",
          "[pipeline]") {
  const test::Mosquitto broker;
  Log log = NewLog();
  {
    auto source = Connector::Start(log,
                                   MqttSource({.server = broker.server(),
                                               .client_id = "plant",
                                               .subscriptions = {"sensors/#"},
                                               .topic = "readings"}),
                                   {.name = "plant"});
    REQUIRE(source->CatchUp(absl::Seconds(15)) == absl::OkStatus());
  }
  test::Publisher(broker).Publish({"sensors/a", "1"});
  const auto running = Start(PlantPipeline(broker), log);
  CHECK(AwaitReadings(&log, 1) == Strings{"1"});
}

TEST_CASE("a check leaves the MQTT session of the source alone", "[pipeline]") {
  const test::Mosquitto broker;
  const Pipeline pipeline = PlantPipeline(broker, "client_id = 'c'\nsubscriptions = ['sensors/#']");
  Log log = NewLog();
  auto running = Start(pipeline, log);
  AwaitSession(log);
  running.reset();
  const Pipeline edited = PlantPipeline(broker, "client_id = 'c'\nsubscriptions = ['other/#']");
  test::Must(edited.connectors.at(0).check());
  test::Publisher publisher(broker);
  publisher.Publish({"other/a", "not subscribed"});
  publisher.Publish({"sensors/a", "1"});
  running = Start(pipeline, log);
  CHECK(AwaitReadings(&log, 1) == Strings{"1"});
}

}  // namespace
}  // namespace eventlog::pipeline
