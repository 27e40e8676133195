// Group members join, leave and crash on eight threads, which also append. Each record must be
// processed exactly once, that is, committed by the member that received it.
//
// EVENTLOG_STRESS_RECORDS and EVENTLOG_STRESS_SEED set the record count and the seed.
#include <algorithm>
#include <atomic>
#include <cstdint>
#include <cstring>
#include <random>
#include <string>
#include <thread>
#include <vector>

#include "support/catch.h"
#include "support/environment.h"
#include "support/worlds.h"

namespace eventlog::test {
namespace {

constexpr int kThreads = 8;
constexpr int32_t kPartitions = 100;

class SharedWork {
 public:
  SharedWork(Log* log, int64_t records)
      : log_(log),
        topic_(
            *log->OpenTopic("t", {.partitions = kPartitions, .durability = Durability::kProcess})),
        times_(static_cast<std::size_t>(records)) {}

  void Run(uint64_t seed) {
    std::vector<std::thread> threads;
    for (int i = 0; i < kThreads; ++i) {
      threads.emplace_back(
          [this, i, seed] { Work(i, std::mt19937_64(seed + static_cast<uint64_t>(i))); });
    }
    for (std::thread& thread : threads) thread.join();
  }
  int errors() const { return errors_; }
  int64_t joins() const { return joins_; }
  bool each_once() const {
    return std::all_of(times_.begin(), times_.end(), [](const auto& times) { return times == 1; });
  }

 private:
  int64_t size() const { return static_cast<int64_t>(times_.size()); }
  void Expect(const absl::Status& status) {
    if (!status.ok()) ++errors_;
  }

  void Work(int thread, std::mt19937_64 random) {
    int64_t next = thread;  // the record that this thread appends next
    ConsumerRecords records;
    while (done_ < size() && errors_ == 0) {
      auto consumer =
          log_->NewConsumer({.group = "g", .topics = {"t*"}, .assignor = Assignor::kUniform});
      Expect(consumer.status());
      ++joins_;
      for (uint64_t polls = random() % 30; polls > 0 && done_ < size(); --polls) {
        Append(static_cast<int32_t>(random() % kPartitions), &next);
        Expect(consumer->Poll(absl::Milliseconds(1), &records));
        if (polls == 1 && random() % 2 == 0) break;  // crash without committing
        Expect(consumer->Commit(records.NextOffsets()));
        for (const RecordView& record : records) Count(record);
      }
    }
  }

  void Append(int32_t partition, int64_t* next) {
    std::vector<std::string> values;
    std::vector<ProducerRecord> batch;
    for (; *next < size() && values.size() < 100; *next += kThreads) {
      values.emplace_back(reinterpret_cast<const char*>(next), sizeof(*next));
    }
    for (const std::string& value : values) {
      batch.push_back({.value = BytesView(value), .partition = partition});
    }
    if (!batch.empty()) Expect(topic_.AppendAll(batch));
  }

  void Count(const RecordView& record) {
    int64_t number = 0;
    std::memcpy(&number, record.value().data(), sizeof(number));
    ++times_[static_cast<std::size_t>(number)];
    ++done_;
  }

  Log* const log_;
  const Topic topic_;
  std::vector<std::atomic<uint8_t>> times_;  // how often each record was processed
  std::atomic<int64_t> done_{0};
  std::atomic<int64_t> joins_{0};
  std::atomic<int> errors_{0};
};

TEST_CASE("group members on many threads process each record exactly once",
          "[stress][promise:shared-group]") {
  Place place(World::kDirectory);
  Log log = OpenLog(place.options());
  SharedWork work(&log, static_cast<int64_t>(FromEnvironment("EVENTLOG_STRESS_RECORDS", 200'000)));
  work.Run(FromEnvironment("EVENTLOG_STRESS_SEED", 1));
  CHECK(work.errors() == 0);
  CHECK(work.each_once());
  CHECK(work.joins() > 2 * kThreads);
}

}  // namespace
}  // namespace eventlog::test
