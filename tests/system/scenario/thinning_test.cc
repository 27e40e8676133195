// Retention in a queue whose oldest jobs are unfinished.
#include <algorithm>
#include <map>
#include <random>
#include <set>
#include <string>
#include <vector>

#include "support/catch.h"
#include "system/scenario/jobs.h"

namespace eventlog::test {
namespace {

constexpr absl::Duration kOneDay = absl::Hours(24);

TopicOptions WeekOfJobs() { return {.retention = 7 * kOneDay, .retain_for_groups = {"*", "w"}}; }

// Finishes the due jobs, and lets the day end. Returns the values of those jobs.
std::multiset<std::string> EndDay(Jobs* jobs) {
  std::multiset<std::string> done;
  for (ConsumerRecords job; !jobs->Take(&job).empty();) {
    done.emplace(job[0].value());
    REQUIRE(jobs->worker.Accept(job[0]).ok());
  }
  for (int i = 0; i < 24; ++i) {
    jobs->clock.Advance(kOneDay / 24);
    REQUIRE(jobs->log.RunMaintenance().ok());
  }
  return done;
}

int64_t CountReceipts(Jobs* jobs) {
  const std::vector<std::string> values = ReadTopic(&jobs->log, "jobs");
  return std::count(values.begin(), values.end(), "receipt");
}

TEST_CASE("delayed jobs keep their IDs, but not the finished jobs that follow them", "[scenario]") {
  Jobs jobs(AnyWorld(), WeekOfJobs());
  std::mt19937 random(GENERATE(1u, 2u));
  jobs.StartWorker();
  const std::string last = jobs.Put("last", 1000 * kOneDay);
  std::map<std::string, std::string> reminders;  // IDs by value
  for (int day = 0; day < 90; ++day) {
    for (int i = 0; i < 10; ++i) jobs.Put("receipt");
    const std::string value = "reminder " + std::to_string(day);
    if (day < 30) reminders[value] = jobs.Put(value, static_cast<int>(random() % 40) * kOneDay);
    for (const std::string& done : EndDay(&jobs)) {
      if (done != "receipt") REQUIRE(reminders.erase(done) == 1);
    }
    for (const auto& [its_value, id] : reminders) REQUIRE(jobs.queue.Describe(id).ok());
    const int64_t receipts = CountReceipts(&jobs);
    REQUIRE((receipts >= 10 * std::min(day, 6) && receipts <= 10 * 22));
    if (day % 25 != 24 || !jobs.place.survives_close()) continue;
    jobs.Open();
    jobs.StartWorker();
  }
  CHECK(reminders.empty());
  CHECK(jobs.delays.empty());
  CHECK(jobs.StateOf(last) == "delayed");
  CHECK(std::ssize(ReadTopic(&jobs.log, "jobs")) == CountReceipts(&jobs) + 1);
}

TEST_CASE("a topic is not thinned ahead of another reader", "[scenario]") {
  Jobs jobs(AnyWorld(), GENERATE(WeekOfJobs(), TopicOptions{.retention = 7 * kOneDay}));
  jobs.StartWorker();
  jobs.Put("reminder", 1000 * kOneDay);
  SECTION("a consumer group") { REQUIRE(jobs.log.AlterOffsets("g", {{"jobs", 0, 1}}).ok()); }
  SECTION("a queue without a worker") {
    REQUIRE(jobs.log.HoldRecords({.group = "g", .topics = {"jobs"}}).ok());
  }
  for (int day = 0; day < 40; ++day) {
    jobs.Put("receipt");
    EndDay(&jobs);
  }
  CHECK(CountReceipts(&jobs) == 40);
}

TEST_CASE("the group * makes retention wait for every group that has an offset", "[scenario]") {
  Jobs jobs(AnyWorld(), WeekOfJobs());
  jobs.StartWorker();
  REQUIRE(jobs.log.AlterOffsets("g", {{"jobs", 0, 0}}).ok());
  jobs.Put("receipt");
  for (int day = 0; day < 20; ++day) EndDay(&jobs);
  CHECK(CountReceipts(&jobs) == 1);
  REQUIRE(jobs.log.AlterOffsets("g", {{"jobs", 0, 1}}).ok());
  EndDay(&jobs);
  CHECK(CountReceipts(&jobs) == 0);
}

TEST_CASE("a backup accepts that keyed jobs were thinned since its last run", "[scenario]") {
  Jobs jobs(World::kDirectory, WeekOfJobs());
  jobs.StartWorker();
  jobs.Put("reminder", 1000 * kOneDay);
  const std::string backup = jobs.place.directory() + "-backup";
  for (int hour = 0; hour < 24 * 25; hour += 12) {
    REQUIRE(jobs.topic.Append({.key = std::to_string(hour), .value = "receipt"}).ok());
    for (ConsumerRecords job; !jobs.Take(&job).empty();) REQUIRE(jobs.worker.Accept(job[0]).ok());
    for (int i = 0; i < 12; ++i) {
      jobs.clock.Advance(absl::Hours(1));
      REQUIRE(jobs.log.RunMaintenance().ok());
    }
    REQUIRE(jobs.log.Backup(backup).ToString() == "OK");
  }
  CHECK(CountReceipts(&jobs) < 40);
}

}  // namespace
}  // namespace eventlog::test
