// The cost to a writer of other processes that tail its log. The writer has one thread that waits
// for each record.
#include <deque>
#include <string>

#include "harness/child.h"
#include "harness/measure.h"
#include "workloads/benchmarks.h"
#include "workloads/workload.h"

namespace eventlog::bench {
namespace {

constexpr int kFollowers = 10;

// Returns the records per second with `followers` tailing processes.
double RateWithFollowers(const std::string& parent, int followers, int64_t count) {
  const Scratch scratch(parent);
  const OpenedTopic opened(scratch.path(), Durability::kDisk);
  std::deque<RunningProgram> programs;
  for (int i = 0; i < followers; ++i) {
    programs.emplace_back(std::vector<std::string>{EVENTLOG_BENCH_TOOL, "consume", scratch.path(),
                                                   kTopic, "--follow"});
  }
  AppendSingly(opened.topic, count);  // warm up while the followers start
  return static_cast<double>(count) / SecondsOf([&] { AppendSingly(opened.topic, count, count); });
}

}  // namespace

Benchmarks FollowBenchmarks(const Settings& settings) {
  const std::string parent = settings.directory;
  const int64_t count = settings.Amount(20'000, 4);
  return {{.name = "append_disk_beside_10_followers_vs_alone",
           .unit = "records/s",
           .versus = "nobody reads",
           .bar = AtLeast(0.95, 0.99),
           .measure =
               [=] {
                 return Measurement{RateWithFollowers(parent, kFollowers, count),
                                    RateWithFollowers(parent, 0, count)};
               },
           .remark = "ten processes `eventlog consume --follow`"}};
}

}  // namespace eventlog::bench
