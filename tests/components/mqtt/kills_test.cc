// Kills the source's process, the broker, or both at random times.
#include <signal.h>
#include <sys/wait.h>
#include <unistd.h>

#include <functional>
#include <random>
#include <set>
#include <string>
#include <vector>

#include "components/mqtt/broker.h"
#include "eventlog/eventlog.h"
#include "eventlog/mqtt_source.h"
#include "support/catch.h"
#include "support/environment.h"
#include "support/worlds.h"

namespace eventlog::test {
namespace {

constexpr int kMessages = 300;  // in each round

absl::StatusOr<Connector> StartSource(Log& log, const Mosquitto& broker) {
  return Connector::Start(log,
                          MqttSource({.server = broker.server(),
                                      .client_id = "plant-1",
                                      .subscriptions = {"sensors/+"},
                                      .topic = "readings"}),
                          {.name = "sensors", .retry_backoff = absl::Milliseconds(5)});
}

pid_t ForkSource(const std::string& directory, const Mosquitto& broker) {
  const pid_t child = fork();
  REQUIRE(child >= 0);
  if (child != 0) return child;
  auto log = Log::Open({.directory = directory});
  if (!log.ok()) _exit(1);
  const auto source = StartSource(*log, broker);
  if (source.ok()) pause();
  _exit(1);
}

void Kill(pid_t child) {
  int status = 0;
  kill(child, SIGKILL);
  REQUIRE(waitpid(child, &status, 0) == child);
  REQUIRE(WIFSIGNALED(status));
}

TEST_CASE("no MQTT message is lost when the source or the broker is killed") {
  const uint64_t kills = FromEnvironment("EVENTLOG_KILLS", 25);
  const uint64_t seed = FromEnvironment("EVENTLOG_SEED", std::random_device()());
  INFO("EVENTLOG_SEED=" << seed);
  std::mt19937_64 random(seed);
  const TempDir directory;
  Mosquitto broker;
  {  // subscribe first: the broker queues messages only for existing subscriptions
    Log log = OpenLog({.directory = directory / "log"});
    REQUIRE(StartSource(log, broker)->CatchUp(absl::Seconds(10)).ok());
  }
  std::set<std::string> sent;
  pid_t source = ForkSource(directory / "log", broker);
  for (uint64_t i = 0; i < kills; ++i) {
    {
      Publisher publisher(broker);
      for (int n = 0; n < kMessages; ++n) {
        publisher.Publish({"sensors/" + std::to_string(n % 7), std::to_string(sent.size())});
        sent.insert(std::to_string(sent.size()));
      }
    }
    broker.Save();
    const uint64_t victims = 1 + random() % 3;
    absl::SleepFor(absl::Milliseconds(random() % 50));
    if ((victims & 1) != 0) Kill(source);
    if ((victims & 2) != 0) broker.Stop(SIGKILL);
    if ((victims & 2) != 0) broker.Start();
    if ((victims & 1) != 0) source = ForkSource(directory / "log", broker);
  }
  Kill(source);
  Log log = OpenLog({.directory = directory / "log"});
  const absl::Status caught_up = StartSource(log, broker)->CatchUp(absl::Seconds(15));
  INFO(caught_up);
  REQUIRE(caught_up.ok());
  const std::vector<std::string> received = ReadTopic(&log, "readings");
  CHECK(std::set<std::string>(received.begin(), received.end()) == sent);
}

}  // namespace
}  // namespace eventlog::test
