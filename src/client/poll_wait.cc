#include "client/poll_wait.h"

#include <algorithm>

#include "base/call_mark.h"

namespace eventlog::inline v1::internal {

void WaitForUpdates(Engine* engine, absl::Duration deadline, std::vector<WaitSet*> sets,
                    absl::FunctionRef<bool()> has_updates) {
  Clock* const clock = engine->clock();
  const bool runs_tasks = engine->scheduler()->callers_run_tasks();
  if (runs_tasks) sets.push_back(engine->scheduler()->waiters());
  Event event;
  const WaitRegistration registration(&event, std::move(sets));
  absl::Duration end = deadline;
  if (runs_tasks) {
    // The task may publish records of a producer or of another process.
    engine->scheduler()->RunDue(absl::ZeroDuration());
    end = std::min(deadline, clock->Monotonic() + engine->scheduler()->UntilDue());
  }
  if (has_updates()) return;
  if (clock->IsManual() && end != absl::InfiniteDuration()) return clock->AdvanceTo(end);
  const CallMark holds_no_lock(nullptr);
  event.Wait(end - clock->Monotonic());
}

// Check has_updates again after Clear. An update that arrives just before Clear would otherwise be
// lost. An update that arrives after Clear sets the event itself.
void Readiness::Update(absl::FunctionRef<bool()> has_updates) {
  if (!has_updates()) event.Clear();
  if (has_updates()) event.Set();
}

}  // namespace eventlog::inline v1::internal
