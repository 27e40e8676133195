// Tests of JobQueue, of redrives, of giving jobs back, and of jobs that are delayed or deleted by
// retention.
#include <set>
#include <string>
#include <thread>
#include <vector>

#include "eventlog/testing/fault_file_system.h"
#include "eventlog/testing/manual_clock.h"
#include "support/catch.h"
#include "support/worlds.h"

namespace eventlog::test {
namespace {

struct Jobs {
  explicit Jobs(World world, TopicOptions its_options = {})
      : place(world), topic_options(std::move(its_options)) {
    Open();
  }
  void Open() {
    worker = ShareConsumer();
    log = Log();
    LogOptions options = place.options();
    options.clock = &clock;
    options.observer = [this](const LogEvent& event) {
      if (event.kind == LogEvent::Kind::kUnreadDeleted) warnings.emplace_back(event.message);
    };
    log = OpenLog(options);
    topic = log.OpenTopic("jobs", topic_options).value();
    queue = JobQueue::Open(topic, "w").value();
  }
  void StartWorker() {
    worker = log.NewShareConsumer({.group = "w", .topics = {"jobs"}, .wait_for_timestamp = true})
                 .value();
  }
  void RecordOutcomes() {
    log.OpenTopic(JobQueue::OutcomeTopicOf("w"),
                  {.partitions = 3, .cleanup_policy = CleanupPolicy::kCompact})
        .value();
  }
  std::string Put(const std::string& value, absl::Duration delay = {}) {
    const RecordMetadata stored =
        topic.Append({.value = value, .timestamp = clock.Now() + delay}).value();
    return queue.IdAt(stored.partition, stored.offset).value();
  }
  std::string Take(ConsumerRecords* job) {
    REQUIRE(worker.Poll(absl::ZeroDuration(), job).ToString() == "OK");
    return job->empty() ? "" : std::string((*job)[0].value());
  }
  void RejectAll() {
    for (ConsumerRecords job; !Take(&job).empty();) REQUIRE(worker.Reject(job[0], "bad").ok());
  }
  int64_t RedriveAll() { return Redrive(&log, {.group = "w"}).value().moved; }
  std::string_view StateOf(const std::string& id) const {
    return JobStateName(queue.Describe(id).value().state);
  }

  Place place;
  const TopicOptions topic_options;
  ManualClock clock;
  std::vector<std::string> warnings;
  Log log;
  Topic topic;
  JobQueue queue;
  ShareConsumer worker;
};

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
  ConsumerRecords job;
  REQUIRE(worker.Poll(absl::ZeroDuration(), &job).ok());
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

TEST_CASE("a job keeps its ID across redrives and restarts", "[scenario]") {
  Jobs jobs(World::kMemoryFileSystem, {.partitions = 2});
  const bool dies_without_outcomes = GENERATE(false, true);
  if (!dies_without_outcomes) jobs.RecordOutcomes();
  std::set<std::string> ids;
  for (int i = 0; i < 5; ++i) ids.insert(jobs.Put("job"));
  for (int round = 0; round < 2; ++round) {
    jobs.StartWorker();
    jobs.RejectAll();
    jobs.RecordOutcomes();
    CHECK(jobs.RedriveAll() == 5);
    jobs.Open();
    std::set<std::string> listed;
    for (JobFilter page = {.limit = 1}; !jobs.queue.List(page)->empty();) {
      page.after = jobs.queue.List(page)->front().id;
      REQUIRE(listed.insert(page.after).second);
      CHECK(jobs.StateOf(page.after) == "waiting");
    }
    CHECK(listed == ids);
  }
  const std::string cancelled = ids.extract(ids.begin()).value();
  CHECK(jobs.queue.Cancel(cancelled).value());
  CHECK(jobs.StateOf(cancelled) == "cancelled");
  jobs.StartWorker();
  ConsumerRecords job;
  REQUIRE(jobs.Take(&job) == "job");
  const std::string accepted = ids.extract(jobs.queue.IdOf(job[0])).value();
  CHECK(jobs.StateOf(accepted) == "running");
  REQUIRE(jobs.worker.Accept(job[0]).ok());
  CHECK(jobs.StateOf(accepted) == "finished");
  jobs.RejectAll();
  for (const std::string& id : ids) CHECK(jobs.StateOf(id) == "dead");
}

TEST_CASE("a redriven record is a new job for other groups and in a recreated topic",
          "[scenario]") {
  Jobs jobs(AnyWorld());
  jobs.RecordOutcomes();
  const std::string id = jobs.Put("job");
  jobs.StartWorker();
  jobs.RejectAll();
  SECTION("another group") {
    REQUIRE(jobs.RedriveAll() == 1);
    const JobQueue other = JobQueue::Open(jobs.topic, "other").value();
    CHECK(other.IdAt(0, 1).value() != id);
    CHECK(other.Describe(id)->offset == 0);
    CHECK(jobs.queue.Describe(id)->offset == 1);
  }
  SECTION("a recreated topic") {
    REQUIRE(jobs.log.DeleteTopic("jobs").ok());
    const JobQueue queue = JobQueue::Open(jobs.log.OpenTopic("jobs").value(), "w").value();
    REQUIRE(jobs.RedriveAll() == 1);
    const std::string redriven = queue.IdAt(0, 0).value();
    CHECK(redriven != id);
    CHECK(queue.Describe(redriven)->state == JobState::kWaiting);
  }
}

TEST_CASE("a redrive without outcomes adds no header, and can select one topic", "[scenario]") {
  Jobs jobs(AnyWorld());
  CHECK(jobs.RedriveAll() == 0);
  CHECK(ReasonOf(Redrive(&jobs.log, {}).status()) == ErrorReason::kInvalidOption);
  CHECK(ReasonOf(Redrive(&jobs.log, {.group = "w", .dead_letter_topic = "typo"}).status()) ==
        ErrorReason::kUnknownTopic);
  jobs.Put("job");
  jobs.StartWorker();
  jobs.RejectAll();
  std::vector<int64_t> kept;
  const auto note = [&kept](const TopicPartitionOffset& letter, const absl::Status&) {
    kept.push_back(letter.offset);
  };
  CHECK(Redrive(&jobs.log, {.group = "w", .topic = "other", .on_kept = note})->kept == 1);
  CHECK(kept == std::vector<int64_t>{1});
  CHECK(Redrive(&jobs.log, {.group = "w", .topic = "jobs"})->moved == 1);
  ConsumerRecords job;
  REQUIRE(jobs.Take(&job) == "job");
  CHECK(job[0].headers().empty());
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

std::vector<std::string> DeadValues(const DeadJobs& dead, std::size_t limit = 100,
                                    std::string_view after = "") {
  std::vector<std::string> values;
  const std::vector<DeadJob> page = dead.List(limit, after).value();
  for (const DeadJob& job : page) values.push_back(*job.letter.value);
  return values;
}

TEST_CASE("dead jobs can be listed, retried and discarded one by one", "[scenario]") {
  using Values = std::vector<std::string>;
  Jobs jobs(AnyWorld());
  if (GENERATE(false, true)) jobs.RecordOutcomes();
  const DeadJobs dead(&jobs.log, {.group = "w"});
  CHECK(*dead.Count() == 0);
  Values ids;
  for (const char* const value : {"a", "b", "c", "d"}) ids.push_back(jobs.Put(value));
  jobs.StartWorker();
  ConsumerRecords job;
  while (!jobs.Take(&job).empty()) REQUIRE(jobs.worker.Reject(job[0], "bad", "trace").ok());
  const DeadJob found = dead.Find(ids[1]).value();
  CHECK((found.job.id == ids[1] && found.job.offset == 1 && found.job.delivery_count == 1));
  CHECK((found.topic == "jobs" && found.job.outcome == "bad" && found.details == "trace"));
  CHECK(DeadValues(dead, 2, ids[0]) == Values{"b", "c"});

  CHECK(ReasonOf(dead.Retry({ids[1], "unknown"})) == ErrorReason::kUnknownJob);
  REQUIRE(dead.Retry({ids[1]}).ok());
  CHECK(ReasonOf(dead.Retry({ids[1]})) == ErrorReason::kUnknownJob);
  REQUIRE(dead.Discard({ids[2]}).ok());
  REQUIRE(jobs.Take(&job) == "b");
  CHECK_FALSE(job[0].headers().Last(DeadLetter::kDetails).has_value());
  REQUIRE(jobs.worker.Accept(job[0]).ok());
  CHECK(DeadValues(dead) == Values{"a", "d"});
  CHECK(DeadValues(dead, 1, ids[1]) == Values{"d"});
  if (GENERATE(false, true)) {
    CHECK(jobs.RedriveAll() == 2);
  } else {
    REQUIRE(dead.Discard({ids[0]}).ok());
    CHECK(ReadTopic(&jobs.log, "w.dead-letters").size() == 1);
    CHECK(DeadValues(dead, 1, ids[1]) == Values{"d"});
    CHECK(*dead.Purge() == 1);
    CHECK(jobs.Take(&job) == "");
  }
  CHECK(ReadTopic(&jobs.log, "w.dead-letters").empty());
  CHECK(ReadTopic(&jobs.log, "w.dead-letters.removed").empty());
}

TEST_CASE("a dead job whose own record is deleted can still be retried", "[scenario]") {
  Jobs jobs(AnyWorld());
  jobs.Put("old");
  jobs.StartWorker();
  jobs.RejectAll();
  REQUIRE(jobs.topic.DeleteRecords(0, 1).ok());
  CHECK(*DeadJobs(&jobs.log, {.group = "w", .topic = "another"}).Count() == 0);
  const DeadJobs dead(&jobs.log, {.group = "w", .topic = "jobs"});
  REQUIRE(dead.Retry({dead.List().value().at(0).job.id}).ok());
  ConsumerRecords job;
  CHECK(jobs.Take(&job) == "old");
}

}  // namespace
}  // namespace eventlog::test
