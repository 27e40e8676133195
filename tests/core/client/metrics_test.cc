#include "eventlog/metrics.h"

#include <string>
#include <vector>

#include "eventlog/testing/fault_file_system.h"
#include "support/catch.h"
#include "support/prometheus.h"
#include "support/worlds.h"

namespace eventlog::test {
namespace {

Samples SamplesOf(const Log& log) { return PrometheusReader::Read(PrometheusText(log)); }

void AppendMany(Log* log, const std::string& topic, int32_t partition, int count) {
  const Topic to = *log->OpenTopic(topic);
  for (int i = 0; i < count; ++i) {
    REQUIRE(to.Append({.value = "v", .partition = partition}).ok());
  }
}

// Returns the number of samples of a metric.
std::size_t CountOf(const Samples& samples, const std::string& metric) {
  return static_cast<std::size_t>(
      std::count_if(samples.begin(), samples.end(),
                    [&metric](const auto& each) { return each.first.starts_with(metric); }));
}

}  // namespace

TEST_CASE("metrics report appended records, deleted records and group lag", "[client]") {
  const World world = AnyWorld();
  INFO(NameOf(world));
  Place place(world);
  Log log = OpenLog(place.options());
  REQUIRE(log.CreateTopic("orders", {.partitions = 3}).ok());
  AppendMany(&log, "orders", 0, 7);
  AppendMany(&log, "orders", 2, 4);
  REQUIRE(log.OpenTopic("orders")->DeleteRecords(0, 3).ok());
  Consumer consumer = *log.NewConsumer({.group = "billing", .topics = {"orders"}});
  REQUIRE(consumer.Commit({{"orders", 0, 5}, {"orders", 1, 0}, {"orders", 2, 4}}).ok());

  const Samples samples = SamplesOf(log);
  CHECK(samples.at(R"(eventlog_records_appended_total{topic="orders",partition="0"})") == 7);
  CHECK(samples.at(R"(eventlog_records_appended_total{topic="orders",partition="2"})") == 4);
  CHECK(samples.at(R"(eventlog_records_deleted_total{topic="orders",partition="0"})") == 3);
  CHECK(samples.at(R"(eventlog_records_deleted_total{topic="orders",partition="2"})") == 0);
  CHECK(samples.at(R"(eventlog_segments_bytes{topic="orders",partition="2"})") ==
        static_cast<double>(log.DescribeTopic("orders")->partitions[2].bytes));
  CHECK(samples.at(R"(eventlog_group_lag_records{group="billing",topic="orders",partition="0"})") ==
        2);
  CHECK(samples.at(R"(eventlog_group_lag_records{group="billing",topic="orders",partition="2"})") ==
        0);
  CHECK(samples.at("eventlog_poisoned") == 0);
  // There are no samples for the empty partition or for __consumer_offsets.
  CHECK(CountOf(samples, "eventlog_records_appended_total") == 2);
  CHECK(CountOf(samples, "eventlog_group_lag_records") == 2);

  REQUIRE(log.Close().ok());
  CHECK(PrometheusText(log).empty());
  CHECK(PrometheusText(Log()).empty());
}

TEST_CASE("metrics report the unfinished jobs of a work queue", "[client]") {
  Log log = OpenLog({.memory = true});
  REQUIRE(log.CreateTopic("jobs", {.partitions = 2}).ok());
  AppendMany(&log, "jobs", 0, 5);
  ConsumerRecords records;
  {
    ShareConsumer worker =
        *log.NewShareConsumer({.group = "workers", .topics = {"jobs"}, .max_poll_records = 3});
    REQUIRE(worker.Poll(absl::ZeroDuration(), &records).ok());
    REQUIRE(records.size() == 3);
    REQUIRE(worker.Accept(records[1]).ok());
    records = {};
  }
  AppendMany(&log, "jobs", 1, 6);  // the group has no progress in this partition yet
  const Samples samples = SamplesOf(log);
  const std::string lag = R"(eventlog_group_lag_records{group="workers",topic="jobs",partition=")";
  CHECK(samples.at(lag + "0\"}") == 4);
  CHECK(samples.at(lag + "1\"}") == 6);
}

TEST_CASE("group names are escaped in metric labels", "[client]") {
  Log log = OpenLog({.memory = true});
  AppendMany(&log, "t", 0, 3);
  const std::vector<std::string> names = {"say \"hi\"\n\\", "\xc3\xa4\xff\xc3", "}} 1"};
  for (std::size_t i = 0; i < names.size(); ++i) {
    REQUIRE(log.AlterOffsets(names[i], {{"t", 0, static_cast<int64_t>(i)}}).ok());
  }
  const Samples samples = SamplesOf(log);
  const auto lag_of = [&samples](const std::string& group) {
    return samples.at("eventlog_group_lag_records{group=\"" + group +
                      "\",topic=\"t\",partition=\"0\"}");
  };
  CHECK(lag_of(names[0]) == 3);
  CHECK(lag_of("\xc3\xa4\\xff\\xc3") == 2);
  CHECK(lag_of(names[2]) == 1);
}

TEST_CASE("the sync histogram counts every fsync that an append waits for", "[client]") {
  const TempDir directory;
  Log log = OpenLog({.directory = directory / "log", .background_thread = false});
  const Topic topic = *log.OpenTopic("t");
  const std::string metric = "eventlog_sync_duration_seconds";
  const auto count = [&] {
    const Samples samples = SamplesOf(log);
    const double all = samples.at(metric + "_count");
    CHECK(samples.at(metric + "_bucket{le=\"+Inf\"}") == all);
    CHECK(samples.at(metric + "_bucket{le=\"10\"}") <= all);
    CHECK(samples.at(metric + "_bucket{le=\"5e-05\"}") <=
          samples.at(metric + "_bucket{le=\"10\"}"));
    CHECK((samples.at(metric + "_sum") > 0) == (all > 0));
    return all;
  };
  REQUIRE(topic.Append({.value = "the first"}).ok());
  const double before = count();
  AppendMany(&log, "t", 0, 20);
  CHECK(count() == before + 20);
  // A bulk write, which goes directly to its segment.
  REQUIRE(topic.Append({.value = std::string(std::size_t{512} << 10, 'x')}).ok());
  CHECK(count() == before + 21);
  REQUIRE(log.OpenTopic("p", {.durability = Durability::kProcess})->Append({.value = "v"}).ok());
  CHECK(count() == before + 21);
}

TEST_CASE("metrics report a poisoned log, also during Reopen", "[client]") {
  MemoryFileSystem memory;
  FaultFileSystem files(&memory);
  Log log = OpenLog({.directory = "log", .file_system = &files});
  const Topic topic = *log.OpenTopic("t");
  REQUIRE(topic.Append({.value = "v"}).ok());
  files.FailNext("SyncData", FaultFileSystem::Fault::kIoError);
  REQUIRE(!topic.Append({.value = "v"}).ok());
  Samples samples = SamplesOf(log);
  CHECK(samples.at("eventlog_poisoned") == 1);
  CHECK(samples.at(R"(eventlog_records_appended_total{topic="t",partition="0"})") == 1);

  std::string during_reopen;
  files.Intercept([&](const FaultFileSystem::Call& /*call*/) {
    if (during_reopen.empty()) during_reopen = PrometheusText(log);
    return absl::OkStatus();
  });
  REQUIRE(log.Reopen().ok());
  files.Heal();
  CHECK(PrometheusReader::Read(during_reopen) == Samples{{"eventlog_poisoned", 1}});
  CHECK(SamplesOf(log).at("eventlog_poisoned") == 0);
}

TEST_CASE("empty partitions are omitted from the metrics", "[client]") {
  Log log = OpenLog({.memory = true});
  REQUIRE(log.CreateTopic("t", {.partitions = 10'000}).ok());
  AppendMany(&log, "t", 9'999, 1);
  const Consumer consumer = *log.NewConsumer({.group = "g", .topics = {"t"}});
  const Samples samples = SamplesOf(log);
  CHECK(samples.at(R"(eventlog_records_appended_total{topic="t",partition="9999"})") == 1);
  CHECK(samples.size() < 50);
}

TEST_CASE("metrics are aggregated when a log has thousands of partitions", "[client]") {
  Log log = OpenLog({.memory = true});
  const std::string metric = "eventlog_records_appended_total";
  const Topic wide = *log.CreateTopic("wide", {.partitions = 1'999});
  for (int32_t i = 0; i < 1'999; ++i) REQUIRE(wide.Append({.partition = i}).ok());
  AppendMany(&log, "a", 0, 3);
  CHECK(CountOf(SamplesOf(log), metric) == 2'000);
  AppendMany(&log, "b", 0, 2);
  REQUIRE(log.AlterOffsets("g", {{"a", 0, 1}, {"b", 0, 1}}).ok());
  Samples samples = SamplesOf(log);
  CHECK(CountOf(samples, metric) == 3);
  CHECK(samples.at(metric + R"({topic="wide"})") == 1'999);
  CHECK(samples.at(metric + R"({topic="a"})") == 3);
  CHECK(samples.at(R"(eventlog_group_lag_records{group="g",topic="a",partition="0"})") == 2);

  for (int i = 0; i < 2'000; ++i) AppendMany(&log, "topic-" + std::to_string(i), 0, 1);
  samples = SamplesOf(log);
  CHECK(CountOf(samples, metric) == 1);
  CHECK(samples.at(metric) == 1'999 + 3 + 2 + 2'000);
}

}  // namespace eventlog::test
