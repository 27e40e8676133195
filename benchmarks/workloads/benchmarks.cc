#include "workloads/benchmarks.h"

#include <iterator>
#include <utility>

namespace eventlog::bench {

Benchmarks AllBenchmarks(const Settings& settings) {
  Benchmarks all;
  for (const auto some :
       {ProcessBenchmarks,  BulkBenchmarks,      DiskBenchmarks,       FollowBenchmarks,
        SharedBenchmarks,   GuestBenchmarks,     PollBenchmarks,       WakeUpBenchmarks,
        OpenBenchmarks,     KeyBenchmarks,       EventStoreBenchmarks, GroupBenchmarks,
        JobBenchmarks,      ReplicaBenchmarks,   KafkaBenchmarks,      ScaleBenchmarks,
        OverheadBenchmarks, BackupBenchmarks,    TopicBenchmarks,      OutboxBenchmarks,
        StreamBenchmarks,   FootprintBenchmarks, BrokerBenchmarks}) {
    Benchmarks asked = some(settings);
    std::move(asked.begin(), asked.end(), std::back_inserter(all));
  }
  return all;
}

}  // namespace eventlog::bench
