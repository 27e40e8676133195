// Kills real processes with SIGKILL. A child opens a log and works on it until its parent kills it
// at a random moment. The parent, which knows the results that the child saw, then recovers and
// verifies the log. This tests atomicity but not durability, because the kernel keeps all written
// data.
#pragma once

#include <cstdint>
#include <string>

#include "eventlog/file_system.h"

namespace eventlog::test {

struct KillStats {
  int64_t kills = 0;
  int64_t in_recovery = 0;  // kills before the log was open
  int64_t facts = 0;        // facts that the children have reported
  int64_t records_verified = 0;
  int64_t backups = 0;  // backups verified
};

struct KillOptions {
  std::string directory;  // the log's directory; must not exist yet
  uint64_t seed = 1;      // seeds the workload and kill times; scheduling still varies
  int64_t kills = 50;     // number of processes to kill, all on one log
  // If true, several threads append in real time and the log has a background thread. If false, a
  // single thread does everything.
  bool threads = false;
  // Takes and verifies backups while each process runs. The kill may happen during a backup.
  bool backups = false;
  FileSystem* files = FileSystem::Posix();  // used by the killed processes
};

// Returns the first violation, or an empty string. A violation is a lost or phantom record, or a
// child that ended other than by the kill. Call it from a single-threaded process.
std::string RunKills(const KillOptions& options, KillStats* stats);

}  // namespace eventlog::test
