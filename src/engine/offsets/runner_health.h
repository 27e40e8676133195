// Stores the health reports of runners (see format/runner_notes.h), and judges whether they are
// still true. The caller must hold a Call (see call.h).
#pragma once

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "eventlog/health.h"

namespace eventlog::inline v1::internal {

class Engine;

// These implement ReportHealth and DescribeHealth, in any role.
absl::Status StoreHealth(Engine* engine, const HealthReport& report);
absl::StatusOr<std::vector<RunnerHealth>> LoadHealth(Engine* engine);

// In the owner, stores kLost for the runners that no process runs any more, so that other processes
// can tell. Call it in a scheduler task after a guest has left.
void MarkLostRunners(Engine* engine);

// A relay that is suspended or hangs keeps its name, and no lag in the log reveals it. So its
// reports also count as heartbeats, which a guest passes to the owner as a ChangeNotes request,
// with or without changes. Returns false if this one is too soon after the last to matter.
bool NoteHeartbeat(Engine* engine, const std::string& name);
// Stores an error for the running relays whose heartbeats have ceased at the monotonic time `now`.
// NoteHeartbeat schedules it.
void MarkSilentRelays(Engine* engine, absl::Duration now);

}  // namespace eventlog::inline v1::internal
