// Tests that storage errors reach the observer and the metrics, whether they occur in a call or in
// a background task.
#include <filesystem>
#include <string>
#include <vector>

#include "eventlog/eventlog.h"
#include "eventlog/metrics.h"
#include "eventlog/testing/fault_file_system.h"
#include "eventlog/testing/manual_clock.h"
#include "support/catch.h"
#include "support/log_files.h"
#include "support/prometheus.h"
#include "support/temp_dir.h"

namespace eventlog::test {
namespace {

using Catch::Contains;
using Catch::StartsWith;

struct ObservedLog {
  ObservedLog() { Open(); }
  void Open() {
    LogOptions options = {.directory = directory / "log"};
    options.file_system = &files;
    options.clock = &clock;
    options.tuning.max_open_files = 16;
    options.observer = [this](const LogEvent& event) {
      if (event.kind == LogEvent::Kind::kStorageError) messages.emplace_back(event.message);
    };
    log = *Log::Open(options);
  }
  // Writes several segments to the topic "t" and closes the log.
  void FillAndClose(TopicOptions options = {}) {
    options.segment_bytes = 64 << 10;
    const Topic topic = *log.OpenTopic("t", options);
    for (int i = 0; i < 6; ++i) {
      REQUIRE(topic.Append({.key = "k", .value = std::string(70'000, 'v')}).ok());
    }
    REQUIRE(log.Close().ok());
  }
  absl::Status ReadFirstRecord() {
    ConsumerRecords records;
    return log.NewConsumer({.topics = {"t"}})->Poll(absl::ZeroDuration(), &records);
  }
  double Count(const std::string& kind) const {
    return PrometheusReader::Read(PrometheusText(log))
        .at("eventlog_storage_errors_total{kind=\"" + kind + "\"}");
  }
  std::string first_segment() const { return FirstSegment(directory / "log"); }

  const TempDir directory;
  FaultFileSystem files{FileSystem::Posix()};
  ManualClock clock;
  std::vector<std::string> messages;
  Log log;
};

TEST_CASE("a healthy log reports no storage errors", "[scenario]") {
  ObservedLog observed;
  observed.FillAndClose({.cleanup_policy = CleanupPolicy::kCompact});
  observed.Open();
  REQUIRE(observed.log.OpenTopic("t")->Compact().ok());
  REQUIRE(observed.ReadFirstRecord().ok());
  REQUIRE(observed.log.DeleteTopic("t").ok());
  CHECK(observed.messages.empty());
  for (const char* const kind : {"disk_full", "corruption", "io"}) CHECK(observed.Count(kind) == 0);
}

TEST_CASE("a full disk is counted and reported for appends, commits and topic changes",
          "[scenario][not-leader]") {
  ObservedLog observed;
  const Topic topic = *observed.log.OpenTopic("t");
  REQUIRE(topic.Append({.value = "v"}).ok());
  REQUIRE(observed.log.AlterOffsets("g", {{"t", 0, 0}}).ok());
  observed.files.FailAll("WriteAt", FaultFileSystem::Fault::kDiskFull);
  const int call = GENERATE(0, 1, 2);
  if (call == 0) CHECK_FALSE(topic.Append({.value = "v"}).ok());
  if (call == 1) CHECK_FALSE(observed.log.AlterOffsets("g", {{"t", 0, 1}}).ok());
  if (call == 2) CHECK_FALSE(observed.log.CreateTopic("u").ok());
  REQUIRE_FALSE(observed.messages.empty());
  CHECK_THAT(observed.messages[0],
             StartsWith("disk full: ") && Contains(observed.directory / "log"));
  CHECK(observed.Count("disk_full") > 0);
  CHECK(observed.Count("io") == 0);
  observed.files.Heal();
}

TEST_CASE("a full disk names the largest topic if no group holds records back",
          "[scenario][not-leader]") {
  ObservedLog observed;
  observed.FillAndClose();
  observed.Open();
  const Topic small = *observed.log.OpenTopic("small");
  observed.files.FailAll("WriteAt", FaultFileSystem::Fault::kDiskFull);
  const absl::Status refused = small.Append({.value = "v"}).status();
  CHECK_THAT(std::string(refused.message()), Contains("the largest topic, t, keeps 42"));
  observed.files.Heal();
}

TEST_CASE("a segment that retention cannot delete is reported", "[scenario]") {
  ObservedLog observed;
  observed.FillAndClose();
  observed.Open();
  REQUIRE(observed.log.AlterTopic("t", {.retention_bytes = 100'000}).ok());
  observed.files.Intercept([](const FaultFileSystem::Call& call) {
    const bool fails = call.name == "Remove" && call.path.ends_with(".log");
    return fails ? FaultFileSystem::ErrorOf(FaultFileSystem::Fault::kIoError, call)
                 : absl::OkStatus();
  });
  observed.clock.Advance(absl::Hours(1));
  REQUIRE(observed.log.RunMaintenance().ok());
  REQUIRE_FALSE(observed.messages.empty());
  CHECK_THAT(observed.messages[0], StartsWith("I/O error: ") && Contains("/segments/"));
  CHECK(observed.Count("io") > 0);
  observed.files.Heal();
}

TEST_CASE("corruption is reported by reads, time lookups and compaction", "[scenario]") {
  ObservedLog observed;
  const int path = GENERATE(0, 1, 2);
  observed.FillAndClose(path == 2 ? TopicOptions{.cleanup_policy = CleanupPolicy::kCompact}
                                  : TopicOptions());
  FlipByte(observed.first_segment(), 2'000);
  observed.Open();
  if (path == 0) CHECK(absl::IsDataLoss(observed.ReadFirstRecord()));
  if (path == 1) {
    Consumer consumer = *observed.log.NewConsumer({.topics = {"t"}});
    CHECK_FALSE(consumer.ListOffsets(OffsetSpec::ForTimestamp(absl::UnixEpoch())).ok());
  }
  if (path == 2) REQUIRE(observed.log.RunMaintenance().ok());
  REQUIRE_FALSE(observed.messages.empty());
  CHECK_THAT(observed.messages[0],
             StartsWith("corruption in t-0: ") && Contains(observed.first_segment()));
  CHECK(observed.Count("corruption") > 0);
}

TEST_CASE("a segment that was deleted from an open log counts as corruption", "[scenario]") {
  ObservedLog observed;
  for (int i = 0; i < 4; ++i) {  // more segments than the log keeps open
    observed.FillAndClose();
    observed.Open();
  }
  REQUIRE(std::filesystem::remove(observed.first_segment()));
  CHECK_FALSE(observed.ReadFirstRecord().ok());
  CHECK(observed.Count("corruption") == 1);
}

TEST_CASE("a repeated storage error is reported once a minute and always counted", "[scenario]") {
  ObservedLog observed;
  observed.FillAndClose();
  FlipByte(observed.first_segment(), 2'000);
  observed.Open();
  for (int i = 0; i < 5; ++i) CHECK_FALSE(observed.ReadFirstRecord().ok());
  CHECK(observed.messages.size() == 1);
  CHECK(observed.Count("corruption") == 5);
  observed.clock.Advance(absl::Minutes(1));
  CHECK_FALSE(observed.ReadFirstRecord().ok());
  REQUIRE(observed.messages.size() == 2);
  CHECK_THAT(observed.messages[1], Catch::EndsWith("(4 similar errors suppressed)"));
}

TEST_CASE("at most ten distinct storage errors of a kind are reported in a minute", "[scenario]") {
  ObservedLog observed;
  observed.FillAndClose();
  observed.Open();
  observed.files.Intercept([](const FaultFileSystem::Call& call) {
    return call.name == "ReadAt" ? absl::InternalError("call " + std::to_string(call.number))
                                 : absl::OkStatus();
  });
  for (int i = 0; i < 30; ++i) CHECK_FALSE(observed.ReadFirstRecord().ok());
  CHECK(observed.messages.size() == 10);
  CHECK(observed.Count("io") >= 30);
  observed.files.Heal();
}

}  // namespace
}  // namespace eventlog::test
