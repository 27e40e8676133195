// Starts, signals and watches the processes of one run.
#pragma once

#include <sys/types.h>

#include <array>
#include <cstddef>
#include <string>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/time/time.h"
#include "support/lab/rng.h"
#include "system/modes/facts.h"
#include "system/modes/plan.h"

namespace eventlog::test::modes {

// The process that uses it must have only one thread.
class Members {
 public:
  Members(const Plan& plan, Facts* facts) : plan_(plan), facts_(*facts), rng_(plan.seed) {}
  ~Members();  // kills all processes

  absl::Status StartCluster();
  void Start(std::size_t member);
  void Kill(std::size_t member);
  // Makes the member close its log, and waits until it has exited.
  absl::Status Close(std::size_t member);
  void Suspend(std::size_t member);
  void Resume(std::size_t member);

  // Waits until `missing` returns an empty string. Fails if a process reports a violation or exits
  // unexpectedly, and with that string if it takes so long that something must hang.
  absl::Status Await(absl::FunctionRef<std::string()> missing);
  // Lets the processes run until `is_done` returns true, or at most for `limit`.
  absl::Status RunUntil(absl::FunctionRef<bool()> is_done, absl::Duration limit);

 private:
  absl::Status CheckHealth();

  const Plan& plan_;
  Facts& facts_;
  Rng rng_;
  std::array<pid_t, kMaxMembers> pids_ = {};  // 0: not running
  pid_t cluster_ = 0;
};

}  // namespace eventlog::test::modes
