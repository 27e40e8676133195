// Tracks the jobs that a guest holds but has not acknowledged, to reclaim them after a failover.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "absl/types/span.h"
#include "base/mutex.h"
#include "engine/engine.h"
#include "multiprocess/protocol/messages.h"

namespace eventlog::inline v1::internal::multiprocess {

// Thread-safe.
class HeldJobs {
 public:
  bool empty() const;
  // Returns how often this guest has reclaimed its jobs from a new owner.
  int64_t claims() const;
  // Adds newly acquired jobs. `claims` is the value of claims() from before the jobs were
  // requested. Returns false if a failover has happened since then, because the new owner does not
  // know about these jobs.
  bool Add(int64_t claims, const ShareConsumerOptions& worker, absl::Span<const GuestJob> jobs);
  // Enclose a request for jobs, from before it is sent until after Add.
  void BeginTake();
  void EndTake();
  // Waits briefly for those requests. An owner that has exited may have responded to them, and the
  // next owner would treat their jobs as lost unless they are claimed.
  void AwaitTakes();
  // Removes an acknowledged job.
  void Forget(const JobRef& job);
  // Removes all jobs of the holder, and returns whether it had any.
  bool ReleaseHolder(ShareHolder holder);

  std::vector<Holding> ClaimFromOwner();
  // Moves the jobs into the engine's own queues after this process has become the owner.
  void ClaimIn(Engine* engine);
  // The reverse of ClaimIn, when this process steps down. `workers` has the options of its share
  // consumers by group.
  void MoveOutOf(Engine* engine, const std::map<std::string, ShareConsumerOptions>& workers);

 private:
  struct Held {
    Holding holding;                        // its `jobs` field is empty
    std::map<int64_t, int32_t> deliveries;  // delivery count by offset
  };
  std::vector<Holding> Claim() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  mutable Mutex mutex_;
  std::map<ShareHolder, Held> held_ ABSL_GUARDED_BY(mutex_);
  int64_t claims_ ABSL_GUARDED_BY(mutex_) = 0;
  int takes_ ABSL_GUARDED_BY(mutex_) = 0;
  CondVar takes_ended_;
};

}  // namespace eventlog::inline v1::internal::multiprocess
