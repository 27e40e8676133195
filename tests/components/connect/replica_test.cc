// Tests of connectors that run on every replica of a log. Only those of the leader are active.
#include <string>

#include "components/connect/systems.h"
#include "components/replication/machines.h"
#include "eventlog/connector.h"
#include "support/catch.h"
#include "support/must.h"

namespace eventlog::test {
namespace {

using State = ConnectorDescription::State;

Connector StartSink(Replica* replica, Target* target) {
  return Must(Connector::Start(replica->log(), std::make_unique<TargetTask>(target),
                               {.name = "sink", .topics = {"numbers"}}));
}

Connector StartSource(Replica* replica, Origin* origin) {
  return Must(
      Connector::Start(replica->log(), std::make_unique<OriginTask>(origin), {.name = "source"}));
}

TEST_CASE("the connectors of a follower resume the work after it is promoted") {
  Machines machines;
  Replica leader = machines.Open(&machines.disks[0], "a");
  Replica standby = machines.Open(&machines.disks[1], "b", "a");
  Origin origin = {.end = 10};
  Target target;
  int calls = 0;  // calls of the standby's tasks
  Origin idle_origin = origin;
  Target idle_target;
  idle_origin.fault = idle_target.fault = [&calls](std::string_view, bool) {
    ++calls;
    return absl::OkStatus();
  };
  Connector source = StartSource(&leader, &origin);
  Connector sink = StartSink(&leader, &target);
  Connector idle_source = StartSource(&standby, &idle_origin);
  Connector idle_sink = StartSink(&standby, &idle_target);
  REQUIRE(source.CatchUp(absl::Seconds(1)) == absl::OkStatus());
  REQUIRE(sink.CatchUp(absl::Seconds(1)) == absl::OkStatus());
  machines.Run(leader, absl::Seconds(5));
  for (Connector* const idle : {&idle_source, &idle_sink}) {
    CHECK(ReasonOf(idle->CatchUp(absl::Seconds(2))) == ErrorReason::kTimedOut);
    CHECK(idle->Describe().state == State::kFollowing);
  }
  CHECK(calls == 0);

  leader = Replica();
  REQUIRE(standby.Promote().ok());
  idle_origin.end = 20;
  REQUIRE(idle_source.CatchUp(absl::Seconds(5)) == absl::OkStatus());
  REQUIRE(idle_sink.CatchUp(absl::Seconds(5)) == absl::OkStatus());
  CHECK(target.rows.size() == 10);
  CHECK(idle_target.rows.size() == 10);
  CHECK(idle_target.Values().front() == "10");
  CHECK(source.Describe().state == State::kClosed);
}

}  // namespace
}  // namespace eventlog::test
