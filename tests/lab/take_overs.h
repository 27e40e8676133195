// A crew does everything that changes a shared log: appends of both durabilities, atomic writes,
// expected versions, a producer, a group and a work queue. Afterwards each acknowledged record must
// be there once and in order, and no other one twice.
#pragma once

#include <cstdint>
#include <string>

namespace eventlog::test {

struct TakeOverFigures {
  int64_t take_overs = 0;
  int64_t kills = 0;
  int64_t records_judged = 0;
};

struct TakeOverOptions {
  std::string directory;  // for the log; must not exist yet
  uint64_t seed = 1;
  int take_overs = 20;
};

// Returns the first violation, or an empty string. Call it from a process with one thread.
std::string RunTakeOvers(const TakeOverOptions& options, TakeOverFigures* figures);

}  // namespace eventlog::test
