// Tests of records and punctuations that have more results than fit in one log write.
#include <algorithm>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "components/streams/driver.h"
#include "eventlog/eventlog.h"
#include "eventlog/replica.h"
#include "eventlog/streams.h"
#include "eventlog/testing/fault_file_system.h"
#include "eventlog/testing/fault_network.h"
#include "eventlog/testing/manual_clock.h"
#include "eventlog/testing/memory_file_system.h"
#include "streams/program.h"
#include "streams/staging_topic.h"
#include "support/catch.h"
#include "support/lab/simulated_disk.h"
#include "support/temp_dir.h"
#include "support/worlds.h"

namespace eventlog::test {
namespace {

using Text = std::string;

constexpr int kFanOut = 600;
constexpr const char* kStaging = "app-__staging-changelog";
enum class FanOut { kWindows, kSessions, kFlatMap, kJoin, kForeignKeyJoin, kPunctuator };

// Returns sorted values that together need more than two writes.
Lines FanOutValues() {
  Lines values;
  for (int i = 0; i < kFanOut; ++i) values.push_back(TextOf(1000 + i) + Text(200, 'v'));
  return values;
}

void AddDrainingPunctuator(StreamsBuilder* builder, const KStream<Text, Text>& in) {
  using Context = ProcessorContext<Text, Text>;
  using Store = KeyValueStore<Text, Text>;
  const auto keep = [](Context&, const Text& key, const Text& value, Store& store) {
    store.Put(key, value);
    return absl::OkStatus();
  };
  const auto drain = [](Context& context, Store& store) {
    absl::Status status;
    status.Update(store.All([&](const Text& key, const Text& value, absl::Time) {
      status = context.Forward(key, value);
      store.Delete(key);
      return status.ok();
    }));
    return status;
  };
  in.Process<Text, Text>(keep, Punctuation{absl::Seconds(50)}, drain,
                         builder->AddStateStore<Text, Text>("kept"))
      .Filter([](const Text& value) { return !value.empty(); })
      .To("out");
}

// Returns a topology in which the first record of "trigger" writes FanOutValues to "out". The
// second record would repeat the results of a window or punctuator if the store's changes were
// lost.
StreamsBuilder FanOutTopology(FanOut kind) {
  StreamsBuilder builder;
  const auto first = [](const Text& value, const Text&) { return value; };
  const auto is_result = [](const Text& value) { return !value.empty(); };
  if (kind == FanOut::kForeignKeyJoin) {
    const auto key_of = [](const Text&) { return std::optional<Text>("k"); };
    builder.Table<Text, Text>("many", "many")
        .Join(builder.Table<Text, Text>("trigger", "trigger"), "joined", key_of, first)
        .ToStream()
        .To("out");
    return builder;
  }
  const auto many = builder.Stream<Text, Text>("many");
  const auto trigger = builder.Stream<Text, Text>("trigger");
  const auto reduce = [&](const auto& windows) {
    many.Merge(trigger)
        .GroupByKey()
        .WindowedBy(windows)
        .Reduce("all", first)
        .ToStream()
        .Filter(is_result)
        .To("out");
  };
  constexpr EmitStrategy kOnClose = EmitStrategy::kOnWindowClose;
  if (kind == FanOut::kWindows) reduce(TimeWindows{.size = absl::Seconds(10), .emit = kOnClose});
  if (kind == FanOut::kSessions) reduce(SessionWindows{.gap = absl::Seconds(10), .emit = kOnClose});
  if (kind == FanOut::kJoin)
    many.Join(trigger, {.after = absl::Seconds(150)}, "joined", first).To("out");
  if (kind == FanOut::kPunctuator) AddDrainingPunctuator(&builder, many.Merge(trigger));
  if (kind == FanOut::kFlatMap) {
    trigger
        .FlatMapValues(
            [](const Text& key, const Text&) { return key == "k" ? FanOutValues() : Lines(); })
        .To("out");
  }
  return builder;
}

// Sets the lowest max_write_bytes, and a max_record_bytes that splits each block into fragments.
LogOptions WithSmallWrites(LogOptions options) {
  options.max_write_bytes = 64 << 10;
  options.max_record_bytes = 4 << 10;
  options.tuning.journal_bytes = 1 << 20;
  return options;
}

// Runs an application on a log that was opened WithSmallWrites.
struct StagingLog {
  explicit StagingLog(FileSystem* disk)
      : log(OpenLog(WithSmallWrites({.directory = "log", .clock = &clock, .file_system = disk}))) {}
  explicit StagingLog(const Log& opened) : log(opened.NewHandle()) {}

  // Processes the records of "many", and then appends the triggers without processing them.
  void Prepare(FanOut kind, const StreamsBuilder& topology) {
    REQUIRE(log.OpenTopic("out").ok());
    const Topic many = *log.OpenTopic("many");
    const Lines values = FanOutValues();
    WriteBatch batch;
    for (const Text& value : values) {
      batch.Append(many, {.key = kind == FanOut::kJoin ? "k" : value.substr(0, 4),
                          .value = value,
                          .timestamp = At(1)});
      if (batch.size() < 100) continue;
      REQUIRE(log.Write(batch).ok());
      batch.Clear();
    }
    const Topic trigger = *log.OpenTopic("trigger");
    REQUIRE(Run(topology) == absl::OkStatus());
    batch.Append(trigger, {.key = "k", .value = "", .timestamp = At(100)});
    batch.Append(trigger, {.key = "other", .value = "", .timestamp = At(200)});
    REQUIRE(log.Write(batch).ok());
  }
  absl::Status Run(const StreamsBuilder& topology) {
    auto streams = Streams::Start(log, topology, options);
    return streams.ok() ? streams->CatchUp() : streams.status();
  }
  // Commits `value` for "out" like another instance that then stops before it publishes the record.
  void LeavePending(const Text& value) {
    const streams_internal::Topology topology;
    const streams_internal::Program program = {topology, options, &log, log.options()};
    const auto produce = [&](streams_internal::RecordSink sink) {
      sink(*log.OpenTopic("out"), {.value = value});
    };
    REQUIRE(streams_internal::StagingTopic(program).Commit(produce, {.group = "other"}, {}) ==
            absl::OkStatus());
  }
  int64_t CountOf(const Text& topic) {
    const auto description = log.DescribeTopic(topic);
    if (!description.ok()) return 0;
    const Watermarks& ends = description->partitions.front().watermarks;
    return ends.high_watermark - ends.log_start_offset;
  }
  bool HasEachResultOnce() {
    Lines results = ReadTopic(&log, "out");
    std::sort(results.begin(), results.end());
    return results == FanOutValues();
  }

  ManualClock clock;
  Log log;
  StreamsOptions options = {.application_id = "app", .num_stream_threads = 0};
};

// The durability of the topic "out" and of the application's internal topics.
struct Durabilities {
  Durability out = Durability::kDisk;
  Durability internal = Durability::kDisk;
};

// Runs the topology, and returns the disk after a kill and after a power loss before each write and
// each fsync, and after a power loss at the end.
std::vector<std::unique_ptr<SimulatedDisk>> CrashedDisks(FanOut kind,
                                                         const StreamsBuilder& topology,
                                                         const Durabilities& durabilities = {}) {
  std::vector<std::unique_ptr<SimulatedDisk>> crashed;
  SimulatedDisk disk;
  FaultFileSystem calls(&disk);
  StagingLog run(&calls);
  REQUIRE(run.log.OpenTopic("out", {.durability = durabilities.out}).ok());
  run.options.durability = durabilities.internal;
  run.Prepare(kind, topology);
  calls.Intercept([&](const FaultFileSystem::Call& call) {
    if (call.name != "WriteAt" && call.name != "SyncData") return absl::OkStatus();
    crashed.push_back(disk.AfterKill());
    crashed.push_back(disk.AfterPowerLoss(SimulatedDisk::Survival::kSome, crashed.size()));
    return absl::OkStatus();
  });
  REQUIRE(run.Run(topology) == absl::OkStatus());
  calls.Heal();
  crashed.push_back(disk.AfterPowerLoss(SimulatedDisk::Survival::kNothing, 1));
  REQUIRE(run.HasEachResultOnce());
  REQUIRE(run.CountOf(kStaging) == 0);
  return crashed;
}

// Returns a disk on which some results of FanOut::kFlatMap are published, and the rest are pending.
std::unique_ptr<SimulatedDisk> PartlyPublishedDisk() {
  for (auto& disk : CrashedDisks(FanOut::kFlatMap, FanOutTopology(FanOut::kFlatMap))) {
    if (StagingLog(disk.get()).CountOf("out") % kFanOut != 0) return std::move(disk);
  }
  FAIL("the results were published in one write");
  return nullptr;
}

// Checks that a restart after each crash writes every result once. Returns the number of crashes
// that left staged records.
int RecoverFromEachCrash(FanOut kind, const Durabilities& durabilities = {}) {
  const StreamsBuilder topology = FanOutTopology(kind);
  int with_staged_records = 0;
  for (auto& disk : CrashedDisks(kind, topology, durabilities)) {
    const std::unique_ptr<SimulatedDisk> own = std::move(disk);
    StagingLog run(own.get());
    if (run.CountOf(kStaging) > 0) ++with_staged_records;
    REQUIRE(run.Run(topology) == absl::OkStatus());
    REQUIRE(run.HasEachResultOnce());
    REQUIRE(run.CountOf(kStaging) == 0);
  }
  return with_staged_records;
}

TEST_CASE("results that span several writes are written exactly once after a crash at any write",
          "[once]") {
  const FanOut kind = GENERATE(FanOut::kWindows, FanOut::kSessions, FanOut::kFlatMap, FanOut::kJoin,
                               FanOut::kForeignKeyJoin, FanOut::kPunctuator);
  INFO("topology " << static_cast<int>(kind));
  CHECK(RecoverFromEachCrash(kind) > 10);
}

TEST_CASE("staged results are written exactly once after a crash with process durability",
          "[once]") {
  const Durabilities durabilities =
      GENERATE(Durabilities{Durability::kProcess, Durability::kProcess},
               Durabilities{Durability::kDisk, Durability::kProcess},
               Durabilities{Durability::kProcess, Durability::kDisk});
  const FanOut kind = GENERATE(FanOut::kFlatMap, FanOut::kPunctuator);
  CHECK(RecoverFromEachCrash(kind, durabilities) > 3);
}

// Opens the replica `name` of a log without a coordinator. An empty `leader` makes it the leader.
Replica OpenStagingReplica(FaultNetwork* network, Clock* clock, FileSystem* disk, const Text& name,
                           const Text& leader) {
  ReplicaOptions options = network->Node(name);
  options.coordinator = nullptr;
  options.leader = leader;
  auto replica = Replica::Open(
      WithSmallWrites({.directory = "log", .clock = clock, .file_system = disk}), options);
  REQUIRE(replica.status() == absl::OkStatus());
  return *std::move(replica);
}

// Runs FanOut::kPunctuator on a leader, and returns the follower's disk before each of its fsyncs.
std::vector<std::unique_ptr<SimulatedDisk>> FollowerDisks(const StreamsBuilder& topology) {
  std::vector<std::unique_ptr<SimulatedDisk>> disks;
  ManualClock clock;
  FaultNetwork network(&clock);
  MemoryFileSystem leader_disk;
  SimulatedDisk disk;
  FaultFileSystem calls(&disk);
  Replica leader = OpenStagingReplica(&network, &clock, &leader_disk, "a", "");
  const Replica follower = OpenStagingReplica(&network, &clock, &calls, "b", "a");
  const auto replicate = [&] {
    for (int i = 0; i < 100; ++i) {
      clock.Advance(absl::Milliseconds(50));
      REQUIRE(leader.log().RunMaintenance().ok());
    }
  };
  replicate();
  StagingLog run(leader.log());
  run.Prepare(FanOut::kPunctuator, topology);
  replicate();
  calls.Intercept([&](const FaultFileSystem::Call& call) {
    if (call.name == "SyncData") disks.push_back(disk.AfterKill());
    return absl::OkStatus();
  });
  REQUIRE(run.Run(topology) == absl::OkStatus());
  replicate();
  calls.Heal();
  REQUIRE(run.HasEachResultOnce());
  return disks;
}

TEST_CASE("a promoted follower writes the staged results of its leader exactly once") {
  const StreamsBuilder topology = FanOutTopology(FanOut::kPunctuator);
  int partly_published = 0;
  for (const auto& disk : FollowerDisks(topology)) {
    ManualClock clock;
    FaultNetwork network(&clock);
    Replica follower = OpenStagingReplica(&network, &clock, disk.get(), "b", "a");
    StagingLog run(follower.log());
    auto streams = Streams::Start(run.log, topology, run.options);
    REQUIRE(streams.status() == absl::OkStatus());
    if (run.CountOf("out") < kFanOut) CHECK(streams->Describe().tasks.at(0).lag > 0);
    REQUIRE(follower.Promote() == absl::OkStatus());
    if (run.CountOf("out") % kFanOut != 0) ++partly_published;
    REQUIRE(streams->CatchUp() == absl::OkStatus());
    REQUIRE(run.HasEachResultOnce());
    REQUIRE(run.CountOf(kStaging) == 0);
  }
  CHECK(partly_published > 0);
}

TEST_CASE("a guest of a shared log writes staged results exactly once, also across a failover") {
  // The owner closes the log as soon as this topic has a record. "none" never has one.
  const Text watched = GENERATE(as<Text>(), kStaging, "out", "none");
  const Durability durability = GENERATE(Durability::kDisk, Durability::kProcess);
  const TempDir directory;
  const LogOptions options = WithSmallWrites({.directory = directory / "log", .shared = true});
  Log owner_log = OpenLog(options);
  const Log guest_log = OpenLog(options);
  StagingLog owner(owner_log);
  StagingLog guest(guest_log);
  REQUIRE(guest.log.OpenTopic("out", {.durability = durability}).ok());
  guest.options.durability = durability;
  const StreamsBuilder topology = FanOutTopology(FanOut::kPunctuator);
  guest.Prepare(FanOut::kPunctuator, topology);
  std::atomic<bool> is_done = false;
  absl::Status status;
  std::thread application([&] {
    status = guest.Run(topology);
    is_done = true;
  });
  while (!is_done && owner.CountOf(watched) == 0) std::this_thread::yield();
  const absl::Status closed = owner_log.Close();
  application.join();
  CHECK(closed == absl::OkStatus());
  CHECK(status == absl::OkStatus());
  CHECK(guest.HasEachResultOnce());
  CHECK(guest.CountOf(kStaging) == 0);
}

TEST_CASE("an application does not stage results after those that another instance left pending") {
  SimulatedDisk disk;
  StagingLog run(&disk);
  const StreamsBuilder topology = FanOutTopology(FanOut::kFlatMap);
  run.Prepare(FanOut::kFlatMap, topology);
  auto streams = Must(Streams::Start(run.log, topology, run.options));
  run.LeavePending("earlier");
  CHECK(ReasonOf(streams.CatchUp()) == ErrorReason::kConflict);
  REQUIRE(streams.CatchUp() == absl::OkStatus());
  Lines expected = FanOutValues();
  expected.insert(expected.begin(), "earlier");
  CHECK((ReadTopic(&run.log, "out") == expected));
}

TEST_CASE("the lag is not zero until all staged results are published") {
  const StreamsBuilder topology = FanOutTopology(FanOut::kFlatMap);
  SimulatedDisk disk;
  StagingLog run(&disk);
  run.Prepare(FanOut::kFlatMap, topology);
  auto streams = Streams::Start(run.log, topology, run.options);
  REQUIRE(streams->CatchUp() == absl::OkStatus());
  const auto lag = [&] { return streams->Describe().tasks.at(0).lag; };
  CHECK(lag() == 0);
  run.LeavePending("pending");
  CHECK(lag() == 1);
  REQUIRE(streams->Close() == absl::OkStatus());
  streams = Streams::Start(run.log, topology, run.options);
  CHECK(lag() == 0);
}

TEST_CASE("an application stages results even if its ID cannot be part of a topic name") {
  const Text id =
      GENERATE(Text(229, 'a'), Text(230, 'a'), Text(249, 'a'), Text("my app/1"), Text("__app"));
  SimulatedDisk disk;
  StagingLog run(&disk);
  run.options.application_id = id;
  const StreamsBuilder topology = FanOutTopology(FanOut::kFlatMap);
  run.Prepare(FanOut::kFlatMap, topology);
  REQUIRE(run.Run(topology) == absl::OkStatus());
  CHECK(run.HasEachResultOnce());

  StreamsBuilder all;
  int matched = 0;
  all.Stream<Text, Text>("*-changelog").Peek([&matched](const Text&) { ++matched; });
  auto streams = Streams::Start(run.log, all, run.options);
  REQUIRE(streams.status() == absl::OkStatus());
  run.LeavePending("not an input");
  REQUIRE(streams->CatchUp() == absl::OkStatus());
  CHECK(matched == 0);
  REQUIRE(streams->Close() == absl::OkStatus());

  REQUIRE(Streams::Reset(run.log, topology, id) == absl::OkStatus());
  CHECK(*run.log.ListTopics() == Lines{"many", "out", "trigger"});
}

TEST_CASE("results that span several writes are written exactly once after a disk error",
          "[once]") {
  using Fault = FaultFileSystem::Fault;
  const Fault fault = GENERATE(Fault::kDiskFull, Fault::kIoError);
  const StreamsBuilder topology = FanOutTopology(FanOut::kPunctuator);
  int failing = 0;
  for (int left = -1; left < 0; ++failing) {
    INFO("write " << failing);
    SimulatedDisk disk;
    FaultFileSystem calls(&disk);
    StagingLog run(&calls);
    run.Prepare(FanOut::kPunctuator, topology);
    auto streams = Must(Streams::Start(run.log, topology, {.application_id = "app"}));
    left = failing;
    calls.Intercept([&](const FaultFileSystem::Call& call) {
      const bool fails = call.name == "WriteAt" && --left < 0;
      return fails ? FaultFileSystem::ErrorOf(fault, call) : absl::OkStatus();
    });
    streams.CatchUp().IgnoreError();
    calls.Heal();
    REQUIRE(run.log.Reopen().ok());
    REQUIRE(streams.CatchUp() == absl::OkStatus());
    REQUIRE(run.HasEachResultOnce());
  }
  CHECK(failing > 10);
}

TEST_CASE(
    "pending results are published by a version of the application that has no such results") {
  const auto disk = PartlyPublishedDisk();
  StagingLog run(disk.get());
  StreamsBuilder changed;
  changed.Stream<Text, Text>("trigger");
  REQUIRE(run.Run(changed) == absl::OkStatus());
  CHECK(ReadTopic(&run.log, "out") == FanOutValues());
}

TEST_CASE("deleting a topic also deletes its pending results") {
  const auto disk = PartlyPublishedDisk();
  StagingLog run(disk.get());
  REQUIRE(run.log.DeleteTopic("out").ok());
  const bool is_recreated = GENERATE(false, true);
  if (is_recreated) REQUIRE(run.log.OpenTopic("out").ok());
  StreamsBuilder changed;
  changed.Stream<Text, Text>("trigger");
  REQUIRE(run.Run(changed) == absl::OkStatus());
  CHECK(run.log.DescribeTopic("out").ok() == is_recreated);
  CHECK(run.CountOf("out") == 0);
  CHECK(run.CountOf(kStaging) == 0);
}

TEST_CASE("Reset discards pending results") {
  const auto disk = PartlyPublishedDisk();
  StagingLog run(disk.get());
  const int64_t published = run.CountOf("out");
  const StreamsBuilder topology = FanOutTopology(FanOut::kFlatMap);
  REQUIRE(Streams::Reset(run.log, topology, "app") == absl::OkStatus());
  CHECK(!run.log.DescribeTopic(kStaging).ok());
  REQUIRE(run.Run(topology) == absl::OkStatus());
  CHECK(run.CountOf("out") == published + kFanOut);
}

TEST_CASE("results that their topic would reject are not committed to the staging topic") {
  Log log = OpenLog({.memory = true, .max_write_bytes = 64 << 10, .max_record_bytes = 64 << 10});
  REQUIRE(log.OpenTopic("in")->Append({.key = "k", .value = "v"}).ok());
  REQUIRE(log.OpenTopic("indexed", {.partitions = 8, .key_index = true}).ok());
  REQUIRE(log.OpenTopic("plain", {.partitions = 8}).ok());
  const auto run = [&log](const char* output) {
    StreamsBuilder builder;
    builder.Stream<Text, Text>("in")
        .GroupByKey()
        .WindowedBy(TimeWindows{.size = absl::Seconds(2), .advance = absl::Milliseconds(1)})
        .Count("counts")
        .ToStream()
        .To(output);
    auto streams = Streams::Start(log, builder, {.application_id = "app", .num_stream_threads = 0});
    return streams.ok() ? streams->CatchUp() : streams.status();
  };
  CHECK(ReasonOf(run("indexed")) == ErrorReason::kInvalidOption);
  CHECK(run("plain") == absl::OkStatus());
  CHECK(ReadTopic(&log, "plain").size() == 2000);
}

TEST_CASE("Start fails if the staging topic ends with an unknown record") {
  Log log = OpenLog({.memory = true});
  REQUIRE(log.OpenTopic("in").ok());
  StreamsBuilder builder;
  builder.Stream<Text, Text>("in");
  for (const auto& [key, reason] :
       {std::pair("1p", ErrorReason::kCorruptData), std::pair("2p", ErrorReason::kNewerFormat)}) {
    REQUIRE(log.OpenTopic(kStaging)->Append({.key = key, .value = "short"}).ok());
    CHECK(ReasonOf(Streams::Start(log, builder, {.application_id = "app"}).status()) == reason);
  }
}

TEST_CASE("staged results keep their timestamps and headers, up to the largest possible record") {
  Log log = OpenLog({.memory = true, .max_write_bytes = 64 << 10, .max_record_bytes = 64 << 10});
  const Text large((64 << 10) - 140, 'x');
  const Topic in = *log.OpenTopic("in");
  REQUIRE(
      in.Append({.value = "v", .headers = {{"a", "1"}, {"b", nullptr}}, .timestamp = At(7)}).ok());
  REQUIRE(log.OpenTopic("out").ok());
  StreamsBuilder builder;
  builder.Stream<Text, Text>("in")
      .FlatMapValues([&](const Text&) { return Lines{large, "", large}; })
      .To("out");
  REQUIRE(Streams::Start(log, builder, {.application_id = "app"})->CatchUp() == absl::OkStatus());
  CHECK((ReadTopic(&log, "out") == Lines{large, "", large}));
  ConsumerRecords records;
  REQUIRE(log.NewConsumer({.topics = {"out"}})->Poll(absl::ZeroDuration(), &records).ok());
  REQUIRE(!records.empty());
  for (const RecordView& record : records) {
    CHECK((!record.has_key() && !record.is_tombstone() && record.timestamp() == At(7)));
    Lines headers;
    for (const Header& header : record.headers()) {
      headers.push_back(Text(header.key) +
                        Text(header.value.is_null() ? "null" : header.value.view()));
    }
    CHECK(headers == Lines{"a1", "bnull"});
  }
}

}  // namespace
}  // namespace eventlog::test
