// All benchmarks, by subject. The source file of each function describes how they are measured.
#pragma once

#include "harness/benchmark.h"

namespace eventlog::bench {

Benchmarks ProcessBenchmarks(const Settings& settings);
Benchmarks BulkBenchmarks(const Settings& settings);
Benchmarks DiskBenchmarks(const Settings& settings);
Benchmarks FollowBenchmarks(const Settings& settings);
Benchmarks SharedBenchmarks(const Settings& settings);
Benchmarks GuestBenchmarks(const Settings& settings);
Benchmarks PollBenchmarks(const Settings& settings);
Benchmarks WakeUpBenchmarks(const Settings& settings);
Benchmarks OpenBenchmarks(const Settings& settings);
Benchmarks KeyBenchmarks(const Settings& settings);
Benchmarks EventStoreBenchmarks(const Settings& settings);
Benchmarks GroupBenchmarks(const Settings& settings);
Benchmarks JobBenchmarks(const Settings& settings);
Benchmarks ReplicaBenchmarks(const Settings& settings);
Benchmarks KafkaBenchmarks(const Settings& settings);
Benchmarks ScaleBenchmarks(const Settings& settings);
Benchmarks OverheadBenchmarks(const Settings& settings);
Benchmarks BackupBenchmarks(const Settings& settings);
Benchmarks TopicBenchmarks(const Settings& settings);
Benchmarks OutboxBenchmarks(const Settings& settings);
Benchmarks StreamBenchmarks(const Settings& settings);
Benchmarks FootprintBenchmarks(const Settings& settings);
Benchmarks BrokerBenchmarks(const Settings& settings);

Benchmarks AllBenchmarks(const Settings& settings);

}  // namespace eventlog::bench
