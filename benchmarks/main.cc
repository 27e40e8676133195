// Benchmarks eventlog against alternative systems and against hardware baselines.
//
//   bench [--quick] [--oversubscribe] [--json FILE] [--compare FILE] [--directory DIR] [NAME…]
//
// Values have 100 bytes and keys 8 bytes, unless a benchmark states otherwise. benchmarks/README.md
// describes the method.
#include <algorithm>
#include <atomic>
#include <list>
#include <string>
#include <thread>

#include "harness/child.h"
#include "harness/measure.h"
#include "harness/report.h"
#include "workloads/benchmarks.h"

namespace eventlog::bench {
namespace {

bool IsSelected(const Benchmark& benchmark, const Settings& settings) {
  if (settings.names.empty()) return !benchmark.needs_setup;
  return std::any_of(settings.names.begin(), settings.names.end(),
                     [&](const std::string& name) { return benchmark.name.starts_with(name); });
}

// Starts two processes per CPU that never sleep.
std::list<WorkingChild> StartBusyProcesses() {
  std::list<WorkingChild> busy;
  while (busy.size() < 2 * std::thread::hardware_concurrency()) {
    busy.emplace_back([] {
      for (std::atomic<unsigned> turns = 0;;) ++turns;
    });
  }
  return busy;
}

// The separate name keeps these results apart in reports. Targets apply only to an idle machine.
Benchmark Oversubscribed(Benchmark benchmark) {
  benchmark.name += "_oversubscribed";
  benchmark.bar = {};
  return benchmark;
}

void Run(const Settings& settings) {
  const Benchmarks all = AllBenchmarks(settings);
  const bool any = std::any_of(all.begin(), all.end(), [&](const Benchmark& benchmark) {
    return IsSelected(benchmark, settings);
  });
  Check(any, "no benchmark matches the given names");
  PrintMachine(settings);
  Report report(settings);
  const auto busy = settings.oversubscribe ? StartBusyProcesses() : std::list<WorkingChild>();
  for (const Benchmark& benchmark : all) {
    if (!IsSelected(benchmark, settings)) continue;
    report.Measure(settings.oversubscribe ? Oversubscribed(benchmark) : benchmark);
  }
  report.WriteJson();
  report.PrintSummary();
}

}  // namespace
}  // namespace eventlog::bench

int main(int argc, char** argv) {
  eventlog::bench::Run(eventlog::bench::ParseArguments(argc, argv));
  return 0;
}
