// The part of a ProcessPool that runs in each child.
#pragma once

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <utility>

#include "absl/time/clock.h"
#include "eventlog/log.h"
#include "eventlog/status_macros.h"

namespace eventlog::test {

inline constexpr std::size_t kMaxPoolProcesses = 512;

// The memory that the pool shares with one child.
struct PoolSlot {
  std::atomic<int64_t> steps;
  std::atomic<bool> leaves;
  std::atomic<bool> pauses;  // the child starts no step while this is set
  std::array<char, 1024> error;
};

using PoolStep = std::function<absl::Status()>;

// Opens the log in shared mode, and calls `begin`. Then calls the returned step until the pool
// tells this process to leave, and closes the log.
inline absl::Status RunPoolProcess(LogOptions options, PoolSlot* slot,
                                   const std::function<absl::StatusOr<PoolStep>(Log*)>& begin) {
  options.shared = true;
  options.lock_timeout = absl::Minutes(1);  // a loaded machine may delay the first owner
  EVENTLOG_ASSIGN_OR_RETURN(Log log, Log::Open(std::move(options)));
  {
    EVENTLOG_ASSIGN_OR_RETURN(const PoolStep step, begin(&log));
    for (; !slot->leaves.load(); ++slot->steps) {
      EVENTLOG_RETURN_IF_ERROR(step());
      while (slot->pauses.load()) absl::SleepFor(absl::Milliseconds(1));
    }
  }
  return log.Close();
}

}  // namespace eventlog::test
