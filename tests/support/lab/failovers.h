// Failover campaign. A pool of processes uses every write path of a shared log: appends of both
// durabilities, atomic writes, expected versions, a producer, a consumer group, a work queue and
// new topics. Each read must include everything that was acknowledged before it. Afterwards each
// acknowledged record must exist exactly once and in order, and any other at most once.
//
// In a rolling upgrade, some of the processes run an older version of the library.
#pragma once

#include <cstdint>
#include <string>

namespace eventlog::test {

// Failovers between owners of different versions, by how the previous owner ended.
struct VersionChanges {
  int64_t after_kill = 0;
  int64_t after_close = 0;
};

struct FailoverStats {
  int64_t failovers = 0;
  int64_t kills = 0;
  int64_t records_verified = 0;
  VersionChanges upgrades;
  VersionChanges downgrades;
};

struct FailoverOptions {
  std::string directory;  // the log's directory; must not exist yet
  uint64_t seed = 1;
  int failovers = 20;
  // For a rolling upgrade: the path of a module that contains failover_worker.cc and the old
  // library.
  std::string old_worker = {};
};

// Returns the first violation, or an empty string. Call it from a single-threaded process.
std::string RunFailovers(const FailoverOptions& options, FailoverStats* stats);

}  // namespace eventlog::test
