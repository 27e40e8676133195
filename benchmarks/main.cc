// Benchmarks eventlog against alternative systems and against hardware baselines.
//
//   bench [--quick] [--json FILE] [--compare FILE] [--directory DIR] [NAME…]
//
// Values have 100 bytes and keys 8 bytes, unless a benchmark states otherwise. docs/performance.md
// describes the method.
#include <algorithm>
#include <string>

#include "harness/measure.h"
#include "harness/report.h"
#include "workloads/benchmarks.h"

namespace eventlog::bench {
namespace {

bool IsSelected(const Benchmark& benchmark, const Settings& settings) {
  return settings.names.empty() ||
         std::any_of(settings.names.begin(), settings.names.end(),
                     [&](const std::string& name) { return benchmark.name.starts_with(name); });
}

void Run(const Settings& settings) {
  const Benchmarks all = AllBenchmarks(settings);
  const bool any = std::any_of(all.begin(), all.end(), [&](const Benchmark& benchmark) {
    return IsSelected(benchmark, settings);
  });
  Check(any, "no benchmark matches the given names");
  PrintMachine(settings);
  Report report(settings);
  for (const Benchmark& benchmark : all) {
    if (IsSelected(benchmark, settings)) report.Measure(benchmark);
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
