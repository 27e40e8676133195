// Runs benchmarks, prints and stores the results, and compares them with another run.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "harness/benchmark.h"
#include "harness/settings.h"

namespace eventlog::bench {

// The result of one benchmark: medians, and the lowest and highest ratio, or value if there is no
// ratio.
struct Row {
  double value = 0;
  double versus_value = 0;
  double ratio = 0;
  double low = 0;
  double high = 0;
  std::optional<Latency> latency = {};
  std::optional<Latency> versus_latency = {};
  std::string detail = {};
};

class Report {
 public:
  // Loads the report to compare with, if any. Exits if that file is not a report.
  explicit Report(Settings settings);

  void Measure(const Benchmark& benchmark);
  // [{"name", "value", "unit", "versus", "versus_value", "ratio", "low", "high", "bar", "met"}, …];
  // Missing values are null. Rows with latencies also have "p50_us" and "p99_us", and if they have
  // a baseline, "versus_p50_us" and "versus_p99_us". Rows with a detail have "detail".
  void WriteJson() const;
  // Prints the summary: missed targets and changed results.
  void PrintSummary() const;

 private:
  struct Result {
    Benchmark benchmark;
    Row row;
    std::optional<bool> met;
  };
  void Print(const Result& result);
  // Returns whether the result has changed, that is, the ranges of the two runs do not overlap.
  bool HasChanged(const Result& result) const;

  const Settings settings_;
  std::vector<Result> results_;
  std::map<std::string, Row> before_;  // by name
};

}  // namespace eventlog::bench
