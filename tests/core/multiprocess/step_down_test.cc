// Tests of an owner that becomes a guest. TwoProcesses also runs other tests in such a process.
#include <atomic>
#include <future>
#include <map>
#include <mutex>
#include <string>
#include <vector>

#include "core/multiprocess/processes.h"
#include "engine/maintenance/compactor.h"
#include "engine/topics/topic_state.h"

namespace eventlog::test {
namespace {

const ShareConsumerOptions kWorker = {
    .group = "w", .topics = {"t"}, .retry_backoff = absl::Milliseconds(1)};

TEST_CASE("an owner that steps down keeps its running jobs", "[shared][promise:step-down]") {
  const SharedLogDir place;
  EventRecorder events;
  Log first = place.Open(events.observer());
  Log second = place.Open();
  const Topic topic = Must(first.OpenTopic("t"));
  for (const char* const value : {"done", "abandoned"}) Must(topic.Append({.value = value}));
  ShareConsumer worker = Must(first.NewShareConsumer(kWorker));
  ShareConsumer rival = Must(second.NewShareConsumer(kWorker));
  ConsumerRecords done;
  ConsumerRecords abandoned;
  Must(worker.Poll(kLong, &done));
  Must(worker.Poll(kLong, &abandoned));
  for (int i = GENERATE(1, 2, 3); i > 0; --i) Must(TakeOver(first.is_owner() ? second : first));
  events.Await(LogEvent::Kind::kSteppedDown);
  const JobQueue queue = Must(JobQueue::Open(topic, "w"));
  Must(second.DescribeGroup("w"));  // waits for the reconnection
  CHECK(Must(queue.Count()) == JobCounts{.running = 2});
  Must(worker.Accept(done[0]));
  abandoned.Clear();
  ConsumerRecords retried;
  Must(rival.Poll(kLong, &retried));
  CHECK(ValuesOf(retried) == Values{"abandoned"});
  CHECK(Must(queue.Count()) == JobCounts{.running = 1});
}

TEST_CASE("an owner that steps down keeps its groups and positions",
          "[shared][promise:step-down]") {
  const SharedLogDir place;
  Log first = place.Open();
  Log second = place.Open();
  Log third = place.Open();
  const Topic topic = Must(first.OpenTopic("t"));
  const ConsumerOptions options = {.group = "g",
                                   .topics = {"t"},
                                   .assignor = GENERATE(Assignor::kExclusive, Assignor::kUniform)};
  Consumer consumer = Must(first.NewConsumer(options));
  ConsumerRecords records;
  for (Log* const next : {&second, &third, &first, &third}) {
    const std::string member = consumer.GroupMetadata().member_id;
    Must(TakeOver(*next));
    CHECK(next->is_owner());
    Must(topic.Append({.value = "new"}));
    Must(consumer.Poll(kLong, &records));
    CHECK(ValuesOf(records) == Values{"new"});
    CHECK(consumer.GroupMetadata().member_id == member);
    CHECK(Must(next->DescribeGroup("g")).members.size() == 1);
  }
  Must(consumer.Commit());
  CHECK(Must(third.DescribeGroup("g")).partitions.at(0).committed.offset == 4);
}

TEST_CASE("an owner stores its producers' lingering records before it steps down", "[shared]") {
  const SharedLogDir place;
  Log first = place.Open();
  Log second = place.Open();
  const Topic topic = Must(first.OpenTopic("t", {.linger = absl::Hours(1)}));
  Producer producer = Must(first.NewProducer());
  std::promise<absl::Status> sent;
  Must(producer.Send(topic, {.value = "lingers"},
                     [&](const auto& result) { sent.set_value(result.status()); }));
  Must(TakeOver(second));
  Must(sent.get_future().get());
  CHECK(ReadTopic(&second, "t") == Values{"lingers"});
}

TEST_CASE("a former owner reads the topics that it had no handle for", "[shared]") {
  const SharedLogDir place;
  Log first = place.Open();
  Log second = place.Open();
  Must(Must(first.OpenTopic("t", {.durability = Durability::kProcess})).Append({.value = "a"}));
  Must(TakeOver(second));
  Must(Must(second.OpenTopic("t")).Append({.value = "b"}));
  CHECK(ReadTopic(&first, "t") == Values{"a", "b"});
}

TEST_CASE("a guest cannot take over if it may not own the log or has lower limits", "[shared]") {
  const SharedLogDir place;
  const Log owner = place.Open();
  LogOptions options = place.options();
  options.may_own = false;
  CheckError(TakeOver(OpenLog(options)), ErrorReason::kInvalidOption, "may_own");
  options = place.options();
  options.max_record_bytes = 1024;
  CheckError(TakeOver(OpenLog(options)), ErrorReason::kInvalidOption, "max_record_bytes (1048576)");
  CHECK(owner.is_owner());
}

TEST_CASE("an owner that is in a long call steps down only afterwards", "[shared]") {
  const SharedLogDir place;
  Log first = place.Open({}, {.between_tries = absl::Milliseconds(10)});
  Log second = place.Open();
  const Topic topic = Must(second.OpenTopic("t"));
  {
    const internal::Call call(internal::HandleAccess::State(first).get());
    CheckError(TakeOver(second), ErrorReason::kNotLeader, "long call");
    Must(topic.Append({.value = "still served"}));
  }
  CHECK(Eventually([&] { return TakeOver(second).ok(); }));
  CHECK(second.is_owner());
}

TEST_CASE("a request to step down does not abort a compaction", "[shared][promise:step-down]") {
  const SharedLogDir place;
  Log first = place.Open({}, {.between_tries = absl::Milliseconds(10)});
  Log second = place.Open();
  const Topic topic = Must(first.OpenTopic("t", {.cleanup_policy = CleanupPolicy::kCompact}));
  for (const char* const value : {"old", "new"}) Must(topic.Append({.key = "k", .value = value}));
  internal::Engine* const engine = internal::HandleAccess::State(first).get();
  std::future<absl::Status> taken;
  {
    // The rest of a compaction that began before the request.
    const internal::Call call(engine);
    taken = std::async([&] { return TakeOver(second); });
    REQUIRE(Eventually([&] {
      return !engine->gate()->is_open() ||
             taken.wait_for(std::chrono::seconds(0)) == std::future_status::ready;
    }));
    const auto& partition = internal::HandleAccess::State(topic)->partition(0);
    CHECK(Must(engine->compactor()->Compact(partition)).records_removed == 1);
  }
  taken.wait();
  CHECK(ReadTopic(&second, "t") == Values{"new"});
}

// Appends jobs and runs them in one process, and notes the first error.
class Application {
 public:
  Application(Log* log, std::map<std::string, int>* runs, std::mutex* mutex)
      : topic_(Must(log->OpenTopic("t"))),
        producer_(Must(log->NewProducer())),
        worker_(Must(log->NewShareConsumer(kWorker))),
        runs_(*runs),
        mutex_(*mutex) {}

  absl::Status Feed(const std::string& name, const std::atomic<bool>& stops, int* count) {
    for (; !stops; absl::SleepFor(absl::Microseconds(300))) {
      const std::string value = name + std::to_string((*count)++);
      EVENTLOG_RETURN_IF_ERROR(*count % 2 == 0 ? topic_.Append({.value = value}).status()
                                               : producer_.Send(topic_, {.value = value}));
    }
    return producer_.Flush();
  }
  absl::Status Work(const std::atomic<bool>& stops) {
    for (ConsumerRecords jobs; !stops;) {
      EVENTLOG_RETURN_IF_ERROR(worker_.Poll(absl::Milliseconds(10), &jobs));
      for (const RecordView& job : jobs) {
        {
          const std::lock_guard lock(mutex_);
          ++runs_[std::string(job.value())];
        }
        EVENTLOG_RETURN_IF_ERROR(worker_.Accept(job));
      }
    }
    return absl::OkStatus();
  }

 private:
  const Topic topic_;
  Producer producer_;
  ShareConsumer worker_;
  std::map<std::string, int>& runs_;
  std::mutex& mutex_;
};

TEST_CASE("no call fails and no job runs twice while the log moves between busy processes",
          "[shared][promise:step-down]") {
  const SharedLogDir place;
  std::vector<Log> logs;
  for (int i = 0; i < 3; ++i) logs.push_back(place.Open());
  const Topic topic = Must(logs[0].OpenTopic(
      "t", {.partitions = 2, .durability = GENERATE(Durability::kDisk, Durability::kProcess)}));
  std::map<std::string, int> runs;
  std::mutex mutex;
  Application first(&logs[0], &runs, &mutex);
  Application second(&logs[1], &runs, &mutex);
  std::atomic<bool> stops_feeding = false;
  std::atomic<bool> stops_working = false;
  int counts[2] = {};
  std::vector<std::future<absl::Status>> feeders;
  std::vector<std::future<absl::Status>> workers;
  for (Application* const each : {&first, &second}) {
    const std::string name = each == &first ? "a" : "b";
    int* const count = &counts[feeders.size()];
    feeders.push_back(
        std::async([=, &stops_feeding] { return each->Feed(name, stops_feeding, count); }));
    workers.push_back(std::async([=, &stops_working] { return each->Work(stops_working); }));
  }
  for (std::size_t i = 1; i <= 30; ++i) {
    CHECK(TakeOver(logs[i % 3]).ToString() == "OK");
    absl::SleepFor(absl::Milliseconds(10));
  }
  stops_feeding = true;
  for (auto& feeder : feeders) CHECK(feeder.get().ToString() == "OK");
  const JobQueue queue = Must(JobQueue::Open(topic, "w"));
  CHECK(Eventually([&] { return queue.Count().value_or(JobCounts{.running = 1}) == JobCounts{}; }));
  stops_working = true;
  for (auto& worker : workers) CHECK(worker.get().ToString() == "OK");
  CHECK(std::ssize(runs) == counts[0] + counts[1]);
  CHECK(std::ranges::all_of(runs, [](const auto& job) { return job.second == 1; }));
}

}  // namespace
}  // namespace eventlog::test
