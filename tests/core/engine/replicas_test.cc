// Tests that applying a leader's committed changes produces an identical log on a follower.
#include "engine/replicas/replicas.h"

#include <algorithm>
#include <random>

#include "base/error.h"
#include "client/handle_access.h"
#include "engine/engine.h"
#include "engine/log_options.h"
#include "engine/replicas/replica_copier.h"
#include "engine/replicas/replica_erasures.h"
#include "eventlog/eventlog.h"
#include "eventlog/testing/memory_file_system.h"
#include "fmt/format.h"
#include "format/record.h"
#include "journal/journal.h"
#include "partition/replica_copy.h"
#include "support/catch.h"
#include "support/polling.h"

namespace eventlog::test {
namespace {

using internal::Engine;

// Records the changes that a leader commits, for its followers to apply.
class Changes final : public internal::Replicas {
 public:
  absl::Status Commit(std::string change, absl::FunctionRef<absl::Status()> make) override {
    if (!refusal.ok()) return refusal;
    all.push_back(std::move(change));
    static_cast<void>(make());
    return absl::OkStatus();
  }
  void OnReopen() override {}
  bool AreInSync(int32_t /*count*/, bool /*may_wait*/) override { return true; }
  bool AreAllInSync() const override { return true; }
  int64_t Term() const override { return 1; }
  ReplicaSetDescription Describe() const override { return {}; }
  bool IsAlone() const override { return false; }
  void OnErasure() override {}
  absl::Status AwaitErasure(int64_t end) override {
    if (end <= erased) return absl::OkStatus();
    return engine->erasures().Execute(std::exchange(erased, end), end);
  }
  void SetServer(internal::ReplicaServer /*server*/) override {}
  void Forward(const internal::ForwardedRequest& /*request*/,
               internal::ForwardedAnswer /*answer*/) override {}
  absl::Duration RunDue() override { return absl::InfiniteDuration(); }
  void Stop() override {}

  Engine* engine = nullptr;
  int64_t erased = 0;
  absl::Status refusal;
  std::vector<std::string> all;
};

struct Replica {
  explicit Replica(Changes* its_replicas) : replicas(std::shared_ptr<Changes>(), its_replicas) {
    Open();
  }
  void Open() {
    LogOptions options = {.directory = "log", .background_thread = false, .file_system = &disk};
    REQUIRE(internal::ResolveOptions(&options).ok());
    engine = std::make_shared<Engine>(options, replicas);
    replicas->engine = engine.get();
    const absl::Status opened = engine->Open();
    INFO(opened);
    REQUIRE(opened.ok());
    log = internal::HandleAccess::Make<Log>(engine);
  }
  // Applies all changes from the first, including those that were already applied.
  void CatchUp(const Changes& changes) {
    for (const std::string& change : changes.all) {
      const absl::Status applied = engine->applier().Apply(change);
      INFO(applied);
      REQUIRE(applied.ok());
    }
  }

  const std::shared_ptr<Changes> replicas;
  MemoryFileSystem disk;
  std::shared_ptr<Engine> engine;
  Log log;
};

void AddRecords(Log* log, const std::string& name, int32_t partition, std::string* text) {
  auto consumer = Must(log->NewConsumer({.assignment = {{name, partition}}}));
  ConsumerRecords records;
  do {
    REQUIRE(consumer.Poll({}, &records).ok());
    for (const RecordView& record : records) {
      *text += fmt::format("  {} {} {}={} {} headers\n", record.offset(),
                           absl::ToUnixMillis(record.timestamp()), record.key(), record.value(),
                           record.headers().size());
    }
  } while (!records.empty());
}

// Returns the user-visible contents of a log as text.
std::string Contents(Log* log) {
  std::string text;
  const std::vector<std::string> topics = *log->ListTopics();
  for (const std::string& name : topics) {
    const TopicDescription topic = *log->DescribeTopic(name);
    text += fmt::format("{} {}\n", name, absl::FormatDuration(*topic.options.retention));
    for (std::size_t i = 0; i < topic.partitions.size(); ++i) {
      text += fmt::format(" {} from {}\n", i, topic.partitions[i].watermarks.log_start_offset);
      AddRecords(log, name, static_cast<int32_t>(i), &text);
    }
  }
  const std::vector<std::string> groups = *log->ListGroups();
  for (const std::string& group : groups) {
    const std::vector<TopicPartitionOffset> committed = *log->CommittedOffsets(group);
    for (const TopicPartitionOffset& at : committed) {
      text += fmt::format("{}: {}-{} {}\n", group, at.topic, at.partition, at.offset);
    }
  }
  return text;
}

// Makes one random change through the public API.
void ChangeSomething(Log* log, std::minstd_rand* random, int step) {
  const auto dice = [random](uint32_t sides) { return static_cast<int32_t>((*random)() % sides); };
  const std::string name = fmt::format("t{}", dice(3));
  const std::string value =
      fmt::format("{} {}", step, std::string(static_cast<std::size_t>(dice(300)), 'x'));
  auto topic = Must(log->OpenTopic(
      name, {.segment_bytes = 64 << 10, .cleanup_policy = CleanupPolicy::kCompactAndDelete}));
  const int what = dice(20);
  if (what == 0) {
    REQUIRE(log->DeleteTopic(name).ok());
  } else if (what == 1) {
    const auto partitions = static_cast<int32_t>(log->DescribeTopic(name)->partitions.size());
    REQUIRE(log->AlterTopic(name, {.partitions = partitions + 1, .retention = absl::Hours(step)},
                            {.force = true})
                .ok());
  } else if (what == 2) {
    const int64_t end = topic.GetWatermarks(0)->high_watermark;
    REQUIRE(topic.DeleteRecords(0, dice(static_cast<uint32_t>(end) + 1)).ok());
  } else if (what < 7) {
    WriteBatch batch;
    batch.Append(topic, {.key = "a", .value = value, .headers = {{"h", "1"}}});
    batch.Append(topic, {.key = "b", .value = value, .partition = 0});
    const TopicPartitionOffset committed = {name, 0, step};
    batch.CommitOffsets({.group = "g"}, {&committed, 1});
    REQUIRE(log->Write(batch).ok());
  } else if (what == 7) {
    auto jobs = log->OpenTopic("jobs");  // a queue notices deleted records only when polled
    REQUIRE(jobs->Append({.value = value}).ok());
    auto worker = Must(log->NewShareConsumer({.group = "workers", .topics = {"jobs"}}));
    const ConsumerRecords records = MustPoll(worker);
    for (const RecordView& record : records) REQUIRE(worker.Accept(record).ok());
  } else {
    const auto timestamp = absl::FromUnixSeconds(dice(1000));
    REQUIRE(topic.Append({.key = value.substr(0, 2), .value = value, .timestamp = timestamp}).ok());
  }
}

TEST_CASE("a follower that applies the leader's changes has an identical log",
          "[engine][promise:same-log]") {
  const uint32_t seed = GENERATE(range(1U, 21U));
  INFO("seed " << seed);
  std::minstd_rand random(seed);
  Changes changes;
  Replica leader(&changes);
  leader.engine->applier().SetFollows(false);
  Changes none;
  Replica follower(&none);
  for (int step = 1; step <= 60; ++step) {
    ChangeSomething(&leader.log, &random, step);
    if (step % 7 == 0) follower.CatchUp(changes);
    if (step % 20 == 0) {  // restart, so that it reapplies old changes
      if (random() % 2 == 0) follower.disk.CutPower();
      follower.log = Log();
      follower.Open();
    }
  }
  follower.CatchUp(changes);
  CHECK(Contents(&follower.log) == Contents(&leader.log));
  CHECK(none.all.empty());
}

// Appends one record as an idempotent Kafka producer does.
void AppendClientBatch(Replica* leader, const std::string& topic, int32_t sequence,
                       const std::string& value) {
  const ProducerRecord record = {.value = value};
  std::string records(internal::EncodedRecordBytes(record, 0, 0), '\0');
  internal::EncodeRecord(records.data(), record, 0, 0);
  const internal::BatchHeader header = {
      .writer = {7, 0}, .base_sequence = sequence, .record_count = 1};
  const auto state = Must(leader->engine->topics().Find(topic));
  Must(leader->engine->appender().AppendEncoded(*state, 0, {.header = header, .records = records},
                                                leader->engine->log_time().Now()));
}

TEST_CASE("a follower journals no large batch, and a power loss leaves a prefix of the changes",
          "[engine][promise:same-log]") {
  Changes changes;
  Replica leader(&changes);
  leader.engine->applier().SetFollows(false);
  Topic small = Must(leader.log.OpenTopic("small"));
  Must(leader.log.OpenTopic("large"));
  const std::string value(internal::Partition::kBulkBytes, 'x');
  const int cut_after = GENERATE(range(1, 13));
  std::vector<std::string> states = {Contents(&leader.log)};
  for (int step = 0, sequence = 0; step < cut_after; ++step) {
    if (step % 4 == 0) {
      Must(small.Append({.value = "v"}));
    } else {
      AppendClientBatch(&leader, "large", sequence++, step % 4 == 2 ? "v" : value);
    }
    states.push_back(Contents(&leader.log));
  }
  Changes none;
  Replica follower(&none);
  follower.CatchUp(changes);
  CHECK(follower.engine->journal()->files().live_bytes() < std::ssize(value));
  follower.disk.CutPower();
  follower.log = Log();
  follower.Open();
  CHECK(std::ranges::count(states, Contents(&follower.log)) == 1);
  follower.CatchUp(changes);
  CHECK((Contents(&follower.log) == states.back()));
}

// Copies the records that the follower lacks, one batch at a time.
void Copy(Replica* leader, Replica* follower) {
  const auto copy = Must(leader->engine->copier().DescribeForCopy());
  const auto missing = Must(follower->engine->copier().BeginCopy(copy));
  for (const internal::MissingRecords& each : missing) {
    while (each.partition->high_watermark() < each.end_offset) {
      const auto piece =
          Must(leader->engine->copier().ReadForCopy(each.key, each.partition->high_watermark(), 1));
      const absl::Status appended =
          internal::ReplicaCopy(each.partition.get()).AppendStored(piece.batches);
      INFO(appended);
      REQUIRE(appended.ok());
    }
  }
  REQUIRE(follower->engine->copier().FinishCopy(copy).ok());
}

void CompactAll(Log* log) {
  for (const char* name : {"t0", "t1", "t2"}) {
    if (log->DescribeTopic(name).ok()) REQUIRE(log->OpenTopic(name)->Compact().ok());
  }
}

TEST_CASE("a follower that is too far behind catches up by copying the log",
          "[engine][promise:same-log]") {
  const uint32_t seed = GENERATE(range(1U, 21U));
  INFO("seed " << seed);
  std::minstd_rand random(seed);
  Changes changes;
  Replica leader(&changes);
  leader.engine->applier().SetFollows(false);
  Changes none;
  Replica follower(&none);
  for (int step = 1; step <= 80; ++step) {
    ChangeSomething(&leader.log, &random, step);
    if (step == 20) follower.CatchUp(changes);
    if (step == 50) {
      if (random() % 2 == 0) CompactAll(&leader.log);
      changes.all.clear();  // only later changes are retained
      ChangeSomething(&leader.log, &random, step);
      Copy(&leader, &follower);
      if (random() % 2 == 0) {
        follower.disk.CutPower();
        follower.log = Log();
        follower.Open();
      }
    }
  }
  follower.CatchUp(changes);
  // The follower still has records that the leader has compacted away, so compact both.
  CompactAll(&leader.log);
  CompactAll(&follower.log);
  CHECK(Contents(&follower.log) == Contents(&leader.log));
}

TEST_CASE("ReadForCopy returns as many whole batches as fit in max_bytes", "[engine]") {
  Changes changes;
  Replica leader(&changes);
  leader.engine->applier().SetFollows(false);
  auto topic = leader.log.CreateTopic("t");
  // With equal timestamps, all batches have the same size however slowly the test runs.
  const std::string value(1000, 'x');
  const ProducerRecord record = {.value = value, .timestamp = absl::Now()};
  for (int i = 0; i < 2000; ++i) REQUIRE(topic->Append(record).ok());
  REQUIRE(leader.log.Close().ok());
  leader.Open();
  const auto copy = Must(leader.engine->copier().DescribeForCopy());
  const internal::PartitionKey key = {copy.catalog.topics.front().id, 0};
  const auto size = [&](int64_t max_bytes) {
    const auto piece = Must(leader.engine->copier().ReadForCopy(key, 0, max_bytes));
    return static_cast<int64_t>(piece.batches.size());
  };
  constexpr int64_t kMaxBytes = 900'000;
  const int64_t several = size(kMaxBytes);
  const int64_t one = size(1);
  CHECK(several <= kMaxBytes);
  CHECK(several > one);
  CHECK(several % one == 0);
}

TEST_CASE("a follower rejects writes and applies only the leader's changes", "[engine]") {
  Changes changes;
  Replica leader(&changes);
  leader.engine->applier().SetFollows(false);
  REQUIRE(leader.log.CreateTopic("t")->Append({.value = "1"}).ok());
  Changes none;
  none.refusal = internal::NotLeaderError();
  Replica follower(&none);
  follower.CatchUp(changes);
  const std::string before = Contents(&follower.log);
  auto topic = Must(follower.log.OpenTopic("t"));
  const auto refused = [](const absl::Status& status) {
    INFO(status);
    CHECK(ReasonOf(status) == ErrorReason::kNotLeader);
  };
  refused(topic.Append({.value = "2"}).status());
  refused(topic.DeleteRecords(0, 1));
  refused(follower.log.OpenTopic("new").status());
  refused(follower.log.AlterTopic("t", {.partitions = 2}));
  refused(follower.log.DeleteTopic("t"));
  WriteBatch batch;
  batch.Append(topic, {.value = "2"});
  refused(follower.log.Write(batch));
  auto producer = follower.log.NewProducer();
  refused(producer->Send(topic, {.value = "2"}));
  CHECK(Contents(&follower.log) == before);
  REQUIRE(leader.log.OpenTopic("t")->Append({.value = "2"}).ok());
  follower.CatchUp(changes);
  CHECK(Contents(&follower.log) == Contents(&leader.log));
}

TEST_CASE("resetting or deleting a work queue is replicated", "[engine]") {
  Changes changes;
  Replica leader(&changes);
  leader.engine->applier().SetFollows(false);
  auto jobs = leader.log.OpenTopic("jobs");
  for (int i = 0; i < 5; ++i) REQUIRE(jobs->Append({.value = "job"}).ok());
  {
    auto worker = leader.log.NewShareConsumer({.group = "g", .topics = {"jobs"}});
    const ConsumerRecords records = MustPoll(*worker);
    for (const RecordView& record : records) REQUIRE(worker->Accept(record).ok());
  }
  REQUIRE(leader.log.AlterOffsets("g", {{"jobs", 0, 2}}).ok());
  CHECK(internal::RepetitionOf(changes.all.back()) == internal::Repetition::kOldQueues);
  Changes none;
  Replica follower(&none);
  follower.CatchUp(changes);
  CHECK(follower.log.CommittedOffsets("g")->front().offset == 2);
  follower.disk.CutPower();
  follower.log = Log();
  follower.Open();
  CHECK(follower.log.CommittedOffsets("g")->front().offset == 2);
  const std::size_t applied = changes.all.size();
  REQUIRE(leader.log.DeleteGroup("g").ok());
  REQUIRE(follower.engine->applier().Apply(changes.all.at(applied)).ok());
  CHECK(follower.log.ListGroups()->empty());
}

TEST_CASE("a change that fails to replicate is applied neither on the leader nor a follower",
          "[engine]") {
  Changes changes;
  Replica leader(&changes);
  leader.engine->applier().SetFollows(false);
  auto topic = leader.log.CreateTopic("t");
  REQUIRE(topic->Append({.value = "1"}).ok());
  changes.refusal = internal::MakeError(ErrorReason::kTimedOut, "another one leads");
  CHECK(ReasonOf(topic->Append({.value = "2"}).status()) == ErrorReason::kTimedOut);
  CHECK(ReasonOf(leader.log.CreateTopic("u").status()) == ErrorReason::kTimedOut);
  changes.refusal = absl::OkStatus();
  REQUIRE(topic->Append({.value = "3"}).ok());
  Changes none;
  Replica follower(&none);
  follower.CatchUp(changes);
  CHECK(Contents(&follower.log) == Contents(&leader.log));
  CHECK(topic->GetWatermarks(0)->high_watermark == 2);
  CHECK(leader.log.ListTopics()->size() == 1);
}

}  // namespace
}  // namespace eventlog::test
