// A benchmark: one measurement of eventlog, usually compared with a peer system or a hardware
// baseline that is measured in the same repetition.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "harness/settings.h"

namespace eventlog::bench {

struct Measurement {
  double ours = 0;
  double theirs = 0;  // the result of the peer or baseline
};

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
  kTheirsByOurs,  // a speedup, for results where lower is better
};

struct Benchmark {
  std::string name;
  std::string unit;
  std::string versus = {};  // the peer or baseline; empty: no comparison
  Ratio ratio = Ratio::kOursByTheirs;
  Target bar = {};  // 0: no target, the result is informational
  // Runs one complete repetition, from a fresh state.
  std::function<Measurement()> measure;
  std::string remark = {};  // what each side does and does not do
};

using Benchmarks = std::vector<Benchmark>;

}  // namespace eventlog::bench
