// Runs writers, readers and key lookups on a continuously compacted topic. A reader that starts at
// the log start must end with a value for each key that is at least as new as the last one
// acknowledged before it started.
//
// EVENTLOG_STRESS_SECONDS sets the duration.
#include <array>
#include <atomic>
#include <charconv>
#include <chrono>
#include <map>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

#include "fmt/format.h"
#include "support/catch.h"
#include "support/environment.h"
#include "support/worlds.h"

namespace eventlog::test {
namespace {

constexpr int kWriters = 2;
constexpr int kKeys = 20;  // per writer

std::string KeyOf(int key) { return fmt::format("key {}", key); }

// Returns the number at the start of the value, or -1.
int64_t NumberOf(std::string_view value) {
  int64_t number = -1;
  std::from_chars(value.data(), value.data() + value.size(), number);
  return number;
}

class Compacted {
 public:
  Compacted(Log* log, Topic topic) : log_(log), topic_(std::move(topic)) {}

  void Run(absl::Duration time) {
    std::vector<std::thread> threads;
    for (int i = 0; i < kWriters; ++i) threads.emplace_back([this, i] { Write(i); });
    for (int i = 0; i < 2; ++i) threads.emplace_back([this] { Repeat([this] { ReadAll(); }); });
    threads.emplace_back([this] { Repeat([this] { LookUp(); }); });
    std::this_thread::sleep_for(absl::ToChronoMilliseconds(time));
    stopped_ = true;
    for (std::thread& thread : threads) thread.join();
  }
  // Reads the topic, checks that it has the newest value of each key, and returns the record count.
  int64_t ReadAll();
  void LookUp();
  int64_t written() const { return written_; }
  std::string wrong() {
    const std::lock_guard lock(mutex_);
    return wrong_;
  }

 private:
  template <typename Action>
  void Repeat(Action action) {
    while (!stopped_) action();
  }
  void Fail(const std::string& what) {
    const std::lock_guard lock(mutex_);
    if (wrong_.empty()) wrong_ = what;
    stopped_ = true;
  }
  void Write(int writer);

  Log* const log_;
  const Topic topic_;
  std::atomic<bool> stopped_{false};
  std::array<std::atomic<int64_t>, std::size_t{kWriters} * kKeys> acknowledged_ = {};
  std::atomic<int64_t> written_{0};
  std::mutex mutex_;
  std::string wrong_;  // the first failure
};

void Compacted::Write(int writer) {
  for (int64_t number = 1; !stopped_; ++number) {
    const int first = writer * kKeys;
    std::vector<std::string> texts;
    for (int key = first; key < first + kKeys; ++key) {
      texts.push_back(KeyOf(key));
      texts.push_back(fmt::format("{} {}", number, std::string(200, '.')));
    }
    std::vector<ProducerRecord> records;
    for (std::size_t i = 0; i < texts.size(); i += 2) {
      records.push_back({.key = texts[i], .value = texts[i + 1]});
    }
    if (const absl::Status appended = topic_.AppendAll(records); !appended.ok()) {
      return Fail("append: " + appended.ToString());
    }
    for (int key = first; key < first + kKeys; ++key) {
      acknowledged_[static_cast<std::size_t>(key)] = number;
    }
    written_ += kKeys;
  }
}

int64_t Compacted::ReadAll() {
  std::map<std::string, int64_t> least;
  for (int key = 0; key < kWriters * kKeys; ++key) {
    least[KeyOf(key)] = acknowledged_[static_cast<std::size_t>(key)];
  }
  auto consumer = log_->NewConsumer({.topics = {std::string(topic_.name())}});
  ConsumerRecords records;
  std::map<std::string, int64_t> found;
  int64_t count = 0;
  int64_t next = 0;
  do {
    const absl::Status polled = consumer->Poll(absl::ZeroDuration(), &records);
    if (!polled.ok()) {
      Fail("poll: " + polled.ToString());
      return count;
    }
    for (const RecordView& record : records) {
      int64_t& newest = found[std::string(record.key())];
      const int64_t number = NumberOf(record.value());
      if (record.offset() < next || number <= newest) {
        Fail(fmt::format("offset {}: {} after {}", record.offset(), number, newest));
      }
      next = record.offset() + 1;
      newest = number;
      ++count;
    }
  } while (!records.caught_up() && wrong().empty());
  for (const auto& [key, number] : least) {
    if (found[key] < number)
      Fail(fmt::format("{}: read value {}, but {} was acknowledged", key, found[key], number));
  }
  return count;
}

void Compacted::LookUp() {
  for (int key = 0; key < kWriters * kKeys; ++key) {
    const int64_t least = acknowledged_[static_cast<std::size_t>(key)];
    const auto latest = topic_.Latest(KeyOf(key));
    if (!latest.ok()) return Fail("Latest: " + latest.status().ToString());
    if (least > 0 && NumberOf(latest->value.value_or("")) < least) {
      return Fail(fmt::format("Latest of {} is older than {}", KeyOf(key), least));
    }
  }
}

TEST_CASE("readers find each key's newest record during concurrent writes and compaction",
          "[stress]") {
  const auto seconds = static_cast<int64_t>(FromEnvironment("EVENTLOG_STRESS_SECONDS", 2));
  Place place(GENERATE(World::kMemoryFileSystem, World::kDirectory));
  LogOptions options = place.options();
  options.tuning.batch_age = absl::Milliseconds(10);
  options.tuning.checkpoint_interval = absl::Milliseconds(20);
  options.tuning.retention_check_interval = absl::Milliseconds(10);
  Log log = *Log::Open(options);
  const TopicOptions compacted = {.durability = Durability::kProcess,
                                  .segment_bytes = 64 << 10,
                                  .batch_bytes = 4 << 10,
                                  .configs = {{"min.cleanable.dirty.ratio", "0"}},
                                  .cleanup_policy = CleanupPolicy::kCompact};
  Compacted test(&log, *log.OpenTopic("t", compacted));
  test.Run(absl::Seconds(seconds));
  int64_t left = test.ReadAll();
  // A slow machine may have compacted nothing yet.
  for (int i = 0; i < 600 && left == test.written() && test.wrong().empty(); ++i) {
    std::this_thread::sleep_for(std::chrono::milliseconds(100));
    left = test.ReadAll();
  }
  test.LookUp();
  INFO(test.wrong());
  CHECK(test.wrong().empty());
  WARN(left << " of " << test.written() << " records are left");
  CHECK(left < test.written());
  CHECK(log.Close().ok());
}

}  // namespace
}  // namespace eventlog::test
