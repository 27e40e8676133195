// Tests of Latest, History and conditional appends.
#include <atomic>
#include <map>
#include <random>
#include <string>
#include <thread>
#include <vector>

#include "eventlog/testing/fault_file_system.h"
#include "eventlog/testing/memory_file_system.h"
#include "support/catch.h"
#include "support/worlds.h"

namespace eventlog::test {
namespace {

using Values = std::vector<std::string>;

Topic OpenIndexed(Log* log, int32_t partitions = 1) {
  return Must(log->OpenTopic("t", {.partitions = partitions, .key_index = true}));
}

Record Latest(const Topic& topic, const std::string& key) { return Must(topic.Latest(key)); }

Values History(const Topic& topic, const std::string& key, int64_t from = 0) {
  ConsumerRecords records;
  const absl::Status read = topic.History(key, from, &records);
  INFO(read);
  REQUIRE(read.ok());
  Values values;
  for (const RecordView& record : records) {
    CHECK(record.key() == key);
    values.push_back(record.is_tombstone() ? "-" : std::string(record.value()));
  }
  return values;
}

int64_t Append(const Topic& topic, const ProducerRecord& record) {
  const auto appended = Must(topic.Append(record));
  return appended.offset;
}

TEST_CASE("Latest and History return the newest record and all records of a key", "[scenario]") {
  const World world = AnyWorld();
  Place place(world);
  Log log = OpenLog(place.options());
  Topic topic = OpenIndexed(&log);
  CHECK(Latest(topic, "a").offset == kNoValue);
  Append(topic, {.key = "a", .value = "1"});
  Append(topic, {.key = "b", .value = "2"});
  Append(topic, {.value = "without a key"});
  Headers headers;
  headers.Add("h", "x");
  const absl::Time time = absl::FromUnixMillis(1'700'000'000'000);
  Append(topic, {.key = "a", .value = "3", .headers = headers.view(), .timestamp = time});

  const Record latest = Latest(topic, "a");
  CHECK(latest.topic == "t");
  CHECK(latest.partition == 0);
  CHECK(latest.offset == 3);
  CHECK(latest.key == "a");
  CHECK(latest.value == "3");
  CHECK(latest.timestamp == time);
  REQUIRE(latest.headers.view().size() == 1);
  CHECK((*latest.headers.view().begin()).key == "h");
  CHECK(History(topic, "a") == Values{"1", "3"});
  CHECK(History(topic, "a", 1) == Values{"3"});
  CHECK(History(topic, "a", 4).empty());
  CHECK(History(topic, "c").empty());

  if (!place.survives_close()) return;
  REQUIRE(log.Close().ok());
  log = OpenLog(place.options());
  topic = OpenIndexed(&log);
  CHECK(Latest(topic, "b").value == "2");
  Append(topic, {.key = "b", .value = "4"});
  CHECK(Latest(topic, "b").value == "4");
  CHECK(History(topic, "b") == Values{"2", "4"});
}

TEST_CASE("Latest distinguishes a tombstone from a key that never existed", "[scenario]") {
  Place place(AnyWorld());
  Log log = OpenLog(place.options());
  const Topic topic = OpenIndexed(&log);
  Append(topic, {.key = "a", .value = "1"});
  Append(topic, {.key = "a"});
  CHECK(Latest(topic, "a").offset == 1);
  CHECK_FALSE(Latest(topic, "a").value.has_value());
  CHECK(Latest(topic, "never").offset == kNoValue);
  CHECK_FALSE(Latest(topic, "never").value.has_value());
  CHECK(History(topic, "a") == Values{"1", "-"});
  // expected_version = kNoValue matches both cases.
  CHECK(Append(topic, {.key = "a", .value = "2", .expected_version = kNoValue}) == 2);
  CHECK(Append(topic, {.key = "never", .value = "3", .expected_version = kNoValue}) == 3);
}

TEST_CASE("key lookups do not return records that DeleteRecords removed", "[scenario]") {
  Place place(AnyWorld());
  Log log = OpenLog(place.options());
  const Topic topic = OpenIndexed(&log);
  Append(topic, {.key = "a", .value = "1"});
  Append(topic, {.key = "b", .value = "2"});
  Append(topic, {.key = "a", .value = "3"});
  REQUIRE(topic.DeleteRecords(0, 2).ok());
  CHECK(Latest(topic, "b").offset == kNoValue);
  CHECK(History(topic, "a") == Values{"3"});
}

TEST_CASE("an append with a wrong expected_version fails and reports the actual version",
          "[scenario]") {
  Place place(AnyWorld());
  const Durability durability = GENERATE(Durability::kDisk, Durability::kProcess);
  Log log = OpenLog(place.options());
  const Topic topic = *log.OpenTopic("t", {.durability = durability, .key_index = true});
  CHECK(Append(topic, {.key = "a", .value = "1", .expected_version = kNoValue}) == 0);
  CHECK(Append(topic, {.key = "b", .value = "1", .expected_version = kNoValue}) == 1);
  for (const int64_t wrong : {kNoValue, int64_t{1}, int64_t{2}}) {
    const absl::Status refused =
        topic.Append({.key = "a", .value = "2", .expected_version = wrong}).status();
    CHECK(absl::IsAborted(refused));
    CHECK(ReasonOf(refused) == ErrorReason::kConflict);
    CHECK(ActualOffset(refused) == 0);
    CHECK_FALSE(IsRetriable(refused));
  }
  CHECK(Append(topic, {.key = "a", .value = "2", .expected_version = 0}) == 2);
  CHECK(History(topic, "a") == Values{"1", "2"});
  CHECK(topic.GetWatermarks(0)->log_end_offset == 3);
}

TEST_CASE("an append with a wrong expected_offset fails and reports the end offset", "[scenario]") {
  Place place(AnyWorld());
  Log log = OpenLog(place.options());
  const Topic topic = *log.OpenTopic("t");  // needs no index
  CHECK(Append(topic, {.value = "1", .expected_offset = 0}) == 0);
  for (const int64_t wrong : {0, 2, 1000}) {
    const absl::Status refused = topic.Append({.value = "2", .expected_offset = wrong}).status();
    CHECK(ReasonOf(refused) == ErrorReason::kConflict);
    CHECK(ActualOffset(refused) == 1);
  }
  const std::vector<ProducerRecord> records = {{.value = "2", .expected_offset = 1},
                                               {.value = "3", .expected_offset = 2}};
  CHECK(topic.AppendAll(records).ok());
  const absl::Status late = topic.AppendAll(records);
  CHECK(FailedIndex(late) == 0u);
  CHECK(ReadTopic(&log, "t") == Values{"1", "2", "3"});
}

TEST_CASE("AppendAll and Write append nothing if one expected_version is wrong",
          "[scenario][promise:version]") {
  Place place(AnyWorld());
  Log log = OpenLog(place.options());
  const Topic topic = OpenIndexed(&log, 8);
  const std::vector<ProducerRecord> records = {
      {.key = "a", .value = "1", .expected_version = kNoValue},
      {.key = "b", .value = "2"},
      {.key = "c", .value = "3", .expected_version = 7},
      {.key = "d", .value = "4"}};
  const absl::Status refused = topic.AppendAll(records);
  CHECK(ReasonOf(refused) == ErrorReason::kConflict);
  CHECK(FailedIndex(refused) == 2u);
  WriteBatch batch;
  for (const ProducerRecord& record : records) batch.Append(topic, record);
  const absl::Status unwritten = log.Write(batch);
  CHECK(ReasonOf(unwritten) == ErrorReason::kConflict);
  CHECK(FailedIndex(unwritten) == 2u);
  CHECK(ActualOffset(unwritten) == kNoValue);
  CHECK(ReadTopic(&log, "t").empty());
  std::vector<RecordMetadata> metadata;
  CHECK(topic.AppendAll(absl::MakeConstSpan(records).first(2), &metadata).ok());
  CHECK(metadata.size() == 2);
}

TEST_CASE("all expected versions in a Write are checked before any of its records is applied",
          "[scenario]") {
  Place place(AnyWorld());
  Log log = OpenLog(place.options());
  const Topic topic = OpenIndexed(&log);
  CHECK(log.Write(WriteBatch()
                      .Append(topic, {.key = "a", .value = "1", .expected_version = kNoValue})
                      .Append(topic, {.key = "a", .value = "2", .expected_version = kNoValue}))
            .ok());
  CHECK(History(topic, "a") == Values{"1", "2"});
}

TEST_CASE("ExpectVersion makes a Write conditional on the version of a key it does not write",
          "[scenario]") {
  Place place(AnyWorld());
  Log log = OpenLog(place.options());
  const Topic topic = OpenIndexed(&log, 4);
  Append(topic, {.key = "ann", .value = "on call"});
  const int64_t version = Latest(topic, "ann").offset;
  WriteBatch batch;
  batch.ExpectVersion(topic, "ann", version).Append(topic, {.key = "bob", .value = "off"});
  CHECK(batch.size() == 2);
  CHECK(log.Write(batch).ok());
  Append(topic, {.key = "ann", .value = "off"});
  const absl::Status refused = log.Write(batch);
  CHECK(ReasonOf(refused) == ErrorReason::kConflict);
  CHECK(FailedIndex(refused) == 0u);
  CHECK(History(topic, "bob").size() == 1);
  CHECK(log.Write(WriteBatch().ExpectVersion(topic, "nobody", kNoValue)).ok());
  CHECK(absl::IsAborted(log.Write(WriteBatch().ExpectVersion(topic, "nobody", 5))));
}

TEST_CASE("Producer reports a version conflict to the record's callback, in send order",
          "[scenario]") {
  Place place(AnyWorld());
  Log log = OpenLog(place.options());
  const Topic topic = OpenIndexed(&log);
  Producer producer = *log.NewProducer();
  std::vector<ErrorReason> results;
  const auto note = [&results](const absl::StatusOr<RecordMetadata>& result) {
    results.push_back(ReasonOf(result.status()));
  };
  REQUIRE(producer.Send(topic, {.key = "a", .value = "1"}, note).ok());
  REQUIRE(producer.Send(topic, {.key = "a", .value = "2", .expected_version = 7}, note).ok());
  REQUIRE(producer.Send(topic, {.key = "a", .value = "3", .expected_version = 0}, note).ok());
  REQUIRE(producer.Flush().ok());
  CHECK(results == std::vector{ErrorReason::kNone, ErrorReason::kConflict, ErrorReason::kNone});
  CHECK(History(topic, "a") == Values{"1", "3"});
  REQUIRE(producer.Send(topic, {.key = "a", .value = "4", .expected_version = 0}).ok());
  CHECK(ReasonOf(producer.Flush()) == ErrorReason::kConflict);
}

TEST_CASE("invalid keys and expectations are rejected with one error that lists them all",
          "[scenario]") {
  Place place(AnyWorld());
  Log log = OpenLog(place.options());
  const Topic plain = *log.OpenTopic("plain", {.partitions = 2});
  const absl::Status no_index =
      plain.Append({.value = "v", .expected_version = -7, .expected_offset = -1}).status();
  CHECK(ReasonOf(no_index) == ErrorReason::kNoKeyIndex);
  const std::string message(no_index.message());
  CHECK(message.find("key_index") != std::string::npos);
  CHECK(message.find("expected_version needs a key") != std::string::npos);
  CHECK(message.find("expected_version is -7") != std::string::npos);
  CHECK(message.find("expected_offset is -1") != std::string::npos);
  CHECK(message.find("expected_offset needs a partition or a key") != std::string::npos);
  CHECK(ReasonOf(plain.Latest("a").status()) == ErrorReason::kNoKeyIndex);

  const Topic compacted =
      *log.OpenTopic("compacted", {.partitions = 2, .cleanup_policy = CleanupPolicy::kCompact});
  CHECK(ReasonOf(compacted.Append({.value = "v"}).status()) == ErrorReason::kInvalidOption);
  CHECK(compacted.Append({.key = "a", .value = "v", .partition = 1}).ok());
  CHECK(compacted.Append({.key = "a", .value = "v", .partition = 0}).ok());
  CHECK(log.AlterTopic("compacted", {.partitions = 3}, {.force = true}).ok());

  const Topic indexed = OpenIndexed(&log, 2);
  const int32_t home = indexed.Append({.key = "a", .value = "v"})->partition;
  CHECK(indexed.Append({.key = "a", .value = "v", .partition = home}).ok());
  CHECK(ReasonOf(indexed.Append({.key = "a", .value = "v", .partition = 1 - home}).status()) ==
        ErrorReason::kInvalidOption);
  CHECK(ReasonOf(log.AlterTopic("t", {.partitions = 3})) == ErrorReason::kInvalidOption);
  CHECK(ReasonOf(indexed.Latest(nullptr).status()) == ErrorReason::kInvalidOption);
}

TEST_CASE("kNoRecord conflicts with any record of the key, even a tombstone", "[scenario]") {
  Place place(AnyWorld());
  Log log = OpenLog(place.options());
  const Topic topic = OpenIndexed(&log);
  const ProducerRecord first = {.key = "a", .value = "placed", .expected_version = kNoRecord};
  CHECK(Append(topic, first) == 0);
  CHECK(Append(topic, {.key = "a", .expected_version = 0}) == 1);

  Producer producer = *log.NewProducer();
  REQUIRE(producer.Send(topic, first).ok());
  for (const absl::Status& status :
       {topic.Append(first).status(), topic.AppendAll({&first, 1}),
        log.Write(WriteBatch().Append(topic, first)),
        log.Write(WriteBatch().ExpectVersion(topic, "a", kNoRecord)), producer.Flush()}) {
    CHECK(ReasonOf(status) == ErrorReason::kConflict);
    CHECK(ActualOffset(status) == 1);
  }
  CHECK(History(topic, "a", kNoRecord + 1) == Values{"placed", "-"});
  CHECK(log.Write(WriteBatch().ExpectVersion(topic, "b", kNoRecord)).ok());
  CHECK(Append(topic, {.key = "a", .value = "2", .expected_version = Latest(topic, "a").offset}) ==
        2);
}

TEST_CASE("History across many segments matches a full scan",
          "[scenario][promise:key-history][once]") {
  Place place(AnyWorld());
  std::mt19937 random(GENERATE(1u, 2u, 3u));
  Log log = OpenLog(place.options());
  const Topic topic =
      *log.OpenTopic("t", {.segment_bytes = 64 << 10, .batch_bytes = 1 << 10, .key_index = true});
  std::map<std::string, Values> expected;
  for (int i = 0; i < 3000; ++i) {
    const std::string key = std::to_string(random() % 200);
    const std::string value = std::to_string(i) + std::string(random() % 200, 'x');
    Append(topic, {.key = key, .value = value});
    expected[key].push_back(value);
    if (i % 100 != 0) continue;
    CHECK(Latest(topic, key).value == value);
  }
  REQUIRE(log.DescribeTopic("t")->partitions[0].bytes > 256 << 10);
  for (const auto& [key, values] : expected) {
    CHECK(Latest(topic, key).value == values.back());
    CHECK(History(topic, key) == values);
  }
}

TEST_CASE("concurrent updates with expected_version lose no increments",
          "[scenario][promise:version]") {
  Place place(AnyWorld());
  Log log = OpenLog(place.options());
  const Topic topic =
      *log.OpenTopic("t", {.partitions = 2, .durability = Durability::kProcess, .key_index = true});
  constexpr int kThreads = 4;
  constexpr int kIncrements = 200;
  const auto increment = [&topic](const std::string& key) {
    for (;;) {
      const Record latest = *topic.Latest(key);
      const int count = latest.value.has_value() ? std::stoi(*latest.value) : 0;
      const std::string next = std::to_string(count + 1);
      const absl::Status appended =
          topic.Append({.key = key, .value = next, .expected_version = latest.offset}).status();
      if (!absl::IsAborted(appended)) return appended;
    }
  };
  std::atomic<int> failed = 0;
  std::vector<std::thread> threads;
  for (int thread = 0; thread < kThreads; ++thread) {
    threads.emplace_back([&] {
      for (int i = 0; i < kIncrements; ++i) {
        if (!increment(i % 2 == 0 ? "a" : "b").ok()) ++failed;
      }
    });
  }
  for (std::thread& thread : threads) thread.join();
  CHECK(failed == 0);
  CHECK(Latest(topic, "a").value == std::to_string(kThreads * kIncrements / 2));
  CHECK(Latest(topic, "b").value == std::to_string(kThreads * kIncrements / 2));
}

TEST_CASE("ExpectVersion prevents write skew between two concurrent writes",
          "[scenario][promise:version]") {
  Place place(AnyWorld());
  Log log = OpenLog(place.options());
  const Topic topic = *log.OpenTopic("t", {.partitions = 8, .key_index = true});
  // The classic write skew example: two doctors are on call, and each may leave only if the other
  // remains.
  const auto leave = [&](const std::string& who, const std::string& other, int64_t version) {
    WriteBatch batch;
    batch.ExpectVersion(topic, other, version)
        .Append(topic, {.key = who, .value = "off", .expected_version = version});
    return log.Write(batch);
  };
  for (int day = 0; day < 100; ++day) {
    const std::string ann = "ann" + std::to_string(day);
    const std::string bob = "bob" + std::to_string(day);
    absl::Status ann_left;
    std::thread thread([&] { ann_left = leave(ann, bob, kNoValue); });
    const absl::Status bob_left = leave(bob, ann, kNoValue);
    thread.join();
    REQUIRE(ann_left.ok() != bob_left.ok());
    REQUIRE(absl::IsAborted(ann_left.ok() ? bob_left : ann_left));
  }
}

TEST_CASE("segment files that cannot be deleted do not break key lookups or appends",
          "[scenario]") {
  MemoryFileSystem memory;
  FaultFileSystem files(&memory);
  Log log = *Log::Open({.directory = "log", .file_system = &files});
  const Topic topic = *log.OpenTopic("t", {.segment_bytes = 64 << 10, .key_index = true});
  for (int i = 0; i < 20; ++i) {
    REQUIRE(topic.Append({.key = std::to_string(i), .value = std::string(20'000, 'x')}).ok());
  }
  files.FailAll("Remove", FaultFileSystem::Fault::kIoError);
  CHECK_FALSE(topic.DeleteRecords(0, 10).ok());
  CHECK_FALSE(topic.DeleteRecords(0, 10).ok());  // the files still exist
  files.Heal();
  CHECK(Latest(topic, "never").offset == kNoValue);
  CHECK(topic.Append({.key = "new", .value = "v", .expected_version = kNoValue}).ok());
  CHECK(topic.DeleteRecords(0, 15).ok());
}

TEST_CASE("History accepts a negative start offset, and a key that aliases its output buffer",
          "[scenario]") {
  Log log = OpenLog({.memory = true});
  const Topic topic = OpenIndexed(&log);
  for (const char* value : {"1", "2"}) Append(topic, {.key = "a", .value = value});
  CHECK(History(topic, "a", kNoValue) == Values{"1", "2"});
  ConsumerRecords records;
  REQUIRE(topic.History("a", 0, &records).ok());
  REQUIRE(topic.History(records[0].key(), 0, &records).ok());  // the call clears this key
  CHECK(records.size() == 2);
}

TEST_CASE("key lookups are correct after key_index is disabled and enabled again", "[scenario]") {
  Log log = OpenLog({.memory = true});
  const Topic topic = OpenIndexed(&log);
  Append(topic, {.key = "a", .value = "1"});
  CHECK(Latest(topic, "a").value == "1");
  REQUIRE(log.AlterTopic("t", {.key_index = false}).ok());
  Append(topic, {.key = "a", .value = "2"});
  REQUIRE(log.AlterTopic("t", {.key_index = true}).ok());
  CHECK(Latest(topic, "a").value == "2");
}

TEST_CASE("ExpectVersion with kAnyOffset always succeeds", "[scenario]") {
  Log log = OpenLog({.memory = true});
  const Topic topic = OpenIndexed(&log);
  Append(topic, {.key = "a", .value = "1"});
  WriteBatch batch;
  batch.ExpectVersion(topic, "a", kAnyOffset).Append(topic, {.key = "b", .value = "2"});
  CHECK(log.Write(batch).ok());
}

}  // namespace
}  // namespace eventlog::test
