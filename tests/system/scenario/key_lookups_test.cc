// Tests the read cost of key lookups, and their results while segments and index files change.
#include <algorithm>
#include <atomic>
#include <map>
#include <random>
#include <string>
#include <thread>
#include <vector>

#include "eventlog/testing/fault_file_system.h"
#include "eventlog/testing/manual_clock.h"
#include "eventlog/testing/memory_file_system.h"
#include "support/catch.h"
#include "support/read_counter.h"
#include "support/worlds.h"

namespace eventlog::test {
namespace {

constexpr int64_t kSmallSegmentBytes = 64 << 10;
constexpr char kSummary[] = ".keysummary";
constexpr char kPartialIndex[] = ".keyindex-partial";
constexpr int64_t kManyRecords = 35'000;  // enough for a partial index

std::string Key(int64_t number) { return "account-" + std::to_string(number); }

// Offsets and values.
using Events = std::vector<std::pair<int64_t, std::string>>;

Events History(const Topic& topic, const std::string& key, int64_t from = 0) {
  ConsumerRecords records;
  Must(topic.History(key, from, &records));
  Events events;
  for (const RecordView& record : records) events.emplace_back(record.offset(), record.value());
  return events;
}

// A log with one topic, by default no record cache, and no background thread.
struct KeyedLog {
  explicit KeyedLog(const TopicOptions& topic_options) {
    log = OpenLog(Options());
    topic = Must(log.OpenTopic("t", topic_options));
  }
  explicit KeyedLog(int64_t segment_bytes)
      : KeyedLog(TopicOptions{.segment_bytes = segment_bytes, .key_index = true}) {}

  LogOptions Options(OpenMode mode = LogOptions().open_mode) {
    LogOptions options = {.directory = "log"};
    options.open_mode = mode;
    options.file_system = &reads;
    options.clock = &clock;
    options.background_thread = false;
    options.tuning.cache_bytes = cache_bytes;
    options.max_write_bytes = 2 << 20;
    options.tuning.journal_bytes = 4 << 20;
    return options;
  }
  template <typename WhileClosed>
  void Reopen(WhileClosed while_closed) {
    Must(log.Close());
    while_closed();
    log = OpenLog(Options());
    topic = Must(log.OpenTopic("t"));
  }
  void Reopen() {
    Reopen([] {});
  }
  // Appends `count` records. The key of each is Key(key_of(offset)).
  template <typename KeyOf>
  void Append(int64_t count, std::size_t value_bytes, KeyOf key_of) {
    const std::string value(value_bytes, 'v');
    for (const int64_t last = end + count; end < last;) {
      std::vector<std::string> keys;
      for (; end < last && keys.size() < 50; ++end) keys.push_back(Key(key_of(end)));
      std::vector<ProducerRecord> records;
      records.reserve(keys.size());
      for (const std::string& key : keys) records.push_back({.key = key, .value = value});
      Must(topic.AppendAll(records));
    }
  }
  // Fills about this many small segments with distinct keys.
  void AppendSegments(int64_t segments) {
    Append(segments * 50, 1200, [](int64_t offset) { return offset; });
  }

  std::vector<std::string> Files(const std::string& suffix) {
    std::vector<std::string> paths;
    for (const std::string& partition : Must(memory.List("log/segments"))) {
      const std::string directory = "log/segments/" + partition + "/";
      for (const std::string& name : Must(memory.List("log/segments/" + partition))) {
        if (name.ends_with(suffix)) paths.push_back(directory + name);
      }
    }
    std::sort(paths.begin(), paths.end());
    return paths;
  }
  std::string Contents(const std::string& path) {
    const auto file = Must(memory.OpenFile(path, FileSystem::Open::kReadOnly));
    std::string bytes(static_cast<std::size_t>(Must(file->Size())), '\0');
    Must(file->ReadAt(0, absl::MakeSpan(bytes)));
    return bytes;
  }
  void Overwrite(const std::string& path, const std::string& bytes) {
    auto file = memory.OpenFile(path, FileSystem::Open::kExisting);
    if (!file.ok()) file = memory.OpenFile(path, FileSystem::Open::kCreateNew);
    Must(file.status());
    Must((*file)->WriteAt(0, {bytes}));
    Must((*file)->Truncate(std::ssize(bytes)));
  }
  // Returns the number of read calls for 100 lookups of absent keys, after earlier lookups have
  // loaded the filters.
  int64_t ReadsForAbsentKeys(const Topic& in) {
    const auto look_up = [&](int first) {
      for (int i = first; i < first + 100; ++i) Must(in.Latest(Key(-i)));
    };
    look_up(1);
    return reads.During([&] { look_up(101); }).calls;
  }

  int64_t cache_bytes = 0;
  ManualClock clock;
  MemoryFileSystem memory;
  FaultFileSystem faults{&memory};
  ReadCounter reads{&faults};
  Log log;
  Topic topic;
  int64_t end = 0;
};

TEST_CASE("History reads only the matching records from disk, not their whole batches",
          "[scenario][not-tiny]") {
  KeyedLog keyed(GENERATE(as<int64_t>{}, 1 << 20, 64 << 20));
  keyed.Append(40'000, 100, [](int64_t offset) { return offset % 1000; });
  keyed.Reopen();
  History(keyed.topic, Key(0));  // loads the key table and the indexes
  Events events;
  const Reads reads = keyed.reads.During([&] { events = History(keyed.topic, Key(500)); });
  REQUIRE(events.size() == 40);
  CHECK(events.back() == std::pair<int64_t, std::string>(39'500, std::string(100, 'v')));
  CHECK(reads.bytes < 32 << 10);  // of 4.8 MB
}

TEST_CASE("repeated key lookups in the active segment read single records, not whole batches",
          "[scenario][not-tiny]") {
  KeyedLog keyed(64 << 20);
  const auto round_robin = [](int64_t offset) { return offset % 1000; };
  keyed.Append(5000, 100, round_robin);
  keyed.Reopen();
  Must(keyed.topic.Latest(Key(0)));
  const auto latest = [&](int64_t key) {
    return keyed.reads.During(
        [&] { CHECK(Must(keyed.topic.Latest(Key(key))).offset == keyed.end - 1000 + key); });
  };
  CHECK(latest(7).bytes < 200);
  keyed.Append(5000, 100, round_robin);
  CHECK(History(keyed.topic, Key(1)).size() == 10);
  CHECK(keyed.reads.During([&] { History(keyed.topic, Key(2)); }).bytes < 10 * 200);
}

TEST_CASE("lookups of a key with many records read few index pages and merge adjacent reads",
          "[scenario]") {
  KeyedLog keyed(1 << 20);
  keyed.Append(30'000, 10, [](int64_t) { return 7; });
  keyed.Append(1000, 1200, [](int64_t) { return 8; });
  keyed.Reopen();
  Must(keyed.log.RunMaintenance());
  CHECK(History(keyed.topic, Key(7), 29'999).size() == 1);  // loads the index
  const auto history = [&](int64_t from) {
    return keyed.reads.During(
        [&] { CHECK(std::ssize(History(keyed.topic, Key(7), from)) == 30'000 - from); });
  };
  CHECK(history(30'000).bytes < 64 << 10);  // the key's index entries take 1.2 MB
  CHECK(history(29'000).bytes < 128 << 10);
  CHECK(history(0).calls < 600);
  CHECK(
      keyed.reads.During([&] { CHECK(Must(keyed.topic.Latest(Key(7))).offset == 29'999); }).bytes <
      64 << 10);
}

TEST_CASE("Latest and History fail with DataLoss if the record that they read is corrupt",
          "[scenario]") {
  KeyedLog keyed(GENERATE(as<int64_t>{}, kSmallSegmentBytes, 64 << 20));
  Must(keyed.topic.Append({.key = "victim", .value = "original value"}));
  keyed.AppendSegments(3);
  keyed.Reopen();
  CHECK(History(keyed.topic, "victim").size() == 1);
  const std::string path = keyed.Files(".log").front();
  std::string bytes = keyed.Contents(path);
  bytes[bytes.find("original value")] = 'O';
  keyed.Overwrite(path, bytes);
  ConsumerRecords records;
  CHECK(absl::IsDataLoss(keyed.topic.History("victim", 0, &records)));
  CHECK(absl::IsDataLoss(keyed.topic.Latest("victim").status()));
}

TEST_CASE("a key lookup needs only a few reads even if the topic has hundreds of segments",
          "[scenario]") {
  KeyedLog keyed(kSmallSegmentBytes);
  for (int i = 0; i < 30; ++i) {
    keyed.AppendSegments(10);
    Must(keyed.log.RunMaintenance());
  }
  REQUIRE(keyed.Files(".log").size() >= 250);
  CHECK(keyed.Files(kSummary).size() <= 3);
  keyed.Reopen();
  Log reader = OpenLog(keyed.Options(OpenMode::kReadOnly));
  for (const Topic& topic : {keyed.topic, Must(reader.OpenTopic("t"))}) {
    Must(topic.Latest("absent"));  // validates the summaries
    // Without summaries, these would read a filter or a page of every segment.
    CHECK(keyed.reads.During([&] { CHECK(Must(topic.Latest(Key(3))).offset == 3); }).calls < 40);
    CHECK(keyed.reads.During([&] { CHECK(History(topic, Key(70)).size() == 1); }).calls < 40);
    CHECK(keyed.ReadsForAbsentKeys(topic) < 50);  // the filters exclude most
  }
  const Reads append = keyed.reads.During([&] {
    Must(keyed.topic.Append({.key = "new", .value = "v", .expected_version = kNoValue}));
  });
  CHECK(append.calls <= 4);
  CHECK(absl::IsAborted(
      keyed.topic.Append({.key = Key(9), .value = "v", .expected_version = kNoValue}).status()));
}

TEST_CASE("the history of a key that is spread over many segments needs no page of their indexes",
          "[scenario]") {
  KeyedLog keyed(kSmallSegmentBytes);
  for (int i = 0; i < 10; ++i) {
    keyed.Append(500, 1200, [](int64_t offset) { return offset % 40; });
    Must(keyed.log.RunMaintenance());
  }
  REQUIRE(keyed.Files(".log").size() >= 90);
  History(keyed.topic, Key(0));
  const auto history = [&] {
    return keyed.reads.During([&] { CHECK(History(keyed.topic, Key(7)).size() == 125); });
  };
  CHECK(history().calls < 125 + 25);
  CHECK(history().prefetches == 1);
  keyed.reads.SetCold(true);
  CHECK(history().prefetches >= 120);
}

TEST_CASE("the first lookup of a process reads only the records that follow the partial index",
          "[scenario][not-tiny]") {
  KeyedLog keyed(64 << 20);
  const auto round_robin = [](int64_t offset) { return offset % 1000; };
  const auto check_first_lookup = [&] {
    Log reader = OpenLog(keyed.Options(OpenMode::kReadOnly));
    const Topic topic = Must(reader.OpenTopic("t"));
    const Reads reads =
        keyed.reads.During([&] { CHECK(std::ssize(History(topic, Key(5))) == keyed.end / 1000); });
    CHECK(reads.bytes < 1 << 20);  // of more than 4 MB
    CHECK(Must(topic.Latest(Key(999))).offset == keyed.end - 1);
  };
  keyed.Append(kManyRecords, 100, round_robin);
  keyed.Reopen();
  check_first_lookup();
  const std::string first = keyed.Contents(keyed.Files(kPartialIndex).at(0));
  keyed.Append(1000, 100, round_robin);
  keyed.Reopen();
  CHECK((keyed.Contents(keyed.Files(kPartialIndex).at(0)) == first));
  check_first_lookup();

  // The periodic checkpoint replaces the index that this process is using.
  CHECK(Must(keyed.topic.Latest(Key(999))).offset == keyed.end - 1);
  keyed.Append(kManyRecords, 100, round_robin);
  keyed.clock.Advance(absl::Minutes(2));
  Must(keyed.log.RunMaintenance());
  CHECK(keyed.Contents(keyed.Files(kPartialIndex).at(0)).size() > first.size());
  check_first_lookup();
  CHECK(std::ssize(History(keyed.topic, Key(6))) == keyed.end / 1000);

  // Close also indexes a segment that has just been rolled.
  keyed.Append(200'000, 100, round_robin);
  keyed.Reopen();
  CHECK(keyed.Files(".keyindex").size() == 1);
  CHECK(keyed.Files(kPartialIndex).empty());
}

TEST_CASE("a cached record is not returned once a new partial index covers its successor",
          "[scenario][not-tiny]") {
  KeyedLog keyed(64 << 20);
  keyed.cache_bytes = 16 << 20;
  keyed.Append(kManyRecords, 10, [](int64_t offset) { return offset; });
  keyed.Reopen();
  for (int i = 0; i < 3; ++i) REQUIRE(Must(keyed.topic.Latest(Key(10))).offset == 10);
  keyed.Append(kManyRecords, 10, [](int64_t offset) { return offset == kManyRecords ? 10 : -1; });
  keyed.clock.Advance(absl::Minutes(2));
  Must(keyed.log.RunMaintenance());
  CHECK(Must(keyed.topic.Latest(Key(11))).offset == 11);  // notices the new index
  CHECK(Must(keyed.topic.Latest(Key(10))).offset == kManyRecords);
  CHECK(absl::IsAborted(
      keyed.topic.Append({.key = Key(10), .value = "v", .expected_version = 10}).status()));
}

TEST_CASE("lookups read the records if the partial key index is corrupt", "[scenario][not-tiny]") {
  KeyedLog keyed(64 << 20);
  keyed.Append(kManyRecords, 10, [](int64_t offset) { return offset < 10 ? 1 : 2; });
  keyed.Reopen([&] {
    const std::string path = keyed.Files(kPartialIndex).at(0);
    std::string index = keyed.Contents(path);
    index[GENERATE_COPY(as<std::size_t>{}, 20, index.size() / 2, index.size() - 100)] ^= 1;
    keyed.Overwrite(path, index);
  });
  CHECK(std::ssize(History(keyed.topic, Key(2))) == kManyRecords - 10);
  CHECK(Must(keyed.topic.Latest(Key(1))).offset == 9);
}

TEST_CASE("a guest finds every key while the owner replaces the partial key index",
          "[scenario][not-tiny][once]") {
  Place place(World::kDirectory);
  LogOptions options = place.options();
  options.shared = true;
  options.tuning.checkpoint_interval = absl::Milliseconds(10);
  Log owner = OpenLog(options);
  const Topic topic =
      Must(owner.OpenTopic("t", {.durability = Durability::kProcess, .key_index = true}));
  std::vector<Log> guests;
  const std::vector<ProducerRecord> filler(1000, {.key = "filler", .value = "v"});
  for (int64_t i = 0; i < 400; ++i) {
    Must(topic.Append({.key = Key(i % 7), .value = "v"}));
    Must(topic.AppendAll(filler));
    if (i % 60 == 0) guests.push_back(OpenLog(options));
    for (Log& guest : guests) {
      REQUIRE(std::ssize(History(Must(guest.OpenTopic("t")), Key(i % 7))) == i / 7 + 1);
    }
  }
}

TEST_CASE("a missing or corrupt key summary is rebuilt after the first lookup", "[scenario]") {
  KeyedLog keyed(kSmallSegmentBytes);
  keyed.AppendSegments(20);
  keyed.Reopen();
  Must(keyed.topic.Latest("absent"));
  Must(keyed.log.RunMaintenance());
  const std::string path = keyed.Files(kSummary).at(0);
  const std::string good = keyed.Contents(path);
  CHECK(good.find("account") == std::string::npos);
  // Corrupt the header, a filter page, an entry page or the segment table, or delete the file.
  const int64_t position = GENERATE_COPY(as<int64_t>{}, 9, 519, 3000, std::ssize(good) - 1, -1);
  keyed.Reopen([&] {
    if (position < 0) return Must(keyed.memory.Remove(path));
    std::string bad = good;
    bad[static_cast<std::size_t>(position)] ^= 0x40;
    keyed.Overwrite(path, bad);
  });
  for (int64_t i = 0; i < keyed.end; ++i) REQUIRE(Must(keyed.topic.Latest(Key(i))).offset == i);
  Must(keyed.log.RunMaintenance());
  CHECK((keyed.Contents(path) == good));
}

TEST_CASE("key lookups ignore a key summary file that was built for different segments",
          "[scenario]") {
  KeyedLog keyed(kSmallSegmentBytes);
  keyed.AppendSegments(12);
  Must(keyed.log.RunMaintenance());
  const std::string stale = keyed.Contents(keyed.Files(kSummary).at(0));
  keyed.AppendSegments(5);
  keyed.Reopen([&] {
    const std::vector<std::string> segments = keyed.Files(".log");
    const std::string& newest_rolled = segments[segments.size() - 2];
    keyed.Overwrite(newest_rolled.substr(0, newest_rolled.size() - 4) + kSummary, stale);
  });
  for (int64_t i = 0; i < keyed.end; ++i) REQUIRE(Must(keyed.topic.Latest(Key(i))).offset == i);
}

TEST_CASE("a key summary shrinks as its segments are deleted, and is removed with the last one",
          "[scenario]") {
  KeyedLog keyed(kSmallSegmentBytes);
  keyed.AppendSegments(30);
  Must(keyed.log.RunMaintenance());
  const std::string path = keyed.Files(kSummary).at(0);
  const std::size_t bytes = keyed.Contents(path).size();
  Must(keyed.topic.DeleteRecords(0, keyed.end * 3 / 4));
  Must(keyed.log.RunMaintenance());
  CHECK(keyed.Contents(path).size() < bytes / 2);
  Must(keyed.topic.DeleteRecords(0, keyed.end));
  CHECK(keyed.Files(kSummary).empty());
}

TEST_CASE("a failed merge of key summaries leaves no file and is retried", "[scenario]") {
  KeyedLog keyed(kSmallSegmentBytes);
  const std::string failing = GENERATE("OpenFile", "WriteAt", "SyncData", "Rename");
  keyed.faults.Intercept([&](const FaultFileSystem::Call& call) {
    return call.name == failing && call.path.ends_with(".keysummary.tmp")
               ? FaultFileSystem::ErrorOf(FaultFileSystem::Fault::kDiskFull, call)
               : absl::OkStatus();
  });
  keyed.AppendSegments(12);
  Must(keyed.log.RunMaintenance());
  CHECK(keyed.Files(kSummary).empty());
  CHECK(keyed.Files(".keysummary.tmp").empty());
  CHECK(Must(keyed.topic.Latest(Key(3))).offset == 3);
  keyed.faults.Heal();
  keyed.AppendSegments(2);
  Must(keyed.log.RunMaintenance());
  CHECK(keyed.Files(kSummary).size() == 1);
}

TEST_CASE("the in-memory key table stays bounded even if maintenance never runs",
          "[scenario][not-tiny]") {
  KeyedLog keyed(64 << 20);
  Must(keyed.topic.Latest("absent"));  // appends now fill the key table
  keyed.Append(600'000, 0, [](int64_t offset) { return offset; });
  REQUIRE(keyed.Files(".keyindex").empty());
  CHECK(Must(keyed.topic.Latest(Key(0))).offset == 0);
  CHECK(keyed.Files(".keyindex").size() == 1);  // the table no longer covers the first segment
}

TEST_CASE("lookups find every key while summaries are merged in the background", "[scenario]") {
  Place place(AnyWorld());
  Log log = OpenLog(place.options());
  const Topic topic = Must(log.OpenTopic("t", {.durability = Durability::kProcess,
                                               .segment_bytes = kSmallSegmentBytes,
                                               .key_index = true}));
  std::atomic<int64_t> appended{0};
  std::atomic<int64_t> wrong{0};
  constexpr int64_t kRecords = 1000;
  std::thread reader([&] {
    for (int64_t i = 0; appended < kRecords; i += 7) {
      const int64_t count = appended;
      if (count == 0) continue;
      const auto latest = topic.Latest(Key(i % count));
      if (!latest.ok() || latest->offset != i % count) ++wrong;
    }
  });
  const std::string value(6000, 'v');
  for (; appended < kRecords; ++appended) {
    const std::string key = Key(appended);
    if (!topic.Append({.key = key, .value = value, .expected_version = kNoValue}).ok()) ++wrong;
  }
  reader.join();
  CHECK(wrong == 0);
}

TEST_CASE("a guest finds every key while the owner replaces key summaries", "[scenario]") {
  Place place(World::kDirectory);
  LogOptions options = place.options();
  options.shared = true;
  Log owner = OpenLog(options);
  const Topic topic = Must(owner.OpenTopic("t", {.durability = Durability::kProcess,
                                                 .segment_bytes = kSmallSegmentBytes,
                                                 .key_index = true}));
  Log guest = OpenLog(options);
  const Topic guest_topic = Must(guest.OpenTopic("t"));
  const std::string value(6000, 'v');
  for (int64_t i = 0; i < 600; ++i) {
    Must(topic.Append({.key = Key(i), .value = value}));
    if (i % 50 == 0) Must(owner.RunMaintenance());
    REQUIRE(Must(guest_topic.Latest(Key(i / 3))).offset == i / 3);
    REQUIRE(History(guest_topic, Key(i / 2)).size() == 1);
  }
}

TEST_CASE("a read-only log builds a key index while the writer is building the same one",
          "[scenario]") {
  KeyedLog keyed(kSmallSegmentBytes);
  keyed.AppendSegments(3);
  keyed.Reopen();
  const std::string segment = keyed.Files(".log").front();
  keyed.Overwrite(segment.substr(0, segment.size() - 4) + ".keyindex.tmp", "unfinished");
  REQUIRE(keyed.Files(".keyindex").empty());
  Log reader = OpenLog(keyed.Options(OpenMode::kReadOnly));
  CHECK(Must(Must(reader.OpenTopic("t")).Latest(Key(0))).offset == 0);
}

// Applies random operations to a log, and compares lookups with a model of the expected records.
class RandomKeyedLog {
 public:
  // With `large` segments, the active one has a partial index. Small ones have summaries.
  RandomKeyedLog(uint32_t seed, bool compacted, bool large)
      : random_(seed),
        compacted_(compacted),
        large_(large),
        keyed_(TopicOptions{
            .segment_bytes = large ? 64 << 20 : kSmallSegmentBytes,
            .configs = {{"min.compaction.lag.ms", "86400000"}},  // only Compact compacts
            .cleanup_policy = compacted ? CleanupPolicy::kCompactAndDelete : CleanupPolicy::kDelete,
            .key_index = true}) {
    keyed_.cache_bytes = large ? 16 << 20 : 0;
  }

  void Step() {
    const int64_t choice = Below(20);
    if (choice < 9) Append();
    if (choice < 2 && large_) keyed_.Append(kManyRecords, 0, [](int64_t) { return -1; });
    if (choice == 9 && large_) keyed_.clock.Advance(absl::Minutes(2));
    if (choice >= 9 && choice < 14) Must(keyed_.log.RunMaintenance());
    if (choice == 14) DeleteRecords();
    if (choice == 15 && compacted_) Compact();
    if (choice == 16) keyed_.Reopen();
    if (choice == 17) keyed_.Reopen([&] { CorruptIndexFile(); });
    if (choice == 18) CorruptIndexFile();
    if (choice == 19) {
      Log reader = OpenLog(keyed_.Options(OpenMode::kReadOnly));
      Compare(Must(reader.OpenTopic("t")));
    }
    for (const std::string& path : keyed_.Files(optional_suffix())) {
      old_indexes_.try_emplace(path, keyed_.Contents(path));
    }
    Compare(keyed_.topic);
  }
  bool has_had_optional_indexes() const { return !old_indexes_.empty(); }

 private:
  std::string optional_suffix() const { return large_ ? kPartialIndex : kSummary; }
  int64_t Below(int64_t end) { return static_cast<int64_t>(random_()) % end; }
  std::string AnyKey() { return Key(Below(3) == 0 ? Below(3) : Below(Below(2) == 0 ? 30 : 1500)); }

  void Append() {
    for (int64_t left = Below(80); left > 0; --left) {
      const std::string key = AnyKey();
      const std::string value =
          std::to_string(keyed_.end) + std::string(static_cast<std::size_t>(Below(12'000)), 'v');
      Events& events = model_[key];
      const int64_t version = events.empty() ? kNoValue : events.back().first;
      Must(keyed_.topic.Append(
          {.key = key, .value = value, .expected_version = Below(2) == 0 ? version : kAnyOffset}));
      events.emplace_back(keyed_.end++, value);
    }
  }
  void DeleteRecords() {
    start_ += Below((keyed_.end - start_) / 2 + 1);
    Must(keyed_.topic.DeleteRecords(0, start_));
    for (auto& [key, events] : model_) {
      std::erase_if(events, [&](const auto& event) { return event.first < start_; });
    }
  }
  void Compact() {
    Must(keyed_.topic.Compact());
    for (auto& [key, events] : model_) {
      if (!events.empty()) events.erase(events.begin(), events.end() - 1);
    }
  }
  // Deletes, corrupts or truncates an index file, or replaces it with an outdated one.
  void CorruptIndexFile() {
    const std::vector<std::string> paths =
        keyed_.Files(Below(2) == 0 ? optional_suffix() : ".keyindex");
    if (paths.empty()) return;
    const std::string& path = paths[static_cast<std::size_t>(Below(std::ssize(paths)))];
    std::string bytes = keyed_.Contents(path);
    const int64_t choice = Below(4);
    if (choice == 0 || bytes.empty()) return Must(keyed_.memory.Remove(path));
    const auto position = static_cast<std::size_t>(Below(std::ssize(bytes)));
    if (choice == 1) bytes[position] ^= 1;
    if (choice == 2) bytes.resize(position);
    if (choice == 3 && !old_indexes_.empty()) {
      bytes = std::next(old_indexes_.begin(), Below(std::ssize(old_indexes_)))->second;
    }
    keyed_.Overwrite(path, bytes);
  }
  void Compare(const Topic& topic) {
    for (int i = 0; i < 25; ++i) {
      const std::string key = AnyKey();
      Events expected = model_[key];
      INFO(key);
      const Record latest = Must(topic.Latest(key));
      REQUIRE(latest.offset == (expected.empty() ? kNoValue : expected.back().first));
      if (!expected.empty()) REQUIRE((latest.value == expected.back().second));
      const int64_t from = Below(2) * Below(keyed_.end + 1);
      std::erase_if(expected, [from](const auto& event) { return event.first < from; });
      REQUIRE((History(topic, key, from) == expected));
    }
  }

  std::mt19937 random_;
  const bool compacted_;
  const bool large_;
  KeyedLog keyed_;
  std::map<std::string, Events> model_;
  std::map<std::string, std::string> old_indexes_;  // by path
  int64_t start_ = 0;
};

TEST_CASE("key lookups match a reference model under random operations and corrupt indexes",
          "[scenario][promise:key-history][once]") {
  const uint32_t seed = GENERATE(range(1u, 13u));
  RandomKeyedLog log(seed, /*compacted=*/seed % 2 == 0, /*large=*/seed > 8);
  for (int step = 0; step < 120; ++step) {
    INFO("seed " << seed << ", step " << step);
    log.Step();
  }
  CHECK(log.has_had_optional_indexes());
}

}  // namespace
}  // namespace eventlog::test
