#include "inspect/log_tail.h"

#include "eventlog/log.h"
#include "eventlog/testing/fault_file_system.h"
#include "eventlog/testing/manual_clock.h"
#include "eventlog/testing/memory_file_system.h"
#include "support/catch.h"

namespace eventlog::inspect {
namespace {

// A log with a `disk` and a `process` topic, whose ids are 1 and 2.
struct Fixture {
  Fixture() {
    REQUIRE(disk.Append({.value = "a"}).ok());
    REQUIRE(process.Append({.value = "a"}).ok());
  }
  // A tail with a clock exposes only durable records, and syncs if necessary.
  LogTail MakeTail(Clock* tail_clock) {
    return LogTail(LogMetadata::Open(&files, "log").value(), tail_clock);
  }
  int64_t EndOf(const LogTail& tail, int32_t topic_id) const {
    return tail.EndFrom({topic_id, 0}, 0);
  }

  MemoryFileSystem memory;
  FaultFileSystem files{&memory};
  ManualClock clock;
  Log log = Log::Open({.directory = "log", .clock = &clock, .file_system = &memory}).value();
  Topic disk = log.OpenTopic("disk").value();
  Topic process = log.OpenTopic("process", {.durability = Durability::kProcess}).value();
};

TEST_CASE("a LogTail without a clock exposes all written records without syncing", "[inspect]") {
  Fixture fixture;
  LogTail tail = fixture.MakeTail(nullptr);
  REQUIRE(tail.Refresh().ok());
  CHECK(fixture.EndOf(tail, 1) == 1);
  CHECK(fixture.EndOf(tail, 2) == 1);
  CHECK(tail.Find({1, 0}, 0)->frame.end_offset() == 1);
  CHECK(tail.Find({1, 0}, 1) == nullptr);
  CHECK(tail.Find({3, 0}, 0) == nullptr);
  CHECK(fixture.files.Count("SyncData") == 0);
  REQUIRE(fixture.disk.Append({.value = "b"}).ok());
  CHECK(fixture.EndOf(tail, 1) == 1);
  REQUIRE(tail.Refresh().ok());
  CHECK(fixture.EndOf(tail, 1) == 2);
}

TEST_CASE("LogTail hides a record with disk durability until it is known to be fsynced",
          "[inspect]") {
  Fixture fixture;
  LogTail tail = fixture.MakeTail(&fixture.clock);
  REQUIRE(tail.Refresh().ok());
  CHECK(fixture.EndOf(tail, 1) == 1);  // the next group proves it durable
  CHECK(fixture.EndOf(tail, 2) == 1);
  CHECK_FALSE(tail.HasUnproven());

  REQUIRE(fixture.disk.Append({.value = "b"}).ok());
  REQUIRE(tail.Refresh().ok());
  CHECK(fixture.EndOf(tail, 1) == 1);
  CHECK(tail.HasUnproven());
  REQUIRE(fixture.disk.Append({.value = "c"}).ok());
  REQUIRE(tail.Refresh().ok());
  CHECK(fixture.EndOf(tail, 1) == 2);
  CHECK(fixture.files.Count("SyncData") == 0);

  fixture.clock.Advance(ReaderSync::kWriterSyncTimeout);
  REQUIRE(tail.Refresh().ok());
  CHECK(fixture.EndOf(tail, 1) == 3);
  CHECK_FALSE(tail.HasUnproven());
  CHECK(fixture.files.Count("SyncData") == 1);
}

TEST_CASE("the LogTail of a guest exposes a record no earlier than the owner does", "[inspect]") {
  Fixture fixture;
  std::optional<uint64_t> synced = 0;
  LogTail tail(LogMetadata::Open(&fixture.files, "log").value(), &fixture.clock,
               [&](uint64_t /*generation*/) { return synced; });
  REQUIRE(fixture.disk.Append({.value = "b"}).ok());
  REQUIRE(fixture.disk.Append({.value = "c"}).ok());
  for (int i = 0; i < 2; ++i) {
    REQUIRE(tail.Refresh().ok());
    CHECK(fixture.EndOf(tail, 1) == 2);
    fixture.clock.Advance(absl::Seconds(1));
  }
  CHECK(fixture.files.Count("SyncData") == 0);

  synced = std::nullopt;  // an unknown owner may have acknowledged it
  REQUIRE(tail.Refresh().ok());
  CHECK(fixture.EndOf(tail, 1) == 3);
  CHECK(fixture.files.Count("SyncData") == 1);
}

TEST_CASE("if LogTail's own fsync fails, it hides unconfirmed records until the next checkpoint",
          "[inspect]") {
  Fixture fixture;
  REQUIRE(fixture.disk.Append({.value = "b"}).ok());
  LogTail tail = fixture.MakeTail(&fixture.clock);
  fixture.files.FailNext("SyncData", FaultFileSystem::Fault::kIoError);
  REQUIRE(tail.Refresh().ok());
  for (int i = 0; i < 3; ++i) {
    fixture.clock.Advance(ReaderSync::kWriterSyncTimeout);
    REQUIRE(tail.Refresh().ok());
    CHECK(fixture.EndOf(tail, 1) == 1);
  }
  CHECK(fixture.files.Count("SyncData") == 1);  // a retry would prove nothing
  fixture.clock.Advance(absl::Minutes(2));
  REQUIRE(fixture.log.RunMaintenance().ok());
  REQUIRE(fixture.disk.Append({.value = "c"}).ok());
  REQUIRE(tail.Refresh().ok());
  fixture.clock.Advance(ReaderSync::kWriterSyncTimeout);
  REQUIRE(tail.Refresh().ok());
  CHECK(tail.EndFrom({1, 0}, 2) == 3);
}

TEST_CASE("LogTail exposes records on a read-only file system that does not support fsync",
          "[inspect]") {
  Fixture fixture;
  REQUIRE(fixture.disk.Append({.value = "b"}).ok());
  fixture.files.Intercept([](const FaultFileSystem::Call& call) {
    return call.name == "SyncData" ? absl::InvalidArgumentError("fdatasync") : absl::OkStatus();
  });
  LogTail tail = fixture.MakeTail(&fixture.clock);
  REQUIRE(tail.Refresh().ok());
  CHECK(fixture.EndOf(tail, 1) == 2);
}

}  // namespace
}  // namespace eventlog::inspect
