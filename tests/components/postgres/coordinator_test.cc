// Tests the coordinator of replicas, also across a promotion of the database.
#include <fstream>
#include <map>
#include <memory>
#include <string>

#include "components/postgres/server.h"
#include "eventlog/errors.h"
#include "eventlog/postgres_coordinator.h"
#include "eventlog/replica.h"
#include "eventlog/testing/fault_network.h"
#include "eventlog/testing/manual_clock.h"
#include "eventlog/testing/memory_file_system.h"
#include "support/catch.h"
#include "support/must.h"

namespace eventlog::test {
namespace {

std::unique_ptr<Coordinator> CoordinatorOn(const PostgresServer& server,
                                           const std::string& user = "postgres") {
  return Must(NewPostgresCoordinator({.connection = server.connection(user), .name = "it's"}));
}

// Replaces the server with a standby that has the state of its last Save.
void FallBackToStandby(PostgresServer* server) {
  server->Restore();
  server->Stop(SIGINT);
  std::ofstream(server->data() + "/standby.signal").close();
  REQUIRE(chmod((server->data() + "/standby.signal").c_str(), 0666) == 0);
  server->Start();
}

TEST_CASE("the PostgreSQL coordinator compares and sets, as a user without privileges",
          "[postgres]") {
  PostgresServer server({"synchronous_commit=off", "wal_writer_delay=10s"});
  REQUIRE(CoordinatorOn(server)->Read().ok());  // creates the table
  REQUIRE(server.RunSql("CREATE USER shop; "
                        "GRANT SELECT, INSERT, UPDATE ON eventlog_leadership TO shop") == "");
  const auto one = CoordinatorOn(server, "shop");
  const auto other = CoordinatorOn(server, "shop");
  CHECK(Must(one->Read()).version == 0);
  CHECK(absl::IsAborted(one->CompareAndSet(5, "no such version").status()));
  const std::string value("a\0b\xff", 4);
  const int64_t first = Must(one->CompareAndSet(0, value));
  const Coordinator::Entry stored = Must(other->Read());
  CHECK(stored.value == value);
  CHECK(stored.version == first);
  CHECK(absl::IsAborted(other->CompareAndSet(0, "too late").status()));
  CHECK(Must(other->CompareAndSet(first, "second")) > first);
  CHECK(absl::IsAborted(one->CompareAndSet(first, "too late").status()));

  server.Stop(SIGQUIT);  // loses asynchronous commits
  CHECK(absl::IsUnavailable(one->Read().status()));
  server.Start();
  const Coordinator::Entry recovered = Must(one->Read());
  CHECK(recovered.value == "second");
  CHECK_FALSE(recovered.may_be_rolled_back);
  const Frozen frozen(server);
  CHECK(absl::IsUnavailable(one->Read().status()));
}

TEST_CASE("the PostgreSQL coordinator refuses a standby, and reports its promotion", "[postgres]") {
  PostgresServer server;
  const auto coordinator = CoordinatorOn(server);
  REQUIRE(coordinator->Read().ok());
  const int64_t version = Must(coordinator->CompareAndSet(0, "before"));
  server.Save();
  FallBackToStandby(&server);
  REQUIRE_FALSE(coordinator->Read().ok());  // its connection has ended
  CHECK_THAT(coordinator->Read().status().ToString(), Catch::Contains("read-only"));
  REQUIRE(server.RunSql("SELECT pg_promote()") == "t");
  CHECK(absl::IsAborted(coordinator->CompareAndSet(version, "unaware").status()));
  CHECK(Must(coordinator->Read()).may_be_rolled_back);
  REQUIRE(coordinator->CompareAndSet(version, "after").ok());
  CHECK_FALSE(Must(coordinator->Read()).may_be_rolled_back);
}

TEST_CASE("a promotion of PostgreSQL that loses a removal from the ISR loses no record",
          "[postgres]") {
  PostgresServer server;
  ManualClock clock;
  FaultNetwork network(&clock);
  struct Member {
    MemoryFileSystem disk;
    std::unique_ptr<Coordinator> coordinator;
    Replica replica;
  };
  std::map<std::string, Member> members;
  const auto start = [&](const std::string& name) {
    Member& member = members[name];
    member.coordinator = CoordinatorOn(server);
    ReplicaOptions options = network.Node(name);
    options.coordinator = member.coordinator.get();
    member.replica = Must(
        Replica::Open({.directory = "log", .clock = &clock, .file_system = &member.disk}, options));
  };
  const auto run = [&](int seconds) {
    for (int i = 0; i < 10 * seconds; ++i) {
      clock.Advance(absl::Milliseconds(100));
      for (auto& [name, member] : members) member.replica.log().RunMaintenance().IgnoreError();
    }
  };
  start("a");
  const Topic topic = Must(members["a"].replica.log().OpenTopic("t"));
  for (const char* name : {"b", "c"}) start(name);
  run(10);
  REQUIRE(members["c"].replica.Describe().is_ready);
  server.Save();
  run(5);
  members["c"].replica = Replica();
  REQUIRE(topic.Append({.value = "only on a and b"}).ok());
  for (const char* name : {"a", "b"}) members[name].disk.CutPower();
  for (const char* name : {"a", "b"}) members[name].replica = Replica();

  FallBackToStandby(&server);
  REQUIRE(server.RunSql("SELECT pg_promote()") == "t");
  start("c");
  const absl::Status alone = members["c"].replica.AwaitLeadership(absl::Minutes(1));
  CHECK_THAT(alone.ToString(), Catch::Contains("may have more records"));
  for (const char* name : {"a", "b"}) start(name);
  run(30);
  for (auto& [name, member] : members) {
    CAPTURE(name);
    CHECK(member.replica.Describe().problem == "");
    CHECK(Must(member.replica.log().OpenTopic("t")).GetWatermarks(0)->high_watermark == 1);
  }
}

TEST_CASE("invalid PostgreSQL coordinator options are rejected", "[postgres]") {
  CHECK(ReasonOf(NewPostgresCoordinator({}).status()) == ErrorReason::kInvalidOption);
  const absl::Status leaky =
      NewPostgresCoordinator({.connection = "postgresql://u:secret@h/d", .name = "n"}).status();
  CHECK(ReasonOf(leaky) == ErrorReason::kInvalidOption);
  CHECK_FALSE(leaky.ToString().contains("secret"));
}

}  // namespace
}  // namespace eventlog::test
