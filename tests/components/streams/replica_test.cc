// Runs the same application on each replica. The leader's instance processes records, and the
// others keep their stores up to date.
#include <memory>
#include <string>
#include <vector>

#include "components/replication/machines.h"
#include "components/streams/whole_program.h"
#include "support/catch.h"
#include "support/environment.h"

namespace eventlog::test {
namespace {

using State = StreamsDescription::State;

const absl::Time kBegin = absl::FromUnixSeconds(946'684'800);  // ManualClock's start time

Results Undisturbed(const Input& input) {
  WholeRun run(input, 2);
  REQUIRE(run.Open({.memory = true}).ok());
  REQUIRE(run.Finish().ok());
  return run.Read();
}

int64_t CountOf(const WholeRun& run, const std::string& page) {
  const auto store = run.streams().Store(run.program().counts);
  REQUIRE(store.ok());
  return store->Get(page)->value_or(0);
}

TEST_CASE("Streams on a follower serves queries and starts processing after promotion") {
  const Input input = RandomInput(1, 4, 50, kBegin);
  Machines machines;
  Replica leader = machines.Open(&machines.disks[0], "a");
  Replica standby = machines.Open(&machines.disks[1], "b", "a");
  WholeRun second(input, 2, standby.log());
  REQUIRE(second.Start().ok());  // before the topics exist
  WholeRun first(input, 2, leader.log());
  REQUIRE(first.OpenTopics().ok());
  REQUIRE(first.Start().ok());
  for (int i = 0; i < 2; ++i) {
    REQUIRE(*first.AppendNext());
    REQUIRE(first.streams().CatchUp().ok());
  }
  machines.Run(leader, absl::Seconds(1));
  CHECK(ReasonOf(second.streams().CatchUp()) == ErrorReason::kNotLeader);
  CHECK(second.streams().Describe().state == State::kFollowing);
  CHECK(CountOf(first, "page1") > 0);
  CHECK(CountOf(second, "page1") == CountOf(first, "page1"));

  leader = Replica();
  REQUIRE(standby.Promote().ok());
  REQUIRE(second.Finish().ok());
  CHECK(second.streams().Describe().state == State::kRunning);
  CHECK(Difference(Undisturbed(input), second.Read()) == "");

  leader = machines.Open(&machines.disks[0], "a", "b");
  machines.Run(standby, absl::Seconds(1));
  WholeRun third(input, 2, leader.log());
  REQUIRE(third.Start().ok());
  CHECK(third.streams().Describe().state == State::kFollowing);
  static_cast<void>(third.streams().CatchUp());
  CHECK(CountOf(third, "page1") == CountOf(second, "page1"));
}

// An instance may miss a period as follower entirely, if it falls between two of its iterations.
TEST_CASE("Streams processes each record exactly once across repeated leader changes", "[once]") {
  const uint64_t first = FromEnvironment("EVENTLOG_STREAMS_SEED", 1);
  for (uint64_t seed = first; seed < first + 10; ++seed) {
    INFO("seed " << seed);
    const Input input = RandomInput(seed, 12, 20, kBegin, absl::Seconds(15));
    Rng dice(seed);
    ManualClock clock;
    FaultNetwork network(&clock);
    const std::string names[] = {"a", "b"};
    std::vector<Replica> replicas;
    std::vector<std::unique_ptr<WholeRun>> runs;
    for (const std::string& name : names) {
      auto replica = Replica::Open({.memory = true, .clock = &clock}, network.Node(name));
      REQUIRE(replica.ok());
      replicas.push_back(*std::move(replica));
      runs.push_back(std::make_unique<WholeRun>(input, 2, replicas.back().log()));
      if (runs.size() == 1) REQUIRE(runs.back()->OpenTopics().ok());
      REQUIRE(runs.back()->Start().ok());
    }
    std::size_t leader = 0;
    const auto settle = [&] {
      for (int i = 0; i < 100; ++i) {
        clock.Advance(absl::Milliseconds(100));
        REQUIRE(replicas[leader].log().RunMaintenance().ok());
      }
    };
    settle();
    bool has_more = true;
    while (has_more) {
      if (dice.Chance(128)) {
        network.Isolate(names[leader]);
        leader = 1 - leader;
        const absl::Status leads = replicas[leader].AwaitLeadership(absl::Minutes(1));
        INFO(leads);
        REQUIRE(leads.ok());
        network.Heal();
        settle();
        if (dice.Chance(64)) static_cast<void>(runs[1 - leader]->streams().CatchUp());
      }
      const auto appended = runs[leader]->AppendNext();
      INFO(appended.status());
      REQUIRE(appended.ok());
      has_more = *appended;
      const absl::Status done = runs[leader]->streams().CatchUp();
      INFO(done);
      REQUIRE(done.ok());
    }
    REQUIRE(DifferenceByKey(Undisturbed(input), runs[leader]->Read()) == "");
  }
}

}  // namespace
}  // namespace eventlog::test
