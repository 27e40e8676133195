// Failover campaign. A pool of processes uses every write path of a shared log: appends of both
// durabilities, atomic writes, expected versions, a producer, a consumer group, a work queue and
// new topics. Each read must include everything that was acknowledged before it. Afterwards each
// acknowledged record must exist exactly once and in order, and any other at most once.
#pragma once

#include <cstdint>
#include <string>

namespace eventlog::test {

struct FailoverStats {
  int64_t failovers = 0;
  int64_t kills = 0;
  int64_t records_verified = 0;
};

struct FailoverOptions {
  std::string directory;  // the log's directory; must not exist yet
  uint64_t seed = 1;
  int failovers = 20;
};

// Returns the first violation, or an empty string. Call it from a single-threaded process.
std::string RunFailovers(const FailoverOptions& options, FailoverStats* stats);

}  // namespace eventlog::test
