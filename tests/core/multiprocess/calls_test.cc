// Tests that logs, topics and producers behave the same in an owner, in a guest, and in a guest
// that has become the owner.
#include <poll.h>

#include <atomic>
#include <filesystem>
#include <string>
#include <thread>
#include <vector>

#include "core/multiprocess/processes.h"
#include "eventlog/metrics.h"
#include "support/prometheus.h"

namespace eventlog::test {
namespace {

TEST_CASE("every process of a shared log immediately reads what any process has appended",
          "[shared][promise:shared-reads]") {
  const Durability durability = GENERATE(Durability::kDisk, Durability::kProcess);
  TwoProcesses two;
  const Topic topic = Must(two.log.OpenTopic("t", {.durability = durability}));
  Consumer consumer = Must(two.log.NewConsumer({.topics = {"t"}}));
  two.ChangeOwner();
  const Topic theirs = Must(two.other.OpenTopic("t"));
  Consumer their_consumer = Must(two.other.NewConsumer({.topics = {"t"}}));
  ConsumerRecords records;
  for (int i = 0; i < 50; ++i) {
    const std::string value = std::to_string(i);
    const RecordMetadata stored =
        Must((i % 2 == 0 ? topic : theirs)
                 .Append({.key = "k", .value = value, .headers = {{"h", "v"}}}));
    CHECK(stored.offset == i);
    CHECK(Must(topic.GetWatermarks(0)).high_watermark == i + 1);
    for (Consumer* const each : {&consumer, &their_consumer}) {
      Must(each->Poll(absl::ZeroDuration(), &records));
      REQUIRE(ValuesOf(records) == Values{value});
      CHECK(records[0].key() == "k");
      CHECK(records[0].headers().Last("h") == "v");
      CHECK(records[0].timestamp() == stored.timestamp);
    }
  }
}

TEST_CASE("a guest reads its own writes while the owner appends continuously", "[shared]") {
  const SharedLogDir place;
  Log owner = place.Open();
  Log guest = place.Open();
  const TopicOptions small = {.durability = Durability::kProcess, .segment_bytes = 1 << 20};
  const Topic busy = Must(owner.OpenTopic("t", small));
  const Topic topic = Must(guest.OpenTopic("t"));
  const std::jthread writer([&](const std::stop_token& stop) {
    for (int i = 0; !stop.stop_requested() && busy.Append({.value = "filler"}).ok(); ++i) {
      if (i % 100 == 0) absl::SleepFor(absl::Microseconds(50));
    }
  });
  Consumer consumer = Must(guest.NewConsumer({.topics = {"t"}, .max_poll_records = 1}));
  ConsumerRecords records;
  for (int i = 0; i < 1000; ++i) {
    const std::string value = std::to_string(i);
    Must(consumer.Seek(OffsetSpec::At(Must(topic.Append({.value = value})).offset)));
    Must(consumer.Poll(absl::ZeroDuration(), &records));
    REQUIRE(ValuesOf(records) == Values{value});
  }
}

TEST_CASE("an append by another process wakes a blocked Poll and signals ReadyFd", "[shared]") {
  TwoProcesses two;
  Must(two.log.OpenTopic("t"));
  Consumer consumer = Must(two.log.NewConsumer({.topics = {"t"}}));
  two.ChangeOwner();
  const Topic theirs = Must(two.other.OpenTopic("t"));
  ConsumerRecords records;
  {
    const std::jthread late([&] {
      absl::SleepFor(absl::Milliseconds(20));
      theirs.Append({.value = "first"}).IgnoreError();
    });
    Must(consumer.Poll(absl::InfiniteDuration(), &records));
    CHECK(ValuesOf(records) == Values{"first"});
  }
  pollfd ready = {Must(consumer.ReadyFd()), POLLIN, 0};
  Must(consumer.Poll(absl::ZeroDuration(), &records));
  Must(theirs.Append({.value = "second"}));
  CHECK(poll(&ready, 1, 60'000) == 1);
  Must(consumer.Poll(absl::ZeroDuration(), &records));
  CHECK(ValuesOf(records) == Values{"second"});
}

TEST_CASE("when two processes expect the same version, the second gets a conflict", "[shared]") {
  TwoProcesses two;
  const Topic topic = Must(two.log.OpenTopic("t", {.key_index = true}));
  const Topic notes = Must(two.log.OpenTopic("notes"));
  Must(topic.Append({.key = "k", .value = "first", .expected_version = kNoValue}));
  two.ChangeOwner();
  Must(Must(two.other.OpenTopic("t"))
           .Append({.key = "k", .value = "theirs", .expected_version = 0}));
  const absl::Status late =
      topic.Append({.key = "k", .value = "late", .expected_version = 0}).status();
  CheckError(late, ErrorReason::kConflict);
  CHECK(ActualOffset(late) == 1);
  CHECK(Must(topic.Latest("k")).value == "theirs");

  const TopicPartitionOffset offset = {"t", 0, 2};
  const auto write = [&](int64_t version) {
    WriteBatch batch;
    batch.Append(notes, {.value = "note"}).CommitOffsets({.group = "g"}, {&offset, 1});
    return two.log.Write(batch.ExpectVersion(topic, "k", version));
  };
  CHECK(FailedIndex(write(0)) == 2);
  CHECK(Must(two.other.ListGroups()).empty());
  Must(write(1));
  CHECK(ReadTopic(&two.other, "notes") == Values{"note"});
  CHECK(Must(two.other.CommittedOffsets("g")) == std::vector{offset});
  CHECK(Must(two.log.CommittedOffsets("g")) == std::vector{offset});
  ConsumerRecords history;
  Must(topic.History("k", 0, &history));
  CHECK(ValuesOf(history) == Values{"first", "theirs"});
}

TEST_CASE("topic changes and deletions are visible to all processes of a shared log", "[shared]") {
  TwoProcesses two;
  const Topic topic = Must(two.log.CreateTopic("t"));
  two.ChangeOwner();
  CheckError(two.log.CreateTopic("t").status(), ErrorReason::kTopicExists);
  const absl::Status mismatch = two.log.OpenTopic("t", {.partitions = 2}).status();
  CheckError(mismatch, ErrorReason::kConfigMismatch);
  CHECK(mismatch.message() == "existing topic t: partitions is 1, but 2 was requested");
  CheckError(two.log.CreateTopic("a b").status(), ErrorReason::kInvalidTopicName);
  CheckError(two.log.DeleteTopic("__consumer_offsets"), ErrorReason::kReservedTopic);
  Must(two.log.AlterTopic("t", {.partitions = 2, .retention = absl::Hours(3)}));
  CHECK(topic.partitions() == 2);
  CHECK(Must(two.other.DescribeTopic("t")).options.retention == absl::Hours(3));
  Must(two.other.AlterTopic("t", {.partitions = 3}));
  Must(topic.Append({.value = "in the new one", .partition = 2}));
  CHECK(two.log.cluster_id() == two.other.cluster_id());

  Must(two.other.DeleteTopic("t"));
  Must(two.other.CreateTopic("t"));
  CheckError(topic.Append({.value = "not in its namesake"}).status(), ErrorReason::kUnknownTopic);
  CHECK(ReadTopic(&two.log, "t").empty());
  Must(two.log.DeleteTopic("t"));
  CHECK(Must(two.other.ListTopics()).empty());
  CheckError(two.log.DeleteTopic("t"), ErrorReason::kUnknownTopic);
}

TEST_CASE("a guest can append to a topic that the owner is creating concurrently", "[shared]") {
  constexpr int kTopics = 200;
  const SharedLogDir place;
  Log owner = place.Open();
  Log guest = place.Open();
  const std::jthread creator([&] {
    for (int i = 0; i < kTopics; ++i) owner.OpenTopic(std::to_string(i)).IgnoreError();
  });
  for (int i = 0; i < kTopics; ++i) {
    Must(Must(guest.OpenTopic(std::to_string(i))).Append({.value = "v"}));
  }
}

TEST_CASE("any process of a shared log can delete records, compact, run maintenance and back up",
          "[shared]") {
  TwoProcesses two;
  const Topic plain = Must(two.log.OpenTopic("plain"));
  const Topic keyed = Must(two.log.OpenTopic("keyed", {.cleanup_policy = CleanupPolicy::kCompact}));
  two.ChangeOwner();
  for (const char* const value : {"a", "b", "c"}) {
    Must(plain.Append({.value = value}));
    Must(keyed.Append({.key = "k", .value = value}));
  }
  Must(plain.DeleteRecords(0, 2));
  CHECK(Must(plain.ListOffsets(OffsetSpec::Earliest())).at(0).offset == 2);
  Must(keyed.Compact());
  Must(two.log.RunMaintenance());
  Must(two.log.Reopen());
  Must(two.log.CheckWritable());
  const TempDir backups;
  Must(two.log.Backup(backups / "copy"));
  Log copy = OpenBackupAsLog({.directory = backups / "copy"});
  for (Log* const log : {&two.log, &two.other, &copy}) {
    CHECK(ReadTopic(log, "plain") == Values{"c"});
    CHECK(ReadTopic(log, "keyed") == Values{"c"});
  }
}

TEST_CASE("an idle guest or reader closes deleted segments to free their space", "[shared]") {
  const SharedLogDir place;
  Log owner = place.Open();
  const Topic topic = Must(owner.OpenTopic("t", {.segment_bytes = 1 << 20}));
  for (int i = 0; i < 10; ++i) Must(topic.Append({.value = std::string(500'000, 'v')}));
  Log guest = GENERATE(false, true)
                  ? OpenLog({.directory = place.directory(), .open_mode = OpenMode::kReadOnly})
                  : place.Open({}, {.check_interval = absl::Milliseconds(10)});
  CHECK(ReadTopic(&guest, "t").size() == 10);
  absl::SleepFor(absl::Milliseconds(20));  // let pending notifications arrive
  Must(topic.DeleteRecords(0, 9));
  CHECK(Eventually([] {
    const std::filesystem::directory_iterator open("/proc/self/fd");
    return std::none_of(begin(open), end(open), [](const auto& descriptor) {
      std::error_code closed;
      return std::filesystem::read_symlink(descriptor, closed).string().ends_with(".log (deleted)");
    });
  }));
}

TEST_CASE("Close closes the directory and all its files while handles still exist", "[shared]") {
  TwoProcesses two;
  const TempDir alone;
  Log exclusive = OpenLog({.directory = alone / "log"});
  const Topic topics[] = {Must(two.log.OpenTopic("t")), Must(exclusive.OpenTopic("t"))};
  for (const Topic& topic : topics) Must(topic.Append({.value = "v"}));
  CHECK(ReadTopic(&two.log, "t").size() == 1);
  Log reader = OpenLog({.directory = two.place.directory(), .open_mode = OpenMode::kReadOnly});
  CHECK(Eventually([&] { return ReadTopic(&reader, "t").size() == 1; }));
  two.ChangeOwner();

  for (Log* log : {&reader, &exclusive, &two.log, &two.other}) Must(log->Close());
  for (const auto& descriptor : std::filesystem::directory_iterator("/proc/self/fd")) {
    std::error_code closed;
    CHECK_THAT(std::filesystem::read_symlink(descriptor, closed).string(),
               !Catch::StartsWith(two.place.directory()) && !Catch::StartsWith(alone / "log") &&
                   !Catch::EndsWith("inotify"));
  }
}

TEST_CASE("a producer preserves record order across an owner failover", "[shared]") {
  TwoProcesses two;
  const Topic topic = Must(two.log.OpenTopic("t"));
  Producer producer = Must(two.log.NewProducer({.buffer_bytes = 1 << 20}));
  constexpr int kRecords = 4000;
  std::atomic<int> in_order = 0;
  Values values;
  for (int i = 0; i < kRecords; ++i) {
    if (i == kRecords / 2) two.ChangeOwner();
    const std::string& value = values.emplace_back(std::to_string(i) + std::string(500, '.'));
    Must(producer.Send(topic, {.value = value},
                       [&, i](const absl::StatusOr<RecordMetadata>& stored) {
                         if (stored.ok() && stored->offset == i && in_order == i) ++in_order;
                       }));
  }
  Must(producer.Flush());
  CHECK(in_order == kRecords);
  Must(producer.Send(topic, {.value = values.emplace_back("sent before Close")}));
  Must(two.log.Close());
  CHECK((ReadTopic(&two.other, "t") == values));
  CheckError(topic.Append({.value = "late"}).status(), ErrorReason::kClosed);
  CHECK_FALSE(two.log.is_owner());
}

TEST_CASE("metrics and log events report which process is the owner", "[shared]") {
  const SharedLogDir place;
  EventRecorder owner_events;
  EventRecorder guest_events;
  Log owner = place.Open(owner_events.observer());
  Log guest = place.Open(guest_events.observer());
  const auto metric = [](const Log& log, const std::string& name) {
    return PrometheusReader::Read(PrometheusText(log)).at("eventlog_shared_" + name);
  };
  CHECK(owner_events.Await(LogEvent::Kind::kOwner) == "this process is the owner of the log");
  CHECK(metric(owner, "owner") == 1);
  CHECK(metric(owner, "guests") == 1);
  CHECK(metric(guest, "owner") == 0);
  CHECK(metric(guest, "owner_available") == 1);
  CHECK(guest_events.Of(LogEvent::Kind::kOwner).empty());
  Must(owner.Close());
  CHECK(guest_events.Await(LogEvent::Kind::kOwner) == "this process has taken over the log");
  CHECK(metric(guest, "owner") == 1);
  CHECK(metric(guest, "guests") == 0);
}

TEST_CASE("a full batch ends the linger time in every process", "[shared]") {
  TwoProcesses two;
  const Topic topic = Must(two.log.OpenTopic("t", {.linger = absl::Minutes(5)}));
  Producer producer = Must(two.log.NewProducer());
  two.ChangeOwner();
  const std::string value(1000, 'v');
  for (int i = 0; i < 200; ++i) Must(producer.Send(topic, {.value = value}));
  REQUIRE(Eventually([&] { return Must(topic.GetWatermarks(0)).high_watermark >= 130; }));
}

}  // namespace
}  // namespace eventlog::test
