// Takes backups of a log while another process runs the mixed load on it, restores each one, and
// checks that it is a consistent cut.
#pragma once

#include <cstdint>
#include <string>

namespace eventlog::test {

struct MixedBackupOptions {
  std::string directory;  // must not exist yet
  uint64_t seed = 1;      // for the pauses and the writer's stops, but not for the kernel's timing
  int64_t backups = 50;
};

struct MixedBackupFigures {
  int64_t backups = 0;
  int64_t beside_stopped_writer = 0;  // of these, the writer was under SIGSTOP
  int64_t fewest_steps = 0;           // of any stream, between the first backup and the last
};

// Returns the first violation, or an empty string. Call it from a process with one thread.
std::string RunMixedBackups(const MixedBackupOptions& options, MixedBackupFigures* figures);

}  // namespace eventlog::test
