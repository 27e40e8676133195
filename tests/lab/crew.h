// Processes that share a log, and a parent that ends one after another: guests, owners, and the
// next owner while it recovers. A new process takes the place of each.
#pragma once

#include <sys/types.h>

#include <array>
#include <atomic>
#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "eventlog/log.h"
#include "lab/dice.h"
#include "lab/shared_memory.h"

namespace eventlog::test {

// Use it in a process with one thread.
class Crew {
 public:
  static constexpr std::size_t kSize = 4;
  static constexpr std::size_t kMostProcesses = 512;

  // A child calls `Begin` with its log and its number, from 0, and then the result again and again.
  // An error of either is a violation.
  using Step = std::function<absl::Status()>;
  using Begin = std::function<absl::StatusOr<Step>(Log* log, std::size_t process)>;

  Crew(LogOptions options, uint64_t seed, Begin begin);
  ~Crew();

  // Ends processes until the log was taken over so often, and then lets all close it. Returns the
  // first violation, or an empty string.
  std::string Run(int take_overs);

  std::size_t processes() const { return processes_; }
  int kills() const { return kills_; }
  int take_overs() const { return take_overs_; }

 private:
  struct Place {
    std::atomic<int64_t> steps;
    std::atomic<bool> leaves;
    std::array<char, 1024> error;
  };

  void Start(std::size_t place);
  absl::Status Work(Place* place, std::size_t process);
  // The place of the process that has had the lock last, or kSize.
  std::size_t FindOwner() const;
  // Ends one process or two, and returns their places.
  std::vector<std::size_t> Disturb();
  void Kill(std::size_t place);
  void LetClose(std::size_t place);
  void AwaitSteps();
  void NoteEnd(std::size_t place, int status);

  const LogOptions options_;
  const Begin begin_;
  Dice dice_;
  SharedMemory<std::array<Place, kSize>> places_;
  std::array<pid_t, kSize> children_ = {};  // 0: nobody has the place
  std::size_t processes_ = 0;
  int kills_ = 0;
  int take_overs_ = 0;
  std::string wrong_;
};

}  // namespace eventlog::test
