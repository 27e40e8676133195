// Tests of jobs that are lost with their worker's process: their backoff, and their isolation.
#include <poll.h>

#include <functional>
#include <string>
#include <vector>

#include "eventlog/testing/manual_clock.h"
#include "support/catch.h"
#include "support/child_report.h"
#include "support/worlds.h"

namespace eventlog::test {
namespace {

constexpr absl::Duration kBackoff = absl::Seconds(30);

// A log with the topics "jobs" and "others", and a worker for each.
struct Workers {
  explicit Workers(int32_t its_limit = 20) : limit(its_limit) {}

  // Appends the jobs, and lets another process exit while it holds them.
  void Lose(const std::vector<std::string>& values,
            const std::function<absl::Status(const RecordView&)>& before_exit = {}) {
    const std::string report = ReportOfChild([&]() -> std::string {
      Open();
      for (const std::string& value : values) Put("jobs", value);
      static std::vector<ConsumerRecords> held(values.size());
      for (ConsumerRecords& job : held) {
        if (!jobs.Poll(absl::ZeroDuration(), &job).ok() || job.empty()) return "no job";
      }
      for (const ConsumerRecords& job : held) {
        if (before_exit && !before_exit(job[0]).ok()) return "before_exit has failed";
      }
      return "";
    });
    REQUIRE(report == "");
    Open();
  }
  void Open() {
    LogOptions options = place.options();
    options.clock = &clock;
    log = Log::Open(options).value();
    jobs = WorkerOf("jobs");
    others = WorkerOf("others");
  }
  void Close() {
    jobs = ShareConsumer();
    others = ShareConsumer();
    log = Log();
  }
  void Put(const std::string& topic, const std::string& value) {
    log.OpenTopic(topic).value().Append({.value = value}).value();
  }
  // Starts the backoff, and lets it elapse.
  void MakeDue() {
    const ConsumerRecords none = MustPoll(jobs);
    REQUIRE(none.empty());
    clock.Advance(kBackoff);
  }

  ShareConsumer WorkerOf(const std::string& topic) {
    log.OpenTopic(topic).value();
    return log
        .NewShareConsumer({.group = topic,
                           .topics = {topic},
                           .retry_backoff = kBackoff,
                           .delivery_count_limit = limit})
        .value();
  }

  const int32_t limit;
  Place place{World::kDirectory};
  ManualClock clock;
  Log log;
  ShareConsumer jobs;
  ShareConsumer others;
};

std::string Take(ShareConsumer* queue, ConsumerRecords* job) {
  REQUIRE(queue->Poll(absl::ZeroDuration(), job).ToString() == "OK");
  return job->empty() ? "" : std::string((*job)[0].value());
}

bool IsReady(ShareConsumer* queue) {
  pollfd ready = {queue->ReadyFd().value(), POLLIN, 0};
  return poll(&ready, 1, 0) == 1;
}

TEST_CASE("a lost job waits for its backoff, which a restart does not extend",
          "[scenario][promise:lost-job]") {
  Workers w;
  w.Lose({"lost"});
  ConsumerRecords job;
  CHECK(Take(&w.jobs, &job) == "");
  w.Put("jobs", "new");
  REQUIRE(Take(&w.jobs, &job) == "new");
  REQUIRE(w.jobs.Accept(job[0]).ok());
  job.Clear();
  w.clock.Advance(kBackoff - absl::Seconds(1));
  w.Close();
  w.Open();
  CHECK(Take(&w.jobs, &job) == "");
  w.clock.Advance(absl::Seconds(1));
  REQUIRE(Take(&w.jobs, &job) == "lost");
  CHECK(job[0].delivery_count() == 2);
  w.Put("jobs", "later");
  ConsumerRecords later;
  CHECK(Take(&w.jobs, &later) == "");  // it is still isolated after the restart
}

TEST_CASE("a process that runs a lost job receives no other job of any queue",
          "[scenario][promise:lost-job]") {
  Workers w;
  w.Lose({"first", "second"});
  w.MakeDue();
  w.Put("jobs", "new");
  w.Put("others", "other");
  ConsumerRecords job;
  ConsumerRecords next;
  for (const char* const lost : {"first", "second"}) {
    REQUIRE(Take(&w.jobs, &job) == lost);
    CHECK(Take(&w.jobs, &next) == "");
    CHECK(Take(&w.others, &next) == "");
    CHECK_FALSE(IsReady(&w.others));
    REQUIRE((GENERATE(true, false) ? w.jobs.Accept(job[0]) : w.jobs.Release(job[0])).ok());
    CHECK(IsReady(&w.others));
  }
  CHECK(Take(&w.jobs, &job) == "new");
  CHECK(Take(&w.others, &next) == "other");
}

TEST_CASE("a busy process stops taking jobs until it can run a lost job",
          "[scenario][promise:lost-job]") {
  Workers w;
  w.Lose({"lost"});
  w.MakeDue();
  w.Put("others", "running");
  w.Put("others", "backlog");
  w.Put("jobs", "backlog");
  ConsumerRecords running;
  ConsumerRecords job;
  REQUIRE(Take(&w.others, &running) == "running");
  CHECK(Take(&w.jobs, &job) == "");
  CHECK(Take(&w.others, &job) == "");
  SECTION("it finishes its job") {
    CHECK_FALSE(IsReady(&w.jobs));
    REQUIRE(w.others.Accept(running[0]).ok());
    CHECK(IsReady(&w.jobs));
    CHECK(Take(&w.others, &job) == "");
    CHECK(Take(&w.jobs, &job) == "lost");
  }
  SECTION("its job runs for more than a minute") {
    w.clock.Advance(absl::Seconds(59));
    CHECK(Take(&w.jobs, &job) == "");
    REQUIRE(w.jobs.Poll(absl::Seconds(2), &job).ok());
    REQUIRE(job.size() == 1);
    CHECK(job[0].value() == "lost");
  }
  SECTION("the lost job is cancelled") {
    REQUIRE(JobQueue::Open(*w.log.OpenTopic("jobs"), "jobs")->Purge().value() == 2);
    CHECK(Take(&w.others, &job) == "backlog");
  }
  SECTION("the consumer of the lost job is closed") {
    w.jobs.Close();
    CHECK(Take(&w.others, &job) == "backlog");
  }
}

TEST_CASE("an isolation ends after a minute, except between a final attempt and a lost job",
          "[scenario][promise:lost-job]") {
  const bool is_final = GENERATE(true, false);
  Workers w(is_final ? 2 : 20);
  w.Lose({"first", "second"});
  w.MakeDue();
  w.Put("others", "other");
  ConsumerRecords first;
  ConsumerRecords second;
  ConsumerRecords other;
  REQUIRE(Take(&w.jobs, &first) == "first");
  CHECK(Take(&w.jobs, &second) == "");
  w.clock.Advance(absl::Minutes(1));
  CHECK(Take(&w.others, &other) == "other");
  CHECK(Take(&w.jobs, &second) == (is_final ? "" : "second"));
  if (!is_final) return;
  REQUIRE(w.jobs.Accept(first[0]).ok());
  REQUIRE(w.others.Accept(other[0]).ok());
  REQUIRE(w.jobs.Poll(absl::Seconds(1), &second).ok());  // after the pause for other jobs
  REQUIRE(second.size() == 1);
  CHECK(second[0].value() == "second");
}

TEST_CASE("a process starts other jobs between the isolations of many lost jobs", "[scenario]") {
  Workers w;
  w.Lose({"first", "second", "third"});
  w.MakeDue();
  w.Put("others", "urgent");
  w.Put("others", "backlog");
  ConsumerRecords job;
  ConsumerRecords other;
  for (const char* const lost : {"first", "second"}) {
    REQUIRE(Take(&w.jobs, &job) == lost);
    CHECK(Take(&w.jobs, &other) == "");  // begins a drain for the next lost job
    CHECK(Take(&w.others, &other) == "");
    w.clock.Advance(absl::Milliseconds(600));
    REQUIRE(w.jobs.Accept(job[0]).ok());
  }
  CHECK(Take(&w.jobs, &job) == "");
  REQUIRE(Take(&w.others, &other) == "urgent");
  w.clock.Advance(absl::Milliseconds(500));
  CHECK(Take(&w.jobs, &job) == "");
  CHECK(Take(&w.others, &job) == "");
  REQUIRE(w.others.Accept(other[0]).ok());
  CHECK(Take(&w.jobs, &job) == "third");
}

TEST_CASE("a lost job that is given back stays isolated", "[scenario]") {
  Workers w;
  w.Lose({"lost"});
  w.MakeDue();
  w.Put("jobs", "new");
  ConsumerRecords job;
  ConsumerRecords next;
  REQUIRE(Take(&w.jobs, &job) == "lost");
  REQUIRE(w.jobs.GiveBack(job[0]).ok());
  REQUIRE(Take(&w.jobs, &job) == "lost");
  CHECK(job[0].delivery_count() == 2);
  CHECK(Take(&w.jobs, &next) == "");
}

TEST_CASE("lost jobs that were exempt from isolation run concurrently", "[scenario]") {
  Workers w;
  w.Lose({"a", "b"}, [&](const RecordView& job) { return w.jobs.ExemptFromIsolation(job); });
  if (GENERATE(false, true)) {  // the checkpoint stores the exemption
    w.Close();
    w.Open();
  }
  w.MakeDue();
  ConsumerRecords first;
  ConsumerRecords second;
  REQUIRE(Take(&w.jobs, &first) == "a");
  REQUIRE(Take(&w.jobs, &second) == "b");
  CHECK(second[0].delivery_count() == 2);
}

TEST_CASE("a job that was given back uses no attempt if its process then dies", "[scenario]") {
  Workers w(/*its_limit=*/1);
  w.Lose({"a"}, [&](const RecordView& job) { return w.jobs.GiveBack(job, absl::Hours(1)); });
  ConsumerRecords job;
  REQUIRE(Take(&w.jobs, &job) == "a");
  CHECK(job[0].delivery_count() == 1);
}

}  // namespace
}  // namespace eventlog::test
