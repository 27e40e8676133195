// Tests owner failover, in which a guest becomes the owner.
#include <sys/wait.h>

#include <atomic>
#include <string>

#include "core/multiprocess/processes.h"
#include "eventlog/metrics.h"
#include "eventlog/testing/manual_clock.h"
#include "support/lab/failovers.h"
#include "system/limits/limited_log.h"
#include "system/limits/small_disk.h"

namespace eventlog::test {
namespace {

TEST_CASE("no record is lost or duplicated while owners and guests are killed",
          "[shared][promise:shared-once]") {
  const TempDir parent;
  for (const uint64_t seed : {1U, 2U}) {
    FailoverStats stats;
    REQUIRE(RunFailovers({.directory = parent / "log", .seed = seed}, &stats) == "");
    CHECK(stats.failovers == 20);
    CHECK(stats.records_verified > 100);
  }
}

TEST_CASE("a guest that becomes the owner after ten days does not expire recent records early",
          "[shared]") {
  ManualClock clock;
  const SharedLogDir place;
  LogOptions options = place.options();
  options.background_thread = true;
  options.clock = &clock;
  Log owner = OpenLog(options);
  Log guest = OpenLog(options);
  const Topic topic = Must(guest.OpenTopic("t", {.retention = absl::Hours(7 * 24)}));
  clock.Advance(absl::Hours(10 * 24));
  Must(topic.Append({.value = "new"}));
  Must(owner.Close());
  REQUIRE(Eventually([&] { return guest.is_owner(); }));
  clock.Advance(absl::Hours(6 * 24));
  Must(guest.RunMaintenance());
  CHECK(ReadTopic(&guest, "t") == Values{"new"});
  clock.Advance(absl::Hours(2 * 24));
  Must(guest.RunMaintenance());
  CHECK(Eventually([&] { return Must(topic.GetWatermarks(0)).log_start_offset == 1; }));
}

TEST_CASE("a guest detects during failover that a topic was deleted and recreated", "[shared]") {
  const SharedLogDir place;
  ChildWithLog other(place.options(), [](Log* log, const ChildWithLog::Idle& idle) {
    EVENTLOG_RETURN_IF_ERROR(log->DeleteTopic("t"));
    EVENTLOG_ASSIGN_OR_RETURN(const Topic topic, log->CreateTopic("t"));
    EVENTLOG_RETURN_IF_ERROR(topic.Append({.value = "new"}).status());
    return idle();
  });
  ChildWithLog owner(place.options());
  Log guest = place.Open();
  const Topic old = Must(guest.OpenTopic("t"));
  Must(old.Append({.value = "old"}));
  other.Begin();
  other.Kill();
  owner.Kill();
  CheckError(old.Append({.value = "lost"}).status(), ErrorReason::kUnknownTopic);
  CHECK(ReadTopic(&guest, "t") == Values{"new"});
}

TEST_CASE("a guest detects the owner's exit even if a child of the owner survives", "[shared]") {
  const SharedLogDir place;
  SharedMemory<std::atomic<pid_t>> grandchild;
  ChildWithLog owner(place.options(), [&](Log*, const ChildWithLog::Idle& idle) {
    if (fork() != 0) return idle();
    grandchild->store(getpid());
    absl::SleepFor(2 * kLong);
    _exit(0);
  });
  owner.Open();
  Log guest = place.Open();
  Must(guest.OpenTopic("t"));
  owner.Begin();
  owner.Kill();
  CHECK(Eventually([&] { return guest.is_owner(); }));
  REQUIRE(Eventually([&] { return grandchild->load() != 0; }));
  kill(grandchild->load(), SIGKILL);
}

TEST_CASE("a guest that cannot become the owner reports why, rejects writes and keeps retrying",
          "[shared]") {
  const SharedLogDir place;
  ChildWithLog alone({.directory = place.directory(), .lock_timeout = kLong},
                     [](Log* log, const ChildWithLog::Idle& idle) {
                       EVENTLOG_ASSIGN_OR_RETURN(const Topic topic, log->OpenTopic("t"));
                       EVENTLOG_RETURN_IF_ERROR(topic.Append({.value = "second"}).status());
                       return idle();
                     });
  ChildWithLog owner(place.options());
  EventRecorder events;
  Log guest = place.Open(events.observer(), {.between_tries = absl::Milliseconds(50)});
  const Topic topic = Must(guest.OpenTopic("t"));
  Must(topic.Append({.value = "first"}));
  {
    signal(SIGXFSZ, SIG_IGN);
    const ScopedLimit no_space(RLIMIT_FSIZE, 100);
    owner.Kill();
    CheckError(topic.Append({.value = "refused"}).status(), ErrorReason::kDiskFull, "take over");
    CheckError(guest.CheckWritable(), ErrorReason::kDiskFull);
    CHECK_THAT(events.Await(LogEvent::Kind::kNoOwner), Catch::Contains("cannot take over"));
    CHECK_THAT(PrometheusText(guest), Catch::Contains("\neventlog_shared_owner_available 0"));
    alone.Begin();
    CHECK(Eventually([&] { return ReadTopic(&guest, "t") == Values{"first", "second"}; }));
  }
  alone.Kill();
  REQUIRE(Eventually([&] { return guest.is_owner(); }));
  Must(topic.Append({.value = "third"}));
  CHECK(ReadTopic(&guest, "t") == Values{"first", "second", "third"});
  CHECK(events.Of(LogEvent::Kind::kNoOwner).size() == 1);
}

// Does not use Catch2, because it runs in a child process.
absl::Status FailOverWithoutSpace(const std::string& disk) {
  const LogOptions options = {.directory = disk + "/log",
                              .max_write_bytes = 64 << 10,
                              .max_record_bytes = 64 << 10,
                              .tuning = {.journal_bytes = 1 << 20},
                              .shared = true};
  ChildWithLog owner(options);
  EVENTLOG_ASSIGN_OR_RETURN(Log guest, Log::Open(options));
  EVENTLOG_ASSIGN_OR_RETURN(const Topic topic, guest.OpenTopic("t"));
  Ballast ballast(disk + "/ballast");
  const std::string value(32 << 10, 'v');
  int64_t acknowledged = 0;
  for (int owners = 0; owners < 2; ++owners) {
    ballast.Fill();
    absl::Status status;
    while ((status = topic.Append({.value = value}).status()).ok()) ++acknowledged;
    if (ReasonOf(status) != ErrorReason::kDiskFull) return status;
    ballast.Fill();
    owner.Kill();
  }
  ballast.Remove();
  Eventually([&] { return topic.Append({.value = value}).ok(); });
  EVENTLOG_ASSIGN_OR_RETURN(const Watermarks marks, topic.GetWatermarks(0));
  return marks.high_watermark == acknowledged + 1 ? absl::OkStatus()
                                                  : absl::DataLossError("wrong number of records");
}

TEST_CASE("a guest's appends fail on a full disk, before and after failover, until space is freed",
          "[shared]") {
  OnSmallDisk("tmpfs", [](const std::string& disk) {
    const absl::Status status = FailOverWithoutSpace(disk);
    return status.ok() ? "" : status.ToString();
  });
}

TEST_CASE("a process that may not own the log reads without an owner, and joins the next one",
          "[shared]") {
  const SharedLogDir place;
  LogOptions options = place.options();
  options.may_own = false;
  const Times brief = {.report_unresponsive = absl::Milliseconds(50),
                       .give_up = absl::Milliseconds(50)};
  CheckError(internal::multiprocess::OpenShared(options, brief).status(), ErrorReason::kTimedOut);
  Log owner = place.Open();
  Log guest = OpenLog(options);
  const Topic topic = Must(guest.OpenTopic("t"));
  Must(topic.Append({.value = "first"}));
  Must(owner.Close());
  CHECK(ReadTopic(&guest, "t") == Values{"first"});
  owner = place.Open();
  Must(topic.Append({.value = "second"}));
  CHECK(owner.is_owner());
  CHECK(ReadTopic(&owner, "t") == Values{"first", "second"});
  CheckError(Log::Open({.memory = true, .may_own = false}).status(), ErrorReason::kInvalidOption);
}

}  // namespace
}  // namespace eventlog::test
