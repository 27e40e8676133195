// Tests of read-only logs with a concurrent writer.
#include <unistd.h>

#include <cstdint>
#include <filesystem>
#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "eventlog/testing/fault_file_system.h"
#include "eventlog/testing/manual_clock.h"
#include "support/catch.h"
#include "support/child_process.h"
#include "support/mappable_temp_dir.h"
#include "support/read_counter.h"
#include "support/sanitizer.h"
#include "support/temp_dir.h"
#include "support/worlds.h"

namespace eventlog::test {
namespace {

// Long enough for a busy machine. Tests continue as soon as the record arrives.
constexpr absl::Duration kTimeout = absl::Seconds(30);

// Opens the log read-only. The test runs both with and without a background thread.
Log OpenToRead(Place* place, bool allows_threads = true) {
  LogOptions options = place->options();
  options.open_mode = OpenMode::kReadOnly;
  options.background_thread = GENERATE(true, false) && allows_threads;
  return OpenLog(std::move(options));
}

// Polls until at least `count` values have arrived or a poll times out, and returns them.
std::vector<std::string> Next(Consumer* consumer, std::size_t count) {
  std::vector<std::string> values;
  ConsumerRecords records;
  while (values.size() < count) {
    const absl::Status polled = consumer->Poll(kTimeout, &records);
    INFO(polled);
    REQUIRE(polled.ok());
    if (records.empty()) break;
    for (const auto& record : records) values.emplace_back(record.value());
  }
  return values;
}

// Refreshes the log until the condition holds. Returns false on timeout.
bool RefreshUntil(Log* log, const std::function<bool()>& it) {
  const absl::Time end = absl::Now() + kTimeout;
  while (!it() && absl::Now() < end) REQUIRE(log->RunMaintenance().ok());
  return it();
}

std::vector<std::string> Numbered(int first, int end) {
  std::vector<std::string> values;
  for (int i = first; i < end; ++i) values.push_back(std::to_string(i));
  return values;
}

TEST_CASE("a read-only log delivers every record while the writer keeps appending", "[scenario]") {
  Place place(World::kDirectory);
  Log log = OpenLog(place.options());
  const Durability durability = GENERATE(Durability::kDisk, Durability::kProcess);
  const auto topic = log.OpenTopic("t", {.durability = durability, .batch_bytes = 1024});
  REQUIRE(topic->Append({.value = "0"}).ok());

  Log reader = OpenToRead(&place);
  CHECK(reader.cluster_id() == log.cluster_id());
  auto consumer = Must(reader.NewConsumer({.topics = {"t"}}));
  CHECK(Next(&consumer, 1) == Numbered(0, 1));
  for (int i = 1; i < 100; ++i) {
    REQUIRE(topic->Append({.value = std::to_string(i)}).ok());
    if (i % 10 == 0) CHECK(Next(&consumer, 10) == Numbered(i - 9, i + 1));
  }
  // A large record bypasses the journal and goes directly to a segment.
  const std::string large(600'000, '.');
  REQUIRE(topic->Append({.value = large}).ok());
  REQUIRE(topic->Append({.value = "100"}).ok());
  std::vector<std::string> expected = Numbered(91, 100);
  expected.push_back(large);
  expected.emplace_back("100");
  CHECK((Next(&consumer, 11) == expected));
  REQUIRE(log.Close().ok());
  CHECK(ReadTopic(&reader, "t").size() == 102);
}

TEST_CASE("a read-only log rejects every modification with kReadOnly", "[scenario]") {
  Place place(World::kDirectory);
  Log log = OpenLog(place.options());
  const auto written = log.OpenTopic("t", {.cleanup_policy = CleanupPolicy::kCompact});
  REQUIRE(written->Append({.key = "k", .value = "v"}).ok());
  const TopicPartitionOffset offset = {.topic = "t"};
  REQUIRE(log.AlterOffsets("other", {&offset, 1}).ok());

  Log reader = OpenToRead(&place);
  const auto topic = Must(reader.OpenTopic("t"));
  auto producer = reader.NewProducer();
  auto consumer = Must(reader.NewConsumer({.group = "g", .topics = {"t"}}));
  CHECK(Next(&consumer, 1) == std::vector<std::string>{"v"});
  auto worker = Must(reader.NewShareConsumer({.group = "w", .topics = {"t"}}));
  ConsumerRecords records;
  WriteBatch batch;
  batch.Append(topic, {.key = "k", .value = "v"});
  const absl::Status refused[] = {reader.OpenTopic("new").status(),
                                  reader.CreateTopic("new").status(),
                                  reader.AlterTopic("t", {.partitions = 2}),
                                  reader.DeleteTopic("t"),
                                  topic.Append({.key = "k", .value = "v"}).status(),
                                  topic.DeleteRecords(0, 1),
                                  topic.Compact(),
                                  producer->Send(topic, {.key = "k", .value = "v"}),
                                  reader.Write(batch),
                                  reader.AlterOffsets("other", {&offset, 1}),
                                  reader.DeleteGroup("other"),
                                  consumer.Commit(),
                                  worker.Poll(absl::ZeroDuration(), &records)};
  for (std::size_t i = 0; i < std::size(refused); ++i) {
    INFO(i << ": " << refused[i]);
    CHECK(ReasonOf(refused[i]) == ErrorReason::kReadOnly);
  }
  REQUIRE(log.Close().ok());
  REQUIRE(reader.Close().ok());
  CHECK(OpenLog(place.options()).recovery_report().clean);
}

TEST_CASE("a read-only log keeps reading across kills and restarts of the writer", "[scenario]") {
  Place place(World::kDirectory);
  REQUIRE(OpenLog(place.options()).OpenTopic("t").ok());
  // In the permutation leader, the child starts threads despite its options.
  Log reader = OpenToRead(&place, /*allows_threads=*/!kHasThreadSanitizer);
  auto consumer = Must(reader.NewConsumer({.topics = {"t"}}));
  for (int round = 0; round < 5; ++round) {
    const int first = round * 20;
    CHECK(RunInChild([&] {
            LogOptions options = place.options();
            options.background_thread = false;  // some sanitizers forbid threads after fork
            Log log = *Log::Open(options);
            const Topic topic = *log.OpenTopic("t");
            for (int i = first; i < first + 20; ++i) {
              if (!topic.Append({.value = std::to_string(i)}).ok()) return 1;
            }
            return kill(getpid(), SIGKILL);
          }) == kDiedOfSignal);
    CHECK(Next(&consumer, 20) == Numbered(first, first + 20));
  }
}

TEST_CASE("a read-only log sees topics being created, extended and deleted", "[scenario]") {
  Place place(World::kDirectory);
  Log log = OpenLog(place.options());
  Log reader = OpenToRead(&place);
  auto consumer = Must(reader.NewConsumer({.group = "g", .topics = {"events-*"}}));

  auto topic = log.OpenTopic("events-1");
  REQUIRE(topic->Append({.value = "a"}).ok());
  CHECK(Next(&consumer, 1) == std::vector<std::string>{"a"});
  REQUIRE(log.AlterTopic("events-1", {.partitions = 3}).ok());
  REQUIRE(topic->Append({.value = "b", .partition = 2}).ok());
  CHECK(Next(&consumer, 1) == std::vector<std::string>{"b"});
  CHECK(reader.DescribeTopic("events-1")->partitions.size() == 3);

  const auto old = reader.OpenTopic("events-1");
  REQUIRE(log.DeleteTopic("events-1").ok());
  topic = log.OpenTopic("events-1");
  REQUIRE(topic->Append({.value = "c"}).ok());
  CHECK(Next(&consumer, 1) == std::vector<std::string>{"c"});
  CHECK(ReasonOf(old->GetWatermarks(0).status()) == ErrorReason::kUnknownTopic);
  CHECK(*reader.ListTopics() == std::vector<std::string>{"events-1"});
}

TEST_CASE("a read-only log tracks compaction, key lookups and record deletion", "[scenario]") {
  Place place(World::kDirectory);
  Log log = OpenLog(place.options());
  const auto topic = log.OpenTopic(
      "t",
      {.segment_bytes = 64 << 10, .batch_bytes = 1024, .cleanup_policy = CleanupPolicy::kCompact});
  Log reader = OpenToRead(&place);
  const auto read = Must(reader.OpenTopic("t"));
  const std::string padding(500, '.');
  for (int round = 0; round < 5; ++round) {
    for (int key = 0; key < 100; ++key) {
      const std::string value = std::to_string(round) + padding;
      REQUIRE(topic->Append({.key = std::to_string(key), .value = value}).ok());
    }
    REQUIRE(topic->Compact().ok());
    REQUIRE(reader.RunMaintenance().ok());  // one refresh must be enough
    const std::string newest = std::to_string(round) + padding;
    for (int key = 0; key < 100; ++key) {
      const auto latest = Must(read.Latest(std::to_string(key)));
      CHECK((latest.value == newest));
    }
    CHECK(ReadTopic(&reader, "t") == ReadTopic(&log, "t"));
  }
  auto consumer =
      reader.NewConsumer({.topics = {"t"}, .auto_offset_reset = AutoOffsetReset::kNone});
  const int64_t end = topic->GetWatermarks(0)->high_watermark;
  REQUIRE(topic->DeleteRecords(0, end).ok());
  REQUIRE(RefreshUntil(&reader, [&] { return read.GetWatermarks(0)->log_start_offset == end; }));
  ConsumerRecords records;
  CHECK(ReasonOf(consumer->Poll(absl::ZeroDuration(), &records)) == ErrorReason::kBelowLogStart);
}

TEST_CASE("a key lookup in a read-only log does not try to seal its batches",
          "[scenario][not-leader]") {
  Place place(World::kDirectory);
  LogOptions options = place.options();
  options.background_thread = false;
  Log log = OpenLog(options);
  const auto topic = log.OpenTopic("t", {.batch_bytes = 1024, .key_index = true});
  options.open_mode = OpenMode::kReadOnly;
  Log reader = OpenLog(options);
  const auto read = reader.OpenTopic("t");
  const std::string value(300, '.');
  const auto append = [&](const char* key) {
    const int64_t end = topic->Append({.key = key, .value = value})->offset + 1;
    REQUIRE(RefreshUntil(&reader, [&] { return read->GetWatermarks(0)->high_watermark == end; }));
  };
  append("a");
  append("b");
  // The backup seals these two records into the segment, while the reader's first batch continues
  // after them.
  REQUIRE(log.Backup(TempDir() / "copy").ok());
  append("c");
  append("d");
  CHECK(read->Latest("d")->offset == 3);
}

TEST_CASE("a read-only log sees committed offsets, and its consumers start from them",
          "[scenario]") {
  Place place(World::kDirectory);
  Log log = OpenLog(place.options());
  const auto topic = log.OpenTopic("t");
  for (const std::string& value : Numbered(0, 10)) REQUIRE(topic->Append({.value = value}).ok());
  auto consumer = log.NewConsumer({.group = "g", .topics = {"t"}, .max_poll_records = 1});
  Log reader = OpenToRead(&place);
  for (int64_t offset = 4; offset <= 8; offset += 4) {
    REQUIRE(Next(&*consumer, 4).size() == 4);
    REQUIRE(consumer->Commit().ok());
    REQUIRE(RefreshUntil(&reader, [&] {
      const auto committed = reader.CommittedOffsets("g");
      return committed->size() == 1 && committed->front().offset == offset;
    }));
  }
  CHECK(reader.DescribeGroup("g")->partitions.front().lag == 2);
  auto second = reader.NewConsumer({.group = "g", .topics = {"t"}});
  CHECK(Next(&*second, 2) == Numbered(8, 10));
}

TEST_CASE("a read-only log reports kDirectoryNotFound when the log is deleted", "[scenario]") {
  Place place(World::kDirectory);
  LogOptions options = place.options();
  options.open_mode = OpenMode::kReadOnly;
  CHECK(ReasonOf(Log::Open(options).status()) == ErrorReason::kDirectoryNotFound);
  REQUIRE(OpenLog(place.options()).OpenTopic("t").ok());
  Log reader = OpenToRead(&place);
  auto consumer = reader.NewConsumer({.topics = {"t"}});
  REQUIRE(Log::Destroy(place.directory()).ok());
  ConsumerRecords records;
  CHECK(ReasonOf(consumer->Poll(kTimeout, &records)) == ErrorReason::kDirectoryNotFound);
  CHECK(ReasonOf(reader.ListTopics().status()) == ErrorReason::kDirectoryNotFound);
  CHECK(reader.Close().ok());
}

TEST_CASE("in a read-only log, corruption fails reads of that partition only, until a repair",
          "[scenario][not-leader][not-remote]") {
  Place place(World::kDirectory);
  {
    Log log = OpenLog(place.options());
    for (const char* const name : {"bad", "good"}) {
      const auto topic = log.OpenTopic(name, {.partitions = 2});
      for (const std::string& value : Numbered(0, 10)) {
        REQUIRE(topic->Append({.value = value, .partition = 1}).ok());
      }
    }
  }
  std::filesystem::remove(place.directory() + "/segments/1-1/00000000000000000000.log");
  Log reader = OpenToRead(&place);
  const auto bad = Must(reader.OpenTopic("bad"));
  CHECK(absl::IsDataLoss(bad.GetWatermarks(1).status()));
  CHECK(bad.GetWatermarks(0).ok());
  auto consumer = reader.NewConsumer({.topics = {"bad"}});
  ConsumerRecords records;
  CHECK(absl::IsDataLoss(consumer->Poll(absl::ZeroDuration(), &records)));
  CHECK(ReadTopic(&reader, "good") == Numbered(0, 10));

  LogOptions repair = place.options();
  repair.recovery_mode = RecoveryMode::kTruncate;
  Log log = OpenLog(std::move(repair));
  // The reader may find these in the journal, at offsets that it knows from before the repair.
  const std::vector<std::string> values = Numbered(100, GENERATE(101, 103, 112));
  for (const std::string& value : values) {
    REQUIRE(log.OpenTopic("bad")->Append({.value = value, .partition = 1}).ok());
  }
  CHECK(RefreshUntil(
      &reader, [&] { return bad.GetWatermarks(1).ok() && ReadTopic(&reader, "bad") == values; }));
}

TEST_CASE("a read-only log keeps reading when its directory is replaced by a copy", "[scenario]") {
  Place place(World::kDirectory);
  const std::string copy = place.directory() + ".copy";
  REQUIRE(OpenLog(place.options()).OpenTopic("t")->Append({.value = "0"}).ok());
  Log reader = OpenToRead(&place);
  auto consumer = reader.NewConsumer({.topics = {"t"}});
  CHECK(Next(&*consumer, 1) == Numbered(0, 1));
  std::filesystem::copy(place.directory(), copy, std::filesystem::copy_options::recursive);
  REQUIRE(Log::Open({.directory = copy})->OpenTopic("t")->Append({.value = "1"}).ok());
  std::filesystem::rename(place.directory(), place.directory() + ".old");
  std::filesystem::rename(copy, place.directory());
  CHECK(Next(&*consumer, 1) == Numbered(1, 2));
}

TEST_CASE("RunMaintenance refreshes a read-only log immediately and leaves no work due",
          "[scenario]") {
  Place place(World::kDirectory);
  Log log = OpenLog(place.options());
  const auto topic = log.OpenTopic("t", {.durability = Durability::kProcess});
  ManualClock clock;
  LogOptions options = place.options();
  options.open_mode = OpenMode::kReadOnly;
  options.clock = &clock;
  Log reader = OpenLog(std::move(options));
  const auto read = Must(reader.OpenTopic("t"));
  for (int64_t end = 1; end <= 3; ++end) {
    REQUIRE(topic->Append({.value = "v"}).ok());
    REQUIRE(reader.RunMaintenance().ok());
    CHECK(read.GetWatermarks(0)->high_watermark == end);
    CHECK(reader.UntilMaintenance() > absl::ZeroDuration());
  }
}

TEST_CASE("a read-only log creates no files", "[scenario]") {
  Place place(World::kDirectory);
  {
    Log log = OpenLog(place.options());
    const auto topic = log.OpenTopic("t", {.key_index = true});
    for (const std::string& value : Numbered(0, 10)) {
      REQUIRE(topic->Append({.key = "k", .value = value}).ok());
    }
  }
  const auto list = [&] {
    std::vector<std::string> names;
    for (const auto& entry : std::filesystem::recursive_directory_iterator(place.directory())) {
      names.push_back(entry.path().string());
    }
    return names;
  };
  const std::vector<std::string> before = list();
  Log reader = OpenToRead(&place);
  CHECK(ReadTopic(&reader, "t") == Numbered(0, 10));
  CHECK(reader.OpenTopic("t")->Latest("k")->value == "9");
  REQUIRE(reader.Close().ok());
  CHECK(list() == before);
}

TEST_CASE("a read-only log reads a batch that is sealed while it lists the segments",
          "[scenario][once]") {
  const MappableTempDir directory;
  ManualClock clock;
  Log writer = OpenLog({.directory = directory.path(), .clock = &clock});
  const Topic topic =
      *writer.OpenTopic("t", {.durability = Durability::kProcess, .segment_bytes = 64 << 10});
  const auto append_and_seal = [&](const std::string& value) {
    REQUIRE(topic.Append({.value = value}).ok());
    clock.Advance(absl::Minutes(1));
    REQUIRE(writer.RunMaintenance().ok());
  };
  append_and_seal(std::string(60'000, 'x'));
  REQUIRE(topic.Append({.value = "a"}).ok());  // in the arena, for the second segment
  FaultFileSystem files(FileSystem::Posix());
  bool has_changed = false;
  files.Intercept([&](const FaultFileSystem::Call& call) {
    if (call.path.ends_with("00000000.log") && !std::exchange(has_changed, true)) {
      append_and_seal("b");
      REQUIRE(topic.DeleteRecords(0, 1).ok());
    }
    return absl::OkStatus();
  });
  Log reader = OpenLog({.directory = directory.path(),
                        .open_mode = OpenMode::kReadOnly,
                        .background_thread = false,
                        .file_system = &files});
  CHECK(ReadTopic(&reader, "t") == std::vector<std::string>{"a", "b"});
}

TEST_CASE("a read-only log reads only the new records of an arena chunk", "[scenario][once]") {
  const MappableTempDir directory;
  Log writer = OpenLog({.directory = directory / "log"});
  const Topic topic = *writer.OpenTopic("t", {.durability = Durability::kProcess});
  const std::string value(1000, 'v');
  for (int i = 0; i < 8; ++i) REQUIRE(topic.Append({.value = value}).ok());
  ReadCounter counter(FileSystem::Posix());
  Log reader = OpenLog({.directory = directory / "log",
                        .open_mode = OpenMode::kReadOnly,
                        .background_thread = false,
                        .file_system = &counter});
  REQUIRE(ReadTopic(&reader, "t").size() == 8);
  const auto refresh = [&] { REQUIRE(reader.RunMaintenance().ok()); };
  refresh();
  const int64_t idle_bytes = counter.During(refresh).bytes;
  REQUIRE(topic.Append({.value = value}).ok());
  CHECK(counter.During(refresh).bytes < idle_bytes + 2000);
  CHECK(ReadTopic(&reader, "t") == std::vector<std::string>(9, value));
}

TEST_CASE("a reader that keeps up with the writer reads only the new part of a large segment",
          "[scenario][once]") {
  Place place(World::kDirectory);
  Log log = OpenLog(place.options());
  const CleanupPolicy policy = GENERATE(CleanupPolicy::kDelete, CleanupPolicy::kCompact);
  const auto topic =
      log.OpenTopic("t", {.batch_bytes = 4096, .cleanup_policy = policy, .key_index = true});
  const std::string value(1000, 'v');
  const auto append = [&](std::size_t count, absl::Time timestamp) {
    const std::vector<ProducerRecord> records(count,
                                              {.key = "k", .value = value, .timestamp = timestamp});
    REQUIRE(topic->AppendAll(records).ok());
  };
  const absl::Time start = absl::FromUnixMillis(absl::ToUnixMillis(absl::Now()));
  for (int i = 0; i < 20; ++i) append(500, start);

  ReadCounter counter(FileSystem::Posix());
  LogOptions options = place.options();
  options.open_mode = OpenMode::kReadOnly;
  options.background_thread = false;
  options.file_system = &counter;
  Log reader = OpenLog(std::move(options));
  auto consumer = reader.NewConsumer({.topics = {"t"}});
  REQUIRE(Next(&*consumer, 10'000).size() == 10'000);
  const Topic followed = *reader.OpenTopic("t");
  int64_t round = 0;
  const auto follow = [&] {
    const absl::Time time = start + absl::Milliseconds(++round);
    append(10, time);
    REQUIRE(Next(&*consumer, 10).size() == 10);
    REQUIRE(consumer->Seek(OffsetSpec::ForTimestamp(time)).ok());
    REQUIRE(Next(&*consumer, 10).size() == 10);
    CHECK(followed.Latest("k").value_or(Record()).offset == 9'999 + 10 * round);
  };
  follow();  // builds the indexes
  constexpr int kRounds = 50;
  const Reads reads = counter.During([&] {
    for (int i = 0; i < kRounds; ++i) follow();
  });
  CHECK(reads.bytes / kRounds < 500'000);
}

}  // namespace
}  // namespace eventlog::test
