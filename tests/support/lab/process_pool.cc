#include "support/lab/process_pool.h"

#include <signal.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <fstream>
#include <utility>

#include "absl/time/clock.h"
#include "fmt/format.h"

namespace eventlog::test {

ProcessPool::ProcessPool(const LogOptions& options, uint64_t seed, const Begin& begin)
    : ProcessPool(options.directory, seed, [options, begin](PoolSlot* slot, std::size_t process) {
        return RunPoolProcess(options, slot, [&](Log* log) { return begin(log, process); });
      }) {}

ProcessPool::ProcessPool(std::string directory, uint64_t seed, Main main)
    : directory_(std::move(directory)), main_(std::move(main)), rng_(seed) {}

ProcessPool::~ProcessPool() {
  for (std::size_t slot = 0; slot < kSize; ++slot) Kill(slot);
}

std::string ProcessPool::Run(int failovers) {
  for (std::size_t slot = 0; slot < kSize; ++slot) Start(slot);
  AwaitSteps();
  while (wrong_.empty() && failovers_ < failovers && processes_ + kSize <= kMaxProcesses) {
    absl::SleepFor(absl::Microseconds(rng_.Below(20'000)));
    const std::vector<std::size_t> ended = Disturb();
    AwaitSteps();  // so that an existing guest takes over, not a new process
    if (!wrong_.empty()) break;
    for (const std::size_t slot : ended) Start(slot);
    AwaitSteps();
  }
  for (std::size_t slot = 0; slot < kSize && wrong_.empty(); ++slot) LetClose(slot);
  return wrong_;
}

void ProcessPool::Start(std::size_t slot) {
  PoolSlot* const own = &(*slots_)[slot];
  own->leaves.store(false);
  const std::size_t process = processes_++;
  children_[slot] = fork();
  EVENTLOG_ASSERT(children_[slot] >= 0);
  if (children_[slot] != 0) return;
  prctl(PR_SET_PDEATHSIG, SIGKILL);
  const absl::Status worked = main_(own, process);
  if (!worked.ok()) worked.ToString().copy(own->error.data(), own->error.size() - 1);
  _exit(worked.ok() ? 0 : 1);
}

std::size_t ProcessPool::FindOwner() const {
  pid_t owner = 0;
  std::ifstream(directory_ + "/lock") >> owner;
  const auto* const found = std::find(children_.begin(), children_.end(), owner);
  return owner == 0 ? kSize : static_cast<std::size_t>(found - children_.begin());
}

std::vector<std::size_t> ProcessPool::Disturb() {
  const std::size_t owner = FindOwner();
  if (owner == kSize) return {};
  const uint64_t how = rng_.Below(8);
  if (how == 0) {
    const std::size_t guest = (owner + 1 + rng_.Below(kSize - 1)) % kSize;
    Kill(guest);
    return {guest};
  }
  ++failovers_;
  how == 1 ? LetClose(owner) : Kill(owner);
  if (how < 6) return {owner};
  std::size_t next = FindOwner();
  for (int looks = 0; next == kSize && looks < 10'000; ++looks, next = FindOwner()) {
    absl::SleepFor(absl::Microseconds(100));
  }
  if (next == kSize) return {owner};
  absl::SleepFor(absl::Microseconds(rng_.Below(5'000)));
  Kill(next);
  return {owner, next};
}

void ProcessPool::Kill(std::size_t slot) {
  if (children_[slot] == 0) return;
  ++kills_;
  kill(children_[slot], SIGKILL);
  int status = 0;
  waitpid(std::exchange(children_[slot], 0), &status, 0);
  if (!WIFSIGNALED(status) || WTERMSIG(status) != SIGKILL) NoteEnd(slot, status);
}

void ProcessPool::LetClose(std::size_t slot) {
  (*slots_)[slot].leaves.store(true);
  AwaitStep(slot, INT64_MAX);  // ends when the process exits
}

void ProcessPool::AwaitSteps() {
  constexpr int64_t kSteps = 2;  // the first step may already have been in progress
  for (std::size_t slot = 0; slot < kSize; ++slot) {
    AwaitStep(slot, (*slots_)[slot].steps.load() + kSteps);
  }
}

// A step may read the log to its end. In a slow build, the other processes append faster than that,
// so they are paused once this one has fallen behind.
void ProcessPool::AwaitStep(std::size_t slot, int64_t step) {
  const absl::Time start = absl::Now();
  while (wrong_.empty() && children_[slot] != 0 && (*slots_)[slot].steps.load() < step) {
    absl::SleepFor(absl::Microseconds(200));
    const absl::Duration waited = absl::Now() - start;
    if (waited > absl::Milliseconds(500)) PauseAllBut(slot);
    if (waited > absl::Minutes(2)) {
      wrong_ = fmt::format("process {} is making no progress", children_[slot]);
    }
    int status = 0;
    if (waitpid(children_[slot], &status, WNOHANG) <= 0) continue;
    children_[slot] = 0;
    if (status != 0 || !(*slots_)[slot].leaves.load()) NoteEnd(slot, status);
  }
  for (PoolSlot& each : *slots_) each.pauses.store(false);
}

void ProcessPool::PauseAllBut(std::size_t running) {
  for (std::size_t slot = 0; slot < kSize; ++slot) (*slots_)[slot].pauses.store(slot != running);
}

void ProcessPool::NoteEnd(std::size_t slot, int status) {
  if (!wrong_.empty()) return;
  wrong_ = fmt::format("a process exited with status {} after {} failovers: {}", status, failovers_,
                       (*slots_)[slot].error.data());
}

}  // namespace eventlog::test
