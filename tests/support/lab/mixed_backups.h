// Takes backups of a log while another process runs the mixed workload on it, restores each one,
// and checks that it is a consistent snapshot.
#pragma once

#include <cstdint>
#include <string>

namespace eventlog::test {

struct MixedBackupOptions {
  std::string directory;  // must not exist yet
  uint64_t seed = 1;      // seeds the pauses and the writer's stops; scheduling still varies
  int64_t backups = 50;
};

struct MixedBackupStats {
  int64_t backups = 0;
  int64_t beside_stopped_writer = 0;  // backups taken with the writer under SIGSTOP
  int64_t fewest_steps = 0;           // slowest stream's steps between the first and last backup
};

// Returns the first violation, or an empty string. Call it from a single-threaded process.
std::string RunMixedBackups(const MixedBackupOptions& options, MixedBackupStats* stats);

}  // namespace eventlog::test
