// Tests `eventlog serve` as a member of a replica set, and the commands that operate the set.
#include <array>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>

#include "components/cli/tool.h"
#include "components/coordination/servers.h"
#include "support/catch.h"
#include "support/eventually.h"
#include "support/free_port.h"

namespace eventlog::test {
namespace {

std::string FreeAddress() { return "127.0.0.1:" + std::to_string(FreePort()); }

struct ServedMembers {
  ServedMembers() {
    for (std::size_t i = 0; i < 3; ++i) {
      addresses[i] = FreeAddress();
      members[i].emplace(Arguments{BuiltPath("bin/eventlog"), "serve", Directory(i), "--topic",
                                   "orders:2", "--replica-set", "shop", "--replica-listen",
                                   addresses[i], "--coordinator", url});
    }
    for (std::size_t i = 0; i < 3; ++i) {
      REQUIRE(Eventually([&] { return Status(i).value("min_in_sync", 0) == 2 && IsHealthy(i); }));
    }
  }

  std::string Directory(std::size_t member) const { return directory / std::to_string(member); }
  nlohmann::json Status(std::size_t member) const {
    const std::string text = RunTool({"replica", "status", Directory(member), "--json"}).out;
    return text.empty() ? nlohmann::json::object() : nlohmann::json::parse(text);
  }
  bool IsHealthy(std::size_t member) const {
    return RunTool({"replica", "status", Directory(member)}).exit_code == 0;
  }
  // Returns the leader, once it is not `former`.
  std::size_t AwaitLeader(std::size_t former = 3) const {
    std::size_t leader = 0;
    REQUIRE(Eventually([&] {
      leader = (leader + 1) % 3;
      return leader != former && members[leader].has_value() &&
             Status(leader).value("leads", false);
    }));
    return leader;
  }

  const TempDir directory;
  const std::string url = "http://" + FreeAddress();
  const std::string peers = "http://" + FreeAddress();
  const Server etcd{{EVENTLOG_ETCD, "--data-dir=" + directory / "etcd",
                     "--listen-client-urls=" + url, "--advertise-client-urls=" + url,
                     "--listen-peer-urls=" + peers, "--initial-advertise-peer-urls=" + peers,
                     "--initial-cluster=default=" + peers}};
  std::array<std::string, 3> addresses;
  std::array<std::optional<Server>, 3> members;
};

TEST_CASE_METHOD(ServedMembers, "an operator moves the leader, and shrinks the set to one member",
                 "[coordination]") {
  const std::size_t first = AwaitLeader();
  REQUIRE(
      Eventually([&] { return RunTool({"topic", "list", Directory(0)}).out.contains("orders"); }));
  CHECK(RunTool({"replica", "step-down", addresses[(first + 1) % 3]}).exit_code == 0);
  const std::size_t leader = AwaitLeader(first);
  const std::size_t third = 3 - first - leader;
  CHECK_THAT(RunTool({"replica", "remove", addresses[leader], addresses[third]}).err,
             Catch::Contains("is running"));
  CHECK_THAT(RunTool({"replica", "force-lead", addresses[third]}).err,
             Catch::Contains(addresses[leader] + " is the leader"));

  members[first].reset();
  members[third].reset();
  REQUIRE(Eventually([&] { return Status(leader).value("degraded", "").contains("require 2"); }));
  CHECK_FALSE(IsHealthy(leader));
  REQUIRE(Eventually([&] { return Status(third)["degraded"] == "this replica is not running"; }));
  CHECK(RunTool({"replica", "min-in-sync", addresses[leader], "1"}).err == "");
  for (const std::size_t dead : {first, third}) {
    CHECK(RunTool({"replica", "remove", addresses[leader], addresses[dead]}).err == "");
  }
  CHECK(Eventually([&] { return IsHealthy(leader); }));
}

TEST_CASE("serve refuses a replica whose flags are incomplete or unsafe", "[coordination]") {
  const TempDir directory;
  const auto error = [&](Arguments flags) {
    flags.insert(flags.begin(), {"serve", directory / "log", "--replica-set", "shop"});
    const ToolResult result = RunTool(flags);
    CHECK(result.exit_code != 0);
    return result.err;
  };
  const std::string local = FreeAddress();
  const std::string etcd = "http://" + FreeAddress();
  CHECK_THAT(error({"--replica-listen", local}), Catch::Contains("--coordinator"));
  CHECK_THAT(error({"--replica-listen", local, "--coordinator", local}),
             Catch::Contains("must begin with postgresql://"));
  CHECK_THAT(error({"--replica-listen", "0.0.0.0:7000", "--coordinator", etcd}),
             Catch::Contains("pass --replica-ca"));
  WriteFileText(directory / "ca.pem", "one authority");
  CHECK_THAT(error({"--replica-listen", local, "--coordinator", etcd, "--super-user", "admin",
                    "--tls-ca", directory / "ca.pem", "--replica-ca", directory / "ca.pem"}),
             Catch::Contains("must differ from --tls-ca"));
  CHECK_FALSE(std::filesystem::exists(directory / "log"));
}

}  // namespace
}  // namespace eventlog::test
