// Tests of work queues, in which each record is delivered to one worker, which accepts, releases or
// rejects it.
#include <poll.h>

#include <algorithm>
#include <atomic>
#include <set>
#include <string>
#include <thread>
#include <vector>

#include "eventlog/testing/manual_clock.h"
#include "support/catch.h"
#include "support/child_report.h"
#include "support/worlds.h"

namespace eventlog::test {
namespace {

ShareConsumer OpenQueue(Log* log, ShareConsumerOptions options = {}) {
  if (options.group.empty()) options.group = "workers";
  if (options.topics.empty()) options.topics = {"jobs"};
  return Must(log->NewShareConsumer(std::move(options)));
}

Topic MakeJobs(Log* log, int count, const TopicOptions& options = {}) {
  const Topic jobs = *log->OpenTopic("jobs", options);
  for (int i = 0; i < count; ++i) REQUIRE(jobs.Append({.value = std::to_string(i)}).ok());
  return jobs;
}

// Polls into *job and returns the value of the first job, or "" if none is available.
std::string Take(ShareConsumer* queue, ConsumerRecords* job,
                 absl::Duration timeout = absl::ZeroDuration()) {
  const absl::Status polled = queue->Poll(timeout, job);
  INFO(polled);
  REQUIRE(polled.ok());
  return job->empty() ? "" : std::string((*job)[0].value());
}

TEST_CASE("each job is delivered to one worker and is complete once accepted", "[scenario]") {
  Place place(AnyWorld());
  Log log = OpenLog(place.options());
  MakeJobs(&log, 3);
  ShareConsumer queue = OpenQueue(&log);
  ConsumerRecords first;
  ConsumerRecords second;
  ConsumerRecords third;
  CHECK(Take(&queue, &first) == "0");
  CHECK(Take(&queue, &second) == "1");
  CHECK(queue.Accept(second[0]).ok());
  CHECK(Take(&queue, &third) == "2");
  CHECK(ReasonOf(queue.Accept(second[0])) == ErrorReason::kNotHeld);
  CHECK(ReasonOf(queue.Release(second[0])) == ErrorReason::kNotHeld);
  CHECK(ReasonOf(queue.Reject(second[0], "again")) == ErrorReason::kNotHeld);
  CHECK(Take(&queue, &second) == "");
  CHECK(queue.Accept(first[0]).ok());
  CHECK(queue.Accept(third[0]).ok());

  Consumer consumer = *log.NewConsumer({.topics = {"jobs"}});
  REQUIRE(consumer.Poll(absl::ZeroDuration(), &first).ok());
  REQUIRE_FALSE(first.empty());
  CHECK(ReasonOf(queue.Accept(first[0])) == ErrorReason::kNotHeld);

  if (!place.survives_close()) return;
  queue = ShareConsumer();
  log = Log();
  log = OpenLog(place.options());
  queue = OpenQueue(&log);
  CHECK(Take(&queue, &first) == "");
}

TEST_CASE("a job reports its delivery count, and its group reports the remaining lag",
          "[scenario]") {
  Place place(AnyWorld());
  Log log = OpenLog(place.options());
  const Topic jobs = MakeJobs(&log, 1);
  ShareConsumer queue =
      OpenQueue(&log, {.max_poll_records = 10, .retry_backoff = absl::Milliseconds(1)});
  ConsumerRecords records;
  CHECK(Take(&queue, &records) == "0");
  CHECK(records[0].delivery_count() == 1);
  REQUIRE(queue.Release(records[0]).ok());
  CHECK(records[0].delivery_count() == 1);
  CHECK(Take(&queue, &records, absl::Minutes(1)) == "0");
  CHECK(records[0].delivery_count() == 2);
  REQUIRE(jobs.Append({.value = "new"}).ok());
  ConsumerRecords others;
  CHECK(Take(&queue, &others) == "new");
  CHECK(others[0].delivery_count() == 1);
  REQUIRE(queue.Accept(others[0]).ok());
  CHECK(log.DescribeGroup("workers").value().partitions.at(0).lag == 1);

  Consumer consumer = *log.NewConsumer({.topics = {"jobs"}});
  REQUIRE(consumer.Poll(absl::ZeroDuration(), &others).ok());
  CHECK(others[0].delivery_count() == 0);
}

TEST_CASE("a job that was held when the log closed is redelivered after reopening", "[scenario]") {
  Place place(GENERATE(World::kMemoryFileSystem, World::kDirectory));
  Log log = OpenLog(place.options());
  MakeJobs(&log, 3, {.durability = GENERATE(Durability::kDisk, Durability::kProcess)});
  ShareConsumer queue = OpenQueue(&log, {.max_poll_records = 3});
  ConsumerRecords jobs;
  CHECK(Take(&queue, &jobs) == "0");
  REQUIRE(jobs.size() == 3);
  CHECK(queue.Accept(jobs[1]).ok());
  REQUIRE(log.Close().ok());
  CHECK(ReasonOf(queue.Accept(jobs[0])) == ErrorReason::kClosed);
  queue = ShareConsumer();
  log = OpenLog(place.options());
  queue = OpenQueue(&log, {.max_poll_records = 3});
  ConsumerRecords again;
  CHECK(Take(&queue, &again) == "0");
  REQUIRE(again.size() == 2);
  CHECK(again[1].value() == "2");
  CHECK(ReasonOf(queue.Accept(jobs[0])) == ErrorReason::kNotHeld);
  jobs.Clear();  // does not release the redelivered jobs
  CHECK(queue.Accept(again[0]).ok());
}

TEST_CASE("a job is dead-lettered if the log is repeatedly closed while a worker holds it",
          "[scenario]") {
  Place place(GENERATE(World::kMemoryFileSystem, World::kDirectory));
  for (int processes = 0; processes < 4; ++processes) {
    Log log = OpenLog(place.options());
    if (processes == 0) MakeJobs(&log, 1);
    ShareConsumer queue = OpenQueue(&log, {.delivery_count_limit = 3});
    ConsumerRecords job;
    CHECK(Take(&queue, &job) == (processes < 3 ? "0" : ""));
    if (processes < 3) continue;
    CHECK(ReadTopic(&log, "workers.dead-letters") == std::vector<std::string>{"0"});
  }
}

TEST_CASE("a job is dead-lettered if the process repeatedly exits while a worker holds it",
          "[scenario]") {
  Place place(World::kDirectory);
  for (int processes = 0; processes < 4; ++processes) {
    const std::string taken = ReportOfChild([&]() -> std::string {
      static ManualClock clock;
      LogOptions options = place.options();
      options.clock = &clock;
      static Log log = *Log::Open(options);  // the child ends without closing it
      if (processes == 0 && !log.OpenTopic("jobs")->Append({.value = "0"}).ok()) return "no job";
      static ShareConsumer queue = *log.NewShareConsumer(
          {.group = "workers", .topics = {"jobs"}, .delivery_count_limit = 3});
      static ConsumerRecords job;
      if (!queue.Poll(absl::Hours(1), &job).ok()) return "Poll failed";
      return job.empty() ? "" : std::string(job[0].value());
    });
    CHECK(taken == (processes < 3 ? "0" : ""));
  }
  Log log = OpenLog(place.options());
  CHECK(ReadTopic(&log, "workers.dead-letters") == std::vector<std::string>{"0"});
}

TEST_CASE("a job that crashes its worker is dead-lettered, but jobs polled with it are not",
          "[scenario]") {
  Place place(World::kMemoryFileSystem);
  const int32_t limit = GENERATE(3, 5);
  std::vector<std::string> done;
  int processes = 0;
  for (bool ended = true; ended; ++processes) {
    Log log = OpenLog(place.options());
    for (int32_t i = 0; i < 20 && processes == 0; ++i) {
      const Topic jobs = *log.OpenTopic("jobs", {.partitions = 2});
      REQUIRE(jobs.Append({.value = std::to_string(i), .partition = i % 2}).ok());
    }
    ShareConsumer queue = OpenQueue(&log, {.max_poll_records = 100, .delivery_count_limit = limit});
    ConsumerRecords jobs;
    ended = false;
    while (!ended && !Take(&queue, &jobs).empty()) {
      ended =
          std::any_of(jobs.begin(), jobs.end(), [](const auto& job) { return job.value() == "7"; });
      for (const RecordView& job : jobs) {
        if (ended) break;
        REQUIRE(queue.Accept(job).ok());
        done.emplace_back(job.value());
      }
    }
    if (!ended) CHECK(ReadTopic(&log, "workers.dead-letters") == std::vector<std::string>{"7"});
  }
  CHECK(processes == limit + 1);
  CHECK(done.size() == 19);
}

TEST_CASE("a released job is redelivered with exponential backoff", "[scenario]") {
  Place place(AnyWorld());
  ManualClock clock;
  LogOptions options = place.options();
  options.clock = &clock;
  Log log = OpenLog(options);
  MakeJobs(&log, 1);
  ShareConsumer queue = OpenQueue(&log);
  ConsumerRecords job;
  REQUIRE(Take(&queue, &job) == "0");
  absl::Duration backoff = absl::Seconds(1);
  for (int failures = 1; failures <= 14; ++failures) {
    // Refilling or clearing a ConsumerRecords also releases its jobs.
    if (failures % 2 == 0) REQUIRE(queue.Release(job[0]).ok());
    const absl::Duration before = clock.Monotonic();
    REQUIRE(Take(&queue, &job, absl::Hours(2)) == "0");
    CHECK(clock.Monotonic() - before == backoff);
    backoff = std::min(2 * backoff, absl::Hours(1));
  }
  REQUIRE(queue.Release(job[0], absl::Hours(5)).ok());
  CHECK(Take(&queue, &job, absl::Hours(5) - absl::Milliseconds(1)) == "");
  CHECK(Take(&queue, &job, absl::Milliseconds(1)) == "0");
  CHECK(queue.Accept(job[0]).ok());
}

TEST_CASE("a rejected or repeatedly failing job is dead-lettered with headers that give the cause",
          "[scenario][not-tiny]") {
  Place place(AnyWorld());
  ManualClock clock;
  LogOptions options = place.options();
  options.clock = &clock;
  Log log = OpenLog(options);
  const Topic jobs = *log.OpenTopic("jobs");
  REQUIRE(jobs.Append({.key = "k", .value = "bad", .headers = {{"mine", "1"}}}).ok());
  REQUIRE(jobs.Append({.value = "unlucky"}).ok());
  ShareConsumer queue = OpenQueue(&log, {.delivery_count_limit = 2});
  ConsumerRecords job;
  REQUIRE(Take(&queue, &job) == "bad");
  REQUIRE(queue.Reject(job[0], "there is no such address").ok());
  for (int i = 0; i < 2; ++i) {
    REQUIRE(Take(&queue, &job, absl::Hours(1)) == "unlucky");
    REQUIRE(queue.Release(job[0]).ok());
  }
  CHECK(Take(&queue, &job, absl::Hours(1)) == "");

  Consumer consumer = *log.NewConsumer({.topics = {"workers.dead-letters"}});
  const ConsumerRecords dead = MustPoll(consumer);
  REQUIRE(dead.size() == 2);
  CHECK(dead[0].key() == "k");
  CHECK(dead[0].value() == "bad");
  CHECK(dead[0].headers().Last("mine") == "1");
  CHECK(dead[0].headers().Last("__dlq.errors.topic") == "jobs");
  CHECK(dead[0].headers().Last("__dlq.errors.partition") == "0");
  CHECK(dead[0].headers().Last("__dlq.errors.offset") == "0");
  CHECK(dead[0].headers().Last("__dlq.errors.group") == "workers");
  CHECK(dead[0].headers().Last("__dlq.errors.delivery.count") == "1");
  CHECK(dead[0].headers().Last("__dlq.errors.message") == "there is no such address");
  CHECK(dead[1].value() == "unlucky");
  CHECK(dead[1].headers().Last("__dlq.errors.delivery.count") == "2");
}

TEST_CASE("a record of the maximum size can be dead-lettered", "[scenario]") {
  Place place(AnyWorld());
  LogOptions options = place.options();
  options.max_record_bytes = options.max_write_bytes = 64 << 10;
  Log log = OpenLog(options);
  const Topic jobs = *log.OpenTopic("jobs");
  std::string value(64 << 10, 'x');
  while (!jobs.Append({.value = value}).ok()) value.pop_back();
  ShareConsumer queue = OpenQueue(&log);
  ConsumerRecords job;
  REQUIRE(Take(&queue, &job) == value);
  CHECK(queue.Reject(job[0], std::string(1 << 20, 'r')).ok());  // the reason is truncated to 4 KiB
  Consumer consumer = *log.NewConsumer({.topics = {"workers.dead-letters"}});
  const ConsumerRecords dead = MustPoll(consumer);
  REQUIRE(dead.size() == 1);
  CHECK(dead[0].value() == value);
  CHECK(dead[0].headers().Last("__dlq.errors.message")->size() == 4096);
}

TEST_CASE("a job's results and its acknowledgement are written atomically", "[scenario]") {
  Place place(AnyWorld());
  Log log = OpenLog(place.options());
  MakeJobs(&log, 2);
  const Topic results = *log.OpenTopic("results", {.key_index = true});
  ShareConsumer queue = OpenQueue(&log, {.max_poll_records = 2});
  ConsumerRecords jobs;
  REQUIRE(Take(&queue, &jobs) == "0");

  // A rejected write accepts no job.
  const ProducerRecord stale = {.key = "k", .value = "r", .expected_version = 7};
  CHECK(ReasonOf(log.Write(WriteBatch().Append(results, stale).Accept(jobs[0]))) ==
        ErrorReason::kConflict);
  std::vector<RecordMetadata> metadata;
  WriteBatch batch;
  batch.Append(results, {.key = "k", .value = "r"}).Accept(jobs[0]).Accept(jobs[1]);
  CHECK(batch.size() == 3);
  REQUIRE(log.Write(batch, &metadata).ok());
  CHECK(metadata.size() == 1);
  const absl::Status twice = log.Write(batch);
  CHECK(ReasonOf(twice) == ErrorReason::kNotHeld);
  CHECK(FailedIndex(twice) == 1);
  CHECK(ReadTopic(&log, "results") == std::vector<std::string>{"r"});
  jobs.Clear();
  CHECK(Take(&queue, &jobs) == "");
}

TEST_CASE("wait_for_timestamp delivers each job at its timestamp", "[scenario]") {
  Place place(AnyWorld());
  ManualClock clock;
  LogOptions options = place.options();
  options.clock = &clock;
  Log log = OpenLog(options);
  const Topic jobs = *log.OpenTopic("jobs");
  const absl::Time start = clock.Now();
  for (const int hours : {3, 1, 0, 2}) {
    REQUIRE(jobs.Append({.value = std::to_string(hours), .timestamp = start + absl::Hours(hours)})
                .ok());
  }
  ShareConsumer queue = OpenQueue(&log, {.wait_for_timestamp = true});
  ConsumerRecords job;
  for (const int hours : {0, 1, 2, 3}) {
    CHECK(Take(&queue, &job, absl::Hours(9)) == std::to_string(hours));
    CHECK(clock.Now() == start + absl::Hours(hours));
    CHECK(queue.Accept(job[0]).ok());
    if (hours != 1 || !place.survives_close()) continue;
    queue = ShareConsumer();
    job.Clear();
    log = Log();
    log = OpenLog(options);
    queue = OpenQueue(&log, {.wait_for_timestamp = true});
  }
  CHECK(Take(&queue, &job, absl::Hours(9)) == "");
}

TEST_CASE("a job that is never completed does not block the other jobs",
          "[scenario][not-guest][not-leader]") {
  Place place(AnyWorld());
  Log log = OpenLog(place.options());
  MakeJobs(&log, 0, {.durability = Durability::kProcess});
  const Topic jobs = *log.OpenTopic("jobs");
  REQUIRE(jobs.Append({.value = "stuck"}).ok());
  ShareConsumer queue = OpenQueue(&log);
  ConsumerRecords stuck;
  REQUIRE(Take(&queue, &stuck) == "stuck");
  ConsumerRecords job;
  for (int i = 0; i < 5000; ++i) {
    REQUIRE(jobs.Append({.value = "j"}).ok());
    REQUIRE(Take(&queue, &job) == "j");
    REQUIRE(queue.Accept(job[0]).ok());
  }
  const auto committed = *log.CommittedOffsets("workers");
  REQUIRE(committed.size() == 1);
  CHECK(committed[0].topic == "jobs");
  CHECK(committed[0].offset == 0);
  CHECK(queue.Accept(stuck[0]).ok());
  CHECK(log.CommittedOffsets("workers")->at(0).offset == 5001);
}

TEST_CASE("a group is either a consumer group or a share group, never both", "[scenario]") {
  Place place(AnyWorld());
  Log log = OpenLog(place.options());
  MakeJobs(&log, 1);
  const std::vector<TopicPartitionOffset> first = {{"jobs", 0, 1}};
  REQUIRE(log.AlterOffsets("readers", first).ok());
  CHECK(ReasonOf(log.NewShareConsumer({.group = "readers", .topics = {"jobs"}}).status()) ==
        ErrorReason::kInconsistentGroupProtocol);
  ShareConsumer queue = OpenQueue(&log);
  CHECK(ReasonOf(log.NewConsumer({.group = "workers", .topics = {"jobs"}}).status()) ==
        ErrorReason::kInconsistentGroupProtocol);
  const WriteBatch commit = std::move(WriteBatch().CommitOffsets({.group = "workers"}, first));
  CHECK(ReasonOf(log.Write(commit)) == ErrorReason::kInconsistentGroupProtocol);
  CHECK(*log.ListGroups() == std::vector<std::string>{"readers", "workers"});
  // A share group that has done no work disappears when it is closed.
  queue = ShareConsumer();
  CHECK(*log.ListGroups() == std::vector<std::string>{"readers"});
  CHECK(log.NewConsumer({.group = "workers", .topics = {"jobs"}}).ok());
}

TEST_CASE("an inactive queue can be reset and deleted", "[scenario]") {
  Place place(AnyWorld());
  Log log = OpenLog(place.options());
  MakeJobs(&log, 4);
  const std::vector<TopicPartitionOffset> second = {{"jobs", 0, 2}};
  ShareConsumer queue = OpenQueue(&log);
  ConsumerRecords job;
  for (int i = 0; i < 4; ++i) {
    REQUIRE(Take(&queue, &job) == std::to_string(i));
    if (i < 3) REQUIRE(queue.Accept(job[0]).ok());
  }
  CHECK(ReasonOf(log.AlterOffsets("workers", second)) == ErrorReason::kGroupActive);
  queue = ShareConsumer();
  CHECK(ReasonOf(log.AlterOffsets("workers", second)) == ErrorReason::kGroupActive);
  job.Clear();
  REQUIRE(log.AlterOffsets("workers", second).ok());
  const auto reopen = [&] {
    if (!place.survives_close()) return;
    log = Log();
    log = OpenLog(place.options());
  };
  reopen();
  queue = OpenQueue(&log);
  for (const char* value : {"2", "3"}) {
    CHECK(Take(&queue, &job) == value);
    CHECK(queue.Accept(job[0]).ok());
  }
  CHECK(Take(&queue, &job) == "");
  queue = ShareConsumer();
  REQUIRE(log.DeleteGroup("workers").ok());
  CHECK(ReasonOf(log.DeleteGroup("workers")) == ErrorReason::kUnknownGroup);
  reopen();
  CHECK(log.ListGroups()->empty());
  queue = OpenQueue(&log);
  CHECK(Take(&queue, &job) == "0");
}

TEST_CASE("a queue fails when its topic is deleted and starts over on a recreated topic",
          "[scenario]") {
  Place place(AnyWorld());
  Log log = OpenLog(place.options());
  MakeJobs(&log, 2);
  ShareConsumer queue = OpenQueue(&log);
  ConsumerRecords job;
  REQUIRE(Take(&queue, &job) == "0");
  REQUIRE(log.DeleteTopic("jobs").ok());
  CHECK(ReasonOf(queue.Accept(job[0])) == ErrorReason::kUnknownTopic);
  CHECK(ReasonOf(queue.Poll(absl::ZeroDuration(), &job)) == ErrorReason::kUnknownTopic);
  queue = ShareConsumer();
  MakeJobs(&log, 1);
  queue = OpenQueue(&log);
  CHECK(Take(&queue, &job) == "0");
}

TEST_CASE("retention keeps the unfinished jobs of a queue", "[scenario]") {
  Place place(AnyWorld());
  ManualClock clock;
  LogOptions options = place.options();
  options.clock = &clock;
  Log log = OpenLog(options);
  TopicOptions topic = {.durability = Durability::kProcess, .retention = absl::Minutes(1)};
  if (GENERATE(true, false)) topic.retain_for_groups = {"workers"};
  MakeJobs(&log, 3, topic);
  ShareConsumer queue = OpenQueue(&log);
  ConsumerRecords job;
  REQUIRE(Take(&queue, &job) == "0");
  REQUIRE(queue.Accept(job[0]).ok());
  REQUIRE(Take(&queue, &job) == "1");
  REQUIRE(queue.Release(job[0], absl::Hours(5)).ok());
  clock.Advance(absl::Hours(4));
  REQUIRE(log.RunMaintenance().ok());
  CHECK(log.DescribeTopic("jobs")->partitions[0].watermarks.log_start_offset == 1);
  REQUIRE(Take(&queue, &job) == "2");
  CHECK(queue.Accept(job[0]).ok());
  REQUIRE(Take(&queue, &job, absl::Hours(5)) == "1");
  CHECK(queue.Accept(job[0]).ok());
  CHECK(log.CommittedOffsets("workers")->at(0).offset == 3);
}

TEST_CASE("workers can still accept their jobs after the ShareConsumer is closed", "[scenario]") {
  Place place(AnyWorld());
  Log log = OpenLog(place.options());
  MakeJobs(&log, 1);
  ShareConsumer queue = OpenQueue(&log);
  ConsumerRecords job;
  REQUIRE(Take(&queue, &job) == "0");
  std::atomic<bool> woken{false};
  std::thread worker([&] {
    ConsumerRecords none;
    woken = ReasonOf(queue.Poll(absl::InfiniteDuration(), &none)) == ErrorReason::kClosed;
  });
  queue.Close();
  worker.join();
  CHECK(woken);
  CHECK(queue.Accept(job[0]).ok());
  queue.Close();
}

TEST_CASE("a queue's ReadyFd is readable when a job is available", "[scenario][not-guest]") {
  Place place(AnyWorld());
  Log log = OpenLog(place.options());
  const Topic jobs = MakeJobs(&log, 0);
  ShareConsumer queue = OpenQueue(&log, {.retry_backoff = absl::Milliseconds(5)});
  const auto fd = Must(queue.ReadyFd());
  CHECK(*queue.ReadyFd() == fd);
  const auto is_ready = [&](int timeout_ms) {
    pollfd watched = {fd, POLLIN, 0};
    return ::poll(&watched, 1, timeout_ms) == 1;
  };
  CHECK_FALSE(is_ready(0));
  REQUIRE(jobs.Append({.value = "j"}).ok());
  CHECK(is_ready(0));
  ConsumerRecords job;
  REQUIRE(Take(&queue, &job) == "j");
  CHECK_FALSE(is_ready(0));
  // The descriptor becomes readable when the retry is due, without any other activity.
  REQUIRE(queue.Release(job[0]).ok());
  for (job.Clear(); job.empty();) {
    REQUIRE(is_ready(10'000));
    Take(&queue, &job);
  }
  CHECK(queue.Accept(job[0]).ok());
}

TEST_CASE("a queue delivers jobs from all partitions, including added ones", "[scenario]") {
  Place place(AnyWorld());
  Log log = OpenLog(place.options());
  const Topic jobs = MakeJobs(&log, 0, {.partitions = 3});
  ShareConsumer queue = OpenQueue(&log, {.max_poll_records = 10});
  REQUIRE(log.AlterTopic("jobs", {.partitions = 5}).ok());
  for (int32_t i = 0; i < 5; ++i) {
    REQUIRE(jobs.Append({.value = std::to_string(i), .partition = i}).ok());
  }
  ConsumerRecords taken;
  Take(&queue, &taken);
  std::set<std::string> values;
  for (const auto& job : taken) values.emplace(job.value());
  CHECK(values == std::set<std::string>{"0", "1", "2", "3", "4"});
  CHECK(taken.partitions().size() == 5);
}

TEST_CASE("a queue with a pattern tracks topics that are created and deleted", "[scenario]") {
  Place place(AnyWorld());
  Log log = OpenLog(place.options());
  ShareConsumer queue = OpenQueue(&log, {.topics = {"*"}});
  ConsumerRecords job;
  CHECK(Take(&queue, &job) == "");
  MakeJobs(&log, 2);
  REQUIRE(Take(&queue, &job) == "0");
  REQUIRE(queue.Reject(job[0], "bad").ok());
  REQUIRE(Take(&queue, &job) == "1");
  REQUIRE(queue.Accept(job[0]).ok());
  CHECK(Take(&queue, &job) == "");  // not the dead letter
  REQUIRE(log.DeleteTopic("jobs").ok());
  CHECK(Take(&queue, &job) == "");
  MakeJobs(&log, 1);
  CHECK(Take(&queue, &job) == "0");
}

TEST_CASE("DescribeGroup reports the lag of a queue", "[scenario]") {
  Log log = OpenLog({.memory = true});
  REQUIRE(log.OpenTopic("jobs")->Append({.value = "job"}).ok());
  auto worker = log.NewShareConsumer({.group = "workers", .topics = {"jobs"}});
  ConsumerRecords records;
  REQUIRE(worker->Poll({}, &records).ok());
  const auto described = Must(log.DescribeGroup("workers"));
  REQUIRE(described.partitions.size() == 1);
  CHECK(described.partitions[0].lag == 1);
}

TEST_CASE("NewShareConsumer rejects a compacted dead-letter topic", "[scenario]") {
  Log log = OpenLog({.memory = true});
  REQUIRE(log.OpenTopic("jobs").ok());
  REQUIRE(log.OpenTopic("letters", {.cleanup_policy = CleanupPolicy::kCompact}).ok());
  const auto refused =
      log.NewShareConsumer({.group = "g", .topics = {"jobs"}, .dead_letter_topic = "letters"});
  CHECK(ReasonOf(refused.status()) == ErrorReason::kInvalidOption);
}

}  // namespace
}  // namespace eventlog::test
