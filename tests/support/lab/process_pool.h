// Runs a pool of processes that share a log, and terminates them one by one: guests, owners, and
// the next owner during its recovery. Each terminated process is replaced by a new one.
#pragma once

#include <sys/types.h>

#include <array>
#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "eventlog/log.h"
#include "support/lab/pool_process.h"
#include "support/lab/rng.h"
#include "support/lab/shared_memory.h"

namespace eventlog::test {

// Must be used in a single-threaded process.
class ProcessPool {
 public:
  static constexpr std::size_t kSize = 4;
  static constexpr std::size_t kMaxProcesses = kMaxPoolProcesses;

  // Each child calls `Begin` with its log and its number, starting at 0, and then calls the
  // returned Step in a loop. An error from either is a violation.
  using Step = PoolStep;
  using Begin = std::function<absl::StatusOr<Step>(Log* log, std::size_t process)>;
  // The whole work of a child, which must call RunPoolProcess.
  using Main = std::function<absl::Status(PoolSlot* slot, std::size_t process)>;

  ProcessPool(const LogOptions& options, uint64_t seed, const Begin& begin);
  ProcessPool(std::string directory, uint64_t seed, Main main);
  ~ProcessPool();

  // Terminates processes until the given number of failovers has occurred, then lets the rest close
  // the log. Returns the first violation, or an empty string.
  std::string Run(int failovers);

  std::size_t processes() const { return processes_; }
  int kills() const { return kills_; }
  int failovers() const { return failovers_; }

 private:
  void Start(std::size_t slot);
  // Returns the slot of the process that last held the lock, or kSize.
  std::size_t FindOwner() const;
  // Terminates one or two processes and returns their slots.
  std::vector<std::size_t> Disturb();
  void Kill(std::size_t slot);
  void LetClose(std::size_t slot);
  // Waits until every process has completed a whole step.
  void AwaitSteps();
  void AwaitStep(std::size_t slot, int64_t step);
  void PauseAllBut(std::size_t running);
  void NoteEnd(std::size_t slot, int status);

  const std::string directory_;
  const Main main_;
  Rng rng_;
  SharedMemory<std::array<PoolSlot, kSize>> slots_;
  std::array<pid_t, kSize> children_ = {};  // 0 if the slot is empty
  std::size_t processes_ = 0;
  int kills_ = 0;
  int failovers_ = 0;
  std::string wrong_;
};

}  // namespace eventlog::test
