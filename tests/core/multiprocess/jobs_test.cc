// Tests of lost jobs and of JobQueue across the processes of a shared log.
#include <future>
#include <optional>
#include <string>

#include "client/handle_access.h"
#include "core/multiprocess/processes.h"
#include "engine/engine.h"
#include "engine/local_mutations.h"
#include "engine/topics/topic_state.h"
#include "eventlog/interruptible.h"
#include "group/holds.h"

namespace eventlog::test {
namespace {

ShareConsumerOptions WorkerWith(absl::Duration backoff) {
  return {.group = "w", .topics = {"t"}, .retry_backoff = backoff};
}

// Takes `count` jobs, and holds them until the process is killed.
ChildWithLog::Work Holds(std::size_t count) {
  return [count](Log* log, const ChildWithLog::Idle& idle) {
    EVENTLOG_ASSIGN_OR_RETURN(ShareConsumer worker, log->NewShareConsumer(WorkerWith(kLong)));
    std::vector<ConsumerRecords> jobs(count);
    for (ConsumerRecords& job : jobs) EVENTLOG_RETURN_IF_ERROR(worker.Poll(kLong, &job));
    return idle();
  };
}

Values Take(ShareConsumer* worker, ConsumerRecords* job, absl::Duration timeout = kLong) {
  Must(worker->Poll(timeout, job));
  return ValuesOf(*job);
}

TEST_CASE("the job of a killed owner or guest waits for its backoff",
          "[shared][promise:lost-job]") {
  const SharedLogDir place;
  ChildWithLog child(place.options(), Holds(1));
  if (GENERATE(true, false)) child.Open();  // it becomes the owner
  Log log = place.Open();
  const Topic topic = Must(log.OpenTopic("t"));
  Must(topic.Append({.value = "lost"}));
  child.Begin();
  const JobQueue queue = Must(JobQueue::Open(topic, "w"));
  CHECK(Must(queue.Count()) == JobCounts{.running = 1});
  ShareConsumer worker = Must(log.NewShareConsumer(WorkerWith(absl::Hours(1))));
  child.Kill();
  ConsumerRecords job;
  REQUIRE(Eventually([&] {
    return !Take(&worker, &job, absl::ZeroDuration()).empty() || Must(queue.Count()).delayed == 1;
  }));
  CHECK(job.empty());
  CHECK(Must(queue.List()).at(0).due > absl::Now() + absl::Minutes(50));
}

TEST_CASE("under a backlog, one busy guest drains and runs each lost job alone",
          "[shared][promise:lost-job]") {
  const SharedLogDir place;
  ChildWithLog child(place.options(), Holds(2));
  Log owner = place.Open();
  const Topic topic = Must(owner.OpenTopic("t"));
  for (const char* const value : {"lost", "lost"}) Must(topic.Append({.value = value}));
  child.Begin();
  for (int i = 0; i < 10; ++i) Must(topic.Append({.value = "backlog"}));
  Log first = place.Open();
  Log second = place.Open();
  ShareConsumer drains = Must(first.NewShareConsumer(WorkerWith(absl::Milliseconds(1))));
  ShareConsumer continues = Must(second.NewShareConsumer(WorkerWith(absl::Milliseconds(1))));
  ConsumerRecords running;
  ConsumerRecords also_running;
  REQUIRE(Take(&drains, &running) == Values{"backlog"});
  REQUIRE(Take(&continues, &also_running) == Values{"backlog"});
  child.Kill();
  ConsumerRecords job;
  REQUIRE(Eventually([&] {
    if (Take(&drains, &job, absl::Milliseconds(300)).empty()) return true;
    Must(drains.GiveBack(job[0]));
    return false;
  }));
  REQUIRE(Take(&continues, &job) == Values{"backlog"});
  Must(continues.Accept(job[0]));

  for (int lost = 0; lost < 2; ++lost) {
    // The acknowledgement wakes the poll of another thread.
    auto polled = std::async(std::launch::async, [&] { return drains.Poll(kLong / 2, &job); });
    CHECK(polled.wait_for(std::chrono::milliseconds(20)) == std::future_status::timeout);
    Must(drains.Accept(running[0]));
    Must(polled.get());
    REQUIRE(ValuesOf(job) == Values{"lost"});
    std::swap(job, running);
  }
  Must(drains.Accept(running[0]));
  CHECK(Take(&drains, &job) == Values{"backlog"});
}

TEST_CASE("the job of a process that closes the log is available immediately", "[shared]") {
  TwoProcesses two;
  Must(Must(two.log.OpenTopic("t")).Append({.value = "job"}));
  ShareConsumer closes = Must(two.log.NewShareConsumer(WorkerWith(absl::Hours(1))));
  ConsumerRecords held;
  REQUIRE(Take(&closes, &held) == Values{"job"});
  two.ChangeOwner();
  ShareConsumer worker = Must(two.other.NewShareConsumer(WorkerWith(absl::Hours(1))));
  Must(two.log.Close());
  ConsumerRecords job;
  REQUIRE(Take(&worker, &job) == Values{"job"});
  CHECK(job[0].delivery_count() == 2);
}

TEST_CASE("a guest keeps a job that the owner has delivered just before it closes", "[shared]") {
  const SharedLogDir place;
  Log owner = place.Open();
  Log guest = place.Open();
  const Topic topic = Must(owner.OpenTopic("t"));
  Must(Must(guest.OpenTopic("t")).AppendAll({{.value = "first"}, {.value = "second"}}));
  ShareConsumer worker = Must(guest.NewShareConsumer(WorkerWith(absl::Milliseconds(1))));
  ConsumerRecords job;
  REQUIRE(Take(&worker, &job) == Values{"first"});  // creates the topic for the queue's state
  Must(worker.Accept(job[0]));
  const JobQueue jobs = Must(JobQueue::Open(topic, "w"));
  const auto queue = internal::HandleAccess::State(owner)->shares()->QueuesOf("w").at(0);
  std::optional<internal::MutexLock> no_delivery(&queue->reading);
  std::future<absl::Status> closed;
  // Keeps the polling thread from reading the response while the owner sends it and closes.
  const Interruptible delay([&] {
    if (!no_delivery.has_value()) return false;
    no_delivery.reset();
    CHECK(Eventually([&] { return Must(jobs.Count()).running == 1; }));
    closed = std::async(std::launch::async, [&] { return owner.Close(); });
    absl::SleepFor(absl::Milliseconds(200));
    return false;
  });
  REQUIRE(Take(&worker, &job) == Values{"second"});
  CHECK(job[0].delivery_count() == 1);
  Must(closed.get());
  Must(worker.Accept(job[0]));
}

TEST_CASE("every process of a shared log can describe, cancel and give back jobs",
          "[shared][promise:cancelled-job]") {
  TwoProcesses two;
  const Topic topic = Must(two.log.OpenTopic("t"));
  const JobQueue queue = Must(JobQueue::Open(topic, "w"));
  Must(two.other.OpenTopic(JobQueue::OutcomeTopicOf("w"), {.key_index = true}));
  std::vector<std::string> ids;
  for (const char* const value : {"running", "cancelled", "purged"}) {
    ids.push_back(Must(queue.IdAt(0, Must(topic.Append({.value = value})).offset)));
  }
  ShareConsumer worker = Must(two.log.NewShareConsumer(WorkerWith(kLong)));
  ConsumerRecords job;
  REQUIRE(Take(&worker, &job) == Values{"running"});
  two.ChangeOwner();
  CHECK(queue.IdOf(job[0]) == ids[0]);
  CHECK(Must(queue.Count()) == JobCounts{.waiting = 2, .running = 1});
  CHECK_FALSE(Must(queue.Cancel(ids[0])));
  CHECK(Must(queue.Cancel(ids[1])));
  CHECK(Must(queue.Describe(ids[1])).state == JobState::kCancelled);
  CHECK(Must(queue.Purge()) == 1);
  Must(worker.GiveBack(job[0]));
  REQUIRE(Take(&worker, &job) == Values{"running"});
  CHECK(job[0].delivery_count() == 1);
  Must(worker.Reject(job[0], "bad"));
  CHECK(Must(queue.Describe(ids[0])).outcome == "bad");
  CHECK(Must(queue.List()).empty());
}

TEST_CASE("a job that a guest reads before the owner has published it counts as unfinished",
          "[shared]") {
  const SharedLogDir place;
  Log owner = place.Open();
  const Topic topic = Must(owner.OpenTopic("t"));
  const auto& state = internal::HandleAccess::State(topic);
  const internal::LocalMutations& mutations = state->engine()->local_mutations();
  CHECK(Must(mutations.ListJobs({"w", 0, 0, 1, 1}, *state)) ==
        std::vector<internal::JobRange>{{0, 1}});
  CHECK(Must(mutations.CancelJobs("w", state, 0, {{0, "id"}})) == 0);
}

}  // namespace
}  // namespace eventlog::test
