// Tests consumers of many partitions, which stop checking those without records.
#include <thread>
#include <vector>

#include "support/catch.h"
#include "support/lab/rng.h"
#include "support/worlds.h"

namespace eventlog::test {
namespace {

constexpr int32_t kPartitions = 70;

struct WideConsumer {
  Log log = OpenLog({.memory = true});
  const Topic topic =
      *log.OpenTopic("t", {.partitions = kPartitions, .durability = Durability::kProcess});
  Consumer consumer = *log.NewConsumer({.topics = {"t"}, .max_poll_records = 3});
  ConsumerRecords records;
};

TEST_CASE_METHOD(WideConsumer, "a consumer of many partitions follows appends, seeks and pauses",
                 "[scenario]") {
  Rng rng(1);
  std::vector<int64_t> ends(kPartitions);
  std::vector<int64_t> positions(kPartitions);
  std::vector<bool> paused(kPartitions);
  for (int step = 0; step < 2000; ++step) {
    const std::size_t index = rng.Below(kPartitions);
    const TopicPartition partition = {"t", static_cast<int32_t>(index)};
    const uint64_t choice = rng.Below(32);
    if (choice < 12) {
      ends[index] = topic.Append({.value = "v", .partition = partition.partition})->offset + 1;
    } else if (choice == 12) {
      positions[index] = ends[index] / 2;
      REQUIRE(consumer.Seek(partition, OffsetSpec::At(positions[index])).ok());
    } else if (choice == 13) {
      paused[index].flip();
      REQUIRE((paused[index] ? consumer.Pause({partition}) : consumer.Resume({partition})).ok());
    } else {
      const auto has_records = [&] {
        for (std::size_t i = 0; i < ends.size(); ++i) {
          if (!paused[i] && positions[i] < ends[i]) return true;
        }
        return false;
      };
      const bool had_records = has_records();
      // Only a poll with a timeout deactivates partitions if there are no records.
      REQUIRE(consumer.Poll(absl::Nanoseconds(rng.Below(2)), &records).ok());
      REQUIRE(records.empty() == !had_records);
      for (const RecordView& record : records) {
        REQUIRE(record.offset() == positions[static_cast<std::size_t>(record.partition())]++);
      }
      REQUIRE(records.caught_up() == !has_records());
    }
  }
}

TEST_CASE_METHOD(WideConsumer, "a blocked consumer of many partitions misses no record",
                 "[scenario]") {
  constexpr int kRecords = 500;
  std::atomic<int> received = 0;
  std::atomic<bool> has_failed = false;
  std::thread writer([&] {
    for (int i = 0; i < kRecords && !has_failed; ++i) {
      has_failed = !topic.Append({.value = "v", .partition = i * 11 % kPartitions}).ok();
      while (received <= i && !has_failed) std::this_thread::yield();
    }
  });
  while (received < kRecords && !has_failed) {
    if (!consumer.Poll(absl::Minutes(1), &records).ok() || records.empty()) has_failed = true;
    received += static_cast<int>(records.size());
  }
  writer.join();
  CHECK_FALSE(has_failed);
}

TEST_CASE_METHOD(WideConsumer, "a consumer of many idle partitions notices their deletion",
                 "[scenario]") {
  REQUIRE(consumer.Poll(absl::Milliseconds(1), &records).ok());
  REQUIRE(log.DeleteTopic("t").ok());
  CHECK(ReasonOf(consumer.Poll(absl::ZeroDuration(), &records)) == ErrorReason::kUnknownTopic);
}

}  // namespace
}  // namespace eventlog::test
