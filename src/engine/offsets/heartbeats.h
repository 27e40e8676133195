// When each outbox relay last showed that it is working. Kept in memory, so that an idle relay
// writes nothing. See runner_health.h for its use.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/time/time.h"
#include "base/mutex.h"
#include "engine/maintenance/scheduler.h"

namespace eventlog::inline v1::internal {

// Thread-safe. Times are monotonic.
class Heartbeats {
 public:
  // Records a heartbeat, unless the last one is younger than `interval`. Returns whether it has.
  bool Note(const std::string& name, absl::Duration now, absl::Duration interval) {
    MutexLock lock(&mutex_);
    const auto [last, is_first] = last_.try_emplace(name, now);
    if (!is_first && now - last->second < interval) return false;
    last->second = now;
    return true;
  }
  // Forgets and returns the names whose last heartbeat was before `time`.
  std::vector<std::string> TakeOlderThan(absl::Duration time) {
    std::vector<std::string> names;
    MutexLock lock(&mutex_);
    for (const auto& [name, last] : last_) {
      if (last < time) names.push_back(name);
    }
    for (const std::string& name : names) last_.erase(name);
    return names;
  }
  // Schedules `check` if there are heartbeats to check. Every call must pass the same function.
  void ScheduleCheck(Scheduler* scheduler, absl::Duration delay, std::function<void()> check) {
    MutexLock lock(&mutex_);
    if (last_.empty()) return;
    if (!task_.has_value()) task_ = scheduler->Add(std::move(check));
    scheduler->Schedule(*task_, delay);
  }

 private:
  Mutex mutex_;
  std::map<std::string, absl::Duration> last_ ABSL_GUARDED_BY(mutex_);
  std::optional<Scheduler::TaskId> task_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace eventlog::inline v1::internal
