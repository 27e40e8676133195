// Many threads process one work queue through two consumers, concurrently with appends and
// checkpoints.
//
// EVENTLOG_STRESS_THREADS, EVENTLOG_STRESS_JOBS and EVENTLOG_STRESS_SEED configure the run.
#include <atomic>
#include <charconv>
#include <deque>
#include <random>
#include <string>
#include <thread>
#include <vector>

#include "support/catch.h"
#include "support/environment.h"
#include "support/worlds.h"

namespace eventlog::test {
namespace {

struct Job {
  std::atomic<bool> is_held{false};
  std::atomic<int> done{0};
  std::atomic<int> results{0};
};

class WorkerPool {
 public:
  WorkerPool(Log* log, std::size_t jobs, uint64_t seed)
      : log_(log),
        topic_(*log->OpenTopic("jobs", {.partitions = 3, .durability = Durability::kProcess})),
        results_(*log->OpenTopic("results", {.durability = Durability::kProcess})),
        seed_(seed),
        jobs_(jobs) {}

  void Append() {
    for (std::size_t i = 0; i < jobs_.size(); ++i) {
      if (!topic_.Append({.value = std::to_string(i)}).ok()) ++wrong_;
    }
  }
  void Work(ShareConsumer* queue, uint64_t worker) {
    std::mt19937_64 dice(seed_ + worker);
    ConsumerRecords taken;
    while (finished_ < jobs_.size() && wrong_ == 0) {
      if (!queue->Poll(absl::Milliseconds(20), &taken).ok()) ++wrong_;
      for (const auto& record : taken) {
        if (Of(record).is_held.exchange(true)) ++wrong_;
      }
      for (const auto& record : taken) Do(queue, record, dice() % 16);
    }
  }
  // Checks that each job was finished exactly once and wrote at most one result.
  void Check() {
    CHECK(wrong_ == 0);
    for (const std::string& value : ReadTopic(log_, "results")) ++Of(value).results;
    std::size_t bad = 0;
    for (const Job& job : jobs_) {
      if (job.done != 1 || job.results > 1) ++bad;
    }
    CHECK(bad == 0);
  }

 private:
  Job& Of(std::string_view value) {
    std::size_t number = 0;
    std::from_chars(value.data(), value.data() + value.size(), number);
    return jobs_[number];
  }
  Job& Of(const RecordView& record) { return Of(record.value()); }

  // Clears is_held before acknowledging, because another worker may then receive the job.
  void Do(ShareConsumer* queue, const RecordView& record, uint64_t how) {
    Job& job = Of(record);
    job.is_held = false;
    if (how == 0) return;  // drop it without an acknowledgement
    absl::Status status;
    if (how == 1) {
      status = queue->Release(record);
    } else if (how == 2) {
      status = queue->Reject(record, "bad");
    } else if (how < 8) {
      WriteBatch batch;
      batch.Append(results_, {.value = record.value()}).Accept(record);
      status = log_->Write(batch);
    } else {
      status = queue->Accept(record);
    }
    if (!status.ok()) ++wrong_;
    if (how == 1) return;
    ++job.done;
    ++finished_;
  }

  Log* const log_;
  const Topic topic_;
  const Topic results_;
  const uint64_t seed_;
  std::deque<Job> jobs_;
  std::atomic<std::size_t> finished_{0};
  std::atomic<int> wrong_{0};
};

TEST_CASE("many workers share a queue and finish each job exactly once",
          "[stress][promise:one-worker][once]") {
  const auto threads = FromEnvironment("EVENTLOG_STRESS_THREADS", 8);
  const auto jobs = FromEnvironment("EVENTLOG_STRESS_JOBS", 5000);
  Place place(GENERATE(World::kMemoryLog, World::kDirectory));
  LogOptions options = place.options();
  options.tuning.checkpoint_interval = absl::Milliseconds(20);
  Log log = OpenLog(options);
  WorkerPool crowd(&log, jobs, FromEnvironment("EVENTLOG_STRESS_SEED", 1));
  const ShareConsumerOptions one = {.group = "workers",
                                    .topics = {"jobs"},
                                    .retry_backoff = absl::Milliseconds(1),
                                    .delivery_count_limit = 1000};
  ShareConsumerOptions many = one;
  many.max_poll_records = 5;
  ShareConsumer queues[] = {*log.NewShareConsumer(one), *log.NewShareConsumer(many)};
  std::vector<std::thread> workers;
  for (uint64_t i = 0; i < threads; ++i) {
    workers.emplace_back([&crowd, queue = &queues[i % 2], i] { crowd.Work(queue, i); });
  }
  crowd.Append();
  for (std::thread& worker : workers) worker.join();
  crowd.Check();
  ConsumerRecords left;
  CHECK(queues[0].Poll(absl::ZeroDuration(), &left).ok());
  CHECK(left.empty());
}

}  // namespace
}  // namespace eventlog::test
