// Tests how a server admits clients, and what happens to those that fall silent.
#include <filesystem>
#include <fstream>
#include <future>

#include "client/handle_access.h"
#include "components/remote/served_log.h"
#include "engine/engine.h"
#include "group/offset_store.h"
#include "remote/client/session_keeper.h"

namespace eventlog::test {
namespace {

constexpr absl::Duration kShortTimeout = absl::Seconds(2);

remote::Response Ask(Transport& network, const std::string& message) {
  const auto answered = std::make_shared<std::promise<std::string>>();
  network.Call("log", message, [answered](const auto& answer) { answered->set_value(*answer); });
  remote::Response response;
  Must(remote::DecodeMessage(answered->get_future().get(), &response));
  return response;
}

remote::Response Ask(Transport& network, const remote::Request& request) {
  return Ask(network, remote::EncodeMessage(request));
}

std::ptrdiff_t CountThreads() {
  return std::distance(std::filesystem::directory_iterator("/proc/self/task"), {});
}

TEST_CASE("the job of a worker that is cut off runs elsewhere, and its result is rejected",
          "[remote]") {
  ServedLog served;
  RemoteClient lost = served.Connect(kShortTimeout);
  RemoteClient other = served.Connect();
  const Topic jobs = TopicWith(lost.log, "jobs", 1);
  const ShareConsumerOptions options = {"w", {"jobs"}, 1, absl::Milliseconds(1)};
  ShareConsumer first = Must(lost.log.NewShareConsumer(options));
  ShareConsumer second = Must(other.log.NewShareConsumer(options));
  const ConsumerRecords held = MustPoll(first);
  CHECK(MustPoll(second, 2 * kShortTimeout).empty());  // a job has no time limit

  lost.line->SetCut(true);
  const ConsumerRecords again = MustPoll(second, kLongWait);
  REQUIRE(again.size() == 1);
  CHECK(again[0].delivery_count() == 2);
  lost.line->SetCut(false);
  CHECK(ReasonOf(lost.log.Write(WriteBatch().Append(jobs, {}).Accept(held[0]))) ==
        ErrorReason::kNotHeld);
  CHECK(ReasonOf(first.Accept(held[0])) == ErrorReason::kNotHeld);
  Must(second.Accept(again[0]));
  CHECK(Must(jobs.Append({.value = "next"})).offset == 1);
  CHECK(MustPoll(first, kLongWait)[0].value() == "next");
}

TEST_CASE("a consumer that is cut off loses its group first, and is fenced", "[remote]") {
  const Assignor assignor = GENERATE(Assignor::kExclusive, Assignor::kUniform);
  ServedLog served;
  RemoteClient client = served.Connect(kShortTimeout);
  const Topic topic = TopicWith(client.log, "t", 3);
  const ConsumerOptions options = {
      .group = "g", .topics = {"t"}, .max_poll_records = 1, .assignor = assignor};
  Consumer lost = Must(client.log.NewConsumer(options));
  const ConsumerRecords first = MustPoll(lost);
  const ConsumerGroupMetadata member = lost.GroupMetadata();

  client.line->SetCut(true);
  REQUIRE(Eventually([&] { return !served.log().DescribeGroup("g").ok(); }));
  CHECK(ReasonOf(lost.CheckMembership()) == ErrorReason::kGroupActive);
  {
    absl::StatusOr<Consumer> next;
    REQUIRE(Eventually([&] { return (next = served.log().NewConsumer(options)).ok(); }));
    for (int i = 0; i < 2; ++i) CHECK(MustPoll(*next, kLongWait)[0].offset() == i);
    Must(next->Commit());
  }
  client.line->SetCut(false);
  CHECK(ReasonOf(lost.Commit()) == ErrorReason::kGroupActive);
  CHECK(MustPoll(lost, kLongWait).revoked().size() == 1);
  CHECK(MustPoll(lost, kLongWait)[0].offset() == 2);
  WriteBatch stale;
  stale.Append(topic, {}).CommitOffsets(member, first.NextOffsets());
  CHECK(ReasonOf(client.log.Write(stale)) == ErrorReason::kGroupActive);
  Must(lost.Commit());
  CHECK(Must(served.log().CommittedOffsets("g")).at(0).offset == 3);
}

TEST_CASE("a write without a response has an unknown outcome, and is not sent again", "[remote]") {
  ServedLog served;
  RemoteClient client = served.Connect(kShortTimeout);
  const Topic topic = TopicWith(client.log, "t", 0);
  client.line->SetCut(true);
  CHECK(ReasonOf(topic.Append({.value = "first"}).status()) == ErrorReason::kTimedOut);
  const absl::Status unsent = topic.Append({.value = "second"}).status();
  CHECK_THAT(std::string(unsent.message()), Catch::Contains("nothing was changed"));
  client.line->SetCut(false);
  Must(topic.Append({.value = "third"}));
  CHECK(ValuesOf(client.log, "t") == std::vector<std::string>{"third"});
}

TEST_CASE("1,000 clients that vanish leave nothing behind", "[remote]") {
  ServedLog served;
  const Topic topic = Must(served.log().OpenTopic("jobs", {.durability = Durability::kProcess}));
  const auto& engine = internal::HandleAccess::State(served.log());
  const auto before = std::pair(CountThreads(), engine.use_count());
  const ShareConsumerOptions options = {"w", {"jobs"}, 1, absl::Hours(1)};
  for (int64_t client = 1; client <= 1000; ++client) {
    Must(topic.Append({.value = "job"}));
    const remote::SessionId session =
        Ask(served.network(), remote::Open{client, 0, kShortTimeout}).session;
    std::string calls[] = {remote::BeginCall({}), remote::BeginCall({})};
    remote::CallTraits<remote::calls::NewWorker>::Encode(&calls[0], 1, options);
    remote::CallTraits<remote::calls::TakeJobs>::Encode(&calls[1], 1);
    for (uint32_t slot = 0; slot < 2; ++slot) {
      Ask(served.network(), remote::Piece{session, slot, 1, calls[slot].size(), 0, calls[slot]});
    }
    Ask(served.network(), remote::Piece{session, 2, 1, 100'000, 0, "the start of a call"});
  }
  CHECK(Eventually([&] { return std::pair(CountThreads(), engine.use_count()) == before; }));
  CHECK(engine->offsets()->NotesOf("w").size() == 1);  // the group's hold on its topic
  CHECK(Must(Must(JobQueue::Open(topic, "w")).Count()).running == 0);
  Must(served.log().DeleteGroup("w"));
}

TEST_CASE("a server bounds the memory of unfinished calls", "[remote]") {
  ServedLog served;
  const remote::Response opened = Ask(served.network(), remote::Open{1, 0, kLongWait});
  const uint64_t most = opened.facts->max_call_bytes();
  const auto begin = [&](uint32_t slot, uint64_t size) {
    return Ask(served.network(), remote::Piece{opened.session, slot, 1, size, 0, "x"}).verdict;
  };
  CHECK(begin(0, most + 1) == remote::Verdict::kRefused);
  for (uint32_t slot = 0; slot < 8; ++slot) CHECK(begin(slot, most) == remote::Verdict::kDone);
  CHECK(begin(8, most) == remote::Verdict::kBusy);
  Ask(served.network(), remote::Leave{opened.session, true});
  RemoteClient client = served.Connect();
  Must(client.log.OpenTopic("t"));
}

TEST_CASE("a wrong password, another protocol and another log are refused", "[remote]") {
  const TempDir directory;
  std::ofstream(directory / "right") << "secret\n";
  std::ofstream(directory / "wrong") << "secre\n";
  DirectNetwork network;
  Log first = Must(Log::Open({.memory = true}));
  LogServer server = Must(LogServer::Start(first, {&network, "log", directory / "right"}));
  CHECK(absl::IsUnauthenticated(OpenRemote({&network, {"log"}}).status()));
  CHECK(absl::IsUnauthenticated(OpenRemote({&network, {"log"}, directory / "wrong"}).status()));
  Log log = Must(OpenRemote({&network, {"log"}, directory / "right"}));

  std::string newer;
  internal::WireWriter(&newer).Put(remote::kProtocol + 1);
  CHECK(Ask(network, newer).verdict == remote::Verdict::kRefused);
  Must(network.Serve("newer", [&](const std::string&, const auto& answer) { answer(newer); }));
  CHECK(absl::IsFailedPrecondition(OpenRemote({&network, {"newer"}}).status()));

  server.Close();
  Log second = Must(Log::Open({.memory = true}));
  server = Must(LogServer::Start(second, {&network, "log", directory / "right"}));
  CHECK(ReasonOf(log.OpenTopic("t").status()) == ErrorReason::kWrongLog);
  CHECK(Must(second.ListTopics()).empty());
  server.Close();
}

}  // namespace
}  // namespace eventlog::test
