// Tests of JobQueue, of giving jobs back, of the order of retries, and of jobs that are delayed or
// deleted by retention.
#include <random>
#include <set>
#include <string>
#include <thread>
#include <vector>

#include "eventlog/testing/fault_file_system.h"
#include "eventlog/testing/manual_clock.h"
#include "support/catch.h"
#include "support/worlds.h"
#include "system/scenario/jobs.h"

namespace eventlog::test {
namespace {

TEST_CASE("Describe follows a job from its append to its outcome", "[scenario]") {
  Jobs jobs(AnyWorld());
  const std::string id = jobs.Put("job", absl::Hours(1));
  CHECK(jobs.StateOf(id) == "delayed");
  CHECK(jobs.queue.Describe(id)->due == jobs.clock.Now() + absl::Hours(1));
  jobs.clock.Advance(absl::Hours(1));
  CHECK(jobs.StateOf(id) == "waiting");
  jobs.StartWorker();
  ConsumerRecords job;
  REQUIRE(jobs.Take(&job) == "job");
  CHECK(jobs.queue.IdOf(job[0]) == id);
  CHECK(jobs.StateOf(id) == "running");
  CHECK_FALSE(jobs.queue.Cancel(id).value());
  REQUIRE(jobs.worker.Release(job[0], absl::Minutes(5)).ok());
  const JobDescription retried = jobs.queue.Describe(id).value();
  CHECK(retried.state == JobState::kDelayed);
  CHECK(retried.delivery_count == 1);
  CHECK(retried.due == jobs.clock.Now() + absl::Minutes(5));
  jobs.clock.Advance(absl::Minutes(5));
  REQUIRE(jobs.Take(&job) == "job");
  SECTION("without outcomes") {
    REQUIRE(jobs.worker.Reject(job[0], "bad").ok());
    CHECK(jobs.StateOf(id) == "dead");
    CHECK(jobs.queue.Describe(id)->outcome == "bad");
    REQUIRE(DeadJobs(&jobs.log, {.group = "w"}).Discard({id}).ok());
    CHECK(jobs.StateOf(id) == "finished");
  }
  SECTION("dead") {
    jobs.RecordOutcomes();
    REQUIRE(jobs.worker.Reject(job[0], "bad").ok());
    CHECK(jobs.StateOf(id) == "dead");
    CHECK(jobs.queue.Describe(id)->outcome == "bad");
    CHECK(jobs.queue.Describe(id)->delivery_count == 2);
  }
  SECTION("done") {
    jobs.RecordOutcomes();
    WriteBatch batch;
    batch.Accept(job[0]).Append(
        jobs.log.OpenTopic(JobQueue::OutcomeTopicOf("w")).value(),
        {.key = id, .value = "42", .headers = {{JobQueue::kStateHeader, "done"}}});
    REQUIRE(jobs.log.Write(batch).ok());
    CHECK(jobs.StateOf(id) == "done");
    CHECK(jobs.queue.Describe(id)->outcome == "42");
  }
  CHECK_FALSE(jobs.queue.Cancel(id).value());
}

TEST_CASE("a cancelled job is never delivered, also before the first worker and after a restart",
          "[scenario][promise:cancelled-job]") {
  Jobs jobs(AnyWorld(), {.durability = GENERATE(Durability::kDisk, Durability::kProcess)});
  jobs.RecordOutcomes();
  const std::string id = jobs.Put("cancelled", GENERATE(absl::ZeroDuration(), absl::Seconds(1)));
  jobs.Put("kept");
  CHECK(jobs.queue.Cancel(id).value());
  CHECK(jobs.queue.Cancel(id).value());
  if (jobs.place.survives_close()) jobs.Open();
  CHECK(jobs.StateOf(id) == "cancelled");
  jobs.clock.Advance(absl::Seconds(1));
  jobs.StartWorker();
  ConsumerRecords job;
  ConsumerRecords next;
  CHECK(jobs.Take(&job) == "kept");
  CHECK(jobs.Take(&next) == "");
}

TEST_CASE("List pages through all partitions, and Count and Purge agree with it", "[scenario]") {
  Jobs jobs(AnyWorld(), {.partitions = 3, .durability = Durability::kProcess});
  jobs.RecordOutcomes();
  for (int32_t i = 0; i < 7500; ++i) {
    const absl::Time due = jobs.clock.Now() + absl::Hours(i % 5 == 0 ? 1 : 0);
    REQUIRE(jobs.topic.Append({.value = "v", .timestamp = due, .partition = i % 3}).ok());
  }
  jobs.StartWorker();
  ConsumerRecords job;
  for (int i = 0; i < 3600; ++i) {  // leaves more ranges than one query returns
    REQUIRE(jobs.Take(&job) == "v");
    REQUIRE((i % 2 == 0 ? jobs.worker.Accept(job[0]) : jobs.worker.Release(job[0])).ok());
  }
  REQUIRE(jobs.Take(&job) == "v");
  CHECK(jobs.queue.Count().value() == JobCounts{.delayed = 3300, .waiting = 2399, .running = 1});
  std::set<std::string> delayed;
  JobFilter filter = {.state = JobState::kDelayed, .limit = 700};
  for (std::vector<JobDescription> page; !(page = jobs.queue.List(filter).value()).empty();) {
    for (const JobDescription& each : page) REQUIRE(delayed.insert(each.id).second);
    filter.after = page.back().id;
  }
  CHECK(delayed.size() == 3300);
  CHECK(jobs.queue.List({.state = JobState::kRunning})->at(0).id == jobs.queue.IdOf(job[0]));
  CHECK(jobs.queue.Purge().value() == 5699);
  CHECK(jobs.queue.Count().value() == JobCounts{.running = 1});
  CHECK(jobs.StateOf(*delayed.begin()) == "cancelled");
  CHECK(jobs.worker.Accept(job[0]).ok());
  CHECK(jobs.queue.List()->empty());
}

TEST_CASE("each job is either cancelled or delivered when workers race with cancellations",
          "[scenario][promise:cancelled-job]") {
  constexpr int kJobs = 2000;
  Log log = OpenLog({.memory = true});
  const Topic topic = log.OpenTopic("jobs").value();
  for (int i = 0; i < kJobs; ++i) REQUIRE(topic.Append({.value = "v"}).ok());
  const JobQueue queue = JobQueue::Open(topic, "w").value();
  ShareConsumer worker = log.NewShareConsumer({.group = "w", .topics = {"jobs"}}).value();
  std::set<int64_t> done;
  std::thread thread([&] {
    for (ConsumerRecords job; worker.Poll(absl::ZeroDuration(), &job).ok() && !job.empty();) {
      if (worker.Accept(job[0]).ok()) done.insert(job[0].offset());
    }
  });
  std::set<int64_t> cancelled;
  for (std::vector<JobDescription> next;
       !(next = queue.List({.state = JobState::kWaiting, .limit = 1}).value()).empty();) {
    if (queue.Cancel(next[0].id).value()) cancelled.insert(next[0].offset);
  }
  thread.join();
  CHECK(done.size() + cancelled.size() == kJobs);
  done.merge(cancelled);
  CHECK(done.size() == kJobs);
}

TEST_CASE("a failed cancellation leaves the job and its backoff unchanged", "[scenario]") {
  MemoryFileSystem memory;
  FaultFileSystem files(&memory);
  ManualClock clock;
  Log log = OpenLog({.directory = "log", .clock = &clock, .file_system = &files});
  const Topic topic = log.OpenTopic("jobs").value();
  for (int i = 0; i < 2; ++i) REQUIRE(topic.Append({.value = "v"}).ok());
  ShareConsumer worker = log.NewShareConsumer({.group = "w", .topics = {"jobs"}}).value();
  const ConsumerRecords job = MustPoll(worker);
  REQUIRE(worker.Release(job[0]).ok());
  const JobQueue queue = JobQueue::Open(topic, "w").value();
  files.FailAll("WriteAt", FaultFileSystem::Fault::kDiskFull);
  CHECK_FALSE(queue.Purge().ok());
  CHECK(queue.Count().value() == JobCounts{.delayed = 1, .waiting = 1});
}

TEST_CASE("a stale or malformed job ID is an error, and cancels nothing",
          "[scenario][not-leader]") {
  Jobs jobs(World::kDirectory);
  const std::string backup = jobs.place.directory() + "-backup";
  REQUIRE(jobs.log.Backup(backup).ok());
  const std::string stale = jobs.Put("old");
  jobs.log = Log();
  SECTION("restored") {
    REQUIRE(Log::Destroy(jobs.place.directory()).ok());
    REQUIRE(Log::Restore(backup, jobs.place.directory()).ok());
  }
  SECTION("recreated") {
    jobs.Open();
    REQUIRE(jobs.log.DeleteTopic("jobs").ok());
    CHECK(ReasonOf(jobs.queue.Count().status()) == ErrorReason::kUnknownTopic);
  }
  jobs.Open();
  CHECK(ReasonOf(jobs.queue.Describe(stale).status()) == ErrorReason::kUnknownJob);
  const std::string id = jobs.Put("new");
  CHECK(id.size() <= 63);
  CHECK(ReasonOf(jobs.queue.Cancel(stale).status()) == ErrorReason::kUnknownJob);
  CHECK(jobs.StateOf(id) == "waiting");
  for (const std::string& malformed :
       std::vector<std::string>{"", "7", id + ".", id + "x", "a.0.-1.0"}) {
    CHECK(ReasonOf(jobs.queue.Cancel(malformed).status()) == ErrorReason::kInvalidOption);
  }
  CHECK(ReasonOf(jobs.queue.IdAt(0, 1).status()) == ErrorReason::kUnknownJob);
  CHECK(ReasonOf(jobs.queue.IdAt(0, -1).status()) == ErrorReason::kUnknownJob);
  CHECK(ReasonOf(jobs.queue.IdAt(1, 0).status()) == ErrorReason::kUnknownPartition);
}

TEST_CASE("a JobQueue rejects invalid groups, filters and closed logs", "[scenario]") {
  Jobs jobs(World::kMemoryLog);
  REQUIRE(jobs.log.AlterOffsets("readers", {{"jobs", 0, 0}}).ok());
  CHECK(ReasonOf(JobQueue::Open(jobs.topic, "readers").status()) ==
        ErrorReason::kInconsistentGroupProtocol);
  CHECK(ReasonOf(JobQueue::Open(jobs.topic, "").status()) == ErrorReason::kInvalidOption);
  CHECK(ReasonOf(jobs.queue.List({.limit = 0}).status()) == ErrorReason::kInvalidOption);
  CHECK(ReasonOf(jobs.queue.List({.state = JobState::kDead}).status()) ==
        ErrorReason::kInvalidOption);
  CHECK(ReasonOf(JobQueue::Open(Topic(), "w").status()) == ErrorReason::kClosed);
  CHECK(ReasonOf(JobQueue().Count().status()) == ErrorReason::kClosed);
  jobs.log = Log();
  CHECK(ReasonOf(jobs.queue.Purge().status()) == ErrorReason::kClosed);
}

TEST_CASE("a read-only log counts jobs, and cannot cancel them", "[scenario]") {
  Jobs jobs(World::kDirectory);
  jobs.Put("running");
  const std::string id = jobs.Put("waiting");
  jobs.StartWorker();
  ConsumerRecords job;
  REQUIRE(jobs.Take(&job) == "running");
  Log reader = OpenLog({.directory = jobs.place.directory(), .open_mode = OpenMode::kReadOnly});
  const JobQueue queue = JobQueue::Open(reader.OpenTopic("jobs").value(), "w").value();
  CHECK(queue.Count().value() == JobCounts{.waiting = 1, .running = 1});
  CHECK(ReasonOf(queue.Cancel(id).status()) == ErrorReason::kReadOnly);
}

TEST_CASE("GiveBack uses no attempt, also across a restart", "[scenario]") {
  Jobs jobs(AnyWorld());
  jobs.Put("job");
  jobs.StartWorker();
  ConsumerRecords job;
  for (int i = 0; i < 30; ++i) {
    REQUIRE(jobs.Take(&job) == "job");
    CHECK(job[0].delivery_count() == 1);
    REQUIRE(jobs.worker.GiveBack(job[0]).ok());
    if (i != 25 || !jobs.place.survives_close()) continue;
    job.Clear();
    jobs.Open();
    jobs.StartWorker();
  }
}

TEST_CASE("more than a million delayed jobs do not block an immediate one", "[scenario]") {
  constexpr int64_t kDelayed = 1'001'000;
  Jobs jobs(World::kMemoryLog);
  const std::vector<ProducerRecord> delayed(
      1000, {.value = "delayed", .timestamp = jobs.clock.Now() + absl::Hours(24)});
  for (int64_t i = 0; i < kDelayed; i += 1000) REQUIRE(jobs.topic.AppendAll(delayed).ok());
  jobs.Put("soon", absl::Minutes(1));
  jobs.Put("now");
  jobs.StartWorker();
  ConsumerRecords job;
  REQUIRE(jobs.Take(&job) == "now");
  REQUIRE(jobs.worker.Accept(job[0]).ok());
  CHECK(jobs.queue.Count().value() == JobCounts{.delayed = kDelayed + 1});
  REQUIRE(jobs.worker.Poll(absl::Minutes(2), &job).ok());
  REQUIRE(job.size() == 1);
  CHECK(job[0].value() == "soon");
}

TEST_CASE("retention reports each unfinished job that it deletes", "[scenario][not-tiny]") {
  TopicOptions options = {.durability = Durability::kProcess,
                          .retention_bytes = 1,
                          .configs = {{"segment.ms", "3600000"}}};
  const bool keeps = GENERATE(true, false);
  if (keeps) options.retain_for_groups = {"w"};
  Jobs jobs(AnyWorld(), options);
  jobs.Put("done");
  const std::string id = jobs.Put("delayed", absl::Hours(24));
  jobs.Put("waiting");
  jobs.StartWorker();
  ConsumerRecords job;
  REQUIRE(jobs.Take(&job) == "done");
  REQUIRE(jobs.worker.Accept(job[0]).ok());
  for (int i = 0; i < 3; ++i) {
    if (i == 1) jobs.Put("in the next segment");
    jobs.clock.Advance(absl::Hours(4));
    REQUIRE(jobs.log.RunMaintenance().ok());
  }
  CHECK_THAT(
      PrometheusText(jobs.log),
      Catch::Contains(std::string(R"(eventlog_jobs_expired_total{group="w",topic="jobs"} )") +
                      (keeps ? "0\n" : "2\n")));
  REQUIRE(jobs.warnings.size() == (keeps ? 0 : 1));
  if (keeps) return;
  CHECK_THAT(jobs.warnings[0], Catch::Contains("unfinished jobs of group w: 2 below offset 3"));
  CHECK(ReasonOf(jobs.queue.Describe(id).status()) == ErrorReason::kUnknownJob);
}

TEST_CASE("a job that is given back with a delay blocks no other job, and ignores clock jumps",
          "[scenario]") {
  Jobs jobs(AnyWorld());
  REQUIRE(
      jobs.topic.Append({.value = "unknown", .headers = {{JobQueue::kImmediateHeader, ""}}}).ok());
  jobs.Put("known");
  jobs.StartWorker();
  ConsumerRecords job;
  REQUIRE(jobs.Take(&job) == "unknown");
  REQUIRE(jobs.worker.GiveBack(job[0], absl::Seconds(10)).ok());
  REQUIRE(jobs.Take(&job) == "known");
  REQUIRE(jobs.worker.Accept(job[0]).ok());
  jobs.clock.SetWall(jobs.clock.Now() + absl::Hours(GENERATE(0, -200, 200)));
  jobs.clock.Advance(absl::Seconds(9));
  CHECK(jobs.Take(&job) == "");
  jobs.clock.Advance(absl::Seconds(1));
  REQUIRE(jobs.Take(&job) == "unknown");
  CHECK(job[0].delivery_count() == 1);
}

TEST_CASE("a job with the immediate header is due regardless of its timestamp", "[scenario]") {
  Jobs jobs(AnyWorld());
  REQUIRE(jobs.topic
              .Append({.value = "now",
                       .headers = {{JobQueue::kImmediateHeader, ""}},
                       .timestamp = jobs.clock.Now() + absl::Hours(1)})
              .ok());
  CHECK(*jobs.queue.Count() == JobCounts{.waiting = 1});
  jobs.StartWorker();
  ConsumerRecords job;
  CHECK(jobs.Take(&job) == "now");
}

TEST_CASE("Count agrees with List for a long backlog with delayed and failed jobs", "[scenario]") {
  Jobs jobs(AnyWorld(), {.durability = Durability::kProcess, .segment_bytes = 64 << 10});
  std::mt19937 random(GENERATE(1u, 2u));
  int64_t delayed = 0;
  for (int i = 0; i < 20'000; ++i) {
    const bool is_delayed = random() % 3000 == 0;
    const absl::Time due = jobs.clock.Now() + absl::Hours(is_delayed ? 1 : 0);
    REQUIRE(jobs.topic.Append({.value = "a job of some length", .timestamp = due}).ok());
    delayed += is_delayed ? 1 : 0;
  }
  jobs.StartWorker();
  ConsumerRecords job;
  REQUIRE(jobs.Take(&job) != "");
  REQUIRE(jobs.worker.Release(job[0]).ok());
  REQUIRE(jobs.Take(&job) != "");
  CHECK(*jobs.queue.Count() ==
        JobCounts{.delayed = delayed + 1, .waiting = 19'998 - delayed, .running = 1});
  CHECK(std::ssize(*jobs.queue.List({.state = JobState::kDelayed})) == delayed + 1);
}

// Jobs with the value "slow" fail after 30 s, and the others succeed after 10 ms.
absl::Duration WorkUntil(Jobs* jobs, const std::string& last) {
  const absl::Time start = jobs->clock.Now();
  ConsumerRecords job;
  for (std::string value; (value = jobs->Take(&job)) != last;) {
    REQUIRE(value != "");
    jobs->clock.Advance(value == "slow" ? absl::Seconds(30) : absl::Milliseconds(10));
    REQUIRE((value == "slow" ? jobs->worker.Release(job[0]) : jobs->worker.Accept(job[0])).ok());
  }
  return jobs->clock.Now() - start;
}

TEST_CASE("behind jobs that time out, a job waits at most twice as long as in arrival order",
          "[scenario]") {
  Jobs jobs(World::kMemoryLog);
  const int healthy = GENERATE(0, 5000);
  for (int i = 0; i < 100; ++i) jobs.Put("slow");
  for (int i = 0; i < healthy; ++i) jobs.Put("quick");
  jobs.Put("last");
  jobs.StartWorker();
  const absl::Duration in_order = 100 * absl::Seconds(30) + healthy * absl::Milliseconds(10);
  const absl::Duration waited = WorkUntil(&jobs, "last");
  CHECK(waited <= 2 * in_order);
  CHECK(waited >= 1.9 * in_order);  // nor do the retries starve
}

TEST_CASE("retries occupy at most half of the workers while other jobs wait", "[scenario]") {
  Jobs jobs(World::kMemoryLog);
  for (int i = 0; i < 8; ++i) jobs.Put("retry");
  jobs.StartWorker();
  std::vector<ConsumerRecords> workers(8);
  for (ConsumerRecords& job : workers) REQUIRE(jobs.Take(&job) == "retry");
  for (int i = 0; i < 100; ++i) jobs.Put("new");
  for (const ConsumerRecords& job : workers) REQUIRE(jobs.worker.Release(job[0]).ok());
  jobs.clock.Advance(absl::Seconds(1));
  int retries = 0;
  for (ConsumerRecords& job : workers) {
    jobs.clock.Advance(absl::Seconds(1));
    retries += jobs.Take(&job) == "retry" ? 1 : 0;
  }
  CHECK(retries == 4);
}

}  // namespace
}  // namespace eventlog::test
