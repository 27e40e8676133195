// What other processes see of an outbox relay that is behind, failing or unresponsive.
#include <memory>
#include <string>
#include <string_view>

#include "components/connect/systems.h"
#include "core/multiprocess/processes.h"
#include "engine/offsets/runner_health.h"
#include "eventlog/connector.h"
#include "eventlog/health.h"
#include "eventlog/metrics.h"
#include "eventlog/testing/fault_file_system.h"
#include "eventlog/testing/manual_clock.h"
#include "support/prometheus.h"

namespace eventlog::test {
namespace {

// Returns the backlog metrics of "relay" as "ROWS, AGE s", or "unknown".
std::string BacklogMetrics(const Log& log) {
  const Samples samples = PrometheusReader::Read(PrometheusText(log));
  const auto rows = samples.find(R"(eventlog_connector_backlog{connector="relay"})");
  if (rows == samples.end()) return "unknown";
  const double age = samples.at(R"(eventlog_connector_backlog_age_seconds{connector="relay"})");
  return std::to_string(static_cast<int>(rows->second)) + ", " +
         std::to_string(static_cast<int>(age)) + " s";
}

// Reads one row per poll, and takes 6 s for it.
class SlowRelay final : public OriginTask {
 public:
  SlowRelay(Origin* table, ManualClock* clock) : OriginTask(table), table_(table), clock_(clock) {}

  std::string_view Kind() const override { return "outbox"; }
  absl::Status Poll(absl::Duration timeout, SourceRecords* out) override {
    EVENTLOG_RETURN_IF_ERROR(OriginTask::Poll(timeout, out));
    out->remaining = table_->end - std::stoi(out->position);
    for (Record& row : out->records) {
      row.timestamp = inserted_;
      clock_->Advance(absl::Seconds(6));
    }
    return absl::OkStatus();
  }

 private:
  Origin* const table_;
  ManualClock* const clock_;
  const absl::Time inserted_ = clock_->Now();
};

// Runs the owner's check as if `time` had passed.
void CheckSilenceAfter(const Log& owner, absl::Duration time) {
  internal::Engine* const engine = internal::HandleAccess::State(owner).get();
  const internal::Call call(engine);
  internal::MarkSilentRelays(engine, engine->clock()->Monotonic() + time);
}

}  // namespace

TEST_CASE("a relay's backlog is stored while it is behind, and is unknown while it cannot count",
          "[once]") {
  ManualClock clock;
  MemoryFileSystem memory;
  FaultFileSystem disk(&memory);
  Log log = OpenLog({.directory = "log", .clock = &clock, .file_system = &disk});
  Origin table = {.end = 100, .most = 1};
  Connector relay =
      Must(Connector::Start(log, std::make_unique<SlowRelay>(&table, &clock), {.name = "relay"}));
  CHECK(BacklogMetrics(log) == "0, 0 s");
  CheckError(relay.CatchUp(absl::Seconds(59)), ErrorReason::kTimedOut);
  CHECK(BacklogMetrics(log) == "90, 60 s");

  table.fault = [](std::string_view, bool) { return absl::UnavailableError("no database"); };
  CheckError(relay.CatchUp(absl::Seconds(1)), ErrorReason::kTimedOut);
  CHECK(BacklogMetrics(log) == "unknown");
  CHECK(Must(DescribeHealth(log))[0].is_stuck);

  table.fault = nullptr;
  Must(relay.CatchUp(absl::Hours(1)));
  clock.Advance(absl::Seconds(10));
  Must(relay.CatchUp(kLong));
  CHECK(BacklogMetrics(log) == "0, 0 s");
  clock.Advance(absl::Hours(1));
  Must(log.RunMaintenance());
  disk.ResetCounts();
  Must(relay.CatchUp(kLong));
  CHECK(disk.Count("WriteAt") == 0);
  Must(relay.Close());
  CHECK(BacklogMetrics(log) == "unknown");
}

TEST_CASE("every process has the backlog metrics of a relay, until it exits", "[once]") {
  TwoProcesses processes;
  processes.ChangeOwner();
  Consumer member = Must(processes.log.NewConsumer({.group = "relay"}));
  Must(ReportHealth(processes.log,
                    {.name = "relay", .kind = "outbox", .backlog = SourceBacklog{7}}));
  const Log reader =
      OpenLog({.directory = processes.place.directory(), .open_mode = OpenMode::kReadOnly});
  CHECK(BacklogMetrics(processes.log) == "7, 0 s");
  CHECK(BacklogMetrics(processes.other) == "7, 0 s");
  CHECK(Eventually([&] { return BacklogMetrics(reader) == "7, 0 s"; }));
  Must(processes.log.Close());
  CHECK(Eventually([&] { return BacklogMetrics(processes.other) == "unknown"; }));
}

TEST_CASE("a relay that is unresponsive is stuck in every process, until it reports", "[once]") {
  TwoProcesses processes;
  processes.ChangeOwner();
  const Log& owner = processes.log.is_owner() ? processes.log : processes.other;
  const HealthReport report = {.name = "relay",
                               .kind = GENERATE(as<std::string>(), "outbox", "sink")};
  const Consumer member = Must(processes.log.NewConsumer({.group = "relay"}));
  Must(ReportHealth(processes.log, report));
  const auto health = [&] { return Must(DescribeHealth(processes.other))[0]; };
  CheckSilenceAfter(owner, -absl::Hours(1));
  CHECK_FALSE(health().is_stuck);
  CheckSilenceAfter(owner, absl::Minutes(2));
  REQUIRE(health().is_stuck == (report.kind == "outbox"));  // a sink has a lag instead
  if (report.kind == "sink") return;
  CHECK_THAT(health().report.error, Catch::Contains("its process is suspended"));
  CHECK(BacklogMetrics(processes.other) == "unknown");
  CHECK(Eventually([&] { return ReportHealth(processes.log, report).ok() && !health().is_stuck; }));
}

}  // namespace eventlog::test
