// Clients that append jobs, run them and copy their results, and the check of what they have
// stored.
#pragma once

#include <map>
#include <mutex>
#include <set>
#include <thread>

#include "components/remote/served_log.h"

namespace eventlog::test {

class RemoteWorkload {
 public:
  // The logs must outlive this object.
  explicit RemoteWorkload(const std::vector<Log*>& logs) {
    for (Log* const log : logs) {
      const auto open = [log](const char* name) {
        return Must(log->OpenTopic(name, {.partitions = 2}));
      };
      const ShareConsumerOptions queue = {"w", {"jobs"}, 1, absl::Milliseconds(1), 1000};
      const ConsumerOptions group = {
          .group = "g", .topics = {"results"}, .assignor = Assignor::kUniform};
      Repeat(&appenders_, [this, jobs = open("jobs")] { Append(jobs); });
      auto results = open("results");
      Repeat(&workers_,
             [this, log, results, worker = Must(log->NewShareConsumer(queue))]() mutable {
               RunJob(log, &worker, results);
             });
      Repeat(&workers_, [this, log, copies = open("copies"),
                         consumer = Must(log->NewConsumer(group))]() mutable {
        Copy(log, &consumer, copies);
      });
    }
  }

  int64_t acknowledged() {
    const std::lock_guard lock(mutex_);
    return std::ssize(acknowledged_);
  }
  // Lets the workers finish. Checks that each acknowledged job exists once and any other at most
  // once, and that each has one result and one copy.
  void Finish(Log& log) {
    appenders_.clear();
    const auto sorted = [&log](const char* topic) {
      const std::vector<std::string> values = ValuesOf(log, topic);
      return std::multiset(values.begin(), values.end());
    };
    CHECK(Eventually([&] {
      absl::SleepFor(absl::Milliseconds(20));
      return sorted("copies").size() >= sorted("jobs").size();
    }));
    workers_.clear();
    const auto jobs = sorted("jobs");
    CHECK(std::ranges::adjacent_find(jobs) == jobs.end());
    CHECK(std::ranges::includes(jobs, acknowledged_));
    CHECK((sorted("results") == jobs));
    CHECK((sorted("copies") == jobs));
  }
  // After Finish.
  const std::multiset<std::string>& errors() const { return errors_; }
  int64_t repeated_jobs() const { return repeated_jobs_; }

 private:
  template <typename Step>
  static void Repeat(std::vector<std::jthread>* threads, Step step) {
    threads->emplace_back([step = std::move(step)](const std::stop_token& stop) mutable {
      while (!stop.stop_requested()) step();
    });
  }
  bool Succeeds(const absl::Status& status) {
    const std::lock_guard lock(mutex_);
    if (!status.ok()) errors_.emplace(ErrorReasonName(ReasonOf(status)));
    return status.ok();
  }
  void Append(const Topic& jobs) {
    const std::string value = std::to_string(++last_);
    if (!Succeeds(jobs.Append({value, value}).status())) return;
    absl::SleepFor(absl::Milliseconds(5));  // so that the workers keep up
    const std::lock_guard lock(mutex_);
    acknowledged_.insert(value);
  }
  void RunJob(Log* log, ShareConsumer* worker, const Topic& results) {
    ConsumerRecords jobs;
    if (!Succeeds(worker->Poll(absl::Milliseconds(50), &jobs)) || jobs.empty()) return;
    repeated_jobs_ += jobs[0].delivery_count() > 1 ? 1 : 0;
    Succeeds(log->Write(WriteBatch().Append(results, jobs[0]).Accept(jobs[0])));
  }
  void Copy(Log* log, Consumer* consumer, const Topic& copies) {
    ConsumerRecords results;
    if (!Succeeds(consumer->Poll(absl::Milliseconds(50), &results)) || results.empty()) return;
    WriteBatch batch;
    for (const RecordView& result : results) batch.Append(copies, result);
    batch.CommitOffsets(consumer->GroupMetadata(), results.NextOffsets());
    if (Succeeds(log->Write(batch))) return;
    // The write may have been stored. A consumer that has lost its group returns there by itself.
    while (ReasonOf(consumer->Seek(OffsetSpec::Committed())) == ErrorReason::kTimedOut) {
    }
  }

  std::atomic<int64_t> last_ = 0;
  std::atomic<int64_t> repeated_jobs_ = 0;
  std::mutex mutex_;
  std::set<std::string> acknowledged_;
  std::multiset<std::string> errors_;
  std::vector<std::jthread> appenders_;
  std::vector<std::jthread> workers_;
};

}  // namespace eventlog::test
