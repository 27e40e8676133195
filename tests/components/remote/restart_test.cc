// Tests clients whose server is replaced.
#include <algorithm>

#include "components/remote/served_log.h"
#include "eventlog/testing/fault_network.h"

namespace eventlog::test {
namespace {

TEST_CASE("a new server keeps the groups and jobs of a client until it returns", "[remote]") {
  ServedLog served;
  RemoteClient client = served.Connect();
  TopicWith(client.log, "t", 4, /*partitions=*/2);
  const ConsumerOptions alone = {.group = "alone", .topics = {"t"}, .max_poll_records = 1};
  const ConsumerOptions shared = {
      .group = "shared", .topics = {"t"}, .assignor = Assignor::kUniform};
  const ShareConsumerOptions queue = {"w", {"t"}, 4, absl::Milliseconds(1)};
  Consumer exclusive = Must(client.log.NewConsumer(alone));
  Consumer member = Must(client.log.NewConsumer(shared));
  ShareConsumer worker = Must(client.log.NewShareConsumer(queue));
  const ConsumerRecords first = MustPoll(exclusive);
  const ConsumerGroupMetadata identity = exclusive.GroupMetadata();
  const ConsumerRecords all = MustPoll(member);
  const ConsumerRecords jobs = MustPoll(worker);
  REQUIRE(jobs.size() == 4);

  client.line->SetCut(true);
  served.Stop();
  served.Start();
  CHECK(ReasonOf(served.log().NewConsumer(alone).status()) == ErrorReason::kGroupActive);
  CHECK(ReasonOf(served.log().DeleteGroup("w")) == ErrorReason::kGroupActive);
  Consumer local_member = Must(served.log().NewConsumer(shared));
  ShareConsumer local_worker = Must(served.log().NewShareConsumer(queue));
  CHECK(MustPoll(local_member, absl::Milliseconds(100)).empty());
  CHECK(MustPoll(local_worker, absl::Milliseconds(100)).empty());

  client.line->SetCut(false);
  Must(client.log.Write(WriteBatch()
                            .CommitOffsets(identity, first.NextOffsets())
                            .CommitOffsets(member.GroupMetadata(), all.NextOffsets())));
  CHECK(DrainValues(exclusive).size() == 3);
  for (std::size_t i = 0; i < 3; ++i) Must(worker.Accept(jobs[i]));
  CHECK(MustPoll(local_worker, absl::Milliseconds(100)).empty());
  Must(worker.Release(jobs[3]));
  CHECK(MustPoll(local_worker, kLongWait)[0].value() == jobs[3].value());
  CHECK(MustPoll(member, kLongWait).revoked().size() == 1);
  CHECK(MustPoll(member).empty());
  CHECK(Eventually(
      [&] { return MustPoll(local_member).empty() && local_member.Assignment().size() == 1; }));
}

TEST_CASE("the groups and jobs of a client that never returns are freed, even without a server",
          "[remote]") {
  ServedLog served;
  RemoteClient client = served.Connect(absl::Seconds(2));
  TopicWith(client.log, "t", 1);
  const ConsumerOptions shared = {.group = "g", .topics = {"t"}, .assignor = Assignor::kUniform};
  const ShareConsumerOptions queue = {"w", {"t"}, 1, absl::Milliseconds(1)};
  const Consumer member = Must(client.log.NewConsumer(shared));
  ShareConsumer worker = Must(client.log.NewShareConsumer(queue));
  const ConsumerRecords job = MustPoll(worker);
  served.Stop();
  served.Open();
  Consumer local_member = Must(served.log().NewConsumer(shared));
  ShareConsumer local_worker = Must(served.log().NewShareConsumer(queue));
  CHECK(MustPoll(local_member, kLongWait).size() == 1);
  CHECK(ReasonOf(member.CheckMembership()) == ErrorReason::kGroupActive);
  CHECK(MustPoll(local_worker, kLongWait)[0].delivery_count() == 2);
}

TEST_CASE("a reader without a group continues where it was", "[remote]") {
  ServedLog served;
  RemoteClient client = served.Connect();
  const Topic topic = TopicWith(client.log, "t", 6, /*partitions=*/2);
  Consumer follower = Must(client.log.NewConsumer({.topics = {"t"}, .from = OffsetSpec::Latest()}));
  Consumer bounded = Must(client.log.NewConsumer(
      {.assignment = {{"t", 0}, {"t", 1}}, .until = OffsetSpec::Latest(), .max_poll_records = 1}));
  CHECK(MustPoll(bounded)[0].value() == "0");
  Must(bounded.Pause({{"t", 1}}));
  served.Stop();
  served.Open();
  Must(served.log().AlterTopic("t", {.partitions = 3}));
  for (const int32_t partition : {0, 2}) {
    Must(Must(served.log().OpenTopic("t")).Append({.value = "new", .partition = partition}));
  }
  served.Serve();
  CHECK(DrainValues(follower) == std::vector<std::string>{"new", "new"});
  CHECK(DrainValues(bounded) == std::vector<std::string>{"2", "4"});
  CHECK(topic.partitions() == 3);
}

TEST_CASE("another process of a shared log takes over the server", "[remote]") {
  const TempDir directory;
  DirectNetwork network;
  Log logs[2];
  LogServer servers[2];
  const auto start = [&](int i) {
    logs[i] = Must(Log::Open({.directory = directory / "log", .shared = true}));
    servers[i] = Must(LogServer::Start(logs[i], {&network, "log"}));
  };
  start(0);
  start(1);
  Log log = Must(OpenRemote({&network, {"log"}}));
  TopicWith(log, "jobs", 6);
  ShareConsumer worker = Must(log.NewShareConsumer({.group = "w", .topics = {"jobs"}}));
  for (int round = 0; round < 6; ++round) {
    const ConsumerRecords job = MustPoll(worker, kLongWait);
    servers[round % 2].Close();
    Must(logs[round % 2].Close());
    Must(worker.Accept(job[0]));
    CHECK(job[0].offset() == round);
    start(round % 2);
  }
}

TEST_CASE("a client follows the leader of a replica set, and keeps its job", "[remote]") {
  const TempDir directory;
  FaultNetwork replication(Clock::System());
  DirectNetwork network;
  const std::vector<std::string> names = {"a", "b", "c"};
  std::vector<Replica> replicas;
  std::vector<LogServer> servers;
  for (const std::string& name : names) {
    replicas.push_back(
        Must(Replica::Open({.directory = directory / name}, replication.Node(name))));
    servers.push_back(Must(LogServer::Start(replicas.back().log(), {&network, name})));
  }
  Log log = Must(OpenRemote({&network, names}));
  const Topic topic = Must(log.OpenTopic("jobs"));
  ShareConsumer worker = Must(log.NewShareConsumer({.group = "w", .topics = {"jobs"}}));
  for (int round = 0; round < 4; ++round) {
    CHECK(Must(topic.Append({.value = "job"})).offset == round);
    const ConsumerRecords job = MustPoll(worker, kLongWait);
    const auto leader =
        std::ranges::find_if(replicas, [](Replica& each) { return each.log().is_owner(); });
    REQUIRE(Eventually([&] { return leader->StepDown().ok(); }));
    Must(worker.Accept(job[0]));
    CHECK(job[0].offset() == round);
  }
}

}  // namespace
}  // namespace eventlog::test
