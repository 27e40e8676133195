// Writes the status file for `eventlog replica status`, and reports lasting errors to the observer.
#pragma once

#include <string>

#include "replication/node_state.h"

namespace eventlog::inline v1::internal {

class StatusWriter {
 public:
  // Adds this object's task to `thread`. The arguments must outlive it.
  StatusWriter(NodeState* state, Scheduler* thread) : state_(*state) {
    state_.status_task = {thread, thread->Add([this] { WriteStatus(); })};
  }

  // Writes the first status, and schedules the later ones.
  void Begin();

 private:
  void WriteStatus() EVENTLOG_LOCKS(state_.mutex);
  void ReportError(const std::string& error);

  NodeState& state_;
  absl::Duration next_report_ = absl::ZeroDuration();  // earliest time of the next error report
};

}  // namespace eventlog::inline v1::internal
