// Runs a workload through restarts and on a faulty network.
#include <random>

#include "components/remote/workload.h"
#include "eventlog/testing/fault_network.h"

namespace eventlog::test {
namespace {

TEST_CASE("100 restarts of the server cause no error and repeat no job", "[remote]") {
  ServedLog served;
  RemoteClient clients[] = {served.Connect(), served.Connect()};
  RemoteWorkload workload({&clients[0].log, &clients[1].log});
  for (int restart = 0; restart < 100; ++restart) {
    const int64_t before = workload.acknowledged();
    REQUIRE(Eventually([&] { return workload.acknowledged() > before + restart % 4; }));
    served.Stop();
    served.Start();
  }
  workload.Finish(served.log());
  CHECK(workload.errors().empty());
  CHECK(workload.repeated_jobs() == 0);
}

TEST_CASE("lost, duplicated and late messages, and clients that are cut off, change no result",
          "[remote]") {
  const uint64_t seed = GENERATE(1U, 2U);
  std::mt19937_64 random(seed);
  FaultNetwork network(Clock::System());
  Log own = Must(Log::Open({.memory = true}));
  const LogServerOptions options = {network.Node("log").transport, "log"};
  LogServer server = Must(LogServer::Start(own, options));
  const auto connect = [&](const char* name) {
    return Must(OpenRemote({network.Node(name).transport, {"log"}, "", absl::Seconds(1)}));
  };
  Log clients[] = {connect("a"), connect("b"), connect("c")};
  RemoteWorkload workload({&clients[0], &clients[1], &clients[2]});
  for (int step = 0; step < 8; ++step) {
    network.Heal();
    if (random() % 4 != 0) network.Disturb(random());
    if (random() % 2 == 0) network.Isolate(std::string(1, static_cast<char>('a' + random() % 3)));
    if (random() % 3 == 0) {
      server.Close();
      server = Must(LogServer::Start(own, options));
    }
    absl::SleepFor(absl::Milliseconds(random() % 1500));
  }
  network.Heal();
  workload.Finish(own);
  for (const std::string& error : workload.errors()) {
    CHECK_THAT(error, Catch::Matches("TIMED_OUT|NOT_HELD|GROUP_ACTIVE"));
  }
}

}  // namespace
}  // namespace eventlog::test
