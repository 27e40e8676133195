// Power-loss testing on a real file system. An application writes to ext4, which is shut down
// before or during a random call. The file system is then remounted, the log is opened and
// verified, and the cycle repeats.
#pragma once

#include <cstdint>
#include <string>

#include "eventlog/file_system.h"

namespace eventlog::test {

struct Ext4Stats {
  int64_t cuts = 0;
  int64_t in_recovery = 0;
  int64_t records_verified = 0;
  int64_t damaged = 0;    // runs that ended early because the kernel found ext4 corrupt
  bool possible = false;  // false if root, loop devices or ext4 are unavailable
};

struct Ext4Options {
  std::string directory;  // mount point, invisible to other processes
  uint64_t seed = 1;
  int64_t cuts = 100;  // number of power losses per file system
  FileSystem* files = FileSystem::Posix();
};

// Returns the first violation or an empty string. If the test cannot run on this machine, returns
// the reason. It forks, so call it from a single-threaded process.
std::string RunExt4PowerLosses(const Ext4Options& options, Ext4Stats* stats);

}  // namespace eventlog::test
