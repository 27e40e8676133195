// Tests of consumer positions and of blocking polls.
#include <sys/resource.h>

#include <atomic>
#include <chrono>
#include <string>
#include <thread>
#include <vector>

#include "absl/synchronization/notification.h"
#include "eventlog/testing/manual_clock.h"
#include "support/catch.h"
#include "support/eventually.h"
#include "support/worlds.h"

namespace eventlog::test {
namespace {

void Fill(const Topic& topic, int count, int32_t partition = 0) {
  for (int i = 0; i < count; ++i) {
    REQUIRE(topic
                .Append({.value = std::to_string(i),
                         .timestamp = absl::FromUnixSeconds(1000 + i),
                         .partition = partition})
                .ok());
  }
}

double CpuSeconds() {
  rusage usage{};
  getrusage(RUSAGE_SELF, &usage);
  const auto seconds = [](const timeval& time) {
    return static_cast<double>(time.tv_sec) + static_cast<double>(time.tv_usec) / 1e6;
  };
  return seconds(usage.ru_utime) + seconds(usage.ru_stime);
}

absl::Duration TimeOf(const std::function<void()>& call) {
  const auto start = std::chrono::steady_clock::now();
  call();
  return absl::FromChrono(std::chrono::steady_clock::now() - start);
}

TEST_CASE("a blocked Poll returns when a record is appended", "[scenario]") {
  Place place(AnyWorld());
  Log log = OpenLog(place.options());
  auto topic = log.OpenTopic("t", {.partitions = 3});
  auto consumer = log.NewConsumer({.topics = {"t"}});
  std::thread producer([&] {
    std::this_thread::sleep_for(std::chrono::milliseconds(50));
    static_cast<void>(topic->Append({.value = "now", .partition = 2}).status());
  });
  ConsumerRecords records;
  absl::Status polled;
  const absl::Duration took = TimeOf([&] { polled = consumer->Poll(absl::Seconds(30), &records); });
  producer.join();
  CHECK(polled.ok());
  REQUIRE(records.size() == 1);
  CHECK(records[0].value() == "now");
  CHECK(took < absl::Seconds(5));
}

// Only Poll can complete the producer's records here, either immediately or after their linger
// time.
TEST_CASE("a blocked Poll runs maintenance if the log has no background thread", "[scenario]") {
  Place place(AnyWorld());
  LogOptions options = place.options();
  options.background_thread = false;
  Log log = OpenLog(std::move(options));
  const absl::Duration linger = GENERATE(absl::ZeroDuration(), absl::Milliseconds(50));
  const Topic topic = *log.OpenTopic("t", {.linger = linger});
  Producer producer = *log.NewProducer();
  Consumer consumer = *log.NewConsumer({.topics = {"t"}});
  ShareConsumer worker = *log.NewShareConsumer({.group = "g", .topics = {"t"}});
  ConsumerRecords records;
  REQUIRE(producer.Send(topic, {.value = "before"}).ok());
  REQUIRE(consumer.Poll(absl::Seconds(30), &records).ok());
  REQUIRE(records.size() == 1);
  REQUIRE(worker.Poll(absl::Seconds(30), &records).ok());
  REQUIRE(records.size() == 1);
  REQUIRE(worker.Accept(records[0]).ok());

  const bool of_queue = GENERATE(true, false);
  std::thread sender([&] {
    std::this_thread::sleep_for(std::chrono::milliseconds(50));
    static_cast<void>(producer.Send(topic, {.value = "meanwhile"}));
  });
  const absl::Status polled = of_queue ? worker.Poll(absl::Seconds(30), &records)
                                       : consumer.Poll(absl::Seconds(30), &records);
  sender.join();
  CHECK(polled.ok());
  REQUIRE(records.size() == 1);
  CHECK(records[0].value() == "meanwhile");
}

TEST_CASE("a blocked Poll uses no CPU time", "[scenario]") {
  Place place(AnyWorld());
  Log log = OpenLog(place.options());
  auto topic = log.OpenTopic("t", {.partitions = 3});
  auto consumer = log.NewConsumer({.topics = {"t"}});
  ConsumerRecords records;
  absl::Status polled;
  const double before = CpuSeconds();
  const absl::Duration took =
      TimeOf([&] { polled = consumer->Poll(absl::Milliseconds(300), &records); });
  const double burned = CpuSeconds() - before;
  CHECK(polled.ok());
  CHECK(records.empty());
  CHECK(records.caught_up());
  CHECK(took >= absl::Milliseconds(290));
  CHECK(burned < 0.1);
}

// A spinning thread reads the clock continuously, however little CPU time it receives.
struct CountingClock final : Clock {
  absl::Time Now() override { return System()->Now(); }
  absl::Duration Monotonic() override {
    if (std::this_thread::get_id() == thread) ++reads;
    return System()->Monotonic();
  }

  const std::thread::id thread = std::this_thread::get_id();
  int64_t reads = 0;
};

TEST_CASE("Poll spins for the configured time and then sleeps", "[scenario][not-remote]") {
  Place place(AnyWorld());
  CountingClock clock;
  LogOptions options = place.options();
  options.clock = &clock;
  Log log = OpenLog(std::move(options));
  auto topic = log.OpenTopic("t", {.partitions = 3});
  auto consumer = log.NewConsumer({.topics = {"t"}, .tuning = {.spin = absl::Milliseconds(200)}});
  ConsumerRecords records;
  const auto burned_by = [&](absl::Duration timeout) {
    const double before = CpuSeconds();
    CHECK(TimeOf([&] { CHECK(consumer->Poll(timeout, &records).ok()); }) >= timeout);
    return CpuSeconds() - before;
  };
  CHECK(burned_by(absl::Milliseconds(100)) < 0.15);
  // On a busy machine, the thread may not be scheduled during a spin phase.
  CHECK(Eventually([&] {
    clock.reads = 0;
    CHECK(burned_by(absl::Milliseconds(700)) < 0.4);
    return clock.reads > 50;
  }));
  CHECK(records.caught_up());
}

TEST_CASE("Poll sees appends and Wakeup both during and after its spin phase", "[scenario]") {
  Place place(AnyWorld());
  Log log = OpenLog(place.options());
  auto topic = log.OpenTopic("t");
  auto consumer =
      log.NewConsumer({.topics = {"t"},
                       .tuning = {.spin = GENERATE(absl::Milliseconds(20), absl::Seconds(20),
                                                   absl::InfiniteDuration())}});
  absl::Notification polled;
  std::thread producer([&] {
    std::this_thread::sleep_for(std::chrono::milliseconds(100));
    static_cast<void>(topic->Append({.value = "now"}).status());
    polled.WaitForNotification();
    std::this_thread::sleep_for(std::chrono::milliseconds(50));
    consumer->Wakeup();
  });
  ConsumerRecords records;
  CHECK(consumer->Poll(absl::InfiniteDuration(), &records).ok());
  polled.Notify();
  CHECK(records.size() == 1);
  CHECK(ReasonOf(consumer->Poll(absl::InfiniteDuration(), &records)) == ErrorReason::kWokenUp);
  producer.join();
}

TEST_CASE("closing the log or deleting the topic wakes a blocked Poll", "[scenario]") {
  Place place(AnyWorld());
  Log log = OpenLog(place.options());
  auto topic = log.OpenTopic("t");
  const absl::Duration spin = GENERATE(absl::ZeroDuration(), absl::InfiniteDuration());
  auto consumer = log.NewConsumer({.topics = {"t"}, .tuning = {.spin = spin}});
  const bool close = GENERATE(true, false);
  std::thread closer([&] {
    std::this_thread::sleep_for(std::chrono::milliseconds(50));
    static_cast<void>(close ? log.Close() : log.DeleteTopic("t"));
  });
  ConsumerRecords records;
  const absl::Status polled = consumer->Poll(absl::InfiniteDuration(), &records);
  closer.join();
  CHECK(ReasonOf(polled) == (close ? ErrorReason::kClosed : ErrorReason::kUnknownTopic));
}

TEST_CASE("Poll advances a manual clock by its timeout instead of waiting", "[scenario]") {
  Place place(AnyWorld());
  ManualClock clock;
  LogOptions options = place.options();
  options.clock = &clock;
  Log log = OpenLog(std::move(options));
  auto topic = log.OpenTopic("t");
  auto consumer = log.NewConsumer({.topics = {"t"}});
  ConsumerRecords records;
  const absl::Duration before = clock.Monotonic();
  absl::Status polled;
  const absl::Duration took = TimeOf([&] { polled = consumer->Poll(absl::Hours(2), &records); });
  CHECK(polled.ok());
  CHECK(records.empty());
  CHECK(clock.Monotonic() - before == absl::Hours(2));
  CHECK(took < absl::Seconds(20));
  REQUIRE(topic->Append({.value = "v"}).ok());
  REQUIRE(consumer->Poll(absl::Hours(2), &records).ok());
  CHECK(clock.Monotonic() - before == absl::Hours(2));  // a record is available, so no wait
  CHECK(records[0].timestamp() == clock.Now());
}

TEST_CASE("Seek resolves every kind of OffsetSpec", "[scenario]") {
  Place place(AnyWorld());
  Log log = OpenLog(place.options());
  auto topic = log.OpenTopic("t", {.partitions = 2});
  Fill(*topic, 10);
  auto consumer = log.NewConsumer({.topics = {"t"}});
  const TopicPartition zero{"t", 0};
  const auto position_after = [&](OffsetSpec spec) {
    const absl::Status sought = consumer->Seek(zero, spec);
    INFO(sought);
    CHECK(sought.ok());
    return *consumer->Position(zero);
  };
  CHECK(*consumer->Position(zero) == 0);
  CHECK(position_after(OffsetSpec::Latest()) == 10);
  CHECK(position_after(OffsetSpec::Earliest()) == 0);
  CHECK(position_after(OffsetSpec::At(7)) == 7);
  CHECK(position_after(OffsetSpec::At(10)) == 10);
  CHECK(position_after(OffsetSpec::Last(3)) == 7);
  CHECK(position_after(OffsetSpec::Last(99)) == 0);
  CHECK(position_after(OffsetSpec::Last(-5)) == 10);
  CHECK(position_after(OffsetSpec::ForTimestamp(absl::FromUnixMillis(1'003'001))) == 4);
  CHECK(position_after(OffsetSpec::ForTimestamp(absl::FromUnixSeconds(2000))) == 10);
  ConsumerRecords records;
  REQUIRE(consumer->Seek(zero, OffsetSpec::At(8)).ok());
  REQUIRE(consumer->Poll(absl::ZeroDuration(), &records).ok());
  REQUIRE(records.size() == 2);
  CHECK(records[0].offset() == 8);
  CHECK(ReasonOf(consumer->Seek({"t", 5}, OffsetSpec::Earliest())) ==
        ErrorReason::kUnknownPartition);
  CHECK(ReasonOf(consumer->Position({"u", 0}).status()) == ErrorReason::kUnknownPartition);
}

TEST_CASE("Seek rejects an out-of-range offset and reports the nearest valid one", "[scenario]") {
  Place place(AnyWorld());
  Log log = OpenLog(place.options());
  auto topic = log.OpenTopic("t");
  Fill(*topic, 10);
  auto consumer = log.NewConsumer({.topics = {"t"}});
  REQUIRE(consumer->Seek(OffsetSpec::At(4)).ok());
  const absl::Status beyond = consumer->Seek(OffsetSpec::At(11));
  CHECK(absl::IsOutOfRange(beyond));
  CHECK(ReasonOf(beyond) == ErrorReason::kBeyondHighWatermark);
  CHECK(ActualOffset(beyond) == 10);
  const absl::Status below = consumer->Seek(OffsetSpec::At(-1));
  CHECK(ReasonOf(below) == ErrorReason::kBelowLogStart);
  CHECK(ActualOffset(below) == 0);
  const absl::Status listed = consumer->Seek(std::vector<TopicPartitionOffset>{{"t", 0, 11}});
  CHECK(ReasonOf(listed) == ErrorReason::kBeyondHighWatermark);
  CHECK(*consumer->Position({"t", 0}) == 4);
  CHECK(ReasonOf(log.NewConsumer({.topics = {"t"}, .from = OffsetSpec::At(11)}).status()) ==
        ErrorReason::kBeyondHighWatermark);
}

TEST_CASE("Seek moves all partitions or none", "[scenario]") {
  Place place(AnyWorld());
  Log log = OpenLog(place.options());
  auto topic = log.OpenTopic("t", {.partitions = 2});
  Fill(*topic, 10, 0);
  Fill(*topic, 3, 1);
  auto consumer = log.NewConsumer({.topics = {"t"}});
  CHECK_FALSE(consumer->Seek(OffsetSpec::At(5)).ok());
  CHECK(*consumer->Position({"t", 0}) == 0);
  CHECK_FALSE(consumer->Seek(std::vector<TopicPartitionOffset>{{"t", 0, 5}, {"t", 1, 5}}).ok());
  CHECK(*consumer->Position({"t", 0}) == 0);
  CHECK(consumer->Seek(std::vector<TopicPartitionOffset>{{"t", 0, 5}, {"t", 1, 2}}).ok());
  CHECK(*consumer->Position({"t", 0}) == 5);
  CHECK(*consumer->Position({"t", 1}) == 2);
}

TEST_CASE("Assign replaces the whole assignment or changes nothing", "[scenario]") {
  Place place(AnyWorld());
  Log log = OpenLog(place.options());
  auto topic = log.OpenTopic("t", {.partitions = 3});
  for (int32_t partition = 0; partition < 3; ++partition) Fill(*topic, 10, partition);
  auto consumer = Must(log.NewConsumer({}));
  CHECK(consumer.Assignment().empty());
  REQUIRE(consumer.Assign({{"t", 1}, {"t", 0}}).ok());
  CHECK(consumer.Assignment() == std::vector<TopicPartition>{{"t", 0}, {"t", 1}});
  REQUIRE(consumer.Seek({"t", 1}, OffsetSpec::At(6)).ok());
  CHECK(ReasonOf(consumer.Assign({{"t", 1}, {"t", 7}})) == ErrorReason::kUnknownPartition);
  CHECK(ReasonOf(consumer.Assign({{"t", 1}, {"u", 0}})) == ErrorReason::kUnknownTopic);
  CHECK(ReasonOf(consumer.Assign({{"t", 2}, {"t", 2}})) == ErrorReason::kInvalidOption);
  CHECK(consumer.Assignment() == std::vector<TopicPartition>{{"t", 0}, {"t", 1}});
  CHECK(*consumer.Position({"t", 1}) == 6);
  REQUIRE(consumer.Assign({{"t", 2}, {"t", 1}}).ok());
  CHECK(*consumer.Position({"t", 1}) == 6);
  CHECK(*consumer.Position({"t", 2}) == 0);
  auto subscribed = log.NewConsumer({.topics = {"t"}});
  CHECK(absl::IsFailedPrecondition(subscribed->Assign({{"t", 0}})));
}

TEST_CASE("a consumer without committed offsets starts according to auto_offset_reset",
          "[scenario]") {
  Place place(AnyWorld());
  Log log = OpenLog(place.options());
  auto topic = log.OpenTopic("t");
  Fill(*topic, 5);
  ConsumerRecords records;
  auto latest = log.NewConsumer(
      {.group = "l", .topics = {"t"}, .auto_offset_reset = AutoOffsetReset::kLatest});
  auto from_latest = log.NewConsumer({.topics = {"t"}, .from = OffsetSpec::Latest()});
  REQUIRE(topic->Append({.value = "after"}).ok());
  REQUIRE(latest->Poll(absl::ZeroDuration(), &records).ok());
  REQUIRE(records.size() == 1);
  CHECK(records[0].offset() == 5);
  REQUIRE(from_latest->Poll(absl::ZeroDuration(), &records).ok());
  CHECK(records.size() == 1);
  auto none = Must(log.NewConsumer(
      {.group = "n", .topics = {"t"}, .auto_offset_reset = AutoOffsetReset::kNone}));
  const absl::Status nowhere = none.Poll(absl::ZeroDuration(), &records);
  CHECK(absl::IsOutOfRange(nowhere));
  CHECK(records.empty());
  REQUIRE(none.Seek(OffsetSpec::At(2)).ok());
  REQUIRE(none.Poll(absl::ZeroDuration(), &records).ok());
  REQUIRE(!records.empty());
  CHECK(records[0].offset() == 2);
  REQUIRE(none.Commit(records[0]).ok());
  CHECK(none.Committed()->front().offset == 3);
  REQUIRE(none.Seek(OffsetSpec::Committed()).ok());
  CHECK(*none.Position({"t", 0}) == 3);
}

TEST_CASE("Seek and Poll detect truncation by leader epoch and report the diverging offset",
          "[scenario][promise:cut-position]") {
  Place place(GENERATE(World::kMemoryFileSystem, World::kDirectory));
  int32_t old_epoch = 0;
  {
    Log log = OpenLog(place.options());
    auto topic = log.OpenTopic("t");
    Fill(*topic, 4);
    auto consumer = log.NewConsumer({.topics = {"t"}});
    const ConsumerRecords records = MustPoll(*consumer);
    REQUIRE(!records.empty());
    old_epoch = records[0].leader_epoch();
  }
  Log log = OpenLog(place.options());
  auto topic = log.OpenTopic("t");
  Fill(*topic, 6);  // offsets 4 to 9 under the next epoch
  auto consumer = log.NewConsumer({.group = "g", .topics = {"t"}});
  const auto seek = [&](int64_t offset, int32_t epoch) {
    return consumer->Seek(std::vector<TopicPartitionOffset>{{"t", 0, offset, epoch, ""}});
  };
  CHECK(seek(4, old_epoch).ok());
  CHECK(seek(7, old_epoch + 1).ok());
  CHECK(seek(7, -1).ok());
  const absl::Status cut = seek(8, old_epoch);  // as if 4 to 7 were read in the old epoch
  CHECK(ReasonOf(cut) == ErrorReason::kLogTruncated);
  CHECK(ActualOffset(cut) == 4);
  REQUIRE(consumer->Commit(std::vector<TopicPartitionOffset>{{"t", 0, 8, old_epoch, ""}}).ok());
  REQUIRE(consumer->Close().ok());
  auto next = Must(log.NewConsumer({.group = "g", .topics = {"t"}}));
  ConsumerRecords records;
  const absl::Status polled = next.Poll(absl::ZeroDuration(), &records);
  CHECK(ReasonOf(polled) == ErrorReason::kLogTruncated);
  CHECK(ActualOffset(polled) == 4);
}

TEST_CASE("consumers miss no records while producers append concurrently", "[scenario]") {
  Place place(AnyWorld());
  Log log = OpenLog(place.options());
  auto topic = log.OpenTopic("t", {.partitions = 2,
                                   .durability = Durability::kProcess,
                                   .segment_bytes = 64 << 10,
                                   .batch_bytes = 2 << 10});
  constexpr int kRecords = 3000;
  std::atomic<int> failures{0};
  std::vector<std::thread> threads;
  for (int32_t partition = 0; partition < 2; ++partition) {
    threads.emplace_back([&, partition] {
      for (int i = 0; i < kRecords; ++i) {
        const std::string value = std::to_string(i) + std::string(100, '.');
        if (!topic->Append({.value = value, .partition = partition}).ok()) ++failures;
      }
    });
  }
  for (int reader = 0; reader < 3; ++reader) {
    threads.emplace_back([&] {
      auto consumer = log.NewConsumer({.topics = {"t"}});
      int64_t next[2] = {0, 0};
      ConsumerRecords records;
      while (consumer.ok() && next[0] + next[1] < 2 * kRecords) {
        if (!consumer->Poll(absl::Seconds(20), &records).ok() || records.empty()) break;
        for (const auto& record : records) {
          int64_t& expected = next[record.partition()];
          const bool right = record.offset() == expected &&
                             record.value().starts_with(std::to_string(expected) + ".");
          if (!right) ++failures;
          ++expected;
        }
      }
      if (next[0] + next[1] != 2 * kRecords) ++failures;
    });
  }
  for (std::thread& thread : threads) thread.join();
  CHECK(failures == 0);
}

TEST_CASE("concurrent appends fail with kUnknownTopic when their topic is deleted", "[scenario]") {
  Place place(AnyWorld());
  const Durability durability = GENERATE(Durability::kDisk, Durability::kProcess);
  Log log = OpenLog(place.options());
  for (int round = 0; round < 10; ++round) {
    auto topic = Must(log.OpenTopic("t", {.durability = durability}));
    std::atomic<int> wrong{0};
    std::vector<std::thread> threads;
    for (int i = 0; i < 3; ++i) {
      threads.emplace_back([&] {
        for (;;) {
          const auto appended = topic.Append({.value = std::string(100, 'x')});
          if (appended.ok()) continue;
          if (ReasonOf(appended.status()) != ErrorReason::kUnknownTopic) ++wrong;
          return;
        }
      });
    }
    std::this_thread::sleep_for(std::chrono::milliseconds(5));
    const absl::Status deleted = log.DeleteTopic("t");
    for (std::thread& thread : threads) thread.join();
    CHECK(deleted.ok());
    CHECK(wrong == 0);
  }
}

}  // namespace
}  // namespace eventlog::test
