// The health of connectors, projections and streams applications, as other processes see it.
#include "eventlog/health.h"

#include <atomic>
#include <memory>
#include <string>

#include "components/connect/systems.h"
#include "components/replication/machines.h"
#include "core/multiprocess/processes.h"
#include "eventlog/projection.h"
#include "eventlog/streams.h"
#include "eventlog/testing/fault_file_system.h"
#include "support/lab/simulated_disk.h"
#include "support/prometheus.h"

namespace eventlog::test {
namespace {

using Reported = HealthReport::State;
using Failing = std::vector<FailingRecord>;

RunnerHealth OnlyRunner(const Log& log) {
  std::vector<RunnerHealth> all = Must(DescribeHealth(log));
  REQUIRE(all.size() == 1);
  return all[0];
}

// Returns "retrying, stuck", "closed" and so on.
std::string Verdict(const Log& log) {
  const RunnerHealth health = OnlyRunner(log);
  return std::string(HealthStateName(health.report.state)) + (health.is_stuck ? ", stuck" : "");
}

Log ReaderOf(const std::string& directory) {
  return OpenLog({.directory = directory, .open_mode = OpenMode::kReadOnly});
}

bool Becomes(const Log& log, const std::string& verdict) {
  return Eventually([&] { return Verdict(log) == verdict; });
}

absl::StatusOr<Connector> StartSinkOfT(Log& log, Target* target) {
  return Connector::Start(
      log, std::make_unique<TargetTask>(target),
      {.name = "sink", .topics = {"t"}, .retry_backoff = absl::Milliseconds(10), .standby = true});
}

struct SinkWithClock {
  explicit SinkWithClock(FileSystem* disk)
      : log(OpenLog({.directory = "log", .clock = &clock, .file_system = disk})) {}
  void Run(absl::Duration time) { CheckError(sink.CatchUp(time), ErrorReason::kTimedOut); }

  ManualClock clock;
  Log log;
  Topic topic = Must(log.OpenTopic("t"));
  Target target;
  Connector sink = Must(StartSinkOfT(log, &target));
};

TEST_CASE("every process sees on which event a projection is stuck, and that it has recovered") {
  TwoProcesses processes;
  const Log reader = ReaderOf(processes.place.directory());
  const EventStore store = Must(EventStore::Open(processes.log, "events"));
  std::atomic<bool> is_fixed = false;
  const auto apply = [&](const EventView& event, WriteBatch& /*batch*/) {
    const bool fails = event.data() == "bad" && !is_fixed;
    return fails ? absl::InternalError("no such column\nDETAIL: a secret") : absl::OkStatus();
  };
  Projection view = Must(Projection::Start(
      store, {.name = "view", .apply = apply, .retry_backoff = absl::Milliseconds(10)}));
  CHECK(Verdict(processes.other) == "running");
  const absl::Time before = absl::Now() - absl::Milliseconds(1);
  for (const char* data : {"good", "bad", "good"}) Must(store.Append({{"s", "T", data}}));
  REQUIRE(Eventually([&] { return !view.Describe().error.ok(); }));
  processes.ChangeOwner();
  for (const Log* log : std::vector<const Log*>{&processes.log, &processes.other, &reader}) {
    REQUIRE(Eventually([&] {
      const std::vector<RunnerHealth> all = Must(DescribeHealth(*log));
      // A read-only log hides the newest write until it knows that the write is synced.
      return !all.empty() && all[0].report.state == Reported::kRetrying &&
             (log != &reader || all[0].lag == 2);
    }));
    const RunnerHealth health = OnlyRunner(*log);
    CHECK(health.is_stuck);
    CHECK(health.report.name == "view");
    CHECK(health.report.kind == "view");
    CHECK(health.report.error == "cannot apply the event at position 1: no such column");
    REQUIRE(health.report.records.size() == 1);
    CHECK(health.report.records[0].topic == "events");
    CHECK(health.report.records[0].offset == 1);
    CHECK(health.since >= before);
    CHECK(health.lag.value_or(-1) == 2);
    const Samples samples = PrometheusReader::Read(PrometheusText(*log));
    CHECK(samples.at(R"(eventlog_runner_stuck{runner="view",kind="view"})") == 1);
    CHECK(samples.contains(
        R"(eventlog_runner_state_seconds{runner="view",state="retrying",reason=""})"));
    CHECK(samples.at(
              R"(eventlog_runner_failing_offset{runner="view",topic="events",partition="0"})") ==
          1);
  }
  is_fixed = true;
  Must(view.CatchUp(kLong));
  CHECK(Becomes(reader, "running"));
  CHECK(OnlyRunner(reader).report == HealthReport{"view", "view"});
}

TEST_CASE("a projection that has stopped is stuck until it runs again") {
  Log log = OpenLog({.memory = true});
  const EventStore store = Must(EventStore::Open(log, "events"));
  Must(store.Append({{"s", "T", ""}}));
  ProjectionOptions options = {
      .name = "view",
      .apply = [](const EventView&, WriteBatch&) { return absl::InvalidArgumentError("bad"); },
      .on_rejection = OnRejection::kStop};
  CHECK(absl::IsInvalidArgument(Must(Projection::Start(store, options)).CatchUp(kLong)));
  CHECK(Verdict(log) == "stopped, stuck");
  options.on_rejection = OnRejection::kSkip;
  Must(Must(Projection::Start(store, options)).CatchUp(kLong));
  CHECK(Verdict(log) == "closed");
}

TEST_CASE("a closed projection that has never committed is stuck once its store has events") {
  Log log = OpenLog({.memory = true});
  const EventStore store = Must(EventStore::Open(log, "events"));
  const auto apply = [](const EventView&, WriteBatch&) { return absl::OkStatus(); };
  Must(Projection::Start(store, {.name = "view", .apply = apply})).Close();
  CHECK(Verdict(log) == "closed");
  Must(store.Append({{"s", "T", ""}}));
  CHECK(Verdict(log) == "closed, stuck");
}

TEST_CASE("a streams application names the record at which it has stopped") {
  Log log = OpenLog({.memory = true});
  const Topic in = Must(log.OpenTopic("in"));
  Must(log.OpenTopic("out"));
  for (const char* value : {"good", "bad"}) Must(in.Append({.key = "k", .value = value}));
  StreamsBuilder builder;
  builder.Stream<std::string, std::string>("in")
      .MapValues([](const std::string& value) -> absl::StatusOr<std::string> {
        if (value == "bad") return absl::InvalidArgumentError("what is this?");
        return value;
      })
      .To("out");
  Streams streams = Must(Streams::Start(log, builder, {.application_id = "app"}));
  CHECK(absl::IsInvalidArgument(streams.CatchUp(kLong)));
  CHECK(Verdict(log) == "stopped, stuck");
  CHECK(OnlyRunner(log).report.kind == "streams");
  CHECK(OnlyRunner(log).report.records == Failing{{"in", 0, 1}});
  CHECK(absl::IsInvalidArgument(streams.Close()));
  CHECK(Verdict(log) == "closed, stuck");
  CHECK_THAT(OnlyRunner(log).report.error, Catch::Contains("what is this?"));
}

TEST_CASE("a closed runner is stuck while records may wait, and until its group is deleted") {
  MemoryFileSystem disk;
  SinkWithClock running(&disk);
  Must(running.sink.CatchUp(kLong));
  Must(running.sink.Close());
  CHECK(Verdict(running.log) == "closed");
  Must(running.topic.Append({.value = "a"}));
  CHECK(Verdict(running.log) == "closed, stuck");
  CHECK(OnlyRunner(running.log).lag == 1);
  Must(running.log.DeleteGroup("sink"));
  CHECK(Must(DescribeHealth(running.log)).empty());

  Origin origin;
  Must(Must(Connector::Start(running.log, std::make_unique<OriginTask>(&origin), {.name = "s"}))
           .Close());
  CHECK(Verdict(running.log) == "closed, stuck");  // its backlog is outside the log
  CHECK(OnlyRunner(running.log).report.kind == "source");
  CHECK(OnlyRunner(running.log).lag == std::nullopt);
}

TEST_CASE("a runner whose process is killed is lost, until another one takes over") {
  const SharedLogDir place;
  const bool is_guest = GENERATE(true, false);
  const bool is_source = GENERATE(true, false);
  CAPTURE(is_guest, is_source);
  Origin origin;
  Target target;
  const auto start = [&](Log& log) {
    return is_source ? Connector::Start(log, std::make_unique<OriginTask>(&origin), {.name = "s"})
                     : StartSinkOfT(log, &target);
  };
  ChildWithLog child(place.options(), [&](Log* log, const ChildWithLog::Idle& idle) {
    EVENTLOG_RETURN_IF_ERROR(log->OpenTopic("t"));
    EVENTLOG_ASSIGN_OR_RETURN(Connector connector, start(*log));
    EVENTLOG_RETURN_IF_ERROR(connector.CatchUp(kLong));
    return idle();
  });
  Log log = is_guest ? place.Open() : Log();
  child.Begin();
  const Log reader = ReaderOf(place.directory());
  CHECK(Verdict(reader) == "running");
  child.Kill();
  const std::string lost = is_source ? "lost, stuck" : "lost";
  CHECK(Becomes(reader, lost));

  if (!is_guest) log = place.Open();
  const Log guest = place.Open();
  CHECK(Verdict(ReaderOf(place.directory())) == lost);
  Must(Must(log.OpenTopic("t")).Append({.value = "a"}));
  CHECK(Verdict(log) == "lost, stuck");
  CHECK(Verdict(guest) == "lost, stuck");
  const Connector successor = Must(start(log));
  CHECK(Verdict(guest) == "running");
}

TEST_CASE("a standby stores nothing until it has replaced the runner that was stuck") {
  MemoryFileSystem disk;
  SinkWithClock first(&disk);
  Must(first.topic.Append({.value = first.target.refused}));
  first.Run(absl::Seconds(1));
  Target target;
  target.refused.clear();
  Must(Must(StartSinkOfT(first.log, &target)).Close());
  Connector standby = Must(StartSinkOfT(first.log, &target));
  CheckError(standby.CatchUp(absl::Seconds(1)), ErrorReason::kTimedOut);
  CHECK(Verdict(first.log) == "retrying, stuck");
  const Failing failing = OnlyRunner(first.log).report.records;
  REQUIRE(failing.size() == 1);
  CHECK(failing[0].topic == "t");
  Must(first.sink.Close());
  Must(standby.CatchUp(kLong));
  Must(first.sink.Close());
  CHECK(Verdict(first.log) == "running");
}

TEST_CASE("a follower sees the leader's runners, which are lost after its promotion") {
  Machines machines;
  Replica leader = machines.Open(&machines.disks[0], "a");
  Replica follower = machines.Open(&machines.disks[1], "b", "a");
  Must(leader.AwaitLeadership(kLong));
  Must(Must(leader.log().OpenTopic("t")).Append({.value = "bad"}));
  Target target;
  Connector sink = Must(StartSinkOfT(leader.log(), &target));
  CheckError(sink.CatchUp(absl::Seconds(1)), ErrorReason::kTimedOut);
  machines.Run(leader, absl::Seconds(3));
  CHECK(Verdict(follower.log()) == "retrying, stuck");
  leader = Replica();
  Must(follower.Promote());
  Must(follower.AwaitLeadership(kLong));
  Replica third = machines.Open(&machines.disks[2], "c", "b");
  machines.Run(follower, absl::Seconds(3));
  CHECK(Verdict(follower.log()) == "lost, stuck");
  CHECK(Verdict(third.log()) == "lost, stuck");
}

TEST_CASE("a report is bounded, and neither batches nor retries rewrite it each time") {
  MemoryFileSystem memory;
  FaultFileSystem disk(&memory);
  SinkWithClock running(&disk);
  Must(running.sink.CatchUp(kLong));
  disk.ResetCounts();
  Must(running.sink.CatchUp(kLong));
  CHECK(disk.Count("WriteAt") == 0);
  Must(running.sink.Close());

  const Consumer member = Must(running.log.NewConsumer({.group = "sink"}));
  const absl::Time since = running.clock.Now();
  HealthReport report = {"sink", "inbox", Reported::kRetrying, "\x1b\xff", "", Failing(100)};
  for (int i = 0; i < 5000; ++i) report.error += "\xc3\xa9";
  Must(ReportHealth(running.log, report));
  const HealthReport stored = OnlyRunner(running.log).report;
  CHECK(stored.error == "??" + report.error.substr(2, 998));
  CHECK(stored.records.size() == 20);

  report.error = "again";
  report.records[0].tries = 2;
  running.clock.Advance(absl::Seconds(9));
  Must(ReportHealth(running.log, report));
  CHECK(OnlyRunner(running.log).report == stored);
  running.clock.Advance(absl::Seconds(1));
  Must(ReportHealth(running.log, report));
  CHECK(OnlyRunner(running.log).report.error == "again");
  report.records = {{"t", 0, 7}};
  Must(ReportHealth(running.log, report));
  CHECK(OnlyRunner(running.log).report == report);
  CHECK(absl::ToUnixMillis(OnlyRunner(running.log).since) == absl::ToUnixMillis(since));
}

TEST_CASE("a source that a full disk blocks still stores that, and its recovery") {
  SimulatedDisk disk;
  ManualClock clock;
  Log log = OpenLog({.directory = "log", .clock = &clock, .file_system = &disk});
  const Topic topic = Must(log.OpenTopic("numbers"));
  Origin origin = {.end = 1};
  Connector source =
      Must(Connector::Start(log, std::make_unique<OriginTask>(&origin), {.name = "s"}));
  Must(source.CatchUp(kLong));
  disk.SetCapacity(disk.Bytes());
  const std::string filler(100'000, 'x');
  while (topic.Append({.value = filler}).ok()) continue;
  while (topic.Append({.value = ""}).ok()) continue;
  origin.end = 2;
  CheckError(source.CatchUp(absl::Seconds(5)), ErrorReason::kTimedOut);
  CHECK(Verdict(log) == "retrying, stuck");
  CHECK(OnlyRunner(log).report.reason == "DISK_FULL");
  disk.SetCapacity(SimulatedDisk::kNoCapacity);
  Must(source.CatchUp(absl::Minutes(5)));
  CHECK(Verdict(log) == "running");
}

TEST_CASE("the runners of a poisoned log are stuck, although they cannot store that") {
  MemoryFileSystem memory;
  FaultFileSystem disk(&memory);
  SinkWithClock running(&disk);
  Must(running.sink.CatchUp(kLong));
  disk.FailAll("WriteAt", FaultFileSystem::Fault::kIoError);
  CHECK(!running.topic.Append({.value = "a"}).ok());
  running.Run(absl::Seconds(1));
  CHECK(Verdict(running.log) == "retrying, stuck");
  CHECK(OnlyRunner(running.log).report.reason == "POISONED");
  disk.Heal();
  Must(running.log.Reopen());
  Must(running.sink.CatchUp(kLong));
  CHECK(Verdict(running.log) == "running");
}

}  // namespace
}  // namespace eventlog::test
