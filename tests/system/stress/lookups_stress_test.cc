// Runs key lookups concurrently with writes, compaction and deletion. A lookup must not return a
// record older than the last acknowledged one, or a record that was already deleted.
//
// EVENTLOG_STRESS_SECONDS sets the duration.
#include <array>
#include <atomic>
#include <chrono>
#include <mutex>
#include <random>
#include <string>
#include <thread>
#include <vector>

#include "fmt/format.h"
#include "support/catch.h"
#include "support/environment.h"
#include "support/worlds.h"

namespace eventlog::test {
namespace {

constexpr std::size_t kKeys = 200;

std::string KeyOf(std::size_t key) { return fmt::format("key {}", key); }

class Lookups {
 public:
  explicit Lookups(Topic topic) : topic_(std::move(topic)) {
    for (auto& offset : acknowledged_) offset = kNoValue;
  }

  void Run(absl::Duration time) {
    std::vector<std::thread> threads;
    threads.emplace_back([this] { Write(); });
    threads.emplace_back([this] { Delete(); });
    for (unsigned seed : {1u, 2u}) threads.emplace_back([this, seed] { LookUp(seed); });
    std::this_thread::sleep_for(absl::ToChronoMilliseconds(time));
    stopped_ = true;
    for (std::thread& thread : threads) thread.join();
  }
  int64_t lookups() const { return lookups_; }
  std::string wrong() {
    const std::lock_guard lock(mutex_);
    return wrong_;
  }

 private:
  void Fail(const std::string& what) {
    const std::lock_guard lock(mutex_);
    if (wrong_.empty()) wrong_ = what;
    stopped_ = true;
  }
  void Write() {
    std::mt19937_64 dice(7);
    while (!stopped_) {
      const std::size_t key = dice() % kKeys;
      const std::string value(dice() % 300, '.');
      const auto appended = topic_.Append({.key = KeyOf(key), .value = value});
      if (!appended.ok()) return Fail("append: " + appended.status().ToString());
      acknowledged_[key] = appended->offset;
      end_ = appended->offset + 1;
    }
  }
  // Repeatedly deletes all but the newest 1000 records.
  void Delete() {
    while (!stopped_) {
      const int64_t below = end_ - 1000;
      if (below > deleted_below_) {
        deletes_below_ = below;
        const absl::Status deleted = topic_.DeleteRecords(0, below);
        if (!deleted.ok()) return Fail("delete: " + deleted.ToString());
        deleted_below_ = below;
      }
      std::this_thread::sleep_for(std::chrono::milliseconds(3));
    }
  }
  void LookUp(unsigned seed) {
    for (std::mt19937_64 dice(seed); !stopped_; ++lookups_) {
      const std::size_t key = dice() % 4 == 0 ? dice() % kKeys : dice() % 5;
      const int64_t least = acknowledged_[key];
      const int64_t deleted_below = deleted_below_;
      const auto latest = topic_.Latest(KeyOf(key));
      if (!latest.ok()) return Fail("Latest: " + latest.status().ToString());
      const bool is_gone = latest->offset == kNoValue;
      if (is_gone ? least >= deletes_below_
                  : latest->offset < std::max(least, deleted_below) || latest->key != KeyOf(key)) {
        return Fail(fmt::format(
            "{} is at offset {}, but offset {} was acknowledged and the log start is {}",
            KeyOf(key), latest->offset, least, deleted_below));
      }
    }
  }

  const Topic topic_;
  std::atomic<bool> stopped_{false};
  std::array<std::atomic<int64_t>, kKeys> acknowledged_;  // the newest offset of each key
  std::atomic<int64_t> end_{0};
  std::atomic<int64_t> deletes_below_{0};  // set before DeleteRecords
  std::atomic<int64_t> deleted_below_{0};  // set after DeleteRecords
  std::atomic<int64_t> lookups_{0};
  std::mutex mutex_;
  std::string wrong_;  // the first failure
};

TEST_CASE("key lookups are never stale during concurrent writes, compaction and deletion",
          "[stress]") {
  const auto seconds = static_cast<int64_t>(FromEnvironment("EVENTLOG_STRESS_SECONDS", 2));
  Place place(GENERATE(World::kMemoryFileSystem, World::kDirectory));
  LogOptions options = place.options();
  options.tuning.batch_age = absl::Milliseconds(10);
  options.tuning.retention_check_interval = absl::Milliseconds(10);
  Log log = *Log::Open(options);
  const TopicOptions compacted = {.durability = Durability::kProcess,
                                  .segment_bytes = 64 << 10,
                                  .batch_bytes = 4 << 10,
                                  .configs = {{"min.cleanable.dirty.ratio", "0"}},
                                  .cleanup_policy = CleanupPolicy::kCompactAndDelete};
  Lookups test(*log.OpenTopic("t", compacted));
  test.Run(absl::Seconds(seconds));
  INFO(test.wrong());
  CHECK(test.wrong().empty());
  WARN(test.lookups() << " lookups");
  CHECK(test.lookups() > 1000);
  CHECK(log.Close().ok());
}

}  // namespace
}  // namespace eventlog::test
