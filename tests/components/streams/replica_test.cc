// Runs the same application on each replica. The leader's instance processes records, and the
// others keep their stores up to date.
#include <string>

#include "components/replication/machines.h"
#include "components/streams/whole_program.h"
#include "support/catch.h"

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
  const auto store = Must(run.streams().Store(run.program().counts));
  return store.Get(page)->value_or(0);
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

}  // namespace
}  // namespace eventlog::test
