// The commands `health` and `connector adopt`, and the health in `events describe`.
#include <nlohmann/json.hpp>

#include "components/cli/tool.h"
#include "components/event_store/stores.h"
#include "eventlog/health.h"
#include "eventlog/lineage.h"
#include "eventlog/projection.h"
#include "support/eventually.h"

namespace eventlog::test {
namespace {

TEST_CASE("health and events describe name a stuck view, and exit with 1", "[cli]") {
  const TempDir root;
  OpenStore open({.directory = root / "log"});
  Must(EventStore::Open(open.log, "other"));
  CHECK(RunTool({"health", root / "log"}).exit_code == 0);
  const auto apply = [](const EventView& /*event*/, WriteBatch& /*batch*/) {
    return absl::InternalError("no such column");
  };
  Projection view = Must(Projection::Start(open.store, {.name = "sales", .apply = apply}));
  const ToolResult healthy = RunTool({"health", root / "log"});
  CHECK(healthy.exit_code == 0);
  CHECK_THAT(healthy.out, Catch::Contains("sales  view  running"));

  open.Add("s", "a");
  REQUIRE(Eventually([&] { return !view.Describe().error.ok(); }));
  for (Arguments command : {Arguments{"health", root / "log"},
                            {"health", root / "log", "sales"},
                            {"events", "describe", root / "log", "events"}}) {
    const ToolResult stuck = RunTool(command);
    CHECK(stuck.exit_code == 1);
    CHECK_THAT(stuck.out, Catch::Contains("view sales is stuck: retrying since 20") &&
                              Catch::Contains("record: position 0 of events, ") &&
                              Catch::Contains("no such column"));
    command.emplace_back("--json");
    const auto json = nlohmann::json::parse(RunTool(command).out);
    const auto& runner = (json.is_array() ? json : json.at("views")).at(0);
    CHECK(runner.at("stuck") == true);
    CHECK(runner.at("records").at(0).at("offset") == 0);
  }
  CHECK(RunTool({"events", "describe", root / "log", "other"}).exit_code == 0);
  CHECK_THAT(RunTool({"health", root / "log", "sale"}).err, Catch::Contains("did you mean sales"));

  view.Close();
  Must(open.log.Close());
  CHECK_THAT(RunTool({"health", root / "log"}).out, Catch::Contains("no process runs it"));
  CHECK(RunTool({"group", "delete", root / "log", "sales"}).exit_code == 0);
  CHECK(RunTool({"health", root / "log"}).exit_code == 0);
}

TEST_CASE("connector adopt stores a request, but not for an unknown name", "[cli]") {
  const TempDir root;
  Log log = Must(Log::Open({.directory = root / "log", .shared = true}));
  const Consumer member = Must(log.NewConsumer({.group = "billing"}));
  Must(ReportHealth(log, {"billing", "inbox"}));
  const ToolResult mistyped = RunTool({"connector", "adopt", root / "log", "biling"});
  CHECK(mistyped.exit_code == 1);
  CHECK_THAT(mistyped.err, Catch::Contains("did you mean billing"));
  CHECK(!Must(IsAdopting(log, "biling")));
  CHECK(RunTool({"connector", "adopt", root / "log", "billing"}).exit_code == 0);
  CHECK(Must(IsAdopting(log, "billing")));
}

}  // namespace
}  // namespace eventlog::test
