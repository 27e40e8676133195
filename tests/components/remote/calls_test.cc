// Tests the calls of a remote log that the permutation `remote` does not cover.
#include <poll.h>

#include <thread>

#include "components/remote/served_log.h"
#include "eventlog/interruptible.h"
#include "eventlog/testing/manual_clock.h"
#include "fmt/format.h"

namespace eventlog::test {
namespace {

bool IsReadable(int fd) {
  pollfd watched = {fd, POLLIN, 0};
  return poll(&watched, 1, 0) == 1;
}

// Uses every kind of message, and describes the results.
std::string RunScript(Log& log) {
  const Topic topic = Must(log.OpenTopic("t", {.key_index = true}));
  const std::string large(700'000, 'x');
  std::string results = fmt::format("{} ", Must(topic.Append({"a", "1"})).offset);
  Must(topic.AppendAll({{"b", large}, {"b", large}}));
  ConsumerRecords records;
  Must(topic.History("b", 0, &records));
  Consumer consumer = Must(log.NewConsumer({.group = "g", .topics = {"t"}, .max_poll_records = 1}));
  results += fmt::format("{} {} ", records.size(), MustPoll(consumer)[0].offset());
  Must(consumer.Commit());
  results += fmt::format("{} ", MustPoll(consumer)[0].offset());
  ShareConsumer worker = Must(log.NewShareConsumer({.group = "w", .topics = {"t"}}));
  records = MustPoll(worker);
  Must(log.Write(WriteBatch().Append(topic, {"c", "2"}).Accept(records[0])));
  records = MustPoll(worker);
  Must(worker.Reject(records[0], "too large"));
  const JobCounts counts = Must(Must(JobQueue::Open(topic, "w")).Count());
  return results + fmt::format("{} {} {} {}", records[0].delivery_count(), counts.waiting,
                               counts.running, Must(topic.GetWatermarks(0)).high_watermark);
}

TEST_CASE("losing any one request or response changes no result", "[remote]") {
  const bool loses_response = GENERATE(false, true);
  for (int number = 1, calls = 1; number <= calls; ++number) {
    CAPTURE(number);
    ServedLog served;
    ClientLine line(&served.network());
    loses_response ? line.LoseResponse(number) : line.LoseRequest(number);
    Log log = Must(OpenRemote({&line, {"log"}}));
    CHECK(RunScript(log) == "0 2 0 1 1 2 0 4");
    Must(log.Close());
    CHECK(Must(served.log().DescribeGroup("g")).members.empty());
    calls = line.calls() - 1;
  }
}

TEST_CASE("a write of 16 MiB is atomic, and a larger one is rejected", "[remote]") {
  ServedLog served;
  RemoteClient client = served.Connect();
  const Topic topic = Must(client.log.OpenTopic("t"));
  WriteBatch batch;
  std::vector<std::string> values;
  for (char fill = 'a'; fill < 'a' + 16; ++fill) {
    batch.Append(topic, {.value = values.emplace_back((1 << 20) - 100, fill)});
  }
  Must(client.log.Write(batch));
  batch.Append(topic, {.value = values[0]});
  CHECK(ReasonOf(client.log.Write(batch)) == ErrorReason::kRecordTooLarge);
  const std::string huge(40 << 20, 'x');
  CHECK(ReasonOf(topic.Append({.value = huge}).status()) == ErrorReason::kRecordTooLarge);
  CHECK((ValuesOf(client.log, "t") == values));
}

TEST_CASE("200 threads share one remote log", "[remote]") {
  ServedLog served;
  RemoteClient client = served.Connect();
  const Topic topic = Must(client.log.OpenTopic("t"));
  std::atomic<int> stored = 0;
  {
    std::vector<std::jthread> threads(200);
    for (std::jthread& thread : threads) {
      thread = std::jthread([&] {
        for (int i = 0; i < 10; ++i) stored += topic.Append({.value = "v"}).ok() ? 1 : 0;
      });
    }
  }
  CHECK(stored == 2000);
  CHECK(Must(topic.GetWatermarks(0)).high_watermark == 2000);
}

TEST_CASE("a job costs two requests, and a waiting worker none", "[remote]") {
  ServedLog served;
  RemoteClient client = served.Connect();
  TopicWith(served.log(), "jobs", 10);
  ShareConsumer worker = Must(client.log.NewShareConsumer({.group = "w", .topics = {"jobs"}}));
  const int before = client.line->calls();
  for (int i = 0; i < 10; ++i) Must(worker.Accept(MustPoll(worker, kLongWait)[0]));
  // A request is repeated if this machine stalls for a quarter of a second.
  CHECK(client.line->calls() - before < 25);
  const int idle = client.line->calls();
  CHECK(MustPoll(worker, absl::Milliseconds(300)).empty());
  CHECK(client.line->calls() - idle < 4);
}

TEST_CASE("the descriptors of remote consumers become readable, and Wakeup ends a poll",
          "[remote]") {
  ServedLog served;
  RemoteClient client = served.Connect();
  const Topic topic = TopicWith(served.log(), "t", 0);
  Consumer consumer = Must(client.log.NewConsumer({.topics = {"t"}}));
  ShareConsumer worker = Must(client.log.NewShareConsumer({.group = "w", .topics = {"t"}}));
  const int fds[] = {Must(consumer.ReadyFd()), Must(worker.ReadyFd())};
  for (int round = 0; round < 20; ++round) {
    Must(topic.Append({.value = "v"}));
    for (const int fd : fds) REQUIRE(Eventually([fd] { return IsReadable(fd); }));
    CHECK(MustPoll(consumer).size() == 1);
    Must(worker.Accept(MustPoll(worker)[0]));
    CHECK(Eventually([&] { return MustPoll(consumer).empty() && !IsReadable(fds[0]); }));
    CHECK(Eventually([&] { return MustPoll(worker).empty() && !IsReadable(fds[1]); }));
  }
  const std::jthread waker([&] { consumer.Wakeup(); });
  ConsumerRecords records;
  CHECK(ReasonOf(consumer.Poll(kLongWait, &records)) == ErrorReason::kWokenUp);
}

TEST_CASE("a remote log uses the server's wall clock", "[remote]") {
  ManualClock clock;
  clock.SetWall(absl::UnixEpoch() + absl::Hours(24));
  Log own = Must(Log::Open({.memory = true, .clock = &clock}));
  DirectNetwork network;
  const LogServer server = Must(LogServer::Start(own, {&network, "log"}));
  Log log = Must(OpenRemote({&network, {"log"}}));
  CHECK(Must(Must(log.OpenTopic("t")).Append({.value = "v"})).timestamp == clock.Now());
  CHECK(log.options().clock->Now() < clock.Now() + absl::Hours(1));
}

TEST_CASE("an interrupted call gives up, and frees its slot", "[remote]") {
  ServedLog served;
  RemoteClient client = served.Connect();
  const Topic topic = Must(client.log.OpenTopic("t"));
  client.line->SetCut(true);
  for (std::size_t i = 0; i <= remote::kSlots; ++i) {
    const Interruptible interruptible([] { return true; });
    CHECK(ReasonOf(topic.Append({.value = "lost"}).status()) == ErrorReason::kTimedOut);
  }
  client.line->SetCut(false);
  CHECK(Must(topic.Append({.value = "stored"})).offset == 0);
}

TEST_CASE("what needs the log's files or belongs to another log is rejected", "[remote]") {
  ServedLog served;
  RemoteClient client = served.Connect();
  RemoteClient other = served.Connect();
  CHECK(absl::IsUnimplemented(client.log.Backup("elsewhere")));
  CHECK(absl::IsUnimplemented(LogServer::Start(client.log, {&served.network(), "b"}).status()));
  CHECK(absl::IsAlreadyExists(LogServer::Start(served.log(), {&served.network(), "b"}).status()));
  CHECK(ReasonOf(LogServer::Start(served.log(), {}).status()) == ErrorReason::kInvalidOption);
  CHECK(ReasonOf(OpenRemote({}).status()) == ErrorReason::kInvalidOption);
  for (Log* const owner : {&served.log(), &other.log}) {
    const Topic topic = Must(owner->OpenTopic("t"));
    CHECK(ReasonOf(client.log.Write(WriteBatch().Append(topic, {}))) == ErrorReason::kWrongLog);
  }
  const Topic topic = TopicWith(client.log, "t", 1);
  CHECK(ReasonOf(served.log().Write(WriteBatch().Append(topic, {}))) == ErrorReason::kWrongLog);
  ShareConsumer worker = Must(client.log.NewShareConsumer({.group = "w", .topics = {"t"}}));
  const ConsumerRecords job = MustPoll(worker);
  CHECK(ReasonOf(other.log.Write(WriteBatch().Accept(job[0]))) == ErrorReason::kNotHeld);
  CHECK(ReasonOf(served.log().Write(WriteBatch().Accept(job[0]))) == ErrorReason::kNotHeld);
  Must(worker.Accept(job[0]));
}

}  // namespace
}  // namespace eventlog::test
