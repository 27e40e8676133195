// Lets a component attach work to a topic, which the log runs when it is due, so that the component
// needs no thread of its own. Not part of the public API.
#pragma once

#include <memory>

#include "absl/time/time.h"
#include "eventlog/managed_topic.h"

namespace eventlog::inline v1::internal {

// The log calls both methods with no lock held, so they may use its handles.
class DeferredWork {
 public:
  virtual ~DeferredWork() = default;
  // Returns the time until Run is due, or infinite. The log asks again after that time, after Run,
  // in each RunMaintenance with a manual clock, and otherwise every second if it is shared or
  // replicated, because another process can create work. Must not block for long.
  virtual absl::Duration UntilDue() = 0;
  // Runs on a temporary thread, or with the other tasks if the log's callers run those. Close makes
  // its calls fail, and waits for it. Unless it postpones UntilDue, it is repeated immediately.
  virtual void Run() = 0;
};

// Attaches `work` unless the topic already has work, and returns the topic's work. The log keeps it
// until the log is closed or the topic is deleted. Does not block.
std::shared_ptr<DeferredWork> AttachWork(const ManagedTopic& topic,
                                         std::shared_ptr<DeferredWork> work);
// Makes the log call UntilDue within `delay`, which may be infinite. Does not block.
void CheckWorkWithin(const ManagedTopic& topic, absl::Duration delay);

}  // namespace eventlog::inline v1::internal
