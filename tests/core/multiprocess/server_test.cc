// Tests how the owner shares its threads, descriptors and jobs among the guests.
#include <poll.h>

#include <filesystem>
#include <future>
#include <list>
#include <optional>
#include <string>

#include "base/error.h"
#include "client/handle_access.h"
#include "core/multiprocess/blocked_commits.h"
#include "core/multiprocess/processes.h"
#include "engine/engine.h"
#include "multiprocess/owner/job_dispatcher.h"

namespace eventlog::test {
namespace {

absl::Status WriteOne(Log* log, const Topic& topic, const std::string& value) {
  WriteBatch batch;
  batch.Append(topic, {.value = value});
  return log->Write(batch);
}

TEST_CASE("during a long commit, only calls that wait for the next commit time out",
          "[shared][promise:shared-waits]") {
  const SharedLogDir place;
  Log owner = place.Open();
  Log guest = place.Open({}, {.give_up = absl::Seconds(1)});
  const Topic disk = Must(guest.OpenTopic("disk"));
  const Topic process = Must(guest.OpenTopic("process", {.durability = Durability::kProcess}));
  ShareConsumer worker = Must(guest.NewShareConsumer({.group = "w", .topics = {"process"}}));
  ConsumerRecords jobs;
  Must(process.Append({.value = "first"}));
  Must(worker.Poll(kLong, &jobs));  // creates the topic for the queue's state
  Must(worker.Accept(jobs[0]));
  std::future<absl::Status> written;
  {
    const BlockedCommits blocked(owner, "disk");
    written = std::async([&] { return WriteOne(&guest, disk, "slow"); });
    CHECK(written.wait_for(std::chrono::milliseconds(200)) == std::future_status::timeout);
    absl::Status queued;
    REQUIRE(Eventually([&] { return !(queued = disk.Append({.value = "early"}).status()).ok(); }));
    CheckError(queued, ErrorReason::kTimedOut, "has worked on the call for 1s");
    CheckError(queued, ErrorReason::kTimedOut, "nothing was changed");
    Must(process.Append({.value = "second"}));
    Must(worker.Poll(kLong, &jobs));
    CHECK(ValuesOf(jobs) == Values{"second"});
  }
  Must(written.get());
  CHECK(ReadTopic(&guest, "disk").back() == "slow");
}

TEST_CASE("a job is not redelivered while the owner writes the acknowledgement of a closed guest",
          "[shared]") {
  const SharedLogDir place;
  Log owner = place.Open();
  Log guest = place.Open();
  Must(Must(owner.OpenTopic("t")).Append({.value = "job"}));
  ShareConsumer first = Must(guest.NewShareConsumer({.group = "w", .topics = {"t"}}));
  ShareConsumer second = Must(owner.NewShareConsumer({.group = "w", .topics = {"t"}}));
  ConsumerRecords held;
  ConsumerRecords again;
  Must(first.Poll(kLong, &held));
  WriteBatch batch;
  batch.Append(Must(guest.OpenTopic("results")), {.value = "done"}).Accept(held[0]);
  {
    const BlockedCommits blocked(owner, "results");
    auto accepted = std::async([&] { return guest.Write(batch); });
    CHECK(accepted.wait_for(std::chrono::milliseconds(200)) == std::future_status::timeout);
    Must(guest.Close());
    CheckError(accepted.get(), ErrorReason::kClosed, "may have been made");
    Must(second.Poll(absl::Milliseconds(100), &again));
    CHECK(again.empty());
  }
  Must(second.Poll(absl::Milliseconds(100), &again));
  CHECK(again.empty());
}

TEST_CASE("requests that wait for a topic change do not stall other guests", "[shared]") {
  const SharedLogDir place;
  Log owner = place.Open();
  Log slow = place.Open();
  Log guest = place.Open();
  const Topic old = Must(slow.OpenTopic("old"));
  Must(old.Append({.value = "job"}));
  ShareConsumer failing = Must(slow.NewShareConsumer({.group = "failing",
                                                      .topics = {"old"},
                                                      .retry_backoff = absl::Milliseconds(1),
                                                      .delivery_count_limit = 1}));
  ConsumerRecords failed;
  Must(failing.Poll(kLong, &failed));
  const bool rejects = GENERATE(false, true);
  if (!rejects) failed.Clear();  // the next poll writes the dead letter
  const Topic topic = Must(guest.OpenTopic("t"));
  Must(Must(guest.NewConsumer({.group = "first", .topics = {"t"}})).Commit());

  std::list<std::future<absl::Status>> waiting;
  {
    const internal::TopicManager::Guard deleting(
        internal::HandleAccess::State(owner)->topic_manager());
    waiting.push_back(std::async([&] { return slow.OpenTopic("new").status(); }));
    waiting.push_back(std::async([&] { return slow.AlterTopic("old", {.partitions = 2}); }));
    waiting.push_back(std::async([&] {
      return rejects ? failing.Reject(failed[0], "bad") : failing.Poll(absl::Seconds(1), &failed);
    }));
    CHECK(waiting.front().wait_for(std::chrono::milliseconds(100)) == std::future_status::timeout);
    Must(topic.Append({.value = "a"}));
    Must(WriteOne(&guest, topic, "b"));
    Consumer consumer = Must(guest.NewConsumer({.group = "g", .topics = {"t"}}));
    ConsumerRecords records;
    Must(consumer.Poll(kLong, &records));
    Must(consumer.Commit());
    CHECK(Must(guest.DescribeGroup("g")).members.size() == 1);
    ShareConsumer worker = Must(guest.NewShareConsumer({.group = "w", .topics = {"t"}}));
    Must(worker.Poll(kLong, &records));
    Must(worker.Accept(records[0]));
  }
  for (auto& result : waiting) Must(result.get());
  CHECK(ReadTopic(&guest, "failing.dead-letters") == Values{"job"});
}

int64_t OpenDescriptors(const std::string& process) {
  const std::filesystem::directory_iterator open("/proc/" + process + "/fd");
  return std::distance(begin(open), end(open));
}

void AppendFromThreads(const Topic& topic, int threads, int appends) {
  std::list<std::future<absl::Status>> results;
  for (int thread = 0; thread < threads; ++thread) {
    results.push_back(std::async(std::launch::async, [&] {
      absl::Status status;
      for (int i = 0; i < appends; ++i) status.Update(topic.Append({.value = "v"}).status());
      return status;
    }));
  }
  for (auto& result : results) Must(result.get());
}

TEST_CASE("guests' connections use at most a quarter of the owner's descriptors", "[shared]") {
  constexpr int kLimit = 64;
  constexpr int kGuests = 4;
  const SharedLogDir place;
  ChildWithLog owner(place.options(), [](Log* log, const ChildWithLog::Idle& idle) {
    const ScopedLimit few(RLIMIT_NOFILE, kLimit);
    EVENTLOG_RETURN_IF_ERROR(log->OpenTopic("t")->Append({.value = "v"}));
    return idle();
  });
  owner.Begin();
  const int64_t before = OpenDescriptors(std::to_string(owner.pid()));
  std::list<Log> guests;
  for (int i = 0; i < kGuests; ++i) {
    AppendFromThreads(Must(guests.emplace_back(place.Open()).OpenTopic("t")), 40, 20);
  }
  // Each guest may also have its session, its first line, and a file of the log.
  CHECK(OpenDescriptors(std::to_string(owner.pid())) <= before + kLimit / 4 + 3 * kGuests);
  CHECK(ReadTopic(&guests.back(), "t").size() == 1 + kGuests * 40 * 20);
}

absl::Status IdleWithFewDescriptors(Log* log, const ChildWithLog::Idle& idle) {
  EVENTLOG_RETURN_IF_ERROR(log->OpenTopic("t")->Append({.value = "v"}));
  const ScopedLimit few(RLIMIT_NOFILE, static_cast<rlim_t>(OpenDescriptors("self") + 24));
  return idle();
}

TEST_CASE("an owner with few descriptors serves every guest that it admits", "[shared]") {
  const SharedLogDir place;
  ChildWithLog owner(place.options(), IdleWithFewDescriptors);
  owner.Begin();
  std::list<Log> guests;
  absl::StatusOr<Log> opened;
  while ((opened = Log::Open(place.options())).ok()) guests.push_back(*std::move(opened));
  CHECK(absl::IsResourceExhausted(opened.status()));
  CHECK_THAT(opened.status().ToString(),
             Catch::Contains(owner.name()) && Catch::Contains("ulimit -n"));
  REQUIRE(guests.size() >= 10);

  // The guests take turns with a few request lines, and the owner still opens new segment files.
  std::vector<std::future<absl::Status>> results;
  for (Log& guest : guests) {
    results.push_back(std::async(std::launch::async, [&guest, name = results.size()] {
      EVENTLOG_ASSIGN_OR_RETURN(const Topic topic, guest.OpenTopic("t" + std::to_string(name)));
      for (int i = 0; i < 20; ++i) EVENTLOG_RETURN_IF_ERROR(topic.Append({.value = "v"}));
      return topic.Append({.value = std::string(300'000, 'v')}).status();
    }));
  }
  for (auto& result : results) Must(result.get());
  for (std::size_t i = 0; i < guests.size(); ++i) {
    CHECK(ReadTopic(&guests.front(), "t" + std::to_string(i)).size() == 21);
  }
  guests.erase(std::next(guests.begin(), 5), guests.end());
  CHECK(Eventually([&] { return Log::Open(place.options()).ok(); }));
}

std::list<Log> OpenGuestsUntilRejected(const SharedLogDir& place) {
  std::list<Log> guests;
  for (auto opened = Log::Open(place.options()); opened.ok(); opened = Log::Open(place.options())) {
    guests.push_back(*std::move(opened));
  }
  REQUIRE(guests.size() >= 10);
  return guests;
}

TEST_CASE("guests that write continuously take turns with an owner's few connections", "[shared]") {
  const SharedLogDir place;
  ChildWithLog owner(place.options(), IdleWithFewDescriptors);
  owner.Begin();
  std::list<Log> guests = OpenGuestsUntilRejected(place);
  std::atomic<std::size_t> unserved = guests.size();
  std::vector<std::future<absl::Status>> results;
  for (Log& guest : guests) {
    results.push_back(std::async(std::launch::async, [&] {
      const absl::StatusOr<Topic> topic = guest.OpenTopic("t");
      absl::Status status = topic.ok() ? topic->Append({.value = "v"}).status() : topic.status();
      for (--unserved; status.ok() && unserved > 0;)
        status = topic->Append({.value = "v"}).status();
      return status;
    }));
  }
  for (auto& result : results) Must(result.get());
}

TEST_CASE("guests keep waiting for an owner's few connections during a long commit", "[shared]") {
  const SharedLogDir place;
  const std::string release = place.directory() + ".release";
  ChildWithLog owner(place.options(), [&](Log* log, const ChildWithLog::Idle& idle) {
    EVENTLOG_RETURN_IF_ERROR(log->OpenTopic("slow"));
    std::optional<BlockedCommits> blocked(std::in_place, *log, "slow");
    auto idles = std::async(std::launch::async, IdleWithFewDescriptors, log, idle);
    while (!std::filesystem::exists(release)) absl::SleepFor(absl::Milliseconds(10));
    blocked.reset();
    return idles.get();
  });
  owner.Begin();
  std::list<Log> guests = OpenGuestsUntilRejected(place);
  std::vector<std::future<absl::Status>> results;
  for (Log& guest : guests) {
    results.push_back(std::async(std::launch::async, [&guest] {
      EVENTLOG_ASSIGN_OR_RETURN(const Topic topic, guest.OpenTopic("slow"));
      return WriteOne(&guest, topic, "v");
    }));
  }
  // After this time, a guest reports an owner that has no descriptors at all.
  absl::SleepFor(Times().report_unresponsive + absl::Seconds(1));
  std::filesystem::create_directory(release);
  for (auto& result : results) Must(result.get());
  CHECK(ReadTopic(&guests.front(), "slow").size() == guests.size());
}

TEST_CASE("a failover and a close keep the records of a thousand new partitions", "[shared]") {
  static constexpr int32_t kPartitions = 1000;
  const SharedLogDir place;
  ChildWithLog owner(place.options());
  Log guest = place.Open();
  const auto fill = [&](const std::string& name) {
    const Topic topic = Must(guest.OpenTopic(name, {.partitions = kPartitions}));
    WriteBatch batch;
    for (int32_t i = 0; i < kPartitions; ++i) batch.Append(topic, {.value = "v", .partition = i});
    Must(guest.Write(batch));
  };
  fill("recovered");
  owner.Kill();
  fill("closed");
  Must(guest.Close());
  Log reopened = place.Open();
  CHECK(reopened.recovery_report().clean);
  CHECK(ReadTopic(&reopened, "recovered").size() == kPartitions);
  CHECK(ReadTopic(&reopened, "closed").size() == kPartitions);
}

TEST_CASE("a guest closes the connections that stay idle", "[shared]") {
  const SharedLogDir place;
  const ChildWithLog owner(place.options());
  Log guest = place.Open({}, {.check_interval = absl::Milliseconds(20)});
  const Topic topic = Must(guest.OpenTopic("t"));
  Must(topic.Append({.value = "v"}));
  const int64_t before = OpenDescriptors("self");
  AppendFromThreads(topic, 16, 50);
  CHECK(Eventually([&] { return OpenDescriptors("self") <= before; }));
}

TEST_CASE("a job wakes one idle worker, and more while none of them takes it", "[shared]") {
  using internal::multiprocess::JobDispatcher;
  Log log = OpenLog({.memory = true});
  const Topic topic = Must(log.OpenTopic("t"));
  const auto engine = internal::HandleAccess::State(log);
  const ShareConsumerOptions options = {.group = "w", .topics = {"t"}};
  internal::Event wake;
  JobDispatcher jobs(engine.get(), &wake);
  std::list<JobDispatcher::Worker> workers;
  int woken = 0;
  for (int i = 0; i < 10; ++i) {
    workers.emplace_back(&jobs, options,
                         Must(internal::LocalShareConsumer::Create(engine, options)),
                         [&woken] { ++woken; });
  }
  jobs.Dispatch(absl::ZeroDuration());
  CHECK(woken == 0);
  CHECK(jobs.due() == absl::InfiniteDuration());
  Must(topic.Append({.value = "job"}));
  jobs.Dispatch(absl::ZeroDuration());
  jobs.Dispatch(absl::Microseconds(1));
  CHECK(woken == 1);
  jobs.Dispatch(jobs.due());
  CHECK(woken == 3);

  ConsumerRecords records;
  Must(workers.front().consumer()->Poll(absl::ZeroDuration(), &records));
  workers.front().NoteTake(JobDispatcher::Worker::State::kWorking);
  jobs.Dispatch(absl::Seconds(1));
  CHECK(woken == 3);
  CHECK(jobs.due() == absl::InfiniteDuration());
}

TEST_CASE("a job reaches the one worker that polls among many that do not", "[shared]") {
  const SharedLogDir place;
  Log owner = place.Open();
  Log guest = place.Open();
  const Topic topic = Must(owner.OpenTopic("t"));
  std::list<ShareConsumer> workers;
  for (int i = 0; i < 40; ++i) {
    workers.push_back(Must(guest.NewShareConsumer({.group = "w", .topics = {"t"}})));
  }
  pollfd ready = {Must(workers.front().ReadyFd()), POLLIN, 0};
  Must(topic.Append({.value = "job"}));
  CHECK(poll(&ready, 1, static_cast<int>(absl::ToInt64Milliseconds(kLong))) == 1);
}

// Back-to-back appends to a `process` topic use the mailboxes whenever two CPUs are free. Each of
// their steps takes a good share of the time, so the signals arrive between all of them.
TEST_CASE("back-to-back appends are stored once when owners are stopped and killed at random",
          "[shared]") {
  constexpr int kOwners = 12;
  const SharedLogDir place;
  std::list<ChildWithLog> owners;
  for (int i = 0; i < kOwners; ++i) {
    owners.emplace_back(place.options(),
                        [](Log*, const ChildWithLog::Idle& idle) { return idle(); });
  }
  owners.front().Begin();
  Log guest = place.Open({}, {.for_others = kLong});
  const Topic topic = Must(guest.OpenTopic("t", {.durability = Durability::kProcess}));
  std::atomic<int64_t> appended = 0;
  std::atomic<bool> stops = false;
  auto appender = std::async(std::launch::async, [&]() -> absl::Status {
    for (; !stops.load(); ++appended) {
      EVENTLOG_ASSIGN_OR_RETURN(const RecordMetadata stored, topic.Append({.value = "v"}));
      EVENTLOG_ASSIGN_OR_RETURN(const Watermarks marks,
                                appended % 64 == 0
                                    ? topic.GetWatermarks(0)
                                    : Watermarks{.high_watermark = stored.offset + 1});
      if (stored.offset != appended || marks.high_watermark != appended + 1) {
        return absl::DataLossError("wrong offset after " + std::to_string(appended));
      }
    }
    return absl::OkStatus();
  });
  const auto await_appends = [&] {
    const int64_t goal = appended + 100;
    Eventually([&] {
      return appended >= goal ||
             appender.wait_for(std::chrono::seconds(0)) == std::future_status::ready;
    });
  };
  for (; owners.size() > 1; owners.pop_front()) {
    std::next(owners.begin())->Begin();
    for (int stop = 0; stop < 5; ++stop) {
      await_appends();
      owners.front().Stop();
      absl::SleepFor(absl::Microseconds(300));
      owners.front().Continue();
    }
    await_appends();
  }
  await_appends();
  stops.store(true);
  Must(appender.get());
  CHECK(Must(topic.GetWatermarks(0)).high_watermark == appended);
}

}  // namespace
}  // namespace eventlog::test
