// A benchmark: one measurement of eventlog, usually compared with a peer system or a hardware
// baseline that is measured in the same repetition.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "harness/settings.h"

namespace eventlog::bench {

// The median and the 99th percentile of the latency of single operations.
struct Latency {
  double p50_us = 0;
  double p99_us = 0;
};

struct Measurement {
  double ours = 0;
  double theirs = 0;  // the result of the peer or baseline
  std::optional<Latency> our_latency = {};
  std::optional<Latency> their_latency = {};
  std::string detail = {};  // the report shows that of the repetition with the median ratio
};

// The result of one side of a comparison.
struct Side {
  double value = 0;
  Latency latency;
};
inline Measurement Compared(const Side& ours, const Side& theirs) {
  return {ours.value, theirs.value, ours.latency, theirs.latency};
}

// The target that a benchmark must meet: for its ratio, or for its value if it has no ratio.
struct Target {
  enum class Side { kAtLeast, kAtMost };
  Side side = Side::kAtLeast;
  double bar = 0;
  double stretch = 0;
};
constexpr Target AtLeast(double bar, double stretch) {
  return {Target::Side::kAtLeast, bar, stretch};
}
constexpr Target AtMost(double bar, double stretch) {
  return {Target::Side::kAtMost, bar, stretch};
}

enum class Ratio {
  kOursByTheirs,
  kTheirsByOurs,  // a speedup if lower results are better, and otherwise a slowdown
};

struct Benchmark {
  std::string name;
  std::string unit;
  std::string versus = {};  // the peer or baseline; empty: no comparison
  Ratio ratio = Ratio::kOursByTheirs;
  Target bar = {};  // 0: no target, the result is informational
  // Runs one complete repetition, from a fresh state.
  std::function<Measurement()> measure;
  std::string remark = {};   // what each side does and does not do
  bool is_slow = false;      // a repetition takes seconds, so it has only kQuickRepetitions
  bool needs_setup = false;  // needs other software, so it runs only if it is selected by name
};

using Benchmarks = std::vector<Benchmark>;

}  // namespace eventlog::bench
