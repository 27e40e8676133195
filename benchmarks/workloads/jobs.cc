// Work queue throughput: four workers take and accept jobs one by one.
#include <functional>
#include <string>
#include <thread>
#include <vector>

#include "harness/measure.h"
#include "peers/sqlite_queue.h"
#include "workloads/benchmarks.h"
#include "workloads/workload.h"

namespace eventlog::bench {
namespace {

constexpr int kWorkers = 4;

// Jobs per second when each worker repeats `work` until it returns false.
double JobsPerSecond(int64_t count, const std::function<bool()>& work) {
  const double seconds = SecondsOf([&] {
    std::vector<std::thread> workers;
    for (int i = 0; i < kWorkers; ++i) {
      workers.emplace_back([&] {
        while (work()) {
        }
      });
    }
    for (std::thread& worker : workers) worker.join();
  });
  return static_cast<double>(count) / seconds;
}

double OurJobs(const std::string& parent, Durability durability, int64_t count) {
  const Scratch scratch(parent);
  OpenedTopic opened(scratch.path(), durability);
  AppendTogether(opened.topic, count, 100);
  const std::string name(opened.topic.name());
  ShareConsumer queue = Value(opened.log.NewShareConsumer({.group = "workers", .topics = {name}}));
  return JobsPerSecond(count, [&] {
    thread_local ConsumerRecords job;
    Check(queue.Poll(absl::ZeroDuration(), &job));
    if (job.empty()) return false;
    Check(job[0].value().size() == kValueBytes, "the job has the wrong value");
    Check(queue.Accept(job[0]));
    return true;
  });
}

double TheirJobs(const std::string& parent, Commits commits, int64_t count) {
  const Scratch scratch(parent);
  SqliteQueue queue(scratch.path(), commits);
  queue.Append(count, kValue);
  return JobsPerSecond(count, [&] {
    thread_local std::string value;
    const int64_t id = queue.Take(&value);
    if (id == 0) return false;
    Check(value.size() == kValueBytes, "the job has the wrong value");
    queue.Finish(id);
    return true;
  });
}

}  // namespace

Benchmarks JobBenchmarks(const Settings& settings) {
  const std::string parent = settings.directory;
  const int64_t count = settings.Amount(200'000);
  const int64_t synced = settings.Amount(20'000);
  return {
      {.name = "jobs_process_4_workers_vs_sqlite",
       .unit = "jobs/s",
       .versus = "a SQLite table as a queue, WAL, synchronous=OFF",
       .bar = AtLeast(5, 20),
       .measure =
           [=] {
             return Measurement{OurJobs(parent, Durability::kProcess, count),
                                TheirJobs(parent, Commits::kProcess, synced)};
           },
       .remark = "each job is taken and accepted alone"},
      {.name = "jobs_disk_4_workers_vs_sqlite",
       .unit = "jobs/s",
       .versus = "a SQLite table as a queue, WAL, synchronous=FULL where a job is finished",
       .bar = AtLeast(5, 8),
       .measure =
           [=] {
             return Measurement{OurJobs(parent, Durability::kDisk, synced),
                                TheirJobs(parent, Commits::kDisk, synced)};
           },
       .remark = "each acknowledgement is synced"},
  };
}

}  // namespace eventlog::bench
